"""Whole models from disk: the suites, mutants and random models, with so little memory that all is on disk."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from conclave.base.errors import UsageError
from conclave.checking.run_engine import run_engine
from conclave.language.model import Model
from conclave.language.parameter_text import parameters_from_table
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.loading.find_model import find_model
from conclave.models.chang_roberts import ChangRoberts
from conclave.regression.suites.suite import Configuration, read_suite, suite_files
from conclave.semantics.requests.questions import has_default_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.verdicts.timing.urgency import has_clock
from tests.examples.coin import Counter
from tests.models.verdicts import refusing_instants
from tests.random_cases import is_full, some

TINY = 100_000
"""Bytes: less than a search in memory needs to begin."""

MOST_STATES = 7000

_SHORT_RING = {"crashes": 1, "period": 8, "silence": 20, "answer": 3, "latency": 1}
SHORT_TIMEOUTS = {
    "chang-roberts-timed": _SHORT_RING,
    "chang-roberts-timed-endless-candidate": _SHORT_RING,
    "etcd": {"heartbeat_interval": 1, "election_timeout": 5, "latency": 1},
    "patroni-timed": {
        "crashes": 1,
        "ttl": 12,
        "loop_wait": 3,
        "retry_timeout": 3,
        "promotion": 1,
        "enforces_rule": False,
    },
    "ring-timed": _SHORT_RING,
    "ring-timed-endless-announcement": _SHORT_RING,
}
"""Parameters for the models whose suites have real timeouts, which are too many ticks for a search from disk."""


def small() -> list[Configuration]:
    """Of each suite a configuration of which the size is recorded, or with ``--full`` several."""
    found = []
    for file in suite_files():
        own = [one for one in read_suite(file).configurations if one.sizes and one.sizes["states"] <= MOST_STATES]
        found += own[:: max(1, -(-len(own) // (12 if is_full else 1)))]
    return found


def from_disk(model: Model, directory: Path, *properties: str) -> Run:
    """The model checked from disk. Stalls and bounds that stop time are tested in memory only, so both are accepted."""
    if has_default_stall(model):
        timing = timing_of(model)
        model = type(model)(**{**model.parameters, "longest_stall": timing.longest_stall * timing.resolution})
    run = run_engine(
        Request(model, "model", properties, TINY, options={"disk": directory}, is_bounded=has_clock(model))
    )
    assert all("from disk" in verdict.scope for verdict in run.verdicts)
    return run


@pytest.mark.parametrize("one", some(small(), 8), ids=lambda one: re.sub(r"\W+", "_", f"{one.suite.stem} {one.name}"))
def test_suites(one: Configuration, tmp_path: Path) -> None:
    kind = find_model(one.model)
    run = from_disk(kind(**parameters_from_table(kind, one.parameters)), tmp_path, *one.only)
    assert run.figures is not None
    for what, size in one.sizes.items():
        assert getattr(run.figures, what) == size
    assert any(verdict.outcome is not Outcome.UNKNOWN for verdict in run.verdicts)
    for verdict in run.verdicts:
        if verdict.outcome is Outcome.UNKNOWN:
            assert "what runs do is decided in memory only" in verdict.reason
            continue
        assert verdict.outcome is one.expected(verdict.property)
        if verdict.property in one.counterexamples:
            assert verdict.trace is not None
            assert verdict.trace.depth == one.counterexamples[verdict.property]
    assert not any(tmp_path.iterdir())


@pytest.mark.middle
@pytest.mark.parametrize("name", SHORT_TIMEOUTS)
def test_short_timeouts_give_the_same_states_from_disk_as_in_memory(name: str, tmp_path: Path) -> None:
    model = find_model(name)(n=2, **SHORT_TIMEOUTS[name])
    on_disk = from_disk(model, tmp_path, "uniqueness")
    in_memory = run_engine(Request(model, "model", ("uniqueness",), is_bounded=True))
    assert on_disk.verdict("uniqueness").outcome is Outcome.HOLDS
    assert on_disk.figures.states == in_memory.figures.states
    assert on_disk.figures.transitions == in_memory.figures.transitions


def test_models_of_the_suites_are_among_these(tmp_path: Path) -> None:
    for file in set(suite_files()) - {one.suite for one in small()}:
        if file.stem in SHORT_TIMEOUTS or all(one.settled for one in read_suite(file).configurations):  # no disk
            continue
        model = find_model(read_suite(file).configurations[0].model)
        assert has_instants(model), file
        with refusing_instants(model):
            from_disk(model(), tmp_path)
    assert any(one.counterexamples for one in small())


def test_a_model_error_from_disk(tmp_path: Path) -> None:
    verdict = from_disk(Counter(most=4, slack=1), tmp_path).verdict(NO_MODEL_ERROR.name)
    assert verdict.outcome is Outcome.MODEL_ERROR
    assert verdict.trace is not None


@pytest.mark.middle
def test_another_model_cannot_resume_a_checkpoint(tmp_path: Path) -> None:
    def interrupt(progress: object) -> None:
        raise KeyboardInterrupt

    identities = tuple(3 * i % 13 + 1 for i in range(13))
    model = ChangRoberts(n=13, identities=identities)
    keep = {"checkpoint": tmp_path, "checkpoint_every": 0.0}
    run = run_engine(Request(model, "chang-roberts", ["uniqueness"], 4 << 20, on_progress=interrupt, options=keep))
    reason = run.verdict("uniqueness").reason
    assert f"the same command goes on from the checkpoint in {tmp_path}" in reason
    with pytest.raises(UsageError, match="not chang-roberts n=4"):
        run_engine(Request(ChangRoberts(n=4), "chang-roberts", ["uniqueness"], 4 << 20, options=keep))
    with pytest.raises(UsageError, match="for the properties uniqueness, not validity"):
        run_engine(Request(model, "chang-roberts", ["validity"], 4 << 20, options=keep))
    run = run_engine(Request(model, "chang-roberts", ["uniqueness"], 16 << 20, options=keep))
    assert run.holds
    assert run.figures is not None
    assert (run.figures.states, run.figures.transitions) == (574828, 5017868)
    assert "resumed at" in run.verdicts[0].scope
    assert not tmp_path.exists() or not any(tmp_path.iterdir())

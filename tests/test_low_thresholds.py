"""What starts only in a long search changes no verdict, alone or together: random protocols with low thresholds."""

from collections import Counter
from functools import partial
from pathlib import Path

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.run_engine import run_engine
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.engines.confluence.protocols import observed_protocols, pinned_protocol
from tests.generation.examples import batches, map_examples
from tests.random_models import RandomModel

MEMORY = 2 << 30
MAX_STATES = 300_000


def compare(made: RandomModel, folder: Path, ways: list[str]) -> Counter[str]:
    """Hold some ways to check a protocol against the plain explorer, and count what they have used."""
    file = folder / f"protocol_{abs(hash(made))}.py"  # workers load the model from its file
    file.write_text(made.source)
    request = Request(find_model(str(file))(), memory=MEMORY, max_states=MAX_STATES, is_bounded=True)
    truth = run_engine(request.with_options({"exhaustive": True, "no_symmetry": True}), "explorer")
    if not truth.figures.complete:  # a model error ends a search wherever it is met first
        return Counter()

    calls = {
        "default": (request, "auto"),
        "default alone": (request.with_resources(has_company=True), "auto"),
        "default on disk": (request.with_options({"disk": folder}), "auto"),
        "por": (request.with_options({"reduced_only": True}), "por"),
    }
    used = Counter()
    for way in ways:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv(LOW_THRESHOLDS, "1")
            run = run_engine(*calls[way])
        for verdict in run.verdicts:
            expected = truth.verdict(verdict.property).outcome
            is_open = Outcome.UNKNOWN in (verdict.outcome, expected)
            if not (is_open and way in ("por", "default on disk")):  # these decide only some temporal properties
                assert verdict.outcome is expected, f"{way}, {verdict.property}, {file}"
        if run.figures is None or not run.figures.complete:
            continue
        if way != "por":
            assert (run.figures.states, run.figures.transitions) == (truth.figures.states, truth.figures.transitions)
        has_symmetry = run.figures.representatives is not None
        has_resets = any("never read" in note for note in run.notes)
        used[way] += 1
        used[f"{way} with symmetry"] += has_symmetry
        used[f"{way} with symmetry and resets"] += has_symmetry and has_resets
    return used


@pytest.mark.soundness
@batches(2, full=200)
def test_reductions_together(seeds: range, tmp_path: Path) -> None:
    ways = ["default alone", "default on disk", "por"]
    used = sum(map_examples(partial(compare, folder=tmp_path, ways=ways), observed_protocols(), seeds=seeds), Counter())
    assert seeds.start or (used["default alone with symmetry"] and used["default on disk"] and used["por"]), used


def test_a_representative_does_not_leave_the_local_invariant(tmp_path: Path) -> None:
    assert compare(pinned_protocol("asymmetric_resets"), tmp_path, ["por"])["por"]


def test_default_engine_with_all_workers(tmp_path: Path) -> None:
    compare(pinned_protocol("asymmetric_resets"), tmp_path, ["default"])


@pytest.mark.full
def test_default_engine_with_all_workers_on_random_protocols(tmp_path: Path) -> None:
    map_examples(partial(compare, folder=tmp_path, ways=["default"]), observed_protocols(), seeds=range(12))

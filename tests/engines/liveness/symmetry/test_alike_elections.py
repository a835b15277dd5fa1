"""Generated elections get the same verdicts and failover times on representatives as on all states."""

from collections.abc import Callable
from random import Random

import pytest

from conclave import check
from conclave.checking.run_engine import run_engine
from conclave.engines.liveness.symmetry import quotient_lasso
from conclave.engines.search.symmetry import step_matching, symmetry_reduction
from conclave.engines.search.symmetry.proof import SymmetryProver
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run
from tests.durations.elections.raft import Raft
from tests.engines.liveness.symmetry.alike_elections import alike_election, coin_election
from tests.generation.examples import batches
from tests.random_models import RandomModel

PROPERTIES = ("termination", "recovery", "no dead end")


@pytest.fixture(autouse=True)
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(symmetry_reduction, "DETECT_AFTER", 0)
    monkeypatch.setattr(symmetry_reduction, "MIN_DETECTION_SECONDS", 100.0)


def compared(generate: Callable[[Random], RandomModel], seed: int) -> Run:
    """Return the run on representatives."""
    made = generate(Random(seed))
    request = Request(made.model(), "model", PROPERTIES, 256 << 20, threads=1, is_bounded=True)
    some, whole = (run_engine(request.with_options({"no_symmetry": off}), "explorer") for off in (False, True))
    found, expected = ([(v.outcome, v.cause, v.vacuous, v.failover) for v in run.verdicts] for run in (some, whole))
    assert found == expected, made.source
    assert some.figures.representatives < some.figures.states == whole.figures.states
    return some


def needs_all_states(run: Run) -> bool:
    return any("one by one" in note for note in run.notes)


@pytest.mark.soundness
@batches(1, middle=12, full=32)
def test_elections_with_durations(seeds: range) -> None:
    for seed in seeds:
        assert not needs_all_states(compared(alike_election, seed))


@pytest.mark.soundness
@batches(2, middle=16, full=60)
def test_elections_by_coins(seeds: range) -> None:
    for seed in seeds:
        run = compared(coin_election, seed)
        assert not (run.holds and needs_all_states(run))


@pytest.mark.middle
def test_a_livelock_is_found_in_a_part_of_a_large_component(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(quotient_lasso, "MAX_UNFOLDED_VERTICES", 120_000)
    run = check(Raft, n=5, most=3, slow_links=0, properties="termination", engine="explorer", bounded=True)
    assert "termination" in run.violated and not needs_all_states(run)


@pytest.mark.middle
@pytest.mark.parametrize("max_states", [None, 1000])
def test_only_a_finished_search_is_said_to_have_all_states(max_states: int | None) -> None:
    source = """
from conclave import *

class M(Election):
    n = Param(7)
    phase = Map(Election.Node, Range(6))

    @rule(i=Election.Node)
    def advance(self, i):
        when(self.phase[i] < 5)
        self.phase[i] += 1

    def is_leader(self, i):
        return i == 0 and self.phase[i] == 5
"""
    model = RandomModel(source, ()).model()
    run = run_engine(Request(model, properties=["termination"], threads=1, max_states=max_states), "explorer")
    assert run.verdict("no model error").is_proof
    assert needs_all_states(run) == run.holds == (max_states is None)


def test_messages_that_name_nodes_need_no_solver(monkeypatch: pytest.MonkeyPatch) -> None:
    elections = (alike_election(Random(seed)) for seed in range(100))
    made = next(one for one in elections if "about=i" in one.source and "n = Param(3)" in one.source)
    system = compile_model(made.model())
    monkeypatch.delattr(step_matching.StepMatcher, "_solver")
    assert SymmetryProver(system, type(system.model).Node).is_symmetry((1, 0, 2))

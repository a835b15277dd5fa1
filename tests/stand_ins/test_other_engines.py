"""The stand-ins of the engines ``simulate``, ``induction`` and ``pdr``."""

from collections import Counter

import pytest

from conclave.base import budgets
from conclave.checking.adapters.symbolic.turns import _TURN
from conclave.checking.run_engine import run_engine
from conclave.refuting.timed.timed_runs import TIMED_RUNS
from conclave.verdicts.decision import has_run
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, proofs_by, verdicts_by
from tests.stand_ins.formulas import formula
from tests.stand_ins.models import Protocol, first_suitable, some_features
from tests.stand_ins.questions import near_misses, never, only, usual_claims, valuations
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness


def draw(rng):
    source = Protocol(rng, *some_features(rng, without=["Instant", "Truncation"])).source()
    runs = all_runs(source, 400)
    return (rng, source, runs) if len(valuations(runs)) >= 8 and not runs.graph.has_instant_loop() else None


@batches(1, middle=5, full=100)
def test_timed_runs_prove_nothing_and_are_real(seeds: range, answers) -> None:
    compared = Counter()
    for seed in seeds:
        rng, source, runs = first_suitable(seed, draw)
        missed = [formula("reachable", state) for state, _ in zip(near_misses(runs), range(2), strict=False)]
        case = Case(source, [*usual_claims(rng, runs, invariants=3), *missed])
        verdicts = run_engine(case.request(options={"runs": 30}), "simulate").verdicts
        assert not any(verdict.is_proof for verdict in verdicts), case.made.source
        case.compare(verdicts, runs)
        compared += case.compared
    assert any(map(has_run, verdicts_by(TIMED_RUNS, answers))) and compared["runs"], compared


@batches(2, middle=4, full=40)
def test_turns_of_zones_and_short_proofs(seeds: range, answers, monkeypatch) -> None:
    """The first turn ends at once with an odd seed, so that short proofs get theirs."""
    compared = Counter()
    for seed in seeds:
        _, source, runs = first_suitable(seed, draw)
        states = valuations(runs)
        case = Case(source, [*map(never, states[:3]), only(states)])
        with monkeypatch.context() as patch:
            if seed % 2:
                patch.setattr(budgets, "FIRST_ZONES_WORK", 1e-6)
            case.compare(run_engine(case.request(*case.claims), ("induction", "pdr")[seed // 2 % 2]).verdicts, runs)
        compared += case.compared
    assert proofs_by(_TURN, answers) and compared["✓"] and compared["runs"], compared

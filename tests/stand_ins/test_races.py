"""No run with at most k races refutes a property that "holds with up to k races"."""

from collections import Counter
from functools import partial
from itertools import islice
from random import Random

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.race_limit import FEW_RACES
from conclave.checking.run_engine import run_engine
from conclave.semantics.results.cutoffs import CutoffKind
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed
from tests.stand_ins.models import Protocol, exchange, first_suitable, some_features
from tests.stand_ins.questions import liveness, never, only, simple_conditions, true_and_false, valuations
from tests.stand_ins.races import Races
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness

INVARIANTS = 14


def compare(rng, source, runs, races, is_symmetric=False) -> Counter:
    counted = Races(runs)
    covered = counted.runs_with(races)
    states = valuations(runs, is_symmetric=is_symmetric)
    needing_all = islice((state for state in states if counted.needed_for(state) == races), INVARIANTS)
    violated = [*map(never, needing_all)]
    conditions = simple_conditions(runs, is_symmetric=is_symmetric)
    temporal = true_and_false(iter(lambda: liveness(rng, conditions), None), covered, true=1, false=3)
    farthest = never(max(states, key=counted.needed_for))
    case = Case(source, [*violated, farthest, only(states), *temporal], limit_just_missed(covered))

    result = run_engine(case.request(races=races))
    verdicts = result.verdicts
    if FEW_RACES.is_exact(result):  # the further questions then cover all runs
        covered = runs
    for verdict in verdicts:
        assert not verdict.is_proof or case.claims.get(verdict.property) not in violated, case.describe(verdict)
        texts = [cutoff.text for cutoff in verdict.bounded_by if cutoff.kind is CutoffKind.RACES]
        assert all(f"up to {races} race" in text for text in texts), case.describe(verdict)
        case.compare_proofs([verdict], covered if texts else runs)
    case.compare_runs(verdicts, runs)
    return case.compared


def with_races(rng: Random, source: str, is_symmetric: bool = False):
    """Return a model of which several states need a race, and several need none."""
    runs = all_runs(source, 1000)
    states = valuations(runs, is_symmetric=is_symmetric)
    needed = [*map(Races(runs).needed_for, states)]
    if 4 <= needed.count(0) <= len(needed) - 2:
        return partial(compare, rng, source, runs, is_symmetric=is_symmetric)
    return None


@batches(1, middle=4, full=60)
def test_exchanges(seeds: range) -> None:
    compared = Counter()
    for seed in seeds:
        compare_up_to = first_suitable(seed, lambda rng: with_races(rng, exchange(rng)))
        compared += compare_up_to(0) + compare_up_to(1 + seed % 2)
    assert compared["◐"] and compared["runs"] >= INVARIANTS, compared


@batches(1, middle=6, full=150, first=3)
def test_protocols(seeds: range, monkeypatch) -> None:
    def draw(rng):
        protocol = Protocol(rng, "choice", *some_features(rng, without=["slow_links", "ties"]))
        return with_races(rng, protocol.source(), protocol.is_symmetric)

    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    compared = sum((first_suitable(seed, draw)(seed % 3) for seed in seeds), Counter())
    assert compared["◐"] and compared["runs"], compared

"""Zones have the runs of each phase with which a ``Truncation`` may begin."""

from collections import Counter

import pytest

from conclave.checking.run_engine import run_engine
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed
from tests.stand_ins.models import Protocol, first_suitable, sampler, some_features
from tests.stand_ins.questions import never, usual_claims, valuations
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness


def own_states(runs) -> list[str]:
    """Return a valuation for each initial state, if no other one reaches it."""
    graph = runs.graph
    reached = [graph.reachable({first}, lambda edge: True) for first in graph.initial]
    sources = {state: [k for k, some in enumerate(reached) if some & runs.where(state)] for state in valuations(runs)}
    return [*{found[0]: state for state, found in sources.items() if len(found) == 1}.values()]


def draw_sampler(rng):
    source = sampler(rng)
    runs = all_runs(source, 500)
    states = own_states(runs)
    if len(states) < len(runs.graph.initial):
        return None
    return Case(source, [*map(never, states), *usual_claims(rng, runs, invariants=2)], limit_just_missed(runs)), runs


def draw_protocol(rng):
    source = Protocol(rng, "Truncation", *some_features(rng, without=["ties"])).source()
    runs = all_runs(source, 1000)
    if "self.truncate" not in source or len(valuations(runs)) < 10 or runs.graph.has_instant_loop():
        return None
    return Case(source, [*map(never, own_states(runs)), *usual_claims(rng, runs)], limit_just_missed(runs)), runs


def assert_agreement(seeds: range, draw) -> None:
    compared = Counter()
    for seed in seeds:
        case, runs = first_suitable(seed, draw)
        case.compare(run_engine(case.request()).verdicts, runs)
        compared += case.compared
    assert compared["✓"] and compared["runs"], compared


@batches(2, middle=6, full=60)
def test_each_first_phase_has_its_own_state(seeds: range) -> None:
    assert_agreement(seeds, draw_sampler)


@batches(1, middle=5, full=100)
def test_protocols(seeds: range) -> None:
    assert_agreement(seeds, draw_protocol)

"""From a settled cluster, a check has the verdicts and the failover time of the runs that go on from there.

The reference only learns the steps that lead to that cluster.
"""

import re
from collections import Counter
from collections.abc import Iterator
from functools import partial
from math import inf
from random import Random
from unittest.mock import patch

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.checking.run_engine import run_engine
from conclave.engines.zones.following import run_of
from conclave.engines.zones.schedule import schedule_to_start
from conclave.language.rules import Pace
from conclave.language.timeouts.waits import ticks_of
from conclave.semantics.traces.trace import Trace, TraceStep
from tests.durations.event_queue import TIMEOUT, Move, Simulation, World
from tests.durations.timed_graph import Edge, TimedGraph
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, limit_just_missed
from tests.stand_ins.models import Protocol, first_suitable, some_features
from tests.stand_ins.questions import liveness, never, only, simple_conditions, true_and_false, valuations
from tests.stand_ins.runs import Runs

pytestmark = pytest.mark.soundness

FAULTS = "crashes|restarts|pauses|losses|duplicates|partitions|early_timeouts|slow_links"
SPLIT_BY_ZONES = {"Timer", "Instant", "guarded receive"}
"""With these features, the path of the zones also fixes the order of events that are no steps."""


class Named(Simulation):
    """The cause of an edge is the timer that expires, or the link and the message."""

    def _expiries(self, world: World) -> Iterator[Move]:
        for move in super()._expiries(world):
            (expired,) = {*world.expiries} - {*move.world.expiries}
            yield move._replace(cause=expired.timer) if move.cause == TIMEOUT else move

    def _receipts(self, world: World) -> Iterator[Move]:
        for move in super()._receipts(world):
            yield move if move.cause is None else move._replace(cause=world.arrivals[move.cause][:2])


def cause_of(step: TraceStep):
    if step.received is not None:
        return (step.received.source, step.received.target), step.received.content
    if step.rule.expiry is not None:
        return step.rule.method, tuple(argument.value for argument in step.step.arguments)
    return None


def runs_after(runs: Runs, way: Trace, has_any_delays: bool) -> Runs:
    """Return the runs that go on from the end of ``way``, with its delays or with any."""
    graph = runs.graph
    variables = runs.simulation.program.variables

    def agrees(k: int, state) -> bool:
        real = dict(zip(way.model.variables, state, strict=True))
        rows = zip(variables, runs.worlds[k].values, strict=True)
        return all(variables[name].aged or real[name] == row for name, row in rows)

    def after(present: set[int], may_take) -> set[int]:
        return {edge.target for k in present for edge in graph.edges[k] if not edge.is_fault and may_take(edge)}

    def takes(step: TraceStep, edge: Edge) -> bool:
        return not edge.delay and edge.cause == cause_of(step) and agrees(edge.target, step.state)

    present = graph.initial
    for step in way:
        if step.rule.timing is not Pace.TICK:
            present = graph.reachable(present, lambda edge: edge.delay and has_any_delays)
            present = after(present, partial(takes, step))
        elif not has_any_delays:
            for _ in range(ticks_of(step.step) * way.model.parameters["resolution"]):
                present = after(present, lambda edge: edge.delay)
    assert present, way
    later = TimedGraph(present, graph.edges.__getitem__, lambda k: k, inf)
    return Runs(runs.simulation, later, [runs.worlds[k] for k in later.states])


def compare(rng: Random, protocol: Protocol, source: str, runs: Runs, way: Trace) -> Counter:
    possible = runs_after(runs, way, has_any_delays=True)
    covered = runs_after(runs, way, has_any_delays=False) if protocol.features & SPLIT_BY_ZONES else possible
    states = partial(valuations, is_symmetric=protocol.is_symmetric)
    only_cold = [state for state in states(runs) if not possible.where(state)]
    conditions = simple_conditions(runs, is_symmetric=protocol.is_symmetric)
    temporal = true_and_false(iter(lambda: liveness(rng, conditions), None), covered, true=2, false=3)
    invariants = [*map(never, states(covered)[:6] + only_cold[:3]), only(states(possible))]
    case = Case(source, [*invariants, *temporal], limit_just_missed(covered))

    verdicts = run_engine(case.request(is_settled=True, parameters={"resolution": 1})).verdicts
    assert "✓" not in [verdict.sign for verdict in verdicts]
    assert all(verdict.is_final for verdict in verdicts if case.claims.get(verdict.property) in invariants)
    case.compare_proofs(verdicts, covered)
    case.compare_runs(verdicts, possible)
    return case.compared + Counter(only_cold=len(only_cold))


def way_to_settled(source: str) -> Trace | None:
    ways = []

    def record(findings, request, model, conditions, search, init=ZoneFindings.__init__):
        ways.append(run_of(search.space, model, schedule_to_start(search.space)).trace())
        init(findings, request, model, conditions, search)

    with patch.object(ZoneFindings, "__init__", record):
        run_engine(Case(source, [never("self.n > 0")]).request("claim0", is_settled=True, parameters={"resolution": 1}))
    return ways[-1] if ways else None


def settles(source: str) -> bool:
    """Return whether each fair run without faults ends with one lasting leader."""
    calm = Named(re.sub(rf"({FAULTS}) = Param\(\d\)", r"\1 = Param(0)", source))
    graph = calm.graph(150)
    led = [graph.where(lambda world, i=i: calm.leaders(world) == [i]) for i in calm.program.nodes]
    lasts = graph.fair_loops(graph.everywhere) <= set().union(*map(graph.fair_loops, led))
    return lasts and graph.always_has_fair_run() and not graph.has_instant_loop()


def settling(rng: Random, *features: str):
    """Return the comparison for a protocol that settles."""
    protocol = Protocol(rng, *features, *some_features(rng, without=["Truncation", "ties", "drawn", "three nodes"]))
    source = protocol.source()
    if not settles(source):
        return None
    simulation = Named(source)
    runs = Runs(simulation, simulation.graph(1000))
    way = way_to_settled(source)
    assert way is not None, source
    return partial(compare, rng, protocol, source, runs, way)


@batches(1, middle=8, full=200, first=2)
def test_protocols(seeds: range) -> None:
    def draw(rng):
        return settling(rng, "latency", rng.choice(["crashes", "crashes", "losses"]))

    compared = sum((first_suitable(seed, draw)() for seed in seeds), Counter())
    assert compared["◐"] and compared["runs"] and compared["only_cold"], compared


@batches(1, middle=4, full=100, first=2)
def test_with_all_reductions(seeds: range, monkeypatch) -> None:
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    compared = sum((first_suitable(seed, lambda rng: settling(rng, "peers"))() for seed in seeds), Counter())
    assert compared["◐"] and compared["runs"], compared

"""The runs of a model, or a part of them, according to the event queue."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from fractions import Fraction
from functools import cache
from typing import Any

from tests.durations.event_queue import Simulation, World
from tests.durations.notation import LONG_AGO
from tests.durations.timed_graph import Edge, TimedGraph

OUTSIDE = None
"""The state that stands for all that a graph leaves out. A step that leads there is still enabled, for fairness."""


class Runs:
    """A graph whose states are worlds of a simulation, or ``OUTSIDE``."""

    def __init__(self, simulation: Simulation, graph: TimedGraph, worlds: list[World | None] | None = None) -> None:
        self.simulation = simulation
        self.graph = graph
        self.worlds = graph.states if worlds is None else worlds
        self.where = cache(self._where)

    def _where(self, condition: str) -> set[int]:
        """Return the states in which an expression about ``self`` is true."""
        predicate = eval(f"lambda self: {condition}")
        is_true = cache(lambda values: self.simulation.program.evaluate(predicate, values))
        return self.where_world(lambda world: is_true(world.values))

    def where_world(self, is_true: Callable[[World], bool]) -> set[int]:
        return {k for k, world in enumerate(self.worlds) if world is not OUTSIDE and is_true(world)}

    @property
    def longest_outage(self) -> float:
        return self.graph.longest_stay(self.where_world(self.simulation.lacks_leader))


def all_runs(source: str, most: int, **parameters: Any) -> Runs:
    """Raise ``TooLarge`` if they have more than ``most`` states."""
    simulation = Simulation(source, **parameters)
    return Runs(simulation, simulation.graph(most))


class _Bounded(Simulation):
    def graph_up_to(self, bound: int, most: int) -> TimedGraph:
        def edges(world: World | None) -> Iterator[Edge]:
            for edge in () if world is OUTSIDE else self._edges(world):
                is_within = max(map(max, edge.target.values)) <= bound
                yield edge if is_within else edge._replace(target=OUTSIDE)

        return TimedGraph(self._initial_worlds(), edges, lambda world: world and world.at_time_zero(), most)


def runs_up_to(bound: int, source: str, most: int) -> Runs:
    """Return the runs in which no variable exceeds a bound."""
    simulation = _Bounded(source)
    return Runs(simulation, simulation.graph_up_to(bound, most))


Rates = Mapping[int, tuple[Fraction, Fraction]]
"""The lowest and the highest rate of each node's clock."""


class _Drifting(Simulation):
    def __init__(self, source: str, rates: Rates) -> None:
        super().__init__(source)
        self._rates = rates

    def _in_real_time(self, process: int | None, shortest: int, longest: int) -> tuple[int, int]:
        slowest, fastest = self._rates[process]
        ends = shortest / fastest, longest / slowest
        assert all(end.denominator == 1 for end in ends), "a duration ends between two ticks"
        return int(ends[0]), int(ends[1])

    def _counted_down(self, world: World, nodes: set[int]) -> World:
        """An instant is of its node's monotonic clock, which must have a single rate."""

        def aged(row: tuple[Any, ...]) -> tuple[Any, ...]:
            assert all(slowest == fastest for slowest, fastest in self._rates.values())
            return tuple(max(distance - self._rates[i][0], LONG_AGO) for i, distance in enumerate(row))

        rows = zip(self.program.variables.values(), world.values, strict=True)
        return world._replace(values=tuple(aged(row) if variable.aged else row for variable, row in rows))


def runs_at_rates(rates: Rates, source: str, most: int) -> Runs:
    """Return the runs in which each timer takes its own rate from the range of its node."""
    simulation = _Drifting(source, rates)
    return Runs(simulation, simulation.graph(most))

"""A path of the parametric automaton: the settings at which it is a run, and that run.

The times of its steps must satisfy difference constraints. They can, unless a cycle of constraints has a negative sum,
or has the sum 0 and a strict constraint. Each such sum is a form, so the settings that allow the path are a polytope.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from fractions import Fraction
from itertools import pairwise
from math import ceil, floor
from typing import Any, NamedTuple

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.base.exact import as_fraction
from conclave.base.work import CYCLE_CONSTRAINT, OPEN_BOUND, spend
from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.settings import kernels_path
from conclave.engines.settings.machine_code import settings_kernels
from conclave.engines.settings.polytope import Face, Point, Polytope, Setting, dot, point_of, reduced
from conclave.engines.zones.following import run_of
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.schedule import Event, Schedule
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.undecided import Undecided
from conclave.language.model import Model
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.traces.trace import Trace


class _Solution(NamedTuple):
    """The earliest times, unless there is a ``cycle``: the bounds of constraints that contradict each other."""

    times: list[int]
    cycle: list[Face]


@dataclass(frozen=True, eq=False)
class TimeConstraints:
    """Constraints on ``length`` times. A row (i, j, k) says that time i - time j is within ``bounds[k]``."""

    length: int
    rows: Int64Array
    bounds: Sequence[Face]

    def allow(self, point: Point) -> bool:
        return self._obstacle(point) is None

    def region(self, domain: Polytope) -> Polytope:
        """Return the settings of the domain at which the constraints have a solution. There must be some.

        The settings are convex, so it is enough to cut off corners until the closure of the constraints allows each.
        """
        region: Polytope | None = domain
        obstacles: dict[Point, Face | None] = {}
        while region is not None:
            corner = next((corner for corner in region.corners if corner not in obstacles), None)
            if corner is None:
                return self._without_borders(region, {corner for corner, face in obstacles.items() if face})
            face = obstacles[corner] = self._obstacle(corner)
            if face is not None and dot(face.form, corner) == 0:
                face = self._obstacle(corner, is_closed=True)
            if face is not None:
                region = region.cut(face)
        raise AssertionError("no setting allows the path")

    def _without_borders(self, region: Polytope, excluded: set[Point]) -> Polytope:
        """Cut off the sides, of any dimension, on which a strict constraint has no room.

        All corners of such a side are among the ``excluded``, and any point inside a side decides for all of it.
        """
        corners = frozenset(region.corners)
        facets = {frozenset(corner for corner in corners if not dot(form, corner)) for form, _ in region.faces}
        sides = [corners]
        seen = {corners}
        for side in sides:
            center = tuple(map(sum, zip(*side, strict=True)))
            if side.isdisjoint(excluded) or center not in region:
                continue
            if side <= excluded and (face := self._obstacle(center)):
                rest = region.cut(face)
                assert rest is not None, "no setting allows the path"
                region = rest
            else:
                smaller = {side & facet for facet in facets} - seen
                seen |= smaller
                sides += smaller
        return region

    def _obstacle(self, point: Point, is_closed: bool = False) -> Face | None:
        """Return a face that every solution needs and the point violates. ``is_closed`` ignores strictness."""
        # In this unit, all strict constraints of a cycle together take less than any positive sum.
        unit = self.length + 1
        limits = [dot(form, point) * unit - (is_strict and not is_closed) for form, is_strict in self.bounds]
        cycle = self._solve(limits).cycle
        if not cycle:
            return None
        forms, are_strict = zip(*cycle, strict=True)
        return Face(reduced([*map(sum, zip(*forms, strict=True))]), any(are_strict))

    def delays(self, point: Point, tick: Fraction) -> list[int] | None:
        """Return the whole ticks between the earliest times, or None if no solution has whole ticks."""
        limits = []
        for form, is_strict in self.bounds:
            ticks = Fraction(dot(form, point), point[0]) / tick
            limits.append(ceil(ticks) - 1 if is_strict else floor(ticks))
        times, cycle = self._solve(limits)
        return None if cycle else [later - earlier for earlier, later in pairwise(times)]

    def _solve(self, limits: list[int]) -> _Solution:
        """Solve the constraints with a number for each bound. If 64 bits are too few, Python runs the kernel."""
        kernels = settings_kernels()
        count = len(self.rows)
        # Before a pass, the causes have no cycle, so each time is a sum of fewer than ``length`` limits.
        fits = max(map(abs, limits)) * (self.length + 2 * count) < 1 << 63
        postpone: Any = kernels.postpone_times if fits else kernels_path.postpone_times
        numbers = np.array(limits, np.int64 if fits else object)
        times = np.zeros(self.length, numbers.dtype)
        causes = np.full(self.length, -1)
        visitors = np.empty_like(causes)
        while postpone(self.rows.ravel(), count, numbers, times, causes):
            spend(OPEN_BOUND, count)
            check_deadlines()
            start = kernels.time_on_cycle(self.rows, causes, self.length, visitors)
            if start >= 0:
                return _Solution([], self._cycle(start, causes))
        return _Solution(times.tolist(), [])

    def _cycle(self, start: int, causes: Int64Array) -> list[Face]:
        cycle: list[Face] = []
        time = start
        while not cycle or time != start:
            time, _, bound = self.rows[causes[time]].tolist()
            cycle.append(self.bounds[bound])
        spend(CYCLE_CONSTRAINT, len(cycle))
        return cycle


@dataclass(frozen=True, eq=False)
class TimedPath:
    """The addresses of an initial location and of edges. A last delay follows them."""

    space: ZoneSpace
    start: int
    edges: Sequence[int]
    constraints: TimeConstraints
    scale: int
    """The forms of the constraints are so many times the durations."""
    violated: int
    """The bits of the invariants that its last location violates."""
    ends_in_error: bool

    def trace(self, model: Model, setting: Setting) -> Trace:
        """Have the interpreter take the path in a model that has this setting, including the step that fails, if any.

        Raise ``Undecided`` if the path is no run in the model's ticks, and ``FullLink`` as ``run_of`` does.
        """
        delays = self.constraints.delays(point_of(setting), as_fraction(timing_of(model).resolution) * self.scale)
        if delays is None:
            raise Undecided("the path is no run in whole ticks at this setting")
        edges = [self.space.record(Edge, address) for address in self.edges]
        events = [Event(delay, edge) for delay, edge in zip(delays, [*edges, None], strict=True)]
        run = run_of(self.space, model, Schedule(self.start, events))
        return run.failing_trace() if self.ends_in_error else run.trace()

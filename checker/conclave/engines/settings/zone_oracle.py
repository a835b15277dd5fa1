"""Decides a setting by a search of zones whose bounds carry their forms, and with it a polytope of other settings.

Hulls come first, since their tiles are larger, but their paths may be no runs. ``kernels_tile.py`` argues why a proof
holds throughout its tile, and ``paths.py`` finds the settings that allow a run.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from fractions import Fraction
from math import inf, lcm
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.base.thresholds import threshold
from conclave.base.work import OPEN_BOUND, spend
from conclave.engines.liveness.graph.csr import Int64Array
from conclave.engines.search.memory.allocation import reserve
from conclave.engines.settings.kernels_automaton import (
    NOWHERE,
    TO_CLOCK_LIMIT,
    TO_ERROR,
    TO_HORIZON,
    TO_TARGET,
    TO_VIOLATION,
    OpenLocation,
    Transition,
)
from conclave.engines.settings.kernels_bounds import BELOW_ZERO, BOUND_BUCKETS, MAX_NUMBER, NO_BOUND, BoundTable
from conclave.engines.settings.kernels_search import OpenSearch, OpenZone
from conclave.engines.settings.kernels_tile import Derivation, Tiling
from conclave.engines.settings.machine_code import settings_kernels
from conclave.engines.settings.oracle import Kind, Part
from conclave.engines.settings.parametric import ParametricAutomaton
from conclave.engines.settings.paths import TimeConstraints, TimedPath
from conclave.engines.settings.polytope import Face, Point, Polytope, dot, reduced
from conclave.engines.zones.automaton import Kind as MoveKind
from conclave.engines.zones.automaton import Move
from conclave.engines.zones.kernels_matrix import MAX_CLOCKS, Location
from conclave.engines.zones.kernels_passed import JOINS_BEFORE_WIDENING
from conclave.engines.zones.kernels_search import LEVELS
from conclave.engines.zones.search import initial_locations, level_costs
from conclave.engines.zones.space import ZoneSpace
from conclave.semantics.native.kernels.fields import Struct

_SLICE = 1 << 19
"""The work between two looks at the deadline: some hundredths of a second."""
_MARGIN = 1 << 20
"""Room beyond the limit for one zone and its location."""
_MAX_BOUNDS = 1 << 21
_FACES_AT_ONCE = 8
_FIRST_TURN = 1 << 26
"""The work after which hulls first give way to exact zones: about a second."""
_TURN_FACTOR = 4
_LEADS = {MoveKind.IDLING: NOWHERE, MoveKind.CUT_OFF: TO_HORIZON, MoveKind.ERROR: TO_ERROR}
_KINDS = {TO_VIOLATION: Kind.UNSAFE, TO_ERROR: Kind.MODEL_ERROR, TO_CLOCK_LIMIT: Kind.UNKNOWN}


class Proof(NamedTuple):
    """The evidence of a tile. ``cut_off`` has the moves that a bound of the model forbids in its zones."""

    zones: int
    cut_off: tuple[Move, ...]


class _TooLarge(Exception):
    """A search exceeds its memory, or the numbers of the kernels."""


class ZoneOracle:
    """An ``Oracle`` whose evidence is a ``Proof`` or a ``TimedPath``. Several may share a space.

    memory: the bytes for one search, besides those of the space.
    predicates: the bits of the properties that must hold in every state.
    asks_failover: a further, last parameter is a time that no outage may reach. No property counts then.
    """

    def __init__(
        self,
        parametric: ParametricAutomaton,
        space: ZoneSpace,
        memory: int,
        predicates: int = -1,
        asks_failover: bool = False,
    ) -> None:
        self.directions = [*parametric.directions]
        self.lattice = parametric.lattice
        self._space = space
        self._turn = threshold(_FIRST_TURN, low=100)
        self._asks_failover = asks_failover
        self._kernels = settings_kernels()
        self._initial = initial_locations(space)

        zeros = [Fraction(0)] * len(parametric.names)
        self._code_of_unit = len(parametric.forms)
        self._code_of_minus_unit = self._code_of_unit + 1
        forms = [*parametric.forms, (Fraction(1), *zeros), (Fraction(-1), *zeros)]
        if asks_failover:
            self.directions.append(-1)
            self.lattice = self.lattice.with_time()
            forms = [(*form, Fraction(0)) for form in forms]
            forms.append((Fraction(0), *zeros, Fraction(1)))
        self._scale = lcm(*(factor.denominator for form in forms for factor in form))
        self._forms = [tuple(int(factor * self._scale) for factor in form) for form in forms]

        # The structs hold only addresses, so these attributes keep the arrays alive.
        width = len(forms[0])
        bytes_of_bound = 8 * (width + 3)
        capacity = min(memory // 4 // bytes_of_bound, _MAX_BOUNDS) + NO_BOUND + 2
        self._bounds = _bound_arrays(capacity, width)
        self._table = BoundTable.new(width=width, capacity=capacity, **self._bounds)
        self._is_demanded = reserve(capacity, np.bool_)

        most_transitions = self._initial.size + space.native.fanout
        self._heap = reserve((memory + _MARGIN + most_transitions * (Transition.bytes + 4 * MAX_CLOCKS)) // 8, np.int64)
        self._base = self._heap.ctypes.data
        self._arrays = _automaton_tables(space) | _search_arrays(space, len(forms))
        self._search = OpenSearch.new(
            space=space.fields,
            table=self._table,
            joins_before_widening=threshold(JOINS_BEFORE_WIDENING, low=3),
            is_symmetric=len(space.renamings) > 1,
            predicates=0 if asks_failover else predicates,
            limit=self._base + memory - capacity * bytes_of_bound,
            **self._arrays,
        )

    def decide(self, point: Point, domain: Polytope) -> Part | None:
        """Search at a point of the domain. Return None if the memory or 64 bits are too little for that."""
        with suppress(_TooLarge):
            if part := self._decide_with_hulls(point, domain):
                return part
        with suppress(_TooLarge):
            return self._decide_exactly(point, domain)
        return None

    def _decide_with_hulls(self, point: Point, domain: Polytope) -> Part | None:
        """Return None if only a long search of exact zones can answer.

        Short ones get their turns, since hulls may reach far more locations than runs do, and by detours.
        """
        while not self._search_at(point, has_hulls=True, max_work=self._turn):
            if part := self._decide_exactly(point, domain, self._turn / _TURN_FACTOR):
                return part
            self._turn *= _TURN_FACTOR
        if not self._search.ending:
            return self._tile(point, domain)
        if part := self._decide_exactly(point, domain, self._turn / _TURN_FACTOR):
            return part
        self._search_at(point, has_hulls=True)
        return self._run(point, domain)

    def _decide_exactly(self, point: Point, domain: Polytope, max_work: float = inf) -> Part | None:
        if not self._search_at(point, has_hulls=False, max_work=max_work):
            return None
        part = self._run(point, domain) if self._search.ending else self._tile(point, domain)
        assert part is not None, "the path of the exact zones is no run"
        return part

    def _search_at(self, point: Point, has_hulls: bool, max_work: float = inf) -> bool:
        """Search from the start, and return whether the search has ended within ``max_work``."""
        values = [dot(form, point) for form in self._forms]
        if any(abs(number) > MAX_NUMBER for numbers in (values, *self._forms) for number in numbers):
            raise _TooLarge
        coded = self._arrays["coded"]
        self._is_demanded[: self._table.count] = False
        self._kernels.reset_bounds(self._table, np.array(self._forms), np.array(values), len(values), coded)
        self._search.set(free=self._base, work=0, has_hulls=has_hulls, unit=coded[self._code_of_unit])
        self._search.before = coded[self._code_of_minus_unit] if self._space.automaton.is_discrete else BELOW_ZERO
        self._search.outage_limit = coded[-1] if self._asks_failover else NO_BOUND
        self._kernels.begin_search(self._search, self._initial, self._initial.size)
        return self._finish(self._kernels.continue_search, self._search, max_work)

    def _finish(self, kernel: Callable[..., int], fields: Struct, max_work: float = inf) -> bool:
        """Call a kernel in slices, and return whether it has finished within ``max_work``."""
        goes_on = True
        while goes_on and self._search.work < max_work:
            before = self._search.work
            goes_on = bool(kernel(fields, threshold(_SLICE, low=100)))
            spend(OPEN_BOUND, self._search.work - before)
            self._check_limits()
        return not goes_on

    def _check_limits(self) -> None:
        check_deadlines()
        if not self._kernels.has_room(self._search):
            raise _TooLarge

    def _tile(self, point: Point, domain: Polytope) -> Part:
        """Return the settings for which the proof of the last search stands."""
        moves = self._space.automaton.moves
        is_cut_off = np.zeros(len(moves), np.bool_)
        best = Derivation.new()
        tiling = Tiling.new(search=self._search, best=best, is_demanded=self._is_demanded, is_cut_off=is_cut_off)
        self._finish(self._kernels.continue_tiling, tiling)
        assert not tiling.has_failed, "the zones are not inductive"

        region = self._demanded_region(domain)
        cut_off = tuple(moves[label] for label in np.flatnonzero(is_cut_off))
        proof = Proof(tiling.zones - 1, cut_off)  # without the root
        return Part(Kind.SAFE, region, point, proof, is_bounded=bool(cut_off))

    def _demanded_region(self, domain: Polytope) -> Polytope:
        """Cut the domain by the demands of a proof, the nearest first. A few of them imply thousands of others."""
        demanded = np.flatnonzero(self._is_demanded[: self._table.count])
        demanded = demanded[np.argsort(self._bounds["values"][demanded])]
        region = domain
        at_once = threshold(_FACES_AT_ONCE, low=1)
        while demanded.size:
            check_deadlines()
            faces = (Face(reduced(form), is_strict) for form, is_strict in self._faces(demanded[:at_once]))
            rest = region.meet(faces)
            assert rest is not None, "the tile lacks the setting of its proof"
            region = rest
            demanded = demanded[at_once:]
            lowest = _products(self._bounds["forms"][demanded], region.corners).min(axis=1)
            are_strict = self._bounds["values"][demanded] & 1
            demanded = demanded[lowest < are_strict]
        return region

    def _run(self, point: Point, domain: Polytope) -> Part | None:
        """Return the settings that allow the path to the ending of the last search, unless the point is none."""
        transitions = self._transitions_to_ending()
        if transitions is None:
            return None
        path = self._path(transitions)
        if not path.constraints.allow(point):
            return None
        return Part(_KINDS[transitions[-1].leads], path.constraints.region(domain), point, path)

    def _path(self, transitions: list[Transition]) -> TimedPath:
        sources = [self._record(OpenLocation, transition.source) for transition in transitions]
        rows = np.empty((sum(2 * source.clocks + 2 for source in sources), 3), np.int64)
        resets = np.zeros(2 * MAX_CLOCKS, np.int64)
        count = self._kernels.write_constraints(np.array([*map(int, transitions)]), len(transitions), resets, rows)
        bounds, indices = np.unique(rows[:count, 2], return_inverse=True)
        rows = np.column_stack((rows[:count, :2], indices))
        return TimedPath(
            space=self._space,
            start=int(sources[0].location),
            edges=[transition.edge for transition in transitions[:-1]],
            constraints=TimeConstraints(len(transitions) + 1, rows, self._faces(bounds)),
            scale=self._scale,
            violated=self._space.record(Location, sources[-1].location).violated & self._search.predicates,
            ends_in_error=transitions[-1].leads == TO_ERROR,
        )

    def _transitions_to_ending(self) -> list[Transition] | None:
        backward = [self._record(Transition, self._search.ending)]
        wanted = np.empty(MAX_CLOCKS**2, np.int32)
        zone = self._search.free
        while True:
            before = self._search.work
            zone = self._kernels.zone_before(self._search, backward[-1], wanted, zone)
            spend(OPEN_BOUND, self._search.work - before)
            self._check_limits()
            if not zone:
                return None
            transition = self._record(Transition, self._record(OpenZone, zone).transition)
            if not transition.edge:
                return backward[::-1]
            backward.append(transition)

    def _faces(self, bounds: Int64Array) -> list[Face]:
        """Return the form and the strictness of some bounds."""
        forms = self._bounds["forms"][bounds].tolist()
        values = self._bounds["values"][bounds].tolist()
        return [Face(tuple(form), bool(value & 1)) for form, value in zip(forms, values, strict=True)]

    def _record[S: Struct](self, kind: type[S], address: Any) -> S:
        first = (address - self._base) // 8
        return kind(self._heap[first : first + kind.size])


def _products(forms: Int64Array, points: Sequence[Point]) -> NDArray[Any]:
    """Return the exact ``dot`` of each form with each point."""
    largest = int(np.abs(forms).max(initial=1)) * max(sum(map(abs, point)) for point in points)
    return np.asarray(forms @ np.array(points, np.int64 if largest < 1 << 63 else object).T)


def _bound_arrays(capacity: int, width: int) -> dict[str, NDArray[Any]]:
    return {
        "values": reserve(capacity, np.int64),
        "forms": reserve(capacity * width, np.int64).reshape(capacity, width),
        "slopes": reserve(capacity, np.int64),
        "collisions": reserve(capacity, np.int32),
        "buckets": reserve(BOUND_BUCKETS, np.int32),
    }


def _automaton_tables(space: ZoneSpace) -> dict[str, NDArray[Any]]:
    """Return the fields of ``OpenSearch`` that describe the moves and the slots."""
    moves = space.automaton.moves
    clocks = space.automaton.clocks
    lower_bounds = [[bound for bound in move.bounds if not bound.is_upper] for move in moves]
    assert all(len(bounds) <= 1 for bounds in lower_bounds), "only ties wait for a second clock"
    awaited = {slot for bounds in lower_bounds for slot, ticks, _ in bounds if ticks is slot.invariant}
    return {
        "leads": np.array([_LEADS.get(move.kind, TO_TARGET) for move in moves], np.uint8),
        "is_fault": space.labels_of(lambda move: move.is_fault),
        "cost": level_costs(space),
        "is_phase": np.array([slot in clocks.phases.values() for slot in clocks.slots]),
        "awaits_deadline": np.array([slot in awaited for slot in clocks.slots]),
    }


def _search_arrays(space: ZoneSpace, codes: int) -> dict[str, NDArray[Any]]:
    """Return the other arrays of ``OpenSearch``."""
    return {
        "coded": np.zeros(codes, np.int32),
        "opened": reserve(space.max_locations, np.int64),
        "zeros": np.zeros(MAX_CLOCKS, np.uint8),
        "from_zero": np.zeros(MAX_CLOCKS, np.int32),
        "scratch": np.zeros(MAX_CLOCKS**2, np.int32),
        "first_waiting": reserve(LEVELS, np.int64),
        "last_waiting": reserve(LEVELS, np.int64),
    }

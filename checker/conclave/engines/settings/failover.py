"""The longest time without a leader, as a formula of the settings.

A limit on that time is one more parameter, the last. The longest time is the border between the limits that some run
reaches and those that none does. If that border has too many faces, a single form above it may still be proved.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fractions import Fraction
from math import ceil
from typing import NamedTuple

from conclave.base.deadline import Cause, Deadline
from conclave.base.form_text import form_text
from conclave.base.open_time import LinearForm, difference, value_at
from conclave.base.work import part_of
from conclave.engines.settings.confirmation import in_any, in_none
from conclave.engines.settings.cover import Cover, extended
from conclave.engines.settings.formula import Condition, Cube, complexity, separate
from conclave.engines.settings.notation import cube_text
from conclave.engines.settings.oracle import Kind, Oracle
from conclave.engines.settings.polytope import Face, Polytope, Setting, point_of, satisfies, setting_of

_FIRST_RUNS = 4
_FURTHER_RUNS = 20
_MAX_PARTS = 150
_MAX_FACES = 6
_MAX_CONJECTURES = 4


def _solved(face: Face) -> LinearForm:
    """Return the limit at which the form of a face is 0."""
    return tuple(Fraction(factor, -face.form[-1]) for factor in face.form[:-1])


def _call_text(function: str, arguments: Sequence[str]) -> str:
    return arguments[0] if len(arguments) == 1 else f"{function}({', '.join(arguments)})"


class Case(NamedTuple):
    """The minimum of some durations, which counts for the settings that satisfy the guard."""

    durations: tuple[LinearForm, ...]
    guard: Cube

    @classmethod
    def of(cls, cube: Cube) -> Case:
        guard = (Face(form[:-1], is_strict) for form, is_strict in cube if not form[-1])
        return cls(tuple(_solved(face) for face in cube if face.form[-1]), tuple(guard))

    def reaching(self, time: LinearForm) -> Cube:
        """Return the settings at which the case applies, and is at least so long."""
        return *self.guard, *(Face.of(difference(duration, time)) for duration in self.durations)

    def text(self, names: Sequence[str]) -> str:
        minimum = _call_text("min", [form_text(duration, names) for duration in self.durations])
        return f"{minimum} if {cube_text(self.guard, names)}" if self.guard else minimum


@dataclass(frozen=True)
class Failover:
    """The maximum of the cases that apply."""

    cases: tuple[Case, ...]
    is_exact: bool
    """Whether this is the supremum. Otherwise it is an upper bound."""
    is_bounded: bool

    def at(self, setting: Setting) -> Fraction:
        cases = (case for case in self.cases if satisfies(point_of(setting), case.guard))
        return max(min(value_at(duration, setting) for duration in case.durations) for case in cases)

    def regimes(self) -> Iterator[Condition]:
        """Yield for each duration the settings at which it alone gives the value."""
        for case in self.cases:
            for duration in case.durations:
                is_least = (Face.of(difference(other, duration), True) for other in case.durations if other != duration)
                rivals = (other.reaching(duration) for other in self.cases if other is not case)
                yield Condition.outside(rivals).restricted([*case.guard, *is_least])

    def text(self, names: Sequence[str]) -> str:
        return _call_text("max", [case.text(names) for case in self.cases])


def longest_failover(
    oracle: Oracle, domain: Polytope, safe: Condition, highest_limit: Fraction | int, deadline: Deadline
) -> Failover | None:
    """Return a formula for the ``safe`` settings, or None if no short one below the highest limit is proved."""
    search = _LimitSearch(
        oracle, domain, safe, Fraction(ceil(highest_limit) if oracle.lattice.steps else highest_limit)
    )
    if not search.pieces:
        return None
    cover = search.cover
    best = None
    with cover.until(deadline):
        with part_of(deadline, 2 / 3) as part, cover.until(part):
            best = search.exact(_FIRST_RUNS)
        if best or cover.ending is Cause.INTERRUPT:
            return best
        # The bound comes before further runs, so that it remains if they use up the time.
        best = search.upper_bound()
        if len(cover.of_kind(Kind.UNSAFE)) >= _FIRST_RUNS:
            best = search.exact(_FURTHER_RUNS) or best or search.upper_bound()
    return best


class _LimitSearch:
    def __init__(self, oracle: Oracle, domain: Polytope, safe: Condition, highest: Fraction) -> None:
        self.prism = domain.with_range(0, highest)
        self.at_highest = Face.of([-highest, *(0 for _ in domain.axes), 1])
        self.excluded = [tuple(Face((*form, 0), is_strict) for form, is_strict in cube) for cube in safe.excluded]
        # From above, a proof leads straight to the border. From below, each run is only a little longer than the last.
        self.cover = Cover(oracle, self.prism, leanings=[*oracle.directions[:-1], 1])
        self.pieces = self.cover.occupied(Condition.outside(self.excluded).pieces(self.prism))

    def _within_pieces(self, cubes: Sequence[Cube]) -> list[Polytope]:
        return self.cover.occupied(region for cube in cubes for piece in self.pieces if (region := piece.meet(cube)))

    def _runs(self) -> list[Cube]:
        """Return the settings of each run, with all lower limits."""
        parts = self.cover.of_kind(Kind.UNSAFE)
        return [extended(part.region, self.prism, self.prism.axes[-1], -1).needed_faces(self.prism) for part in parts]

    def _reaches_highest(self, cube: Cube) -> bool:
        return any(piece.intersects((*cube, self.at_highest)) for piece in self.pieces)

    def _is_hopeless(self) -> bool:
        undecidable = self.cover.of_kind(Kind.UNKNOWN) + self.cover.of_kind(Kind.MODEL_ERROR)
        return bool(undecidable) or any(map(self._reaches_highest, self.cover.cubes_of(Kind.UNSAFE)))

    def _fill(self, pieces: list[Polytope], max_runs: int) -> bool:
        """Decide the pieces within a budget, and return whether that has succeeded."""
        cover = self.cover
        max_parts = len(cover.parts) + _MAX_PARTS
        for _ in range(max_runs):
            runs = len(cover.of_kind(Kind.UNSAFE))
            pieces = cover.fill(pieces, max_runs=1, max_parts=max_parts - len(cover.parts))
            if self._is_hopeless():
                return False
            if len(cover.of_kind(Kind.UNSAFE)) == runs:
                break
        return not pieces

    def _result(self, cubes: Sequence[Cube], is_exact: bool) -> Failover:
        """Have Z3 confirm that no run reaches a limit outside the cubes, and if exact, that runs reach all others."""
        region = self.cover.region(in_none(self.excluded))
        reached = cubes if is_exact else ()
        region.confirm(Condition.outside(cubes), reached, self.cover.cubes_of(Kind.SAFE), self._runs())
        assert region.excludes(in_any(cubes), in_any([(self.at_highest,)]))
        is_bounded = any(part.is_bounded for part in self.cover.of_kind(Kind.SAFE))
        cases = [*map(Case.of, cubes)]
        if self._lacks_zero(cubes):
            cases.append(Case((tuple(Fraction(0) for _ in self.prism.axes),), ()))
        return Failover(tuple(cases), is_exact, is_bounded)

    def _lacks_zero(self, cubes: Sequence[Cube]) -> bool:
        """Return whether at some setting, each case is negative or does not apply."""
        closed = [tuple(Face(face.form) if face.form[-1] else face for face in cube) for cube in cubes]
        at_zero = Face.of([*(0 for _ in self.prism.axes), -1])
        uncovered = Condition.outside([*self.excluded, *closed]).restricted([at_zero])
        return bool(self.cover.occupied(uncovered.pieces(self.prism)))

    def exact(self, max_runs: int) -> Failover | None:
        """Return the border, if so many further runs complete it and it is short."""
        if not self._fill(self.pieces, max_runs):
            return None
        runs = self._runs()
        faces = self.cover.ranked(face for cube in runs for face in cube)
        cubes = separate(self._within_pieces(runs), self._within_pieces(self.cover.cubes_of(Kind.SAFE)), faces)
        return self._result(cubes, is_exact=True) if sum(map(len, cubes)) <= _MAX_FACES else None

    def upper_bound(self) -> Failover | None:
        """Try to prove the lowest of the forms that runs and tiles suggest."""
        for _ in range(_MAX_CONJECTURES):
            ceiling = self._lowest_ceiling()
            if ceiling is None or self._is_hopeless():
                return None
            runs = len(self.cover.of_kind(Kind.UNSAFE))
            is_filled = self._fill(self._within_pieces([(ceiling.opposite,)]), max_runs=1)
            if len(self.cover.of_kind(Kind.UNSAFE)) == runs:
                return self._result([(ceiling,)], is_exact=False) if is_filled else None
        return None

    def _lowest_ceiling(self) -> Face | None:
        """Return the known bound on the limit that no run exceeds, and that is lowest on average."""
        faces = [
            self.cover.lattice.tightened(face.opposite) for cube in self.cover.cubes_of(Kind.SAFE) for face in cube
        ]
        faces += [face for cube in self.cover.cubes_of(Kind.UNSAFE) for face in cube]
        runs = self._within_pieces(self.cover.cubes_of(Kind.UNSAFE))
        settings = {setting_of(corner)[:-1] for piece in self.pieces for corner in piece.corners}

        def is_plausible(ceiling: Face) -> bool:
            return all(run.implies(ceiling) for run in runs) and not self._reaches_highest((ceiling,))

        def height(ceiling: Face) -> tuple[Fraction | int, int, Face]:
            return sum(value_at(_solved(ceiling), setting) for setting in settings), complexity(ceiling), ceiling

        ceilings = {Face(face.form) for face in faces if face.form[-1] < 0}
        return min(filter(is_plausible, ceilings), key=height, default=None)

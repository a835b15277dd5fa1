"""Covers a domain with the parts that an oracle decides.

The loop takes the largest undecided piece, and chooses a setting in it. If no known part contains that setting, it asks
the oracle. It then subtracts the part from the piece. Floats only rank pieces and parts, and estimate shares.
"""

import heapq
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, contextmanager, nullcontext
from dataclasses import replace
from functools import cached_property
from itertools import count, product
from math import ceil, inf
from random import Random

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import Cause, Deadline, GaveUp, OutOfTime, check_deadlines, interruptible, under_deadline
from conclave.base.errors import InternalError
from conclave.base.thresholds import threshold
from conclave.base.work import Allowance, remaining_work, spending
from conclave.engines.settings.confirmation import Region, existing_point
from conclave.engines.settings.formula import Condition, Cube, complexity, separate, split
from conclave.engines.settings.oracle import Kind, Oracle, Part
from conclave.engines.settings.polytope import Face, Point, Polytope, Setting, dot, point_of, reduced, satisfies
from conclave.engines.settings.shares import RandomPoints, as_floats, spread

NOT_SAFE = (Kind.UNSAFE, Kind.MODEL_ERROR, Kind.UNKNOWN)

_RUNS_BEFORE_A_CONJECTURE = 40
_CONJECTURES = 8
_SHARE_OF_ONE_SEARCH = 1 / 3
_SKIPS_IN_A_ROW = 20
_PRECISION = 1 << 24
"""A chosen setting divides the narrowest range into at least so many steps, which makes a tie unlikely."""


def extended(region: Polytope, domain: Polytope, axis: int, sign: int) -> Polytope:
    """Sweep a region along an axis to the end of the domain, by Fourier-Motzkin elimination."""
    faces = region.needed_faces()
    ahead = [face for face in faces if face.form[axis] * sign < 0]
    behind = [face for face in faces if face.form[axis] * sign > 0]
    kept = [face for face in faces if face not in ahead]
    for front, back in product(ahead, behind):
        pairs = zip(front.form, back.form, strict=True)
        form = [abs(back.form[axis]) * of_front + abs(front.form[axis]) * of_back for of_front, of_back in pairs]
        kept.append(Face(reduced(form), front.is_strict or back.is_strict))
    swept = domain.meet(kept)
    assert swept is not None
    return swept


def _endless_turn() -> AbstractContextManager[Deadline]:
    return nullcontext(Deadline())


class Cover:
    """The parts that are decided so far. ``leanings`` say towards which end of each range to choose settings."""

    def __init__(self, oracle: Oracle, domain: Polytope, leanings: Sequence[int] | None = None) -> None:
        self.oracle = oracle
        self.domain = domain
        self.lattice = oracle.lattice
        self.parts: list[Part] = []
        self.cubes: dict[Part, Cube] = {}
        """The faces that cut each part from the domain."""
        self.start: Point | None = None
        self.ending: Cause | None = None
        """Why the work has ended early, if it has."""
        self.is_complete = False
        """Whether each setting of the domain is in some part."""
        self.sufficient: Condition | None = None
        """A condition whose settings the tiles cover, if the cover has proved one on its way."""

        # A proof at a harsh setting covers the milder ones, too.
        self._leanings = leanings or oracle.directions
        self._random = Random(0)
        self._rows: NDArray[np.float64] = np.zeros((0, len(domain.axes) + 1))
        self._part_of_row: NDArray[np.int64] = np.zeros(0, np.int64)
        self._turn: Callable[[], AbstractContextManager[Deadline]] = _endless_turn
        """Limits one search."""
        widths = [high - low for low, high in map(domain.span, domain.axes) if low < high]
        self._denominator = 1 << ceil(_PRECISION / min(widths, default=1)).bit_length()

    def of_kind(self, kind: Kind) -> list[Part]:
        return [part for part in self.parts if part.kind is kind]

    def cubes_of(self, kind: Kind) -> list[Cube]:
        return [self.cubes[part] for part in self.of_kind(kind)]

    @cached_property
    def sample(self) -> RandomPoints:
        return RandomPoints(self.domain, self.lattice)

    def region(self, *formulas: str) -> Region:
        """Return the settings of the domain that satisfy the formulas, for Z3."""
        return Region(self.domain, *formulas, lattice=self.lattice)

    def occupied(self, pieces: Iterable[Polytope]) -> list[Polytope]:
        """Return the pieces that have a setting, trimmed to the lattice."""
        trimmed = filter(None, map(self.lattice.trimmed, pieces))
        return [piece for piece in trimmed if not self.lattice.steps or existing_point(piece, self.lattice)]

    def shares(self) -> dict[Kind, float]:
        """Estimate each kind's share of the domain. Undecided settings count as unknown."""
        shares = {}
        rest = self.sample.inside(())
        for kind in (Kind.SAFE, Kind.UNSAFE, Kind.MODEL_ERROR):
            points = rest & self.sample.inside_any(self.cubes_of(kind))
            shares[kind] = self.sample.share(points)
            rest &= ~points
        return {**shares, Kind.UNKNOWN: self.sample.share(rest)}

    def run(self, deadline: Deadline, start: Setting | None = None) -> None:
        """Cover the domain, beginning at ``start``. Return early if the time ends or the user interrupts."""
        work = remaining_work()
        with self.until(deadline):
            if start is not None and point_of(start) in self.domain and point_of(start) in self.lattice:
                self.start = point_of(start)
                self.decide(self.start)
            if work < inf:
                self._turn = lambda: spending(Allowance(work * _SHARE_OF_ONE_SEARCH))
            elif (seconds := deadline.seconds) is not None:
                self._turn = lambda: nullcontext(Deadline(seconds * _SHARE_OF_ONE_SEARCH))
            max_runs = threshold(_RUNS_BEFORE_A_CONJECTURE, low=2)
            pieces = self.fill([self.domain], max_runs=max_runs)
            if len(self.of_kind(Kind.UNSAFE)) >= max_runs:
                pieces = self._fill_safe_side(pieces)
            pieces = self.fill(pieces)
            self._turn = _endless_turn
            self.is_complete = not self.fill(pieces)

    @contextmanager
    def until(self, deadline: Deadline) -> Iterator[None]:
        """End the block quietly when the work gives up, and record why."""
        try:
            with interruptible(deadline):
                yield
        except (GaveUp, KeyboardInterrupt, MemoryError) as ending:
            self.ending = deadline.cause_of(ending)

    def _fill_safe_side(self, pieces: list[Polytope]) -> list[Polytope]:
        """Try to prove a short condition first, since the exact border may need infinitely many runs."""
        for _ in range(_CONJECTURES):
            if not pieces or not self.of_kind(Kind.SAFE):
                break
            known = len(self.parts)
            conjecture = self.separating_condition(*NOT_SAFE)
            postponed, safe_side = split(pieces, conjecture.excluded)
            unproved = self.fill(safe_side, max_runs=1)
            pieces = postponed + unproved
            if all(part.kind is Kind.SAFE for part in self.parts[known:]):
                self.sufficient = None if unproved else conjecture
                break
        return pieces

    def separating_condition(self, *kinds: Kind) -> Condition:
        """Return a short condition that keeps the tiles and excludes these kinds. Between them, it is a conjecture."""
        excluded = [part for part in self.parts if part.kind in kinds]
        tiles = [part.region for part in self.of_kind(Kind.SAFE)]
        faces = self.ranked(face for part in excluded for face in self.cubes[part])
        return Condition.outside(separate([part.region for part in excluded], tiles, faces))

    def ranked(self, faces: Iterable[Face]) -> list[Face]:
        """Sort the faces of runs: first those that a tile touches from the other side, and then the simple ones."""
        touched = {self.lattice.tightened(face.opposite) for cube in self.cubes_of(Kind.SAFE) for face in cube}
        return sorted(set(faces), key=lambda face: (face not in touched, complexity(face), face))

    def fill(self, pieces: Iterable[Polytope], max_runs: float = inf, max_parts: float = inf) -> list[Polytope]:
        """Decide the pieces until there are so many new runs or parts, and return the pieces that are left."""
        arrival = count()
        waiting = sorted((-spread(piece), next(arrival), piece) for piece in self.occupied(pieces))
        skipped = []
        runs = parts = skips_in_a_row = 0
        while waiting and runs < max_runs and parts < max_parts and skips_in_a_row < _SKIPS_IN_A_ROW:
            check_deadlines()
            _, _, piece = heapq.heappop(waiting)
            point = self._choose(piece, self._leanings)
            part = self._known_part(piece, point)
            if part is None:
                part = self.decide(point) or self._decide_mildly(piece)
                if part is None:
                    skipped.append(piece)
                    skips_in_a_row += 1
                    continue
                skips_in_a_row = 0
                parts += 1
                runs += part.kind is Kind.UNSAFE
            for rest in self.occupied(piece.minus(self.cubes[part])):
                heapq.heappush(waiting, (-spread(rest), next(arrival), rest))
        return skipped + [piece for _, _, piece in waiting]

    def _decide_mildly(self, piece: Polytope) -> Part | None:
        """Decide a setting in the middle of the piece, which has fewer runs than a harsh one."""
        point = self._choose(piece, ())
        return self._known_part(piece, point) or self.decide(point)

    def _choose(self, piece: Polytope, leanings: Sequence[int]) -> Point:
        point = existing_point(piece, self.lattice, self._inner_point(piece, leanings))
        assert point is not None, "the piece has no setting"
        return point

    def _inner_point(self, piece: Polytope, leanings: Sequence[int]) -> Point:
        """Return a point in the relative interior of the piece, close to the border that it leans to."""
        scale = max(corner[0] for corner in piece.corners)
        weights = [self._random.randrange(500, 1000) * (scale // corner[0]) * 256 for corner in piece.corners]
        point = [dot(weights, column) for column in zip(*piece.corners, strict=True)]
        for axis, sign in enumerate(leanings, 1):
            if sign:
                room = min(dot(form, point) // abs(form[axis]) for form, _ in piece.faces if form[axis] * sign < 0)
                point[axis] += sign * (room * 255 // 256)
        rounded = tuple(number * self._denominator // point[0] for number in point)
        return rounded if rounded in piece else reduced(point)

    def _known_part(self, piece: Polytope, point: Point) -> Part | None:
        """Return the part with this point that cuts the piece with the fewest faces."""
        tolerance = 1e-7
        is_missed = self._rows @ as_floats([point])[0] < -tolerance
        misses = np.bincount(self._part_of_row[is_missed], minlength=len(self.parts))
        rows = np.flatnonzero(misses[self._part_of_row] == 0)
        is_cutting = (self._rows[rows] @ as_floats(piece.corners).T < -tolerance).any(axis=1)
        cuts = np.bincount(self._part_of_row[rows[is_cutting]], minlength=len(self.parts))
        indices = sorted(np.flatnonzero(misses == 0), key=lambda index: int(cuts[index]))
        parts = (self.parts[index] for index in indices)
        return next((part for part in parts if satisfies(point, self.cubes[part])), None)

    def decide(self, point: Point) -> Part | None:
        """Ask the oracle, and record its answer."""
        with self._turn() as turn:
            try:
                with under_deadline(turn):
                    part = self.oracle.decide(point, self.domain)
            except OutOfTime:
                if not turn.is_over:
                    raise
                return None
        if part is None:
            return None
        if point not in part.region:
            raise InternalError(f"the {part.kind.value} settings of a search lack the setting that was searched")

        if part.kind is Kind.SAFE:
            for axis, sign in enumerate(self.oracle.directions, 1):
                if sign:
                    part = replace(part, region=extended(part.region, self.domain, axis, -sign))
        part = self._trimmed(part)
        self._record(part)
        return part

    def _trimmed(self, part: Part) -> Part:
        """Move the faces of a part to its outermost settings, so that no formula depends on what lies between."""
        if not self.lattice.steps:
            return part
        region = self.domain.meet(map(self.lattice.tightened, part.faces_within(self.domain)))
        assert region is not None
        return replace(part, region=region)

    def _record(self, part: Part) -> None:
        # If the faces with monotonic parameters cut last, more pieces reach to the harsh end of their ranges.
        monotonic = [axis for axis, sign in enumerate(self.oracle.directions, 1) if sign]
        faces = [Face.of(*face) for face in part.faces_within(self.domain)]
        faces.sort(key=lambda face: sum(face.form[axis] != 0 for axis in monotonic))
        self.cubes[part] = tuple(faces)
        self.parts.append(part)
        self._rows = np.vstack([self._rows, *(np.array(face.form, float) for face in faces)])
        self._part_of_row = np.append(self._part_of_row, np.full(len(faces), len(self.parts) - 1))

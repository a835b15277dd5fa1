"""What a cover has established, in a few inequalities that Z3 has confirmed."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from conclave.base.deadline import Deadline, OutOfTime, under_deadline
from conclave.base.work import Allowance, remaining_work, spending
from conclave.engines.settings.confirmation import in_any, in_none
from conclave.engines.settings.cover import NOT_SAFE, Cover
from conclave.engines.settings.formula import Condition, Cube, complexity, fewest_faces, is_covered
from conclave.engines.settings.oracle import Kind, Part

_MAX_CUBES = 3
_MIN_GAIN = 0.05
"""The share of the decided settings that a further cube must add."""
_MAX_FACES = 10
_WORK_TO_SIMPLIFY = 2.0
_SHARE_TO_SIMPLIFY = 1 / 10
"""For each of three attempts, so that most of the time remains for confirming the result."""


@dataclass(frozen=True)
class Summary:
    safe: Condition
    """The property is proved for these settings."""
    unsafe: tuple[Cube, ...]
    """Each setting in one of these has a counterexample."""
    is_exact: bool
    """Whether no setting is left. Each unsafe cube is then the negation of the clause with its index."""


def summarize(cover: Cover, seconds: float | None = None) -> Summary:
    """Return the exact formula if runs and tiles cover the domain, and otherwise a short subset of each.

    seconds: the time that is left. Only a part of it goes into making those subsets larger.
    """
    tiles = cover.cubes_of(Kind.SAFE)
    runs = cover.cubes_of(Kind.UNSAFE)
    domain = cover.region()
    is_exact = cover.is_complete and (len(tiles + runs) == len(cover.parts) or domain.excludes(in_none(tiles + runs)))
    if is_exact:
        safe = cover.separating_condition(Kind.UNSAFE)
        unsafe = safe.excluded
    else:
        safe = _sufficient_condition(cover, seconds)
        unsafe = tuple(_large_cubes(cover, Kind.UNSAFE, seconds))
    safe = Condition.outside(map(cover.lattice.with_round_numbers, safe.excluded))
    unsafe = tuple(map(cover.lattice.with_round_numbers, unsafe))
    domain.confirm(safe, unsafe, tiles, runs)
    return Summary(safe, unsafe, is_exact)


class _Patience:
    """The limit of one attempt to simplify, which may have several blocks. ``seconds`` is the time that is left."""

    def __init__(self, seconds: float | None) -> None:
        self._allowance = Allowance(min(_WORK_TO_SIMPLIFY, remaining_work() * _SHARE_TO_SIMPLIFY))
        self._clock = Deadline(None if seconds is None else seconds * _SHARE_TO_SIMPLIFY)

    @contextmanager
    def optional(self) -> Iterator[None]:
        with suppress(OutOfTime), spending(self._allowance, self._clock.remaining) as end, under_deadline(end):
            yield


def _sufficient_condition(cover: Cover, seconds: float | None) -> Condition:
    """Return a short condition within the tiles. Prefer one that the first setting meets, and then a weak one."""
    if not cover.of_kind(Kind.SAFE):
        return Condition.outside([()])

    def is_short(condition: Condition) -> bool:
        return sum(map(len, condition.clauses)) <= _MAX_FACES

    def has_start(condition: Condition) -> bool:
        return cover.start is not None and condition.holds_at(cover.start)

    def merit(condition: Condition) -> tuple[bool, bool, int]:
        return is_short(condition), has_start(condition), -cover.sample.inside_any(condition.excluded).bit_count()

    known = cover.separating_condition(*NOT_SAFE) if cover.is_complete else cover.sufficient
    if known and is_short(known):
        return known

    proved = [Condition.inside(cube) for cube in _large_cubes(cover, Kind.SAFE, seconds)]
    with _Patience(seconds).optional():
        conjecture = cover.separating_condition(*NOT_SAFE)
        unproved = cover.region(in_none(cover.cubes_of(Kind.SAFE)))
        if is_short(conjecture) and unproved.excludes(in_none(conjecture.excluded)):
            proved.append(conjecture)
    return max(proved, key=merit)


def _large_cubes(cover: Cover, kind: Kind, seconds: float | None) -> list[Cube]:
    """Return a few cubes within the parts of one kind: around the first setting, and around the largest parts."""
    parts = cover.of_kind(kind)
    if not parts:
        return []

    sample = cover.sample
    outside = cover.region(in_none(cover.cubes_of(kind)))
    decided = sample.inside_any(cover.cubes_of(kind))
    faces = sorted({face for cube in cover.cubes_of(kind) for face in cube}, key=lambda face: (complexity(face), face))
    weakest_first = sorted(faces, key=lambda face: (decided & ~sample.inside((face,))).bit_count())
    cubes: list[Cube] = []

    def is_decided(cube: Cube) -> bool:
        return not sample.inside(cube) & ~decided and outside.excludes(in_any([cube]))

    def gain(cube: Cube) -> int:
        return (sample.inside(cube) & ~sample.inside_any(cubes)).bit_count()

    def gain_for_length(cube: Cube) -> float:
        # A cube may miss the whole sample. One extra setting lets the length decide between such cubes.
        settings = gain(cube) + 1
        # A cube as such costs three faces, so a second face pays if it adds a quarter to the gain.
        length = len(cube) + 3
        return settings / length

    def urgency(part: Part) -> tuple[bool, int]:
        has_start = cover.start is not None and cover.start in part.region
        return has_start and not cubes, gain(cover.cubes[part])

    patience = _Patience(seconds)
    for _ in range(_MAX_CUBES):
        seed = max(parts, key=urgency)
        if is_covered(seed.region, cubes):
            break
        choices = [cover.cubes[seed]]
        with patience.optional():
            for order in (cover.cubes[seed], faces, weakest_first):
                choices.append(fewest_faces(list(filter(seed.region.implies, order)), is_decided))
        best = max(choices, key=gain_for_length)
        if cubes and gain(best) <= _MIN_GAIN * decided.bit_count():
            break
        cubes = [cube for cube in cubes if not _is_within(cover, cube, best)]
        cubes.append(best)
    return cubes


def _is_within(cover: Cover, inner: Cube, outer: Cube) -> bool:
    return not any(cover.domain.intersects((*inner, face.opposite)) for face in outer)

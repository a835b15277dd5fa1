"""Conditions on settings, and the search for a short one that separates two sets of polytopes."""

from bisect import bisect_left
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from functools import cache
from math import gcd

from conclave.base.deadline import check_deadlines
from conclave.engines.settings.polytope import Face, Point, Polytope, satisfies

Cube = tuple[Face, ...]
"""A conjunction."""
Clause = tuple[Face, ...]
"""A disjunction."""


def negated(faces: Iterable[Face]) -> tuple[Face, ...]:
    """Turn a cube into the clause that denies it, or a clause into the cube."""
    return tuple(face.opposite for face in faces)


@dataclass(frozen=True)
class Condition:
    """A conjunction of clauses. It always holds if there are none, and never if one is empty."""

    clauses: tuple[Clause, ...]

    @classmethod
    def outside(cls, cubes: Iterable[Cube]) -> Condition:
        return cls(tuple(map(negated, cubes)))

    @classmethod
    def inside(cls, cube: Cube) -> Condition:
        return cls(tuple((face,) for face in cube))

    @property
    def excluded(self) -> tuple[Cube, ...]:
        return tuple(map(negated, self.clauses))

    def restricted(self, faces: Iterable[Face]) -> Condition:
        return Condition((*self.clauses, *((face,) for face in faces)))

    def holds_at(self, point: Point) -> bool:
        return not any(satisfies(point, cube) for cube in self.excluded)

    def pieces(self, domain: Polytope) -> list[Polytope]:
        """Return disjoint polytopes with the settings of the domain that meet the condition."""
        return split([domain], self.excluded)[1]


def split(pieces: Iterable[Polytope], cubes: Iterable[Cube]) -> tuple[list[Polytope], list[Polytope]]:
    """Divide the pieces into polytopes inside a cube, and polytopes outside all cubes."""
    inside: list[Polytope] = []
    outside = list(pieces)
    for cube in cubes:
        check_deadlines()
        inside += filter(None, (piece.meet(cube) for piece in outside))
        outside = [rest for piece in outside for rest in piece.minus(cube)]
    return inside, outside


def is_covered(polytope: Polytope, cubes: Sequence[Cube]) -> bool:
    """Return whether each point of the polytope is in some cube."""
    check_deadlines()
    if any(all(map(polytope.implies, cube)) for cube in cubes):
        return True
    meeting = [cube for cube in cubes if polytope.intersects(cube)]
    return len(meeting) > 1 and all(is_covered(rest, meeting[1:]) for rest in polytope.minus(meeting[0]))


def complexity(face: Face) -> int:
    """Rate how hard a face is to read."""
    constant, *factors = face.form
    return sum(map(abs, factors)) // (gcd(*factors) or 1) + bool(constant)


def fewest_faces(candidates: Sequence[Face], is_enough: Callable[[Cube], bool]) -> Cube:
    """Return a minimal subset that is enough, and prefer early candidates. All of them together must be enough."""
    chosen: list[Face] = []
    count = len(candidates)
    while count := bisect_left(range(count), True, key=lambda size: is_enough((*chosen, *candidates[:size]))):
        count -= 1
        chosen.insert(0, candidates[count])
    return tuple(chosen)


def separate(targets: Sequence[Polytope], obstacles: Sequence[Polytope], faces: Sequence[Face]) -> tuple[Cube, ...]:
    """Return a few short cubes that cover the targets and avoid the obstacles, and prefer the early ``faces``.

    The faces that a target implies must suffice to keep it apart from the obstacles.
    """
    recent_first = list(obstacles)

    @cache
    def is_clear(cube: Cube) -> bool:
        check_deadlines()
        for index, obstacle in enumerate(recent_first):
            if obstacle.intersects(cube):
                recent_first.insert(0, recent_first.pop(index))
                return False
        return True

    if targets and not obstacles:
        return ((),)

    cubes: list[Cube] = [(face,) for face in faces if is_clear((face,))]
    for target in targets:
        if not is_covered(target, cubes):
            cubes.append(fewest_faces([face for face in faces if target.implies(face)], is_clear))

    cubes.sort(key=lambda cube: (len(cube), sum(map(complexity, cube))))
    for cube in cubes[::-1]:
        others = [other for other in cubes if other is not cube]
        if all(is_covered(target, others) for target in targets if target.intersects(cube)):
            cubes = others
    return _aligned(cubes)


def _aligned(cubes: Sequence[Cube]) -> tuple[Cube, ...]:
    """Put the faces first that many cubes share, and then the simple ones."""
    uses = Counter(face for cube in cubes for face in cube)

    def place(face: Face) -> tuple[int, int, list[bool]]:
        return -uses[face], complexity(face), [not factor for factor in face.form[1:]]

    return tuple(tuple(sorted(cube, key=place)) for cube in cubes)

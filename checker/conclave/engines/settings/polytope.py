"""Bounded convex polytopes in exact arithmetic. They may have strict faces, and fewer dimensions than their space.

A polytope keeps both its faces and the corners of its closure, and a cut updates the corners by the double description
method. Points have homogeneous coordinates, so all numbers are integers.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from fractions import Fraction
from functools import reduce
from itertools import product
from math import gcd, lcm
from operator import and_, mul
from typing import NamedTuple

from conclave.base.work import POLYTOPE_CORNER, spend

Form = tuple[int, ...]
"""A constant, and then a factor for each parameter."""
Point = tuple[int, ...]
"""A positive denominator, and then a numerator for each parameter."""
Setting = tuple[Fraction, ...]


def dot(form: Sequence[int], point: Sequence[int]) -> int:
    """Return the value of the form at the point, times the point's denominator."""
    total: int = sum(map(mul, form, point))
    return total


def reduced(numbers: Sequence[int]) -> tuple[int, ...]:
    """Divide the numbers by their greatest common divisor."""
    divisor = gcd(*numbers) or 1
    return tuple(number // divisor for number in numbers)


def point_of(setting: Sequence[Fraction | int]) -> Point:
    denominator = lcm(*(value.denominator for value in setting))
    return denominator, *(int(value * denominator) for value in setting)


def setting_of(point: Point) -> Setting:
    return tuple(Fraction(numerator, point[0]) for numerator in point[1:])


class Face(NamedTuple):
    """The inequality ``form > 0`` if it is strict, and ``form >= 0`` otherwise."""

    form: Form
    is_strict: bool = False

    @classmethod
    def of(cls, form: Sequence[Fraction | int], is_strict: bool = False) -> Face:
        """Return the face with the smallest whole factors, so that equal inequalities are equal faces."""
        return cls(reduced(point_of(form)[1:]), is_strict)

    @property
    def opposite(self) -> Face:
        return Face(tuple(-factor for factor in self.form), not self.is_strict)


def satisfies(point: Point, faces: Iterable[Face]) -> bool:
    return all(dot(form, point) >= is_strict for form, is_strict in faces)


@dataclass(frozen=True, eq=False, slots=True)
class Polytope:
    """A polytope that is not empty. Operations return None for an empty one."""

    faces: tuple[Face, ...]
    corners: tuple[Point, ...]
    incidence: tuple[int, ...]
    """For each corner, a bit for every face that it lies on."""
    strict_bits: int = 0

    @classmethod
    def box(cls, ranges: Iterable[tuple[Fraction | int, Fraction | int]]) -> Polytope:
        """Return the product of closed ranges."""
        box = cls((), ((1,),), (0,))
        for low, high in ranges:
            box = box.with_range(low, high)
        return box

    def with_range(self, low: Fraction | int, high: Fraction | int) -> Polytope:
        """Return the prism with one more parameter, which comes last."""
        zeros = [0] * len(self.axes)
        faces = [Face((*form, 0), is_strict) for form, is_strict in self.faces]
        faces += [Face.of([-low, *zeros, 1]), Face.of([high, *zeros, -1])]
        ends = {low: 0b11} if low == high else {low: 0b01, high: 0b10}
        corners = (point_of([*setting_of(corner), end]) for corner in self.corners for end in ends)
        incidence = (bits | end_bits << len(self.faces) for bits in self.incidence for end_bits in ends.values())
        return Polytope(tuple(faces), tuple(corners), tuple(incidence), self.strict_bits)

    @property
    def axes(self) -> range:
        """The indices of the parameters in a form or a point."""
        return range(1, len(self.corners[0]))

    def __contains__(self, point: Point) -> bool:
        return satisfies(point, self.faces)

    def span(self, axis: int) -> tuple[Fraction, Fraction]:
        """Return the infimum and the supremum of a parameter."""
        values = [Fraction(corner[axis], corner[0]) for corner in self.corners]
        return min(values), max(values)

    def _values(self, form: Form) -> list[int]:
        spend(POLYTOPE_CORNER, len(self.corners))
        return [sum(map(mul, form, corner)) for corner in self.corners]

    def _admits(self, values: list[int], is_strict: bool) -> bool:
        """Return whether any point satisfies a face, given the values of its form at the corners."""
        highest = max(values)
        if highest or is_strict:
            return highest > 0
        touching = (bits for bits, value in zip(self.incidence, values, strict=True) if not value)
        return not reduce(and_, touching, self.strict_bits)

    def admits(self, face: Face) -> bool:
        """Return whether any point satisfies the face."""
        return self._admits(self._values(face.form), face.is_strict)

    def implies(self, face: Face) -> bool:
        """Return whether every point satisfies the face."""
        return not self.admits(face.opposite)

    def cut(self, face: Face) -> Polytope | None:
        """Return the points that satisfy the face."""
        values = self._values(face.form)
        if min(values) >= face.is_strict:
            return self
        if not self._admits(values, face.is_strict):
            return None

        new_bit = 1 << len(self.faces)
        rated = zip(self.corners, self.incidence, values, strict=True)
        corners = {corner: bits if value else bits | new_bit for corner, bits, value in rated if value >= 0}
        corners.update((corner, bits | new_bit) for corner, bits in self._crossings(values))
        strict_bits = self.strict_bits | new_bit * face.is_strict
        return Polytope((*self.faces, face), tuple(corners), tuple(corners.values()), strict_bits)

    def _crossings(self, values: list[int]) -> Iterator[tuple[Point, int]]:
        """Yield the points at which a form changes its sign along an edge, each with the faces of that edge."""
        incidence = self.incidence
        inside = [k for k, value in enumerate(values) if value > 0]
        outside = [k for k, value in enumerate(values) if value < 0]
        faces_of_an_edge = len(self.axes) - 1
        for inner, outer in product(inside, outside):
            shared = incidence[inner] & incidence[outer]
            if shared.bit_count() >= faces_of_an_edge and [bits & shared for bits in incidence].count(shared) == 2:
                ends = zip(self.corners[inner], self.corners[outer], strict=True)
                yield reduced([values[inner] * end - values[outer] * start for start, end in ends]), shared

    def meet(self, faces: Iterable[Face]) -> Polytope | None:
        """Return the points that satisfy all faces."""
        rest = self
        for face in faces:
            smaller = rest.cut(face)
            if smaller is None:
                return None
            rest = smaller
        return rest

    def intersects(self, faces: Sequence[Face]) -> bool:
        """Return whether any point satisfies all faces."""
        if not all(map(self.admits, faces)):
            return False
        if len(faces) < 2:
            return True
        rest = self.meet(faces[:-1])
        return rest is not None and rest.admits(faces[-1])

    def minus(self, faces: Iterable[Face]) -> list[Polytope]:
        """Return disjoint polytopes with the points that violate any of the faces."""
        pieces = []
        rest = self
        for face in faces:
            inside = rest.cut(face)
            if inside is None:
                return [self]
            if inside is not rest and (outside := rest.cut(face.opposite)):
                pieces.append(outside)
                rest = inside
        return pieces

    def needed_faces(self, within: Polytope | None = None) -> tuple[Face, ...]:
        """Return the faces that do not plainly follow from others, or from the polytope that this was cut from."""
        given = len(within.faces) if within else 0
        corners_on = {
            index: sum(1 << k for k, bits in enumerate(self.incidence) if bits >> index & 1)
            for index in range(len(self.faces))
        }
        corners_on = {index: corners for index, corners in corners_on.items() if corners}
        all_corners = (1 << len(self.corners)) - 1

        def replaces(other: int, index: int) -> bool:
            if other == index or corners_on[index] & ~corners_on[other]:
                return False
            return corners_on[other] != all_corners and self.faces[other].is_strict >= self.faces[index].is_strict

        for index in list(corners_on):
            if index >= given and any(replaces(other, index) for other in corners_on):
                del corners_on[index]
        return tuple(self.faces[index] for index in corners_on if index >= given)

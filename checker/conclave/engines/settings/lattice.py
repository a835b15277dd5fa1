"""The settings that exist: any in dense time, and in discrete time those at which all durations are whole.

In discrete time, all bounds on clocks are closed. At a whole setting, zones then reach exactly what ticks reach
(digitization). Between such settings they mean nothing: a timeout may be due in the gap between x <= c - 1 and x >= c,
where no step is enabled. So a cover neither searches there, nor claims anything.
"""

from dataclasses import dataclass
from math import gcd

from conclave.engines.settings.formula import Cube
from conclave.engines.settings.polytope import Face, Point, Polytope, setting_of

_ROUND = 10**9
"""The larger the divisor that a number shares with this power of ten, the rounder it is."""


@dataclass(frozen=True)
class Lattice:
    """Each parameter is a multiple of its step. Without steps, all settings exist, and no method changes anything."""

    steps: tuple[int, ...] = ()

    def __contains__(self, point: Point) -> bool:
        return all(point[axis] % (step * point[0]) == 0 for axis, step in enumerate(self.steps, 1))

    def with_time(self) -> Lattice:
        """Return the lattice with one more parameter, which comes last, and may be any time."""
        return Lattice((*self.steps, 1)) if self.steps else self

    def nearest(self, point: Point) -> Point:
        if not self.steps:
            return point
        return 1, *(round(value / step) * step for value, step in zip(setting_of(point), self.steps, strict=True))

    def tightened(self, face: Face) -> Face:
        """Return the strongest parallel face that keeps the same settings (a Chvátal-Gomory cut)."""
        spacing = gcd(*(face.form[axis] * step for axis, step in enumerate(self.steps, 1)))
        if not spacing:
            return face
        constant, *factors = face.form
        return Face.of([(constant - face.is_strict) // spacing * spacing, *factors])

    def trimmed(self, polytope: Polytope) -> Polytope | None:
        """Return a polytope with tightened faces. Even if that is not empty, it may have no setting."""
        tight = (self.tightened(face) for face in polytope.faces)
        return polytope.meet(face for face in tight if face not in polytope.faces) if self.steps else polytope

    def with_round_numbers(self, cube: Cube) -> Cube:
        """Return a cube with the same settings that is easier to read, such as x < 100 for x <= 99."""

        def roundness(face: Face) -> int:
            return gcd(face.form[0], _ROUND)

        def rounder(face: Face) -> Face:
            is_of_equation = Face(face.opposite.form) in cube
            return face if is_of_equation else max(face, self.tightened(face.opposite).opposite, key=roundness)

        return tuple(map(rounder, cube))


DENSE = Lattice()

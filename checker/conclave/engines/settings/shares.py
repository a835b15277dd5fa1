"""Estimates of volumes, in floats. No claim about a setting depends on them."""

from collections.abc import Iterable, Sequence
from functools import reduce
from operator import and_, or_

import numpy as np
from numpy.typing import NDArray

from conclave.engines.settings.formula import Cube
from conclave.engines.settings.lattice import Lattice
from conclave.engines.settings.polytope import Face, Point, Polytope

_SAMPLE_SIZE = 20_000


def as_floats(points: Sequence[Point]) -> NDArray[np.float64]:
    """Return a row for each point, with the denominator 1."""
    rows = np.array(points, np.float64)
    rows /= rows[:, :1].copy()
    return rows


def spread(polytope: Polytope) -> float:
    """Return the generalized variance of the corners, which grows with the volume."""
    corners = as_floats(polytope.corners)[:, 1:]
    offsets = corners - corners.mean(axis=0)
    return float(np.linalg.det(offsets.T @ offsets / len(corners)))


class RandomPoints:
    """Uniform random points of a domain, the same each time. A set of them is an integer with a bit for each."""

    def __init__(self, domain: Polytope, lattice: Lattice) -> None:
        random = np.random.default_rng(0)
        corners = as_floats(domain.corners)
        points = random.uniform(corners.min(axis=0), corners.max(axis=0), (_SAMPLE_SIZE, corners.shape[1]))
        if lattice.steps:
            points[:, 1:] = np.round(points[:, 1:] / lattice.steps) * lattice.steps
        forms = np.array([face.form for face in domain.faces], float)
        self._points = points[(points @ forms.T >= -1e-9).all(axis=1)]
        if not len(self._points):  # the domain is too thin to be hit
            self._points = random.dirichlet(np.ones(len(corners)), _SAMPLE_SIZE) @ corners
        self._by_face: dict[Face, int] = {}

    def _satisfying(self, face: Face) -> int:
        if face not in self._by_face:
            values = self._points @ np.array(face.form, float)
            are_inside = values > 0 if face.is_strict else values >= 0
            self._by_face[face] = int.from_bytes(np.packbits(are_inside, bitorder="little").tobytes(), "little")
        return self._by_face[face]

    def inside(self, cube: Cube) -> int:
        return reduce(and_, map(self._satisfying, cube), (1 << len(self._points)) - 1)

    def inside_any(self, cubes: Iterable[Cube]) -> int:
        return reduce(or_, map(self.inside, cubes), 0)

    def share(self, points: int) -> float:
        return points.bit_count() / len(self._points)

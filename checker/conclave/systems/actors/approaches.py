"""Finds the comparisons whose operands come closer without ever changing the result."""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import NamedTuple

from conclave.base.errors import Position
from conclave.systems.actors.comparisons import Comparison, Site
from conclave.systems.actors.runtime import MAX_TICKS

Observation = tuple[int, Comparison]
"""A comparison with its *age*: how many ticks, terms or steps lie between it and the horizon."""


class Approach(NamedTuple):
    """A comparison that always has one result.

    gaps: the distance of its operands at each age at which they are closer than ever.
    is_repeated: whether it occurs at several ages.
    is_one_of_many: whether the same operator may have the other result with other numbers.
    """

    position: Position
    gaps: dict[int, float]
    is_repeated: bool
    is_one_of_many: bool

    @property
    def stride(self) -> int:
        """The longest wait for a smaller gap."""
        return max((earlier - later for earlier, later in pairwise(self.gaps)), default=0)

    @property
    def rest(self) -> int:
        """The age of the smallest gap."""
        return min(self.gaps)

    @property
    def distance(self) -> float:
        return max(self.gaps.values())

    @property
    def progress(self) -> float:
        return self.distance - self.gaps[self.rest]

    @property
    def rounds_left(self) -> float:
        return self.gaps[self.rest] * (len(self.gaps) - 1) / self.progress if self.progress else 0


def approaches_in(observations: Iterable[Observation]) -> Iterator[Approach]:
    by_site = defaultdict[Site, set[Observation]](set)
    for age, comparison in observations:
        by_site[comparison.site].add((age, comparison))
    for (file, line, _), uses in sorted(by_site.items()):
        yield from (one for one in _of_operator(Position(file, line, 1), uses) if not _guards_overflow(one))


def _guards_overflow(approach: Approach) -> bool:
    """A far power of two is the end of a type. Other numbers may be a month in milliseconds."""
    if approach.rounds_left <= MAX_TICKS:
        return False
    bits = math.log2(approach.distance)
    return math.isclose(bits, round(bits), abs_tol=1e-3)


def _of_operator(position: Position, uses: set[Observation]) -> Iterator[Approach]:
    if _has_one_result(uses):
        yield _approach(position, uses, is_one_of_many=False)

    by_threshold = defaultdict[tuple[str, float], set[Observation]](set)
    for age, comparison in uses:
        by_threshold["left", comparison.left].add((age, comparison))
        by_threshold["right", comparison.right].add((age, comparison))
    for group in by_threshold.values():
        if unmet := group if _has_one_result(group) else _far_apart(group):
            approach = _approach(position, unmet, is_one_of_many=True)
            if approach.rounds_left > 1:  # the newest term is not passed either, but others come within a round of it
                yield approach


def _has_one_result(uses: set[Observation]) -> bool:
    return len({comparison.is_true for _, comparison in uses}) == 1


def _far_apart(uses: set[Observation]) -> set[Observation]:
    """Return those beyond a hole in the gaps, as of a long countdown that shares its test with a short one."""
    gaps = sorted({comparison.gap for _, comparison in uses})
    holes = sorted((far - near, far) for near, far in pairwise(gaps))
    if len(holes) < 2 or holes[-1][0] < 2 * holes[0][0]:
        return set()
    return {(age, comparison) for age, comparison in uses if comparison.gap >= holes[-1][1]}


def _approach(position: Position, uses: set[Observation], is_one_of_many: bool) -> Approach:
    gaps = {}
    closest = math.inf
    for age, comparison in sorted(uses, reverse=True):
        if comparison.gap < closest:
            gaps[age] = closest = comparison.gap
    return Approach(position, gaps, len({age for age, _ in uses}) > 1, is_one_of_many)

"""Greedy placement of labels in a sequence diagram, next to their subject and clear of other elements.

A message label goes below the arrowhead if possible, then elsewhere along the arrow, then wrapped. If no candidate
fits, the caller must enlarge the row.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from conclave.reports.sequence.labels import CHAR_WIDTH, LINE_HEIGHT, Label, OccupancyMap, Point, Rect

_OFFSET_X, _OFFSET_Y = 7.0, 4.0
"""Offset of a label from its arrow."""
_MARGIN = 2.5
"""Minimum distance from a label to any other element."""
_CANDIDATE_SPACING = 14.0
_MAX_LINES = 4


@dataclass(frozen=True)
class LabelPlacer:
    """Chooses among candidate labels and reserves their space.

    bounds: the rectangle that labels must stay in.
    lanes: the x coordinates of the lanes, which labels avoid if possible.
    may_hide: whether a label may mask an arrow as a last resort.
    """

    occupancy: OccupancyMap
    bounds: Rect
    lanes: Sequence[float]
    may_hide: bool

    def place_first(self, labels: Iterable[Label]) -> Label | None:
        """Reserve and return the first label that fits, preferring those that cover no lane."""
        fallbacks: list[Label] = []
        for label in labels:
            area = label.area
            if not area.is_inside(self.bounds):
                continue
            if self._covers_lane(area) or not self.occupancy.is_free(area.padded(_MARGIN)):
                fallbacks.append(label)
            else:
                return self._reserve(label)
        for label in fallbacks:
            if self.occupancy.is_free(label.area.padded(_MARGIN)):
                return self._reserve(label)
        for label in fallbacks if self.may_hide else ():
            if self.occupancy.has_only_lines(label.area.padded(_MARGIN)):
                return self._reserve(replace(label, is_opaque=True))
        return None

    def _covers_lane(self, area: Rect) -> bool:
        return any(area.left - _MARGIN < x < area.right + _MARGIN for x in self.lanes)

    def _reserve(self, label: Label) -> Label:
        self.occupancy.occupy(label.area)
        return label


def labels_along(path: tuple[Point, ...], text: str, width: float) -> Iterator[Label]:
    """Yield labels below and above a path, from its end backward: first on one line, then wrapped to ``width``."""
    for wrapped in _wrappings(text, width):
        extra_height = wrapped.count("\n") * LINE_HEIGHT
        for at, falls_right in _sample_path(path):
            before, after = (-_OFFSET_X, "end"), (_OFFSET_X, "start")
            (below_dx, below_anchor), (above_dx, above_anchor) = (before, after) if falls_right else (after, before)
            yield Label(wrapped, Point(at.x + below_dx, at.y + _OFFSET_Y + 9), below_anchor)
            yield Label(wrapped, Point(at.x + above_dx, at.y - _OFFSET_Y - 2 - extra_height), above_anchor)


def labels_beside(area: Rect, text: str, width: float, side: float) -> Iterator[Label]:
    """Yield labels to the right (``side`` > 0) or left of an area."""
    x = area.right + _OFFSET_Y if side > 0 else area.left - _OFFSET_Y
    for wrapped in _wrappings(text, width):
        yield Label(wrapped, Point(x, (area.top + area.bottom) / 2 + 4), "start" if side > 0 else "end")


def _wrappings(text: str, width: float) -> Iterable[str]:
    """Return the text on one line, wrapped to ``width``, and wrapped to half of it, without breaking words."""
    variants = {text: 1}
    for max_width in (width, width / 2):
        chars = max(int(max_width / CHAR_WIDTH), *map(len, text.split()), 1)
        lines = textwrap.wrap(text, chars, break_long_words=False, break_on_hyphens=False)
        if len(lines) <= _MAX_LINES:
            variants["\n".join(lines)] = len(lines)
    return variants


def _sample_path(path: tuple[Point, ...]) -> Iterator[tuple[Point, bool]]:
    """Yield points from the end of a path backward, each with whether the path descends to the right there."""
    for b, a in pairwise(reversed(path)):
        dx, dy = a.x - b.x, a.y - b.y
        steps = max(int((dx * dx + dy * dy) ** 0.5 / _CANDIDATE_SPACING), 1)
        for k in range(steps):
            yield Point(b.x + dx * k / steps, b.y + dy * k / steps), dx * dy > 0 or (dy == 0 and dx < 0)

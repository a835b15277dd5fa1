"""Geometry of labels and lines, and greedy placement of labels, next to their subject and clear of other elements.

A message label goes below the arrowhead if possible, then elsewhere along the arrow, then wrapped. If no candidate
fits, the caller must enlarge the row.
"""

import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from conclave.explaining.why.arrows import Arrow

CHAR_WIDTH = 6.7
"""Character width in the 11-pixel monospaced font of labels."""
LINE_HEIGHT = 13.0
_ASCENT = 9.0
_DESCENT = 2.0
_OFFSET_X = 7.0
_OFFSET_Y = 4.0
"""Offset of a label from its arrow."""
_MARGIN = 2.5
"""Minimum distance from a label to any other element."""
_CANDIDATE_SPACING = 14.0
_MAX_LINES = 4
_ANCHORS = {"start": 0.0, "middle": 0.5, "end": 1.0}
"""The part of a label that is left of its anchor."""


class Point(NamedTuple):
    """A position in pixels from the top left corner."""

    x: float
    y: float


class Rect(NamedTuple):
    left: float
    top: float
    right: float
    bottom: float

    def padded(self, margin: float) -> Rect:
        return Rect(self.left - margin, self.top - margin, self.right + margin, self.bottom + margin)

    def is_inside(self, other: Rect) -> bool:
        fits_across = other.left <= self.left and self.right <= other.right
        return fits_across and other.top <= self.top and self.bottom <= other.bottom

    def overlaps(self, other: Rect) -> bool:
        is_apart = self.right <= other.left or other.right <= self.left
        return not is_apart and self.top < other.bottom and other.top < self.bottom

    def is_crossed(self, start: Point, end: Point) -> bool:
        """Return whether a line segment passes through the interior (Liang-Barsky clipping)."""
        # [first, last] is the part of the segment that is within the rectangle on all axes so far.
        first = 0.0
        last = 1.0
        for a, b, low, high in ((start.x, end.x, self.left, self.right), (start.y, end.y, self.top, self.bottom)):
            if a == b:
                if not low < a < high:
                    return False
                continue

            enters, leaves = sorted(((low - a) / (b - a), (high - a) / (b - a)))
            first = max(first, enters)
            last = min(last, leaves)
        return first < last


@dataclass(frozen=True)
class Label:
    """One or more lines of text.

    at: the anchor point, on the baseline of the first line.
    anchor: ``start``, ``middle`` or ``end``, as in SVG.
    is_opaque: whether the label masks an arrow that passes behind it.
    """

    text: str
    at: Point
    anchor: str
    is_opaque: bool = False

    @property
    def lines(self) -> list[str]:
        return self.text.split("\n")

    @property
    def area(self) -> Rect:
        width, extra_height = _text_size(self.text)
        left = self.at.x - _ANCHORS[self.anchor] * width
        return Rect(left, self.at.y - _ASCENT, left + width, self.at.y + extra_height + _DESCENT)


@lru_cache(maxsize=256)
def _text_size(text: str) -> tuple[float, float]:
    """Return the width of a text, and the height of the lines after its first."""
    lines = text.split("\n")
    return max(map(len, lines)) * CHAR_WIDTH, (len(lines) - 1) * LINE_HEIGHT


@dataclass(frozen=True)
class ArrowLine:
    """A polyline that represents one arrow, or several that share a stub."""

    arrows: tuple[Arrow, ...]
    path: tuple[Point, ...]
    label: Label | None = None

    @property
    def start(self) -> Point:
        return self.path[0]

    @property
    def end(self) -> Point:
        return self.path[-1]


class OccupancyMap:
    """The occupied rectangles and drawn lines of a diagram, indexed by horizontal strip."""

    _STRIP_HEIGHT = 32.0

    def __init__(self) -> None:
        self._areas: dict[int, list[Rect]] = defaultdict(list)
        self._lines: dict[int, list[tuple[Point, Point]]] = defaultdict(list)

    def occupy(self, area: Rect) -> None:
        for strip in self._strips(area.top, area.bottom):
            self._areas[strip].append(area)

    def add_line(self, path: tuple[Point, ...]) -> None:
        for a, b in pairwise(path):
            for strip in self._strips(min(a.y, b.y), max(a.y, b.y)):
                self._lines[strip].append((a, b))

    def is_free(self, area: Rect) -> bool:
        """Return whether the area touches neither an occupied rectangle nor a line."""
        segments = (segment for strip in self._strips(area.top, area.bottom) for segment in self._lines[strip])
        return self.has_only_lines(area) and not any(area.is_crossed(a, b) for a, b in segments)

    def has_only_lines(self, area: Rect) -> bool:
        """Return whether the area is free except for lines."""
        strips = self._strips(area.top, area.bottom)
        return not any(area.overlaps(occupied) for strip in strips for occupied in self._areas[strip])

    def _strips(self, top: float, bottom: float) -> range:
        return range(int(top // self._STRIP_HEIGHT), int(bottom // self._STRIP_HEIGHT) + 1)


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
        fallbacks: list[tuple[Label, Rect]] = []
        for label in labels:
            area = label.area
            if area.is_inside(self.bounds):
                padded = area.padded(_MARGIN)
                if not any(padded.left < x < padded.right for x in self.lanes) and self.occupancy.is_free(padded):
                    return self._reserve(label)
                fallbacks.append((label, padded))

        for label, padded in fallbacks:
            if self.occupancy.is_free(padded):
                return self._reserve(label)

        if self.may_hide:
            for label, padded in fallbacks:
                if self.occupancy.has_only_lines(padded):
                    return self._reserve(replace(label, is_opaque=True))
        return None

    def _reserve(self, label: Label) -> Label:
        self.occupancy.occupy(label.area)
        return label


def labels_along(path: tuple[Point, ...], text: str, width: float) -> Iterator[Label]:
    """Yield labels below and above a path, from its end backward: first on one line, then wrapped to ``width``."""
    for wrapped in _wrappings(text, width):
        extra_height = wrapped.count("\n") * LINE_HEIGHT
        for at, falls_right in _sample_path(path):
            below = at.y + _OFFSET_Y + _ASCENT
            above = at.y - _OFFSET_Y - _DESCENT - extra_height
            # Each label extends to the side on which the line moves away from it.
            if falls_right:
                yield Label(wrapped, Point(at.x - _OFFSET_X, below), "end")
                yield Label(wrapped, Point(at.x + _OFFSET_X, above), "start")
            else:
                yield Label(wrapped, Point(at.x + _OFFSET_X, below), "start")
                yield Label(wrapped, Point(at.x - _OFFSET_X, above), "end")


def labels_beside(area: Rect, text: str, width: float, side: float) -> Iterator[Label]:
    """Yield labels to the right (``side`` > 0) or left of an area."""
    if side > 0:
        x = area.right + _OFFSET_Y
        anchor = "start"
    else:
        x = area.left - _OFFSET_Y
        anchor = "end"

    for wrapped in _wrappings(text, width):
        yield Label(wrapped, Point(x, (area.top + area.bottom) / 2 + 4), anchor)


@lru_cache(maxsize=256)
def _wrappings(text: str, width: float) -> Iterable[str]:
    """Return the text on one line, wrapped to ``width``, and wrapped to half of it, without breaking words."""
    variants = [text]
    for max_width in (width, width / 2):
        chars = max(int(max_width / CHAR_WIDTH), *map(len, text.split()), 1)
        lines = textwrap.wrap(text, chars, break_long_words=False, break_on_hyphens=False)
        if len(lines) <= _MAX_LINES:
            variants.append("\n".join(lines))
    return tuple(dict.fromkeys(variants))


def _sample_path(path: tuple[Point, ...]) -> Iterator[tuple[Point, bool]]:
    """Yield points from the end of a path backward, each with whether the path descends to the right there."""
    for b, a in pairwise(reversed(path)):
        dx = a.x - b.x
        dy = a.y - b.y
        steps = max(int((dx * dx + dy * dy) ** 0.5 / _CANDIDATE_SPACING), 1)
        falls_right = dx * dy > 0 or (dy == 0 and dx < 0)
        for k in range(steps):
            yield Point(b.x + dx * k / steps, b.y + dy * k / steps), falls_right

"""Geometry of labels and lines, and collision detection between them."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from itertools import pairwise

from conclave.runs.arrows import Arrow

CHAR_WIDTH = 6.7
"""Character width in the 11-pixel monospaced font of labels."""
LINE_HEIGHT = 13.0
_ASCENT, _DESCENT = 9.0, 2.0


def truncate(text: str, max_chars: int) -> str:
    return text if len(text) <= max_chars else f"{text[: max(max_chars - 1, 1)]}…"


@dataclass(frozen=True)
class Point:
    """A position in pixels from the top left corner."""

    x: float
    y: float


@dataclass(frozen=True)
class Rect:
    """An axis-aligned rectangle."""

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
        first, last = 0.0, 1.0
        for a, b, low, high in ((start.x, end.x, self.left, self.right), (start.y, end.y, self.top, self.bottom)):
            if a == b:
                if not low < a < high:
                    return False
                continue
            enters, leaves = sorted(((low - a) / (b - a), (high - a) / (b - a)))
            first, last = max(first, enters), min(last, leaves)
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
        lines = self.lines
        width = max(map(len, lines)) * CHAR_WIDTH
        left = self.at.x - {"start": 0.0, "middle": width / 2, "end": width}[self.anchor]
        bottom = self.at.y + (len(lines) - 1) * LINE_HEIGHT + _DESCENT
        return Rect(left, self.at.y - _ASCENT, left + width, bottom)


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

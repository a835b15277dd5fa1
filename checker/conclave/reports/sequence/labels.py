"""Words and lines of a drawing, and whether they get in each other's way."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass
from itertools import pairwise

from conclave.runs.arrows import Arrow

LETTER = 6.7
"""Width of a letter of a label, in the monospaced type of 11 pixels that they are set in."""
LABEL_LINE = 13.0
"""From one line of a label to the next."""
_HIGH, _DEEP = 9.0, 2.0
"""How far a line of words reaches above and below its base line."""


def cut(text: str, most: int) -> str:
    """The text within so many letters."""
    return text if len(text) <= most else f"{text[: max(most - 1, 1)]}…"


@dataclass(frozen=True)
class Point:
    """A place in the drawing, in pixels from its left upper corner."""

    x: float
    y: float


@dataclass(frozen=True)
class Area:
    """A rectangle."""

    left: float
    top: float
    right: float
    bottom: float

    def grown(self, by: float) -> Area:
        """The same with a margin around it."""
        return Area(self.left - by, self.top - by, self.right + by, self.bottom + by)

    def is_in(self, other: Area) -> bool:
        """Whether nothing of it is outside another."""
        return (
            other.left <= self.left
            and self.right <= other.right
            and other.top <= self.top
            and self.bottom <= other.bottom
        )

    def overlaps(self, other: Area) -> bool:
        """Whether the two have more than an edge in common."""
        is_beside = self.right <= other.left or other.right <= self.left
        return not is_beside and self.top < other.bottom and other.top < self.bottom

    def is_crossed(self, start: Point, end: Point) -> bool:
        """Whether a straight line runs through the inside."""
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
    """Words in one line or more; ``anchor`` is ``start``, ``middle`` or ``end``, as in SVG.

    ``at`` is on the base line of the first line. hides: an arrow runs behind it, which has to give way.
    """

    text: str
    at: Point
    anchor: str
    hides: bool = False

    @property
    def lines(self) -> list[str]:
        """The text, line by line."""
        return self.text.split("\n")

    @property
    def area(self) -> Area:
        """The place that it takes."""
        lines = self.lines
        width = max(map(len, lines)) * LETTER
        left = self.at.x - {"start": 0.0, "middle": width / 2, "end": width}[self.anchor]
        low = self.at.y + (len(lines) - 1) * LABEL_LINE + _DEEP
        return Area(left, self.at.y - _HIGH, left + width, low)


@dataclass(frozen=True)
class Line:
    """An arrow as it is drawn, from point to point.

    ``arrows`` are those that it stands for: one, or several that leave as one stub.
    """

    arrows: tuple[Arrow, ...]
    path: tuple[Point, ...]
    label: Label | None = None

    @property
    def start(self) -> Point:
        """Where it begins."""
        return self.path[0]

    @property
    def end(self) -> Point:
        """Where its tip is."""
        return self.path[-1]


class Ground:
    """What is taken of a drawing, found by how far down it is."""

    _STRIP = 32.0

    def __init__(self) -> None:
        self._areas: dict[int, list[Area]] = defaultdict(list)
        self._lines: dict[int, list[tuple[Point, Point]]] = defaultdict(list)

    def take(self, area: Area) -> None:
        """An area is taken."""
        for strip in self._strips(area.top, area.bottom):
            self._areas[strip].append(area)

    def draw(self, path: tuple[Point, ...]) -> None:
        """A line is drawn."""
        for a, b in pairwise(path):
            for strip in self._strips(min(a.y, b.y), max(a.y, b.y)):
                self._lines[strip].append((a, b))

    def is_free(self, area: Area) -> bool:
        """Whether nothing of this area is taken, and no line runs through it."""
        strips = self._strips(area.top, area.bottom)
        return self.has_only_lines(area) and not any(
            area.is_crossed(a, b) for strip in strips for a, b in self._lines[strip]
        )

    def has_only_lines(self, area: Area) -> bool:
        """Whether nothing of this area is taken, but for lines that run through it."""
        strips = self._strips(area.top, area.bottom)
        return not any(area.overlaps(other) for strip in strips for other in self._areas[strip])

    def _strips(self, top: float, bottom: float) -> range:
        return range(int(top // self._STRIP), int(bottom // self._STRIP) + 1)

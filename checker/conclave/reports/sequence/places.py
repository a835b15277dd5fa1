"""Where words stand in a sequence diagram: each beside what it is about, and nothing runs through it.

The best place for the words of a message is under the tip of its arrow. Where something is in the way, others along the
arrow are tried, and the words in several lines. Where there is none, the caller has to make room.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise

from conclave.reports.sequence.labels import LABEL_LINE, LETTER, Area, Ground, Label, Point

_BESIDE, _BELOW = 7.0, 4.0
"""So far from its arrow a label stands, to its side and above or below."""
_MARGIN = 2.5
"""So far it is from everything else, at least."""
_STEP = 14.0
"""From one place along an arrow to the next that is tried."""
_MOST_LINES = 4


@dataclass(frozen=True)
class Places:
    """What is taken of the ground. within: what words may not go beyond. lanes: lines that are better not covered.

    may_hide: where all else fails, words may interrupt an arrow.
    """

    ground: Ground
    within: Area
    lanes: Sequence[float]
    may_hide: bool

    def take_first(self, labels: Iterable[Label]) -> Label | None:
        """The first label that has room, preferably one that covers no lane; its place is taken."""
        rest: list[Label] = []
        for label in labels:
            area = label.area
            if not area.is_in(self.within):
                continue
            if self._covers_lane(area) or not self.ground.is_free(area.grown(_MARGIN)):
                rest.append(label)
            else:
                return self._taken(label)
        for label in rest:
            if self.ground.is_free(label.area.grown(_MARGIN)):
                return self._taken(label)
        for label in rest if self.may_hide else ():
            if self.ground.has_only_lines(label.area.grown(_MARGIN)):
                return self._taken(replace(label, hides=True))
        return None

    def _covers_lane(self, area: Area) -> bool:
        return any(area.left - _MARGIN < x < area.right + _MARGIN for x in self.lanes)

    def _taken(self, label: Label) -> Label:
        self.ground.take(label.area)
        return label


def along(path: tuple[Point, ...], words: str, width: float) -> Iterator[Label]:
    """Labels along a line, from its end to its beginning, below it and above; then in lines of such a width."""
    for form in _forms(words, width):
        high = form.count("\n") * LABEL_LINE
        for at, falls_right in _points(path):
            before, after = (-_BESIDE, "end"), (_BESIDE, "start")
            (low, low_anchor), (up, up_anchor) = (before, after) if falls_right else (after, before)
            yield Label(form, Point(at.x + low, at.y + _BELOW + 9), low_anchor)
            yield Label(form, Point(at.x + up, at.y - _BELOW - 2 - high), up_anchor)


def beside(area: Area, words: str, width: float, side: float) -> Iterator[Label]:
    """Labels beside something, to the right (1) or the left (-1)."""
    x = area.right + _BELOW if side > 0 else area.left - _BELOW
    for form in _forms(words, width):
        yield Label(form, Point(x, (area.top + area.bottom) / 2 + 4), "start" if side > 0 else "end")


def _forms(words: str, width: float) -> Iterable[str]:
    """The words in a line, and in several that are no wider, or half as wide, if words allow."""
    forms = {words: 1}
    for most in (width, width / 2):
        letters = max(int(most / LETTER), *map(len, words.split()), 1)
        lines = textwrap.wrap(words, letters, break_long_words=False, break_on_hyphens=False)
        if len(lines) <= _MOST_LINES:
            forms["\n".join(lines)] = len(lines)
    return forms


def _points(path: tuple[Point, ...]) -> Iterator[tuple[Point, bool]]:
    """Points of a line from its end on, each with whether the line falls to the right there."""
    for b, a in pairwise(reversed(path)):
        dx, dy = a.x - b.x, a.y - b.y
        steps = max(int((dx * dx + dy * dy) ** 0.5 / _STEP), 1)
        for k in range(steps):
            yield Point(b.x + dx * k / steps, b.y + dy * k / steps), dx * dy > 0 or (dy == 0 and dx < 0)

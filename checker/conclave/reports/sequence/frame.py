"""The rows, lanes and boxes of a sequence diagram: lanes side by side, one row for each step.

Each step has a row of its own, so a row holds one box and at most one receipt. Where a message needs the place of the
name of the rule that takes it, it says enough, and the step is a dot.
"""

from __future__ import annotations

import textwrap
from dataclasses import dataclass, field

from conclave.reports.cuts import Cut
from conclave.reports.flow import Flow
from conclave.reports.sequence.labels import LETTER, Area, Label, Line, Point, cut
from conclave.runs.trace import TraceStep
from conclave.runs.words import content_words, printable

ROW = 44.0
"""Height of the row of a step."""
FOLDED_ROW = 15.0
"""Height of the row of a step that is folded."""
BOX = 26.0
"""Height of the box of a step."""
DOT = 13.0
"""Width and height of a step without words."""
TOP = 30.0
"""Height of the row of the initial state."""
GUTTER = 58.0
"""Width of the column of step numbers, which also holds the bracket of a loop."""
TAIL = 30.0
"""Room after the last step, in which the state that the run ends in is seen to last."""
FOOT = 34.0
"""Height of the row at the end that says who leads."""
BAND = 14.0
"""Width of the band of a leader."""
MOST_CUT = 24
"""So many letters at most say who is cut off from whom."""
BOX_LINE = 11.0
"""What a second line adds to it."""
BOX_LETTER = 7.3
"""Width of a letter in a box (12 pixels)."""
_SIGN = 16.0
"""Room for the star of a leader and the like."""


@dataclass(frozen=True)
class Box:
    """The box of a step on its lane; a dot where it has no words."""

    step: TraceStep
    center: Point
    text: str
    width: float

    @property
    def height(self) -> float:
        """Its height."""
        return BOX + BOX_LINE * self.text.count("\n") if self.text or self.width > DOT else DOT

    @property
    def area(self) -> Area:
        """The place that it takes."""
        x, y, width, height = self.center.x, self.center.y, self.width / 2, self.height / 2
        return Area(x - width, y - height, x + width, y + height)


@dataclass
class SequenceLayout:
    """A diagram whose places are settled. ``width`` and ``height``: of the whole, in pixels."""

    flow: Flow
    spacing: float
    width: float
    height: float
    boxes: dict[int, Box] = field(default_factory=dict)
    """By the number of the step."""
    lines: list[Line] = field(default_factory=list)
    folded: frozenset[int] = frozenset()
    """Steps that take little room: a dot without words."""
    cuts: dict[Cut, list[str]] = field(default_factory=dict)
    """Who is cut off from whom, line by line, which stands beside the lanes."""
    view: float = 0.0
    """How much of the width is seen without scrolling."""
    cut_x: float = 0.0
    tops: tuple[float, ...] = ()
    """Where the row of each step begins, the initial state being step 0, and where the last one ends."""
    across: dict[int, Label] = field(default_factory=dict)
    """The words of steps that are about nobody, by the number of the step."""
    doublings: dict[int, tuple[Point, Label | None]] = field(default_factory=dict)
    """Where on its way a message was doubled, and the word for it, by the number of the step."""

    def lane_x(self, lane: int) -> float:
        """The middle of a lane."""
        return GUTTER + self.spacing / 2 + lane * self.spacing

    def row_y(self, number: int) -> float:
        """Where a step stands in its row; the initial state for 0. Rows have more room below it where words need it."""
        return self.tops[number] + row_height(number, self.folded) / 2

    def extent(self, first: int, last: int) -> tuple[float, float]:
        """From the middle of the step that begins a span of states to the middle of the one that ends it."""
        is_last = last >= len(self.flow.trace.states) - 1
        return (0.0 if first == 0 else self.row_y(first), self.bottom if is_last else self.row_y(last + 1))

    @property
    def rows_end(self) -> float:
        """Where the row of the last step ends."""
        return self.tops[-1]

    @property
    def bottom(self) -> float:
        """Where the lanes end."""
        return self.rows_end + TAIL


def row_height(number: int, folded: frozenset[int]) -> float:
    """The height of the row of a step, as long as no words need more."""
    return FOLDED_ROW if number in folded else ROW if number else TOP


def box_of(layout: SequenceLayout, step: TraceStep, center: Point) -> Box:
    """The box of a step: with words, unless a message from another lane needs their place."""
    flow = layout.flow
    sign = _SIGN if sign_of(flow, step) else 0.0
    text = _in_box(step, int(min((layout.spacing - 8 - sign) / BOX_LETTER, 19)))
    letters = max(map(len, text.split("\n")))
    width = min(max(letters * BOX_LETTER + 18 + sign, min(78.0, layout.spacing - 12)), layout.spacing - 2)
    if step.received is not None and step.fault is None:
        apart = abs(flow.lane(step.received.target) - flow.lane(step.received.source)) * layout.spacing
        words = len(content_words(flow.trace.model, step.received)) * LETTER
        if apart and min(apart, layout.spacing) - width / 2 - 12 < words:
            return Box(step, center, "", BOX if sign else DOT)
    return Box(step, center, text, width)


def _in_box(step: TraceStep, most: int) -> str:
    """What the step is, in two lines if it does not fit in one; it is cut only where a word is longer than a line."""
    text = box_text(step, 2 * most)
    lines = textwrap.wrap(text.replace("_", "_ "), most, break_long_words=False)
    if len(text) <= most or len(lines) != 2 or max(map(len, lines)) > most:
        return box_text(step, most)
    return "\n".join(lines).replace("_ ", "_")


def sign_of(flow: Flow, step: TraceStep) -> str:
    """What the step does to its own node: ``star`` if it leads from then on, ``down`` if it is down."""
    lane = flow.lane_of(step)
    if any(span.lane == lane and span.first == step.number for span in flow.leading):
        return "star"
    if any(span.lane == lane and span.first == step.number for span in flow.down):
        return "down"
    return "error-sign" if step.fault is not None else ""


def box_text(step: TraceStep, most: int) -> str:
    """The rule, and those of its arguments that neither the lane nor the arrow tells, in about so many letters.

    Where there is no room for both, it is the name of the rule that is cut.
    """
    told = (0, 1, 2) if step.received is not None else (step.rule.about,)
    rest = ", ".join(a.type.show(a.value) for k, a in enumerate(step.step.arguments) if k not in told and a.is_told)
    if not rest:
        return cut(printable(step.step.rule), most)
    return cut(f"{cut(printable(step.step.rule), max(most - len(rest) - 1, 6))} {printable(rest)}", most)

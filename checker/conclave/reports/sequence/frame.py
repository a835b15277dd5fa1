"""The grid of a sequence diagram: one lane per party, one row per step, and the boxes of steps.

A row holds at most one box and one receive. If a message label needs the space of the receiving box, the box shrinks to
a dot. All sizes are in pixels.
"""

from __future__ import annotations

import textwrap
from dataclasses import dataclass, field

from conclave.reports.flow import MessageFlow
from conclave.reports.partitions import PartitionSpan
from conclave.reports.sequence.labels import CHAR_WIDTH, ArrowLine, Label, Point, Rect, truncate
from conclave.runs.trace import TraceStep
from conclave.runs.trace_text import format_content, printable

ROW_HEIGHT = 44.0
FOLDED_ROW_HEIGHT = 15.0
BOX_HEIGHT = 26.0
DOT_SIZE = 13.0
INITIAL_ROW_HEIGHT = 30.0
GUTTER = 58.0
"""Width of the column for step numbers and the loop bracket."""
TAIL_HEIGHT = 30.0
"""Space after the last step, which shows the final state."""
FOOTER_HEIGHT = 34.0
BAND_WIDTH = 14.0
"""Width of the band that marks a leader."""
MAX_PARTITION_CHARS = 24
BOX_LINE_HEIGHT = 11.0
"""Extra height of a box with a second line."""
BOX_CHAR_WIDTH = 7.3
"""Character width in the 12-pixel font of boxes."""
_ICON_WIDTH = 16.0


@dataclass(frozen=True)
class StepBox:
    """The box of a step, drawn as a dot if it has no text."""

    step: TraceStep
    center: Point
    text: str
    width: float

    @property
    def height(self) -> float:
        return BOX_HEIGHT + BOX_LINE_HEIGHT * self.text.count("\n") if self.text or self.width > DOT_SIZE else DOT_SIZE

    @property
    def area(self) -> Rect:
        x, y, width, height = self.center.x, self.center.y, self.width / 2, self.height / 2
        return Rect(x - width, y - height, x + width, y + height)


@dataclass
class SequenceLayout:
    """The computed geometry of a sequence diagram.

    spacing: the distance between lanes.
    boxes: the box of each step, by step number.
    folded: the steps that are drawn as a dot in a low row.
    partitions: the wrapped label of each partition, shown right of the lanes at ``partition_x``.
    visible_width: the width that is visible without scrolling.
    tops: the top of each row (row 0 is the initial state), followed by the bottom of the last row.
    global_labels: the labels of steps that span all lanes, by step number.
    duplications: the point and label of each message duplication, by step number.
    """

    flow: MessageFlow
    spacing: float
    width: float
    height: float
    boxes: dict[int, StepBox] = field(default_factory=dict)
    lines: list[ArrowLine] = field(default_factory=list)
    folded: frozenset[int] = frozenset()
    partitions: dict[PartitionSpan, list[str]] = field(default_factory=dict)
    visible_width: float = 0.0
    partition_x: float = 0.0
    tops: tuple[float, ...] = ()
    global_labels: dict[int, Label] = field(default_factory=dict)
    duplications: dict[int, tuple[Point, Label | None]] = field(default_factory=dict)

    def lane_x(self, lane: int) -> float:
        return GUTTER + self.spacing / 2 + lane * self.spacing

    def row_y(self, number: int) -> float:
        """Return the y coordinate of a step, or of the initial state for 0. Rows grow below this line."""
        return self.tops[number] + row_height(number, self.folded) / 2

    def extent(self, first: int, last: int) -> tuple[float, float]:
        """Return the y range of a span of states, from the step that starts it to the step that ends it."""
        is_last = last >= len(self.flow.trace.states) - 1
        return (0.0 if first == 0 else self.row_y(first), self.bottom if is_last else self.row_y(last + 1))

    @property
    def rows_end(self) -> float:
        return self.tops[-1]

    @property
    def bottom(self) -> float:
        """The y coordinate at which the lanes end."""
        return self.rows_end + TAIL_HEIGHT


def row_height(number: int, folded: frozenset[int]) -> float:
    """Return the height of a row before it grows to fit labels."""
    return FOLDED_ROW_HEIGHT if number in folded else ROW_HEIGHT if number else INITIAL_ROW_HEIGHT


def step_box(layout: SequenceLayout, step: TraceStep, center: Point) -> StepBox:
    """Return the box of a step, without text if the label of an incoming message needs the space."""
    flow = layout.flow
    icon_width = _ICON_WIDTH if step_icon(flow, step) else 0.0
    text = _wrapped_box_text(step, int(min((layout.spacing - 8 - icon_width) / BOX_CHAR_WIDTH, 19)))
    chars = max(map(len, text.split("\n")))
    width = min(max(chars * BOX_CHAR_WIDTH + 18 + icon_width, min(78.0, layout.spacing - 12)), layout.spacing - 2)
    if step.received is not None and step.fault is None:
        distance = abs(flow.lane(step.received.target) - flow.lane(step.received.source)) * layout.spacing
        label_width = len(format_content(flow.trace.model, step.received)) * CHAR_WIDTH
        if distance and min(distance, layout.spacing) - width / 2 - 12 < label_width:
            return StepBox(step, center, "", BOX_HEIGHT if icon_width else DOT_SIZE)
    return StepBox(step, center, text, width)


def _wrapped_box_text(step: TraceStep, max_chars: int) -> str:
    """Return the step's text on one or two lines, truncating it only if it cannot be wrapped."""
    text = box_text(step, 2 * max_chars)
    lines = textwrap.wrap(text.replace("_", "_ "), max_chars, break_long_words=False)
    if len(text) <= max_chars or len(lines) != 2 or max(map(len, lines)) > max_chars:
        return box_text(step, max_chars)
    return "\n".join(lines).replace("_ ", "_")


def step_icon(flow: MessageFlow, step: TraceStep) -> str:
    """Return the icon for a step that makes its node leader, crashes it or is a model error; otherwise ""."""
    lane = flow.lane_of(step)
    if any(span.lane == lane and span.first == step.number for span in flow.leading):
        return "star"
    if any(span.lane == lane and span.first == step.number for span in flow.down):
        return "down"
    return "error-sign" if step.fault is not None else ""


def box_text(step: TraceStep, max_chars: int) -> str:
    """Return the rule name and the arguments that the lane and arrow do not show, in about ``max_chars`` characters.

    The rule name is truncated first.
    """
    implied = (0, 1, 2) if step.received is not None else (step.rule.subject,)
    args = ", ".join(a.type.show(a.value) for k, a in enumerate(step.step.arguments) if k not in implied and a.is_shown)
    if not args:
        return truncate(printable(step.step.rule), max_chars)
    rule = truncate(printable(step.step.rule), max(max_chars - len(args) - 1, 6))
    return truncate(f"{rule} {printable(args)}", max_chars)

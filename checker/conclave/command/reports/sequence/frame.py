"""The grid of a sequence diagram: one lane per party, one row per step, the boxes of steps, and arrows around them.

A row holds at most one box and one receive. If a message label needs the space of the receiving box, the box shrinks to
a dot. All sizes are in pixels.
"""

import textwrap
from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from itertools import pairwise
from operator import attrgetter

from conclave.command.reports.flow import MessageFlow, PartitionSpan
from conclave.command.reports.sequence.labels import CHAR_WIDTH, ArrowLine, Label, Point, Rect
from conclave.command.reports.step_words import argument_text
from conclave.explaining.discarded_identities import discarded_identity
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.language.model import Model
from conclave.language.timeouts.expansion import slow_link, stall_ends
from conclave.language.timers import SUSPENDS_LEFT
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import format_content, format_step, partition_sides, printable, truncate

ROW_HEIGHT = 44.0
FOLDED_ROW_HEIGHT = 15.0
_TIME_ROW_HEIGHT = 28.0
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
MAX_BOX_CHARS = 19
BOX_LINE_HEIGHT = 11.0
"""Extra height of a box with a second line."""
BOX_CHAR_WIDTH = 7.3
"""Character width in the 12-pixel font of boxes."""
_ICON_WIDTH = 16.0
_VANISHED_SLOPE = 0.02
"""Slope of a message that is lost when sent. It is constant, so the arrows of a broadcast coincide."""


@dataclass(frozen=True)
class StepBox:
    """The box of a step, drawn as a dot if it has no text."""

    step: TraceStep
    center: Point
    text: str
    width: float

    @property
    def height(self) -> float:
        if not self.text and self.width <= DOT_SIZE:
            return DOT_SIZE
        return BOX_HEIGHT + BOX_LINE_HEIGHT * self.text.count("\n")

    @property
    def area(self) -> Rect:
        x = self.center.x
        y = self.center.y
        half_width = self.width / 2
        half_height = self.height / 2
        return Rect(x - half_width, y - half_height, x + half_width, y + half_height)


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
    paths: the paths of a message and its duplicates, by the identity of the message.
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
    paths: dict[int, list[tuple[Point, ...]]] = field(default_factory=dict)

    def lane_x(self, lane: int) -> float:
        return GUTTER + self.spacing / 2 + lane * self.spacing

    def row_y(self, number: int) -> float:
        """Return the y coordinate of a step, or of the initial state for 0. Rows grow below this line."""
        return self.tops[number] + row_height(self.flow, number, self.folded) / 2

    def extent(self, first: int, last: int) -> tuple[float, float]:
        """Return the y range of a span of states, from the step that starts it to the step that ends it."""
        is_last = last >= len(self.flow.trace.states) - 1
        top = 0.0 if first == 0 else self.row_y(first)
        bottom = self.bottom if is_last else self.row_y(last + 1)
        return top, bottom

    @property
    def bottom(self) -> float:
        """The y coordinate at which the lanes end."""
        return self.tops[-1] + TAIL_HEIGHT


def row_height(flow: MessageFlow, number: int, folded: frozenset[int]) -> float:
    """Return the height of a row before it grows to fit labels."""
    if number in flow.axis.ticks:
        return 0.0 if number in flow.axis.merged else _TIME_ROW_HEIGHT
    if number in folded:
        return FOLDED_ROW_HEIGHT
    if number:
        return ROW_HEIGHT
    return INITIAL_ROW_HEIGHT


def step_box(layout: SequenceLayout, step: TraceStep, center: Point) -> StepBox:
    """Return the box of a step, without text if the label of an incoming message needs the space."""
    flow = layout.flow
    icon_width = _ICON_WIDTH if step_icon(flow, step) else 0.0
    text = _wrapped_box_text(
        flow.trace.model, step, int(min((layout.spacing - 8 - icon_width) / BOX_CHAR_WIDTH, MAX_BOX_CHARS))
    )
    chars = max(map(len, text.split("\n")))
    width = min(max(chars * BOX_CHAR_WIDTH + 18 + icon_width, min(78.0, layout.spacing - 12)), layout.spacing - 2)

    if step.received is not None and step.fault is None:
        distance = abs(flow.lane(step.received.target) - flow.lane(step.received.source)) * layout.spacing
        label_width = len(format_content(flow.trace.model, step.received)) * CHAR_WIDTH
        if distance and min(distance, layout.spacing) - width / 2 - 12 < label_width:
            return StepBox(step, center, "", BOX_HEIGHT if icon_width else DOT_SIZE)
    return StepBox(step, center, text, width)


def _wrapped_box_text(model: Model, step: TraceStep, max_chars: int) -> str:
    """Return the step's text on one or two lines, truncating it only if it cannot be wrapped."""
    text = box_text(model, step, 2 * max_chars)

    # The spaces let a name break after an underscore, and are removed again below.
    lines = textwrap.wrap(text.replace("_", "_ "), max_chars, break_long_words=False)
    if len(text) <= max_chars or len(lines) != 2 or max(map(len, lines)) > max_chars:
        return box_text(model, step, max_chars)
    return "\n".join(lines).replace("_ ", "_")


def step_icon(flow: MessageFlow, step: TraceStep) -> str:
    """Return the icon for a step that makes its node leader, crashes it or is a model error; otherwise ""."""
    lane = flow.lane_of(step)
    if lane in flow.new_leaders.get(step.number, ()):
        return "star"
    if (step.number, lane) in flow.crashes:
        return "down"
    return "error-sign" if step.fault is not None else ""


def box_text(model: Model, step: TraceStep, max_chars: int) -> str:
    """Return the rule name and the arguments that the lane and arrow do not show, in about ``max_chars`` characters.

    The rule name is truncated first.
    """
    if (discarded := discarded_identity(model, step)) is not None:
        return truncate(f"discards {discarded}", max_chars)

    implied = (0, 1, 2) if step.received is not None or step.rule.at_head else (step.rule.subject,)
    shown = (a for k, a in enumerate(step.step.arguments) if k not in implied and a.is_shown)
    args = ", ".join(argument_text(model, step, argument) for argument in shown)
    if step.rule.function in (slow_link, stall_ends):
        args = f"from {args}"
    elif args and (step.rule.ends_suspend or step.rule.counter == SUSPENDS_LEFT):
        args = f"{'after' if step.rule.ends_suspend else 'for'} {args}"
    if not args:
        return truncate(printable(step.step.rule), max_chars)

    rule = truncate(printable(step.step.rule), max(max_chars - len(args) - 1, 6))
    return truncate(f"{rule} {printable(args)}", max_chars)


def global_text(flow: MessageFlow, step: TraceStep, max_chars: int) -> str:
    """Like ``box_text``, for a step across all lanes. The sides of a partition are shown whole, or not at all."""
    model = flow.trace.model
    if not partition_sides(model, step.rule, step.step):
        return flow.axis.label(step, box_text(model, step, max_chars))
    text = format_step(model, step)
    return text if len(text) <= max_chars else step.step.rule


def lane_stars(flow: MessageFlow, step: TraceStep) -> list[int]:
    """Return the lanes of the nodes that begin to lead through a step that is not their own."""
    return [lane for lane in flow.new_leaders.get(step.number, ()) if lane != flow.lane_of(step)]


def completed_lines(layout: SequenceLayout) -> list[ArrowLine]:
    """Return an unlabeled line for each message that was received or lost."""
    lines: list[ArrowLine] = []
    completed = [arrow for arrow in layout.flow.arrows if arrow.outcome is not MessageOutcome.UNDERWAY]

    areas = [box.area for box in layout.boxes.values()]

    # Originals come first, because the line of a duplicate begins on the line of its original.
    for arrow in sorted(completed, key=lambda arrow: arrow.duplicated_at or 0):
        start = _start(layout, arrow) if arrow.duplicated_at is None else duplication_point(layout, arrow)
        path = _path(layout, arrow, start, areas)
        layout.paths.setdefault(id(arrow.message), []).append(path)
        lines.append(ArrowLine((arrow,), path))
    return lines


def duplication_point(layout: SequenceLayout, copy: Arrow) -> Point:
    """Return where a message is duplicated: on its arrow, or halfway between the lanes if it has no arrow there."""
    assert copy.duplicated_at is not None
    y = layout.row_y(copy.duplicated_at)
    for path in layout.paths.get(id(copy.message), ()):
        for a, b in pairwise(path):
            if a.y <= y <= b.y and a.y < b.y:
                return Point(a.x + (b.x - a.x) * (y - a.y) / (b.y - a.y), y)

    source, target = (layout.lane_x(layout.flow.lane(end)) for end in (copy.message.source, copy.message.target))
    return Point((source + target) / 2 if source != target else source + 30, y)


def arrow_direction(layout: SequenceLayout, arrow: Arrow) -> float:
    """Return 1 for a message that goes right or to its own sender, and -1 for one that goes left."""
    source = layout.flow.lane(arrow.message.source)
    target = layout.flow.lane(arrow.message.target)
    return 1.0 if target >= source else -1.0


def _start(layout: SequenceLayout, arrow: Arrow) -> Point:
    """Return the start of an arrow: the bottom edge of the sender's box, on the side facing the target."""
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.sent == 0:
        return Point(x, INITIAL_ROW_HEIGHT / 2)

    box = layout.boxes.get(arrow.sent)
    if box is None or box.center.x != x:
        drop = 0 if arrow.sent in layout.folded else BOX_HEIGHT / 2
        return Point(x, layout.row_y(arrow.sent) + drop)
    return Point(x + arrow_direction(layout, arrow) * max(box.width / 2 - 10, 0), box.center.y + box.height / 2)


def _path(layout: SequenceLayout, arrow: Arrow, start: Point, areas: Sequence[Rect]) -> tuple[Point, ...]:
    """Return the path from ``start`` to the receiving step. The path of a lost message stops short."""
    assert arrow.end is not None
    sign = arrow_direction(layout, arrow)
    x = layout.lane_x(layout.flow.lane(arrow.message.target))
    y = layout.row_y(arrow.end)
    box = layout.boxes.get(arrow.end)
    half_width = DOT_SIZE / 2 if box is None else box.width / 2

    if arrow.message.source == arrow.message.target:
        bulge = max(start.x, x + half_width) + 24
        tip = () if arrow.outcome is MessageOutcome.LOST else (Point(x + half_width, y),)
        return (start, Point(bulge, start.y + 8), Point(bulge, y), *tip)

    if arrow.outcome is MessageOutcome.VANISHED:
        end = Point(x - sign * 9, start.y + abs(x - start.x) * _VANISHED_SLOPE)
    elif arrow.outcome is MessageOutcome.DROPPED:
        end = Point(x - sign * (half_width + 9), y - 8)
    elif arrow.outcome is MessageOutcome.LOST:
        end = Point(x - sign * layout.spacing / 2, y)
    else:
        has_full_box = box is not None and box.height >= BOX_HEIGHT
        end = Point(x - sign * half_width, y - 6 if has_full_box else y)

    own = [layout.boxes[number].area for number in (arrow.sent, arrow.end) if number in layout.boxes]
    return route_around(start, end, partial(_crossed, areas, own))


def _crossed(areas: Sequence[Rect], own: Sequence[Rect], start: Point, end: Point) -> list[Rect]:
    """Return the boxes that a segment crosses, other than ``own``. ``areas`` has at most one for each row, in order."""
    first = bisect_left(areas, min(start.y, end.y), key=attrgetter("bottom"))
    last = bisect_left(areas, max(start.y, end.y), key=attrgetter("top"))
    return [area for area in areas[first:last] if area.is_crossed(start, end) and area not in own]


def arrow_tooltip(flow: MessageFlow, arrow: Arrow) -> str:
    model = flow.trace.model
    message = arrow.message
    names = f"{flow.name(message.source)} to {flow.name(message.target)}"
    origin = f"sent in step {arrow.sent}" if arrow.sent else "on its way from the beginning"
    duplication = f", duplicated in step {arrow.duplicated_at}" if arrow.duplicated_at is not None else ""

    is_down = flow.is_down(flow.lane(message.target), arrow.sent)
    outcome = {
        MessageOutcome.RECEIVED: f"received in step {arrow.end}",
        MessageOutcome.LOST: f"lost in step {arrow.end}",
        MessageOutcome.DROPPED: f"dropped in step {arrow.end}",
        MessageOutcome.VANISHED: f"lost, because its target {'is down' if is_down else 'cannot be reached'}",
        MessageOutcome.UNDERWAY: "still on its way at the end",
    }[arrow.outcome]
    return f"{format_content(model, message)}: {names}, {origin}{duplication}, {outcome}"


_MARGIN = 4.0
"""Clearance between an arrow and a box."""
_MAX_DETOURS = 8


_Crossed = Callable[[Point, Point], list[Rect]]
"""Returns the boxes that a segment crosses."""


def route_around(start: Point, end: Point, crossed: _Crossed) -> tuple[Point, ...]:
    """Return a polyline that avoids the boxes, or a straight line if that takes too many detours."""
    path = _detour(start, end, crossed, _MAX_DETOURS)
    return (start, end) if path is None else _straighten(path, crossed)


def _detour(start: Point, end: Point, crossed: _Crossed, budget: int) -> tuple[Point, ...] | None:
    hit = crossed(start, end)
    if not hit:
        return (start, end)
    if budget == 0:
        return None

    box = min(hit, key=lambda area: abs((area.left + area.right) / 2 - start.x))
    corners = _detour_corners(start, end, box.padded(_MARGIN))
    first = _detour(start, corners[0], crossed, budget - 1)
    last = _detour(corners[-1], end, crossed, budget - 1)
    if first is None or last is None:
        return None
    return (*first, *corners[1:-1], *last)


def _detour_corners(start: Point, end: Point, box: Rect) -> list[Point]:
    """Return the corners on the side of the box that needs the smaller detour, in order of travel."""
    dx = end.x - start.x
    dy = end.y - start.y
    corners = [Point(x, y) for x in (box.left, box.right) for y in (box.top, box.bottom)]

    # The sign of the cross product says on which side of the line a corner is, and its size how far.
    offsets = {corner: dx * (corner.y - start.y) - dy * (corner.x - start.x) for corner in corners}
    sides = [[c for c in corners if offsets[c] > 0], [c for c in corners if offsets[c] <= 0]]
    side = min(filter(None, sides), key=lambda points: max(abs(offsets[corner]) for corner in points))
    return sorted(side, key=lambda corner: dx * corner.x + dy * corner.y)


def _straighten(path: tuple[Point, ...], crossed: _Crossed) -> tuple[Point, ...]:
    """Remove the bends that avoid no box."""
    kept = [path[0]]
    for k in range(1, len(path) - 1):
        if crossed(kept[-1], path[k + 1]):
            kept.append(path[k])
    return (*kept, path[-1])

"""Routes the arrows of a sequence diagram from the sending step to the receiving step, around other boxes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from conclave.reports.flow import MessageFlow
from conclave.reports.sequence.frame import BOX_HEIGHT, DOT_SIZE, INITIAL_ROW_HEIGHT, SequenceLayout
from conclave.reports.sequence.labels import ArrowLine, Point, Rect
from conclave.runs.arrows import Arrow, MessageOutcome
from conclave.runs.trace_text import format_content, node_name

_VANISHED_SLOPE = 0.02
"""Slope of a message that is lost when sent. It is constant, so the arrows of a broadcast coincide."""


def completed_lines(layout: SequenceLayout) -> list[ArrowLine]:
    """Return an unlabeled line for each message that was received or lost."""
    lines: list[ArrowLine] = []
    completed = [arrow for arrow in layout.flow.arrows if arrow.outcome is not MessageOutcome.UNDERWAY]
    for arrow in sorted(completed, key=lambda arrow: arrow.duplicated_at or 0):
        start = _start(layout, arrow) if arrow.duplicated_at is None else duplication_point(layout, arrow, lines)
        lines.append(ArrowLine((arrow,), _path(layout, arrow, start)))
    return lines


def duplication_point(layout: SequenceLayout, copy: Arrow, lines: Iterable[ArrowLine]) -> Point:
    """Return where a message is duplicated: on its arrow, or halfway between the lanes if it has no arrow there."""
    assert copy.duplicated_at is not None
    y = layout.row_y(copy.duplicated_at)
    for line in lines:
        if line.arrows[0].message is copy.message:
            for a, b in pairwise(line.path):
                if a.y <= y <= b.y and a.y < b.y:
                    return Point(a.x + (b.x - a.x) * (y - a.y) / (b.y - a.y), y)
    source, target = (layout.lane_x(layout.flow.lane(end)) for end in (copy.message.source, copy.message.target))
    return Point((source + target) / 2 if source != target else source + 30, y)


def arrow_direction(layout: SequenceLayout, arrow: Arrow) -> float:
    """Return 1 for a message that goes right or to its own sender, and -1 for one that goes left."""
    source, target = layout.flow.lane(arrow.message.source), layout.flow.lane(arrow.message.target)
    return 1.0 if target >= source else -1.0


def _start(layout: SequenceLayout, arrow: Arrow) -> Point:
    """Return the start of an arrow: the bottom edge of the sender's box, on the side facing the target."""
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.sent == 0:
        return Point(x, INITIAL_ROW_HEIGHT / 2)
    box = layout.boxes.get(arrow.sent)
    if box is None or box.center.x != x:
        return Point(x, layout.row_y(arrow.sent) + (0 if arrow.sent in layout.folded else BOX_HEIGHT / 2))
    return Point(x + arrow_direction(layout, arrow) * max(box.width / 2 - 10, 0), box.center.y + box.height / 2)


def _path(layout: SequenceLayout, arrow: Arrow, start: Point) -> tuple[Point, ...]:
    """Return the path from ``start`` to the receiving step. The path of a lost message stops short."""
    assert arrow.end is not None
    sign = arrow_direction(layout, arrow)
    x, y = layout.lane_x(layout.flow.lane(arrow.message.target)), layout.row_y(arrow.end)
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
        end = Point(x - sign * half_width, y - (6 if box is not None and box.height >= BOX_HEIGHT else 0))
    obstacles = [obstacle.area for number, obstacle in layout.boxes.items() if number not in (arrow.sent, arrow.end)]
    return route_around(start, end, obstacles)


def arrow_tooltip(flow: MessageFlow, arrow: Arrow) -> str:
    model = flow.trace.model
    message = arrow.message
    names = f"{node_name(model, message.source)} to {node_name(model, message.target)}"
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


def route_around(start: Point, end: Point, boxes: Sequence[Rect]) -> tuple[Point, ...]:
    """Return a polyline that avoids the boxes, or a straight line if that takes too many detours."""
    path = _detour(start, end, boxes, _MAX_DETOURS)
    return (start, end) if path is None else _straighten(path, boxes)


def _detour(start: Point, end: Point, boxes: Sequence[Rect], budget: int) -> tuple[Point, ...] | None:
    hit = [box for box in boxes if box.is_crossed(start, end)]
    if not hit:
        return (start, end)
    if budget == 0:
        return None
    box = min(hit, key=lambda area: abs((area.left + area.right) / 2 - start.x))
    corners = _detour_corners(start, end, box.padded(_MARGIN))
    first = _detour(start, corners[0], boxes, budget - 1)
    last = _detour(corners[-1], end, boxes, budget - 1)
    return None if first is None or last is None else (*first, *corners[1:-1], *last)


def _detour_corners(start: Point, end: Point, box: Rect) -> list[Point]:
    """Return the corners on the side of the box that needs the smaller detour, in order of travel."""
    dx, dy = end.x - start.x, end.y - start.y
    corners = [Point(x, y) for x in (box.left, box.right) for y in (box.top, box.bottom)]
    offsets = {corner: dx * (corner.y - start.y) - dy * (corner.x - start.x) for corner in corners}
    sides = [[c for c in corners if offsets[c] > 0], [c for c in corners if offsets[c] <= 0]]
    side = min(filter(None, sides), key=lambda points: max(abs(offsets[corner]) for corner in points))
    return sorted(side, key=lambda corner: dx * corner.x + dy * corner.y)


def _straighten(path: tuple[Point, ...], boxes: Sequence[Rect]) -> tuple[Point, ...]:
    """Remove the bends that avoid no box."""
    kept = [path[0]]
    for k in range(1, len(path) - 1):
        if any(box.is_crossed(kept[-1], path[k + 1]) for box in boxes):
            kept.append(path[k])
    return (*kept, path[-1])

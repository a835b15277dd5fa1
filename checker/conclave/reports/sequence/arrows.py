"""Routes the arrows of a sequence diagram from the sending step to the receiving step, around other boxes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from conclave.reports.flow import Flow
from conclave.reports.sequence.frame import BOX, DOT, TOP, SequenceLayout
from conclave.reports.sequence.labels import Area, Line, Point
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.words import content_words, node_name

_FALL = 0.02
"""Slope of a message that is lost when sent. It is constant, so the arrows of a broadcast coincide."""


def ended_lines(layout: SequenceLayout) -> list[Line]:
    """Return an unlabeled line for each message that was received or lost."""
    lines: list[Line] = []
    completed = [arrow for arrow in layout.flow.arrows if arrow.fate is not Fate.UNDERWAY]
    for arrow in sorted(completed, key=lambda arrow: arrow.doubled or 0):
        start = _start(layout, arrow) if arrow.doubled is None else doubled_at(layout, arrow, lines)
        lines.append(Line((arrow,), _path(layout, arrow, start)))
    return lines


def doubled_at(layout: SequenceLayout, copy: Arrow, lines: Iterable[Line]) -> Point:
    """Return where a message is duplicated: on its arrow, or halfway between the lanes if it has no arrow there."""
    assert copy.doubled is not None
    y = layout.row_y(copy.doubled)
    for line in lines:
        if line.arrows[0].message is copy.message:
            for a, b in pairwise(line.path):
                if a.y <= y <= b.y and a.y < b.y:
                    return Point(a.x + (b.x - a.x) * (y - a.y) / (b.y - a.y), y)
    source, target = (layout.lane_x(layout.flow.lane(end)) for end in (copy.message.source, copy.message.target))
    return Point((source + target) / 2 if source != target else source + 30, y)


def towards(layout: SequenceLayout, arrow: Arrow) -> float:
    """Return 1 for a message that goes right or to its own sender, and -1 for one that goes left."""
    source, target = layout.flow.lane(arrow.message.source), layout.flow.lane(arrow.message.target)
    return 1.0 if target >= source else -1.0


def _start(layout: SequenceLayout, arrow: Arrow) -> Point:
    """Return the start of an arrow: the bottom edge of the sender's box, on the side facing the target."""
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.sent == 0:
        return Point(x, TOP / 2)
    box = layout.boxes.get(arrow.sent)
    if box is None or box.center.x != x:
        return Point(x, layout.row_y(arrow.sent) + (0 if arrow.sent in layout.folded else BOX / 2))
    return Point(x + towards(layout, arrow) * max(box.width / 2 - 10, 0), box.center.y + box.height / 2)


def _path(layout: SequenceLayout, arrow: Arrow, start: Point) -> tuple[Point, ...]:
    """Return the path from ``start`` to the receiving step. The path of a lost message stops short."""
    assert arrow.end is not None
    sign, x, y = towards(layout, arrow), layout.lane_x(layout.flow.lane(arrow.message.target)), layout.row_y(arrow.end)
    box = layout.boxes.get(arrow.end)
    half_width = DOT / 2 if box is None else box.width / 2
    if arrow.message.source == arrow.message.target:
        bulge = max(start.x, x + half_width) + 24
        tip = (Point(bulge, y),) if arrow.fate is Fate.LOST else (Point(bulge, y), Point(x + half_width, y))
        return (start, Point(bulge, start.y + 8), *tip)
    if arrow.fate is Fate.VANISHED:
        end = Point(x - sign * 9, start.y + abs(x - start.x) * _FALL)
    elif arrow.fate is Fate.DROPPED:
        end = Point(x - sign * (half_width + 9), y - 8)
    elif arrow.fate is Fate.LOST:
        end = Point(x - sign * layout.spacing / 2, y)
    else:
        end = Point(x - sign * half_width, y - (6 if box is not None and box.height >= BOX else 0))
    obstacles = [obstacle.area for number, obstacle in layout.boxes.items() if number not in (arrow.sent, arrow.end)]
    return route(start, end, obstacles)


def arrow_title(flow: Flow, arrow: Arrow) -> str:
    model = flow.trace.model
    message = arrow.message
    names = f"{node_name(model, message.source)} to {node_name(model, message.target)}"
    origin = f"sent in step {arrow.sent}" if arrow.sent else "on its way from the beginning"
    duplication = f", duplicated in step {arrow.doubled}" if arrow.doubled is not None else ""
    is_down = flow.is_down(flow.lane(message.target), arrow.sent)
    outcome = {
        Fate.RECEIVED: f"received in step {arrow.end}",
        Fate.LOST: f"lost in step {arrow.end}",
        Fate.DROPPED: f"dropped in step {arrow.end}",
        Fate.VANISHED: f"lost, because its target {'is down' if is_down else 'cannot be reached'}",
        Fate.UNDERWAY: "still on its way at the end",
    }[arrow.fate]
    return f"{content_words(model, message)}: {names}, {origin}{duplication}, {outcome}"


_MARGIN = 4.0
"""Clearance between an arrow and a box."""
_MOST = 8


def route(start: Point, end: Point, boxes: Sequence[Area]) -> tuple[Point, ...]:
    """Return a polyline that avoids the boxes, or a straight line if that takes too many detours."""
    path = _around(start, end, boxes, _MOST)
    return (start, end) if path is None else _pulled(path, boxes)


def _around(start: Point, end: Point, boxes: Sequence[Area], budget: int) -> tuple[Point, ...] | None:
    hit = [box for box in boxes if box.is_crossed(start, end)]
    if not hit:
        return (start, end)
    if budget == 0:
        return None
    box = min(hit, key=lambda area: abs((area.left + area.right) / 2 - start.x))
    corners = _turns(start, end, box.grown(_MARGIN))
    first = _around(start, corners[0], boxes, budget - 1)
    last = _around(corners[-1], end, boxes, budget - 1)
    return None if first is None or last is None else (*first, *corners[1:-1], *last)


def _turns(start: Point, end: Point, box: Area) -> list[Point]:
    """Return the corners on the side of the box that needs the smaller detour, in order of travel."""
    dx, dy = end.x - start.x, end.y - start.y
    corners = [Point(x, y) for x in (box.left, box.right) for y in (box.top, box.bottom)]
    offsets = {corner: dx * (corner.y - start.y) - dy * (corner.x - start.x) for corner in corners}
    sides = [[c for c in corners if offsets[c] > 0], [c for c in corners if offsets[c] <= 0]]
    side = min(filter(None, sides), key=lambda points: max(abs(offsets[corner]) for corner in points))
    return sorted(side, key=lambda corner: dx * corner.x + dy * corner.y)


def _pulled(path: tuple[Point, ...], boxes: Sequence[Area]) -> tuple[Point, ...]:
    """Remove the bends that avoid no box."""
    kept = [path[0]]
    for k in range(1, len(path) - 1):
        if any(box.is_crossed(kept[-1], path[k + 1]) for box in boxes):
            kept.append(path[k])
    return (*kept, path[-1])

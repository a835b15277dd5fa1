"""The arrows of a sequence diagram: from the step that sends a message to the one that ends it, around other boxes."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from conclave.reports.flow import Flow
from conclave.reports.sequence.frame import BOX, DOT, TOP, SequenceLayout
from conclave.reports.sequence.labels import Area, Line, Point
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.words import content_words, node_name

_FALL = 0.02
"""How steep the line of a message is that vanishes at once: those to several targets are one line."""


def ended_lines(layout: SequenceLayout) -> list[Line]:
    """Every message that was received or lost, as a line without words."""
    lines: list[Line] = []
    ended = [arrow for arrow in layout.flow.arrows if arrow.fate is not Fate.UNDERWAY]
    for arrow in sorted(ended, key=lambda one: one.doubled or 0):
        start = _start(layout, arrow) if arrow.doubled is None else doubled_at(layout, arrow, lines)
        lines.append(Line((arrow,), _path(layout, arrow, start)))
    return lines


def doubled_at(layout: SequenceLayout, copy: Arrow, lines: Iterable[Line]) -> Point:
    """Where a message is when it is doubled: on its arrow, or half-way where that has none."""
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
    """1 for a message to the right, or to its own sender; -1 for one to the left."""
    source, target = layout.flow.lane(arrow.message.source), layout.flow.lane(arrow.message.target)
    return 1.0 if target >= source else -1.0


def _start(layout: SequenceLayout, arrow: Arrow) -> Point:
    """Where an arrow leaves: the lower edge of the box that sent it, on the side that it goes to."""
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.sent == 0:
        return Point(x, TOP / 2)
    box = layout.boxes.get(arrow.sent)
    if box is None or box.center.x != x:
        return Point(x, layout.row_y(arrow.sent) + (0 if arrow.sent in layout.folded else BOX / 2))
    return Point(x + towards(layout, arrow) * max(box.width / 2 - 10, 0), box.center.y + box.height / 2)


def _path(layout: SequenceLayout, arrow: Arrow, start: Point) -> tuple[Point, ...]:
    """From there to where the message is received; one that is lost ends on the way."""
    assert arrow.end is not None
    to, x, y = towards(layout, arrow), layout.lane_x(layout.flow.lane(arrow.message.target)), layout.row_y(arrow.end)
    box = layout.boxes.get(arrow.end)
    half = DOT / 2 if box is None else box.width / 2
    if arrow.message.source == arrow.message.target:
        bulge = max(start.x, x + half) + 24
        tip = (Point(bulge, y),) if arrow.fate is Fate.LOST else (Point(bulge, y), Point(x + half, y))
        return (start, Point(bulge, start.y + 8), *tip)
    if arrow.fate is Fate.VANISHED:
        end = Point(x - to * 9, start.y + abs(x - start.x) * _FALL)
    elif arrow.fate is Fate.DROPPED:
        end = Point(x - to * (half + 9), y - 8)
    elif arrow.fate is Fate.LOST:
        end = Point(x - to * layout.spacing / 2, y)
    else:
        end = Point(x - to * half, y - (6 if box is not None and box.height >= BOX else 0))
    others = [one.area for number, one in layout.boxes.items() if number not in (arrow.sent, arrow.end)]
    return route(start, end, others)


def arrow_title(flow: Flow, arrow: Arrow) -> str:
    """Everything about a message in a sentence, for its tooltip."""
    model = flow.trace.model
    message = arrow.message
    names = f"{node_name(model, message.source)} to {node_name(model, message.target)}"
    begun = f"sent in step {arrow.sent}" if arrow.sent else "on its way from the beginning"
    copied = f", duplicated in step {arrow.doubled}" if arrow.doubled is not None else ""
    is_down = flow.is_down(flow.lane(message.target), arrow.sent)
    ended = {
        Fate.RECEIVED: f"received in step {arrow.end}",
        Fate.LOST: f"lost in step {arrow.end}",
        Fate.DROPPED: f"dropped in step {arrow.end}",
        Fate.VANISHED: f"lost, because its target {'is down' if is_down else 'cannot be reached'}",
        Fate.UNDERWAY: "still on its way at the end",
    }[arrow.fate]
    return f"{content_words(model, message)}: {names}, {begun}{copied}, {ended}"


# Ways around boxes.

_MARGIN = 4.0
"""So far from a box an arrow turns."""
_MOST = 8
"""So many boxes an arrow goes around at most."""


def route(start: Point, end: Point, boxes: Sequence[Area]) -> tuple[Point, ...]:
    """The points of a line that runs through none of the boxes; where that takes too many turns, a straight one."""
    path = _around(start, end, boxes, _MOST)
    return (start, end) if path is None else _pulled(path, boxes)


def _around(start: Point, end: Point, boxes: Sequence[Area], most: int) -> tuple[Point, ...] | None:
    hit = [box for box in boxes if box.is_crossed(start, end)]
    if not hit:
        return (start, end)
    if most == 0:
        return None
    box = min(hit, key=lambda one: abs((one.left + one.right) / 2 - start.x))
    corners = _turns(start, end, box.grown(_MARGIN))
    first = _around(start, corners[0], boxes, most - 1)
    last = _around(corners[-1], end, boxes, most - 1)
    return None if first is None or last is None else (*first, *corners[1:-1], *last)


def _turns(start: Point, end: Point, box: Area) -> list[Point]:
    """The corners of a box on the side on which it is less out of the way, in the order in which they are passed."""
    dx, dy = end.x - start.x, end.y - start.y
    corners = [Point(x, y) for x in (box.left, box.right) for y in (box.top, box.bottom)]
    off = {corner: dx * (corner.y - start.y) - dy * (corner.x - start.x) for corner in corners}
    sides = [[c for c in corners if off[c] > 0], [c for c in corners if off[c] <= 0]]
    side = min(filter(None, sides), key=lambda one: max(abs(off[corner]) for corner in one))
    return sorted(side, key=lambda corner: dx * corner.x + dy * corner.y)


def _pulled(path: tuple[Point, ...], boxes: Sequence[Area]) -> tuple[Point, ...]:
    """The path without the turns that it does not need."""
    kept = [path[0]]
    for k in range(1, len(path) - 1):
        if any(box.is_crossed(kept[-1], path[k + 1]) for box in boxes):
            kept.append(path[k])
    return (*kept, path[-1])

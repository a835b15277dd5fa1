"""Lays out a sequence diagram: lanes shrink to the available width, and rows grow until all labels fit."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import accumulate

from conclave.reports.cuts import cuts_of, in_lines
from conclave.reports.flow import Flow, without_idle
from conclave.reports.sequence.arrows import doubled_at, ended_lines, towards
from conclave.reports.sequence.frame import (
    BAND,
    BOX_LETTER,
    DOT,
    FOOT,
    GUTTER,
    MOST_CUT,
    TAIL,
    SequenceLayout,
    box_of,
    box_text,
    row_height,
)
from conclave.reports.sequence.labels import LABEL_LINE, LETTER, Area, Ground, Label, Line, Point, cut
from conclave.reports.sequence.places import Places, along, beside
from conclave.runs.arrows import Arrow, Fate
from conclave.runs.words import content_words, short_node_name

WIDE = 860.0
"""Pixels available for a diagram next to the state panel."""
NARROW = 368.0
_NARROWEST, _WIDEST = 76.0, 320.0
_MOST_GROWTH = 3
_FEWEST = 12
"""Length to which a label is truncated if it fits nowhere."""
_STUB = 14.0
"""Length of the arrow of a message that is still in transit."""


def layout_of(flow: Flow, folded: frozenset[int] = frozenset(), room: float = WIDE) -> SequenceLayout:
    """Position all elements, collapsing the steps in ``folded``. Idle lanes are dropped if the lanes do not fit."""
    if GUTTER + _NARROWEST * len(flow.lanes) > room:
        flow = without_idle(flow)
    spans = in_lines(cuts_of(flow.trace), MOST_CUT, most=3)
    margin = max((max(len(line), 7) * LETTER + 20 for lines in spans.values() for line in lines), default=0.0)
    label_lengths = [len(content_words(flow.trace.model, arrow.message)) for arrow in flow.arrows]
    name_lengths = [len(box_text(step, 19)) for step in flow.trace]
    preferred = max(name_lengths, default=6) * BOX_LETTER / 2 + (max(label_lengths, default=0) + 6) * LETTER + 40
    available = (room - GUTTER - margin) / len(flow.lanes)
    spacing = max(min(preferred, available, _WIDEST), _NARROWEST)
    right = GUTTER + spacing * len(flow.lanes)
    heights = [row_height(number, folded) for number in range(len(flow.trace) + 1)]
    for retries in range(_MOST_GROWTH, -1, -1):
        tops = tuple(accumulate(heights, initial=0.0))
        layout = SequenceLayout(flow, spacing, right + margin, tops[-1] + TAIL + FOOT, folded=folded, tops=tops)
        layout.cuts, layout.cut_x, layout.view = spans, right, min(layout.width, max(room, GUTTER + 2 * _NARROWEST))
        crowded = set(_fill(layout, may_hide=retries == 0))
        if not crowded:
            break
        for number in crowded:
            heights[number] += LABEL_LINE
    return layout


def _fill(layout: SequenceLayout, may_hide: bool) -> Iterator[int]:
    """Place boxes, arrows and labels. Yield the numbers of the steps whose rows are too low for their labels."""
    flow = layout.flow
    for step in flow.trace:
        lane = flow.lane_of(step)
        if lane is not None and step.number not in layout.folded:
            layout.boxes[step.number] = box_of(layout, step, Point(layout.lane_x(lane), layout.row_y(step.number)))
    lines = ended_lines(layout)
    lanes = [layout.lane_x(k) for k in range(len(flow.lanes))]
    placer = Places(_ground(layout, lines), Area(GUTTER, 0, layout.cut_x, layout.bottom), lanes, may_hide)
    yield from _say_across(layout, placer)
    yield from _say_doubled(layout, lines, placer)
    unlabeled = _told_by_others(layout, lines)
    for line in lines:
        arrow = line.arrows[0]
        text = "" if arrow in unlabeled else _words(layout, arrow)
        label = placer.take_first(_beside_arrow(layout, line, text)) if text else None
        if text and label is None and may_hide:
            label = placer.take_first(_beside_arrow(layout, line, cut(text, _FEWEST)))
        layout.lines.append(replace(line, label=label))
        if text and label is None and arrow.end is not None:
            yield arrow.end
    yield from _say_underway(layout, lines, placer)


def _ground(layout: SequenceLayout, lines: list[Line]) -> Ground:
    occupancy = Ground()
    for box in layout.boxes.values():
        occupancy.take(box.area)
    for span in layout.flow.leading:
        x, (top, bottom) = layout.lane_x(span.lane), layout.extent(span.first, span.last)
        occupancy.take(Area(x - BAND / 2, top, x + BAND / 2, bottom))
    for line in lines:
        occupancy.draw(line.path)
        occupancy.take(_around(line.end, 1.4 if line.arrows[0].fate is Fate.RECEIVED else 5))
    return occupancy


def _frame(a: Point, b: Point) -> Area:
    return Area(min(a.x, b.x), min(a.y, b.y), max(a.x, b.x), max(a.y, b.y))


def _around(point: Point, radius: float) -> Area:
    return _frame(point, point).grown(radius)


def _words(layout: SequenceLayout, arrow: Arrow) -> str:
    """Return the label of a completed message, or "" if its receiving step is folded."""
    if arrow.fate is Fate.RECEIVED and arrow.end in layout.folded:
        return ""
    text = content_words(layout.flow.trace.model, arrow.message)
    return f"lost: {text}" if arrow.fate is Fate.LOST else text


def _beside_arrow(layout: SequenceLayout, line: Line, text: str) -> Iterator[Label]:
    """Yield positions for a message label: along its arrow, then next to the receiving box."""
    arrow, width = line.arrows[0], layout.spacing - 10
    yield from along(line.path, text, width)
    if arrow.fate is Fate.RECEIVED and arrow.end in layout.boxes:
        yield from beside(layout.boxes[arrow.end].area, text, width, towards(layout, arrow))


def _told_by_others(layout: SequenceLayout, lines: list[Line]) -> set[Arrow]:
    """Return the vanished messages that overlap a longer arrow with the same label."""
    furthest: dict[tuple[int, float, str], Line] = {}
    vanished = [line for line in lines if line.arrows[0].fate is Fate.VANISHED]
    for line in vanished:
        key = line.arrows[0].sent, towards(layout, line.arrows[0]), _words(layout, line.arrows[0])
        furthest[key] = max(furthest.get(key, line), line, key=lambda rival: abs(rival.end.x - rival.start.x))
    return {line.arrows[0] for line in vanished} - {line.arrows[0] for line in furthest.values()}


def _say_across(layout: SequenceLayout, placer: Places) -> Iterator[int]:
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_across(step):
            y, text = layout.row_y(step.number), box_text(step, 19)
            between = [layout.lane_x(k) + layout.spacing / 2 for k in range(len(layout.flow.lanes) - 1)]
            anywhere = [GUTTER + k * 20 for k in range(int((right - GUTTER) / 20))]
            label = placer.take_first(Label(text, Point(x, y + 4), "middle") for x in [*between, *anywhere])
            placer.ground.draw((Point(GUTTER, y), Point(right, y)))
            if label is None:
                yield step.number
            layout.across[step.number] = label or Label(text, Point([*between, *anywhere][0], y + 4), "middle")


def _say_doubled(layout: SequenceLayout, lines: list[Line], placer: Places) -> Iterator[int]:
    for arrow in layout.flow.arrows:
        if arrow.doubled is not None:
            point = doubled_at(layout, arrow, lines)
            label = placer.take_first(
                label
                for radius in (4, 12, 20)
                for side in (1, -1)
                for label in beside(_around(point, radius), "doubled", 60, side)
            )
            layout.doublings[arrow.doubled] = point, label
            if label is None:
                yield arrow.doubled


def _say_underway(layout: SequenceLayout, lines: list[Line], placer: Places) -> Iterator[int]:
    """Place a labeled stub at the sender of the messages that are still in transit at the end."""
    groups: dict[tuple[int, int | None, int], list[Arrow]] = {}
    for arrow in layout.flow.arrows:
        if arrow.fate is Fate.UNDERWAY:
            groups.setdefault((arrow.sent, arrow.doubled, layout.flow.lane(arrow.message.source)), []).append(arrow)
    for group in groups.values():
        stubs = list(_stubs(_sender(layout, group[0], lines), towards(layout, group[0])))
        candidates = {
            label: stub
            for text in _underway_words(layout, group)
            for stub in stubs
            if placer.ground.has_only_lines(_frame(*stub))
            for label in beside(_around(stub[1], 2), text, layout.spacing - 10, stub[1].x - stub[0].x)
        }
        label = placer.take_first(candidates)
        free = [stub for stub in stubs if placer.ground.is_free(_frame(*stub))] or stubs
        layout.lines.append(Line(tuple(group), candidates[replace(label, hides=False)] if label else free[0], label))
        if label is None:
            yield group[0].doubled or group[0].sent


def _stubs(sender: Area, direction: float) -> Iterator[tuple[Point, Point]]:
    """Yield candidate stubs: horizontal ones first, preferring ``direction``, then ones that reach further down."""
    middle, inset = (sender.top + sender.bottom) / 2, sorted((0, (sender.right - sender.left - BAND) / 2 - 1, 10))[1]
    for dy, dx in ((0, _STUB), (12, _STUB), (12, 4), (24, _STUB), (24, 4), (36, _STUB), (36, 4)):
        for side in (direction, -direction):
            x = sender.right if side > 0 else sender.left
            start = Point(x - side * inset, sender.bottom) if dy else Point(x, middle)
            yield start, Point(x + side * dx, start.y + dy)


def _sender(layout: SequenceLayout, arrow: Arrow, lines: list[Line]) -> Area:
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.doubled is not None:
        return _around(doubled_at(layout, arrow, lines), 4)
    box = layout.boxes.get(arrow.sent)
    return _around(Point(x, layout.row_y(arrow.sent)), DOT / 2) if box is None or box.center.x != x else box.area


def _underway_words(layout: SequenceLayout, group: list[Arrow]) -> Iterator[str]:
    """Yield ``to 0, 2: VOTE, term=1; to 1: ...`` unless other arrows show these contents, then only the targets."""
    flow = layout.flow
    targets: dict[str, list[str]] = {}
    for arrow in group:
        name = short_node_name(flow.trace.model, arrow.message.target)
        targets.setdefault(content_words(flow.trace.model, arrow.message), []).append(name)
    received = [sibling for sibling in flow.arrows if sibling.sent == group[0].sent and sibling.fate is Fate.RECEIVED]
    if not targets.keys() <= {_words(layout, sibling) for sibling in received}:
        yield "; ".join(f"to {', '.join(names)}: {text}" for text, names in targets.items())
    yield f"to {', '.join(dict.fromkeys(name for names in targets.values() for name in names))}"

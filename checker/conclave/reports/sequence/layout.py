"""Where everything stands in a sequence diagram: lanes shrink to the room there is, rows grow until all words fit."""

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
"""Room for a diagram beside the states, in pixels."""
NARROW = 368.0
"""Room on a phone."""
_NARROWEST, _WIDEST = 76.0, 320.0
"""Lanes are not closer together, nor further apart."""
_MOST_GROWTH = 3
"""So often rows grow."""
_FEWEST = 12
"""So many letters are left of words for which there is no room at all."""
_STUB = 14.0
"""How long the line of a message is that is still on its way."""


def layout_of(flow: Flow, folded: frozenset[int] = frozenset(), room: float = WIDE) -> SequenceLayout:
    """Place everything. ``folded``: numbers of steps that are to take little room. ``room``: how wide it may become.

    Where there is no room for all lanes, those are left out on which nothing happens.
    """
    if GUTTER + _NARROWEST * len(flow.lanes) > room:
        flow = without_idle(flow)
    cuts = in_lines(cuts_of(flow.trace), MOST_CUT, most=3)
    beside = max((max(len(line), 7) * LETTER + 20 for lines in cuts.values() for line in lines), default=0.0)
    labels = [len(content_words(flow.trace.model, arrow.message)) for arrow in flow.arrows]
    names = [len(box_text(step, 19)) for step in flow.trace]
    wanted = max(names, default=6) * BOX_LETTER / 2 + (max(labels, default=0) + 6) * LETTER + 40
    most = (room - GUTTER - beside) / len(flow.lanes)
    spacing = max(min(wanted, most, _WIDEST), _NARROWEST)
    cut_x = GUTTER + spacing * len(flow.lanes)
    heights = [row_height(number, folded) for number in range(len(flow.trace) + 1)]
    for left in range(_MOST_GROWTH, -1, -1):
        tops = tuple(accumulate(heights, initial=0.0))
        layout = SequenceLayout(flow, spacing, cut_x + beside, tops[-1] + TAIL + FOOT, folded=folded, tops=tops)
        layout.cuts, layout.cut_x, layout.view = cuts, cut_x, min(layout.width, max(room, GUTTER + 2 * _NARROWEST))
        crowded = set(_fill(layout, may_hide=left == 0))
        if not crowded:
            break
        for number in crowded:
            heights[number] += LABEL_LINE
    return layout


def _fill(layout: SequenceLayout, may_hide: bool) -> Iterator[int]:
    """Place boxes, arrows and words; the numbers of the steps in whose rows there is no place for all words."""
    flow = layout.flow
    for step in flow.trace:
        lane = flow.lane_of(step)
        if lane is not None and step.number not in layout.folded:
            layout.boxes[step.number] = box_of(layout, step, Point(layout.lane_x(lane), layout.row_y(step.number)))
    lines = ended_lines(layout)
    lanes = [layout.lane_x(k) for k in range(len(flow.lanes))]
    places = Places(_ground(layout, lines), Area(GUTTER, 0, layout.cut_x, layout.bottom), lanes, may_hide)
    yield from _say_across(layout, places)
    yield from _say_doubled(layout, lines, places)
    silent = _told_by_others(layout, lines)
    for line in lines:
        arrow = line.arrows[0]
        words = "" if arrow in silent else _words(layout, arrow)
        label = places.take_first(_beside_arrow(layout, line, words)) if words else None
        if words and label is None and may_hide:
            label = places.take_first(_beside_arrow(layout, line, cut(words, _FEWEST)))
        layout.lines.append(replace(line, label=label))
        if words and label is None and arrow.end is not None:
            yield arrow.end
    yield from _say_underway(layout, lines, places)


def _ground(layout: SequenceLayout, lines: list[Line]) -> Ground:
    """What is taken before any words are placed: boxes, leadership, arrows, crosses."""
    ground = Ground()
    for box in layout.boxes.values():
        ground.take(box.area)
    for span in layout.flow.leading:
        x, (top, bottom) = layout.lane_x(span.lane), layout.extent(span.first, span.last)
        ground.take(Area(x - BAND / 2, top, x + BAND / 2, bottom))
    for line in lines:
        ground.draw(line.path)
        ground.take(_around(line.end, 1.4 if line.arrows[0].fate is Fate.RECEIVED else 5))
    return ground


def _frame(one: Point, other: Point) -> Area:
    return Area(min(one.x, other.x), min(one.y, other.y), max(one.x, other.x), max(one.y, other.y))


def _around(point: Point, by: float) -> Area:
    return _frame(point, point).grown(by)


def _words(layout: SequenceLayout, arrow: Arrow) -> str:
    """What is said beside the arrow of a message that ended; nothing where the step that takes it is folded."""
    if arrow.fate is Fate.RECEIVED and arrow.end in layout.folded:
        return ""
    words = content_words(layout.flow.trace.model, arrow.message)
    return f"lost: {words}" if arrow.fate is Fate.LOST else words


def _beside_arrow(layout: SequenceLayout, line: Line, words: str) -> Iterator[Label]:
    """Places for the words of a message: along its arrow, or else behind the step that takes it."""
    arrow, width = line.arrows[0], layout.spacing - 10
    yield from along(line.path, words, width)
    if arrow.fate is Fate.RECEIVED and arrow.end in layout.boxes:
        yield from beside(layout.boxes[arrow.end].area, words, width, towards(layout, arrow))


def _told_by_others(layout: SequenceLayout, lines: list[Line]) -> set[Arrow]:
    """Messages that vanish at once beside others of the same words, whose line goes further."""
    furthest: dict[tuple[int, float, str], Line] = {}
    vanished = [line for line in lines if line.arrows[0].fate is Fate.VANISHED]
    for line in vanished:
        key = line.arrows[0].sent, towards(layout, line.arrows[0]), _words(layout, line.arrows[0])
        furthest[key] = max(furthest.get(key, line), line, key=lambda one: abs(one.end.x - one.start.x))
    return {line.arrows[0] for line in vanished} - {line.arrows[0] for line in furthest.values()}


def _say_across(layout: SequenceLayout, places: Places) -> Iterator[int]:
    """Place the words of steps that are about nobody on the lines that they have across all lanes."""
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_across(step):
            y, words = layout.row_y(step.number), box_text(step, 19)
            between = [layout.lane_x(k) + layout.spacing / 2 for k in range(len(layout.flow.lanes) - 1)]
            anywhere = [GUTTER + k * 20 for k in range(int((right - GUTTER) / 20))]
            label = places.take_first(Label(words, Point(x, y + 4), "middle") for x in [*between, *anywhere])
            places.ground.draw((Point(GUTTER, y), Point(right, y)))
            if label is None:
                yield step.number
            layout.across[step.number] = label or Label(words, Point([*between, *anywhere][0], y + 4), "middle")


def _say_doubled(layout: SequenceLayout, lines: list[Line], places: Places) -> Iterator[int]:
    """Mark where messages are doubled."""
    for arrow in layout.flow.arrows:
        if arrow.doubled is not None:
            point = doubled_at(layout, arrow, lines)
            label = places.take_first(
                label
                for by in (4, 12, 20)
                for side in (1, -1)
                for label in beside(_around(point, by), "doubled", 60, side)
            )
            layout.doublings[arrow.doubled] = point, label
            if label is None:
                yield arrow.doubled


def _say_underway(layout: SequenceLayout, lines: list[Line], places: Places) -> Iterator[int]:
    """Messages still on their way when the run ends: a stub where the step is that sent them, and what goes to whom."""
    groups: dict[tuple[int, int | None, int], list[Arrow]] = {}
    for arrow in layout.flow.arrows:
        if arrow.fate is Fate.UNDERWAY:
            groups.setdefault((arrow.sent, arrow.doubled, layout.flow.lane(arrow.message.source)), []).append(arrow)
    for group in groups.values():
        stubs = list(_stubs(_sender(layout, group[0], lines), towards(layout, group[0])))
        near = {
            label: stub
            for words in _underway_words(layout, group)
            for stub in stubs
            if places.ground.has_only_lines(_frame(*stub))
            for label in beside(_around(stub[1], 2), words, layout.spacing - 10, stub[1].x - stub[0].x)
        }
        label = places.take_first(near)
        free = [stub for stub in stubs if places.ground.is_free(_frame(*stub))] or stubs
        layout.lines.append(Line(tuple(group), near[replace(label, hides=False)] if label else free[0], label))
        if label is None:
            yield group[0].doubled or group[0].sent


def _stubs(sender: Area, to: float) -> Iterator[tuple[Point, Point]]:
    """Short lines that leave a step: to the side, first to that of the target, and further and further down."""
    middle, inside = (sender.top + sender.bottom) / 2, sorted((0, (sender.right - sender.left - BAND) / 2 - 1, 10))[1]
    for down, aside in ((0, _STUB), (12, _STUB), (12, 4), (24, _STUB), (24, 4), (36, _STUB), (36, 4)):
        for side in (to, -to):
            x = sender.right if side > 0 else sender.left
            start = Point(x - side * inside, sender.bottom) if down else Point(x, middle)
            yield start, Point(x + side * aside, start.y + down)


def _sender(layout: SequenceLayout, arrow: Arrow, lines: list[Line]) -> Area:
    """The place from which a message leaves."""
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.doubled is not None:
        return _around(doubled_at(layout, arrow, lines), 4)
    box = layout.boxes.get(arrow.sent)
    return _around(Point(x, layout.row_y(arrow.sent)), DOT / 2) if box is None or box.center.x != x else box.area


def _underway_words(layout: SequenceLayout, group: list[Arrow]) -> Iterator[str]:
    """``to 0, 2: VOTE, term=1; to 1: ...``, unless others say the same; then, for want of room, only to whom."""
    flow = layout.flow
    told: dict[str, list[str]] = {}
    for arrow in group:
        name = short_node_name(flow.trace.model, arrow.message.target)
        told.setdefault(content_words(flow.trace.model, arrow.message), []).append(name)
    others = [one for one in flow.arrows if one.sent == group[0].sent and one.fate is Fate.RECEIVED]
    if not told.keys() <= {_words(layout, one) for one in others}:
        yield "; ".join(f"to {', '.join(names)}: {words}" for words, names in told.items())
    yield f"to {', '.join(dict.fromkeys(name for names in told.values() for name in names))}"

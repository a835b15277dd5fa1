"""Lays out a sequence diagram: lanes shrink to the available width, and rows grow until all labels fit.

``layout_sequence`` turns a ``MessageFlow`` into a ``SequenceLayout`` in pixels. Boxes and arrows follow from the grid
of ``frame.py``. Labels are then placed greedily, each at the first of its candidate positions that is free
(``labels.py``). A row in which a label finds no room grows by a line, and everything is placed again. The last of these
rounds may truncate a label or let it cover lines. ``standalone/layout.js`` does the same in the browser.
"""

from collections.abc import Iterator
from dataclasses import replace
from itertools import accumulate, product

from conclave.command.reports.flow import LONG_RUN, MessageFlow, drop_idle_lanes, wrap_partition_labels
from conclave.command.reports.sequence.frame import (
    BAND_WIDTH,
    BOX_CHAR_WIDTH,
    DOT_SIZE,
    FOOTER_HEIGHT,
    GUTTER,
    MAX_BOX_CHARS,
    MAX_PARTITION_CHARS,
    TAIL_HEIGHT,
    SequenceLayout,
    arrow_direction,
    box_text,
    completed_lines,
    duplication_point,
    global_text,
    row_height,
    step_box,
)
from conclave.command.reports.sequence.labels import (
    CHAR_WIDTH,
    LINE_HEIGHT,
    ArrowLine,
    Label,
    LabelPlacer,
    OccupancyMap,
    Point,
    Rect,
    labels_along,
    labels_beside,
)
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.semantics.traces.trace_text import format_content, truncate

DESKTOP_WIDTH = 860.0
"""Pixels available for a diagram next to the state panel."""
PHONE_WIDTH = 368.0
_MIN_SPACING = 76.0
_MAX_SPACING = 320.0
_ROW_GROWTHS = (1, 1, 1, 0)
"""The lines by which a crowded row grows after each round."""
_ROW_GROWTHS_IF_LONG = (2, 0)
_TRUNCATED_CHARS = 12
"""Length to which a label is truncated if it fits nowhere."""
_STUB_LENGTH = 14.0
"""Length of the arrow of a message that is still in transit."""


def layout_sequence(
    flow: MessageFlow, folded: frozenset[int] = frozenset(), max_width: float = DESKTOP_WIDTH
) -> SequenceLayout:
    """Position all elements, collapsing the steps in ``folded``. Idle lanes are dropped if the lanes do not fit."""
    spans = wrap_partition_labels(flow.partitions, MAX_PARTITION_CHARS, lines_per_state=3)
    if GUTTER + _MIN_SPACING * len(flow.lanes) > max_width:
        flow = drop_idle_lanes(flow)

    margin = max((max(len(line), 7) * CHAR_WIDTH + 20 for lines in spans.values() for line in lines), default=0.0)
    spacing = _lane_spacing(flow, max_width - GUTTER - margin)
    right = GUTTER + spacing * len(flow.lanes)

    # Growing a row moves everything below it, so each round places all elements again.
    heights = [row_height(flow, number, folded) for number in range(len(flow.trace) + 1)]
    for growth in _ROW_GROWTHS_IF_LONG if len(flow.trace) > LONG_RUN else _ROW_GROWTHS:
        tops = tuple(accumulate(heights, initial=0.0))
        layout = SequenceLayout(flow, spacing, right + margin, tops[-1] + TAIL_HEIGHT + FOOTER_HEIGHT)
        layout.folded = folded
        layout.tops = tops
        layout.partitions = spans
        layout.partition_x = right
        layout.visible_width = min(layout.width, max(max_width, GUTTER + 2 * _MIN_SPACING))

        crowded = set(_place_all(layout, may_hide=not growth))
        if not crowded:
            break
        for number in crowded:
            heights[number] += growth * LINE_HEIGHT
    return layout


def _lane_spacing(flow: MessageFlow, width: float) -> float:
    """Return the distance between lanes: enough for the longest label and box, as far as ``width`` allows."""
    label_lengths = [len(format_content(flow.trace.model, arrow.message)) for arrow in flow.arrows]
    name_lengths = [len(box_text(flow.trace.model, step, MAX_BOX_CHARS)) for step in flow.trace]
    half_box = max(name_lengths, default=6) * BOX_CHAR_WIDTH / 2
    preferred = half_box + (max(label_lengths, default=0) + 6) * CHAR_WIDTH + 40
    return max(min(preferred, width / len(flow.lanes), _MAX_SPACING), _MIN_SPACING)


def _place_all(layout: SequenceLayout, may_hide: bool) -> Iterator[int]:
    """Place boxes, arrows and labels. Yield the numbers of the steps whose rows are too low for their labels."""
    flow = layout.flow
    for step in flow.trace:
        lane = flow.lane_of(step)
        if lane is not None and step.number not in layout.folded:
            layout.boxes[step.number] = step_box(layout, step, Point(layout.lane_x(lane), layout.row_y(step.number)))

    lines = completed_lines(layout)
    lanes = [layout.lane_x(k) for k in range(len(flow.lanes))]
    bounds = Rect(GUTTER, 0, layout.partition_x, layout.bottom)
    placer = LabelPlacer(_initial_occupancy(layout, lines), bounds, lanes, may_hide)

    yield from _label_global_steps(layout, placer)
    yield from _label_duplications(layout, placer)
    yield from _label_arrows(layout, lines, placer, may_hide)
    yield from _label_in_transit(layout, placer)


def _label_arrows(layout: SequenceLayout, lines: list[ArrowLine], placer: LabelPlacer, may_hide: bool) -> Iterator[int]:
    unlabeled = _redundant_labels(layout, lines)
    for line in lines:
        arrow = line.arrows[0]
        text = "" if arrow in unlabeled else _arrow_text(layout, arrow)
        if not text:
            layout.lines.append(replace(line, label=None))
            continue

        label = placer.place_first(_label_candidates(layout, line, text))
        if label is None and may_hide:
            label = placer.place_first(_label_candidates(layout, line, truncate(text, _TRUNCATED_CHARS)))
        layout.lines.append(replace(line, label=label))
        if label is None and arrow.end is not None:
            yield arrow.end


def _initial_occupancy(layout: SequenceLayout, lines: list[ArrowLine]) -> OccupancyMap:
    occupancy = OccupancyMap()
    for box in layout.boxes.values():
        occupancy.occupy(box.area)
    for span in layout.flow.leading:
        x = layout.lane_x(span.lane)
        top, bottom = layout.extent(span.first, span.last)
        occupancy.occupy(Rect(x - BAND_WIDTH / 2, top, x + BAND_WIDTH / 2, bottom))
    for line in lines:
        occupancy.add_line(line.path)
        occupancy.occupy(_square(line.end, 1.4 if line.arrows[0].outcome is MessageOutcome.RECEIVED else 5))
    return occupancy


def _bounding_box(a: Point, b: Point) -> Rect:
    return Rect(min(a.x, b.x), min(a.y, b.y), max(a.x, b.x), max(a.y, b.y))


def _square(point: Point, radius: float) -> Rect:
    return _bounding_box(point, point).padded(radius)


def _arrow_text(layout: SequenceLayout, arrow: Arrow) -> str:
    """Return the label of a completed message, or "" if its receiving step is folded."""
    if arrow.outcome is MessageOutcome.RECEIVED and arrow.end in layout.folded:
        return ""
    text = format_content(layout.flow.trace.model, arrow.message)
    return f"lost: {text}" if arrow.outcome is MessageOutcome.LOST else text


def _label_candidates(layout: SequenceLayout, line: ArrowLine, text: str) -> Iterator[Label]:
    """Yield positions for a message label: along its arrow, then next to the receiving box."""
    arrow = line.arrows[0]
    width = layout.spacing - 10
    yield from labels_along(line.path, text, width)
    if arrow.outcome is MessageOutcome.RECEIVED and arrow.end in layout.boxes:
        yield from labels_beside(layout.boxes[arrow.end].area, text, width, arrow_direction(layout, arrow))


def _redundant_labels(layout: SequenceLayout, lines: list[ArrowLine]) -> set[Arrow]:
    """Return the vanished messages that overlap a longer arrow with the same label."""
    furthest: dict[tuple[int, float, str], ArrowLine] = {}
    vanished = [line for line in lines if line.arrows[0].outcome is MessageOutcome.VANISHED]
    for line in vanished:
        key = line.arrows[0].sent, arrow_direction(layout, line.arrows[0]), _arrow_text(layout, line.arrows[0])
        furthest[key] = max(furthest.get(key, line), line, key=lambda rival: abs(rival.end.x - rival.start.x))
    return {line.arrows[0] for line in vanished} - {line.arrows[0] for line in furthest.values()}


def _label_global_steps(layout: SequenceLayout, placer: LabelPlacer) -> Iterator[int]:
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_global(step) and step.number not in layout.flow.axis.merged:
            y = layout.row_y(step.number)
            text = global_text(layout.flow, step, max(int((right - GUTTER - 30) / CHAR_WIDTH), MAX_BOX_CHARS))
            between = [layout.lane_x(k) + layout.spacing / 2 for k in range(len(layout.flow.lanes) - 1)]
            anywhere = [GUTTER + k * 20 for k in range(int((right - GUTTER) / 20))]
            labels = [Label(text, Point(x, y + 4), "middle") for x in [*between, *anywhere]]
            if step.number in layout.flow.axis.ticks:
                labels.insert(0, Label(text, Point(GUTTER + 1, y + 4), "start"))
            label = placer.place_first(labels)
            placer.occupancy.add_line((Point(GUTTER, y), Point(right, y)))
            if label is None:
                yield step.number
                label = Label(text, Point((GUTTER + right) / 2, y + 4), "middle")
            # Lines that show through the gaps of a partition's label would read as its bar.
            layout.global_labels[step.number] = replace(label, is_opaque="|" in text)


def _label_duplications(layout: SequenceLayout, placer: LabelPlacer) -> Iterator[int]:
    for arrow in layout.flow.arrows:
        if arrow.duplicated_at is not None:
            point = duplication_point(layout, arrow)
            label = placer.place_first(
                label
                for radius in (4, 12, 20)
                for side in (1, -1)
                for label in labels_beside(_square(point, radius), "doubled", 60, side)
            )
            layout.duplications[arrow.duplicated_at] = point, label
            if label is None:
                yield arrow.duplicated_at


def _label_in_transit(layout: SequenceLayout, placer: LabelPlacer) -> Iterator[int]:
    """Place a labeled stub at the sender of the messages that are still in transit at the end."""
    groups: dict[tuple[int, int | None, int], list[Arrow]] = {}
    for arrow in layout.flow.arrows:
        if arrow.outcome is MessageOutcome.UNDERWAY:
            key = arrow.sent, arrow.duplicated_at, layout.flow.lane(arrow.message.source)
            groups.setdefault(key, []).append(arrow)

    for group in groups.values():
        stubs = list(_stubs(_sender_area(layout, group[0]), arrow_direction(layout, group[0])))
        candidates = {
            label: stub
            for text in _in_transit_texts(layout, group)
            for stub in stubs
            if placer.occupancy.has_only_lines(_bounding_box(*stub))
            for label in labels_beside(_square(stub[1], 2), text, layout.spacing - 10, stub[1].x - stub[0].x)
        }

        label = placer.place_first(candidates)
        free = [stub for stub in stubs if placer.occupancy.is_free(_bounding_box(*stub))] or stubs
        path = candidates[replace(label, is_opaque=False)] if label else free[0]
        layout.lines.append(ArrowLine(tuple(group), path, label))
        if label is None:
            yield group[0].duplicated_at or group[0].sent


def _stubs(sender: Rect, direction: float) -> Iterator[tuple[Point, Point]]:
    """Yield candidate stubs: horizontal ones first, preferring ``direction``, then ones that reach further down."""
    middle = (sender.top + sender.bottom) / 2
    inset = min(max((sender.right - sender.left - BAND_WIDTH) / 2 - 1, 0), 10)
    for dy, dx in ((0, _STUB_LENGTH), *product((12, 24, 36), (_STUB_LENGTH, 4))):
        for side in (direction, -direction):
            x = sender.right if side > 0 else sender.left
            start = Point(x - side * inset, sender.bottom) if dy else Point(x, middle)
            yield start, Point(x + side * dx, start.y + dy)


def _sender_area(layout: SequenceLayout, arrow: Arrow) -> Rect:
    x = layout.lane_x(layout.flow.lane(arrow.message.source))
    if arrow.duplicated_at is not None:
        return _square(duplication_point(layout, arrow), 4)
    box = layout.boxes.get(arrow.sent)
    if box is None or box.center.x != x:
        return _square(Point(x, layout.row_y(arrow.sent)), DOT_SIZE / 2)
    return box.area


def _in_transit_texts(layout: SequenceLayout, group: list[Arrow]) -> Iterator[str]:
    """Yield ``to 0, 2: VOTE, term=1; to 1: ...`` unless other arrows show these contents, then only the targets."""
    flow = layout.flow
    targets: dict[str, list[str]] = {}
    for arrow in group:
        name = flow.short_name(arrow.message.target)
        targets.setdefault(format_content(flow.trace.model, arrow.message), []).append(name)

    received = [a for a in flow.arrows_by_start[group[0].sent] if a.outcome is MessageOutcome.RECEIVED]
    if not targets.keys() <= {_arrow_text(layout, sibling) for sibling in received}:
        yield "; ".join(f"to {', '.join(names)}: {text}" for text, names in targets.items())
    yield f"to {', '.join(dict.fromkeys(name for names in targets.values() for name in names))}"

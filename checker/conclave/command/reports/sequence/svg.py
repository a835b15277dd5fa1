"""Renders the sequence diagram of a trace as SVG.

``layout.py`` decides where everything goes; ``draw_sequence`` turns that into elements, from back to front. Colors and
fonts are left to the classes of ``sequence.css``, and attributes such as ``data-step`` let ``player.js`` highlight a
step and its messages. A page gets the lane names and the body as two SVGs, so that the names stay in view.
``sequence_svg`` joins them, with their styles and a column for each chosen expression, into one image.
"""

import textwrap
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import pairwise

from rich.cells import cell_len

from conclave.base.numerals import plural
from conclave.command.reports.flow import MessageFlow, final_statuses, message_flow
from conclave.command.reports.markup import EMPTY, Markup, element, join, svg_image
from conclave.command.reports.sequence.frame import (
    BAND_WIDTH,
    BOX_CHAR_WIDTH,
    BOX_LINE_HEIGHT,
    FOOTER_HEIGHT,
    GUTTER,
    SequenceLayout,
    StepBox,
    arrow_tooltip,
    lane_stars,
    step_icon,
)
from conclave.command.reports.sequence.labels import CHAR_WIDTH, LINE_HEIGHT, ArrowLine, Label, Point
from conclave.command.reports.sequence.layout import DESKTOP_WIDTH, layout_sequence
from conclave.command.reports.timeline.diagram import timeline_svg
from conclave.explaining.why.arrows import Arrow, MessageOutcome
from conclave.language.faults.version_views import releases_in
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import format_step, truncate

_HEADER_HEIGHT = 34.0
_CORNER_RADIUS = 9.0
_STAR = "M0,-6 L1.8,-1.9 6,-1.9 2.6,0.9 3.8,5.2 0,2.6 -3.8,5.2 -2.6,0.9 -6,-1.9 -1.8,-1.9 Z"
"""The SVG path of the leader icon."""
_CROSS = "M-4,-4 L4,4 M4,-4 L-4,4"
"""The SVG path of the icon for a crash or a model error."""

_CAPTION_LINE_HEIGHT = 18.0
_CAPTION_CHAR_WIDTH = 8.2
_NAME_CHAR_WIDTH = 7.6
_VALUE_CHARS = 60
_NEWEST_TINT = 0.16
_MIN_LENGTH = 1e-6
"""Replaces the length of a segment whose ends coincide, so that it can be divided by."""


@dataclass(frozen=True)
class Drawing:
    """A diagram as two SVGs of equal width: the lane names, which stay in view, and the scrolling body."""

    head: Markup
    body: Markup
    width: float
    height: float
    layout: SequenceLayout


def draw_sequence(
    flow: MessageFlow,
    caption: str = "",
    folded: frozenset[int] = frozenset(),
    max_width: float = DESKTOP_WIDTH,
) -> Drawing:
    """Draw the diagram of a trace.

    caption: the text under the last step, highlighted if it starts with ✗.
    folded: the steps to collapse.
    max_width: the width to fit, as long as the lanes stay legible.
    """
    layout = layout_sequence(flow, folded, max_width)
    caption_lines = textwrap.wrap(caption, int(layout.visible_width / _CAPTION_CHAR_WIDTH))
    height = layout.height + _CAPTION_LINE_HEIGHT * len(caption_lines) + 4

    rows = (
        element("g", element("rect", x=0.0, y=top, width=layout.width, height=end - top), class_="row", data_step=k)
        for k, (top, end) in enumerate(pairwise(layout.tops))
    )
    shade, *bracket = _draw_loop(layout) or [EMPTY]
    head = element("svg", *_lane_names(layout), **_svg_attributes(layout.width, _HEADER_HEIGHT, "names"))
    body = element(
        "svg",
        join([*rows, *_draw_releases(layout), *_draw_lanes(layout), shade]),
        join(_draw_arrow(layout, line) for line in layout.lines),
        join(_draw_box(layout, box) for box in layout.boxes.values()),
        join(_draw_lane_stars(layout)),
        join(_draw_arrow_labels(layout)),
        join(_draw_folded_steps(layout)),
        join(_draw_duplications(layout)),
        join(_draw_global_steps(layout)),
        join(_draw_partitions(layout)),
        _draw_footer(layout, caption_lines, is_violation=caption.startswith("✗")),
        _gutter(layout, bracket),
        role="img",
        aria_label=f"Sequence diagram of {plural(len(flow.trace), 'step')}",
        **_svg_attributes(layout.width, height, "lanes"),
    )
    return Drawing(head, body, layout.width, height, layout)


def sequence_svg(
    trace: Trace, caption: str = "", is_light: bool = False, title: Sequence[str] = (), max_width: float = DESKTOP_WIDTH
) -> str:
    """Return a standalone SVG that follows the viewer's dark mode setting, unless ``is_light``."""
    colors = ("colors.css",) if is_light else ("colors.css", "dark.css")
    styles = (*colors, "sequence/sequence.css")
    if timeline := Narrator.of(trace.model).timeline(trace):
        return timeline_svg(timeline, caption, styles, title)

    drawing = draw_sequence(message_flow(trace), caption, max_width=max_width)
    width = drawing.width
    height = _HEADER_HEIGHT + drawing.height
    body = element("g", drawing.body, transform=f"translate(0 {_HEADER_HEIGHT:g})")
    columns = []
    for expression, values in drawing.layout.flow.values.items():
        columns.append(
            element("g", *_value_column(drawing.layout, expression, values), transform=f"translate({width:g})")
        )
        width += (min(max(map(cell_len, (expression, *values))), _VALUE_CHARS) + 3) * CHAR_WIDTH
    return svg_image(width, height, "sequence", styles, drawing.head, body, *columns, title=title)


def _value_column(layout: SequenceLayout, expression: str, values: list[str]) -> Iterator[Markup]:
    """Draw an expression, and below it its value in each row. A value that has not changed is pale."""
    yield _draw_value(expression, _HEADER_HEIGHT / 2, "bold", "ink")
    for number, value in enumerate(values):
        if number not in layout.flow.axis.merged:
            is_same = number > 0 and value == values[number - 1]
            yield _draw_value(value, _HEADER_HEIGHT + layout.row_y(number), "normal", "muted" if is_same else "ink")


def _draw_value(text: str, y: float, weight: str, color: str) -> Markup:
    lines = textwrap.wrap(text, _VALUE_CHARS, max_lines=2, placeholder=" …")
    top = y + 4 - (len(lines) - 1) * LINE_HEIGHT / 2
    spans = (element("tspan", line, x=CHAR_WIDTH, y=top + k * LINE_HEIGHT) for k, line in enumerate(lines))
    return element("text", *spans, element("title", text), style=f"font-weight: {weight}; fill: var(--{color})")


def _svg_attributes(width: float, height: float, name: str) -> dict[str, object]:
    return {"class_": f"sequence {name}", "width": width, "height": height, "viewBox": f"0 0 {width:g} {height:g}"}


def _lane_names(layout: SequenceLayout) -> Iterator[Markup]:
    max_chars = int((layout.spacing - 10) / _NAME_CHAR_WIDTH)
    flow = layout.flow
    names = flow.lane_headings if max(map(len, flow.lane_headings)) <= max_chars else flow.lane_names
    for k, (name, full) in enumerate(zip(names, flow.lane_headings, strict=True)):
        shown = truncate(name, max_chars)
        yield element("text", shown, element("title", full), class_="lane-name", x=layout.lane_x(k), y=22.0)
    if layout.partitions:
        yield element("text", "cut off", class_="cut-words", x=layout.partition_x, y=22.0)


def _gutter(layout: SequenceLayout, bracket: list[Markup]) -> Markup:
    """Draw the step numbers and the loop bracket, which stay in view during horizontal scrolling."""
    background = element("rect", class_="ground", x=0.0, y=0.0, width=GUTTER - 6, height=layout.tops[-1])
    numbers = [
        element("text", number or "start", class_="number", x=GUTTER - 12, y=layout.row_y(number) + 4, data_step=number)
        for number in range(len(layout.flow.trace) + 1)
        if number not in layout.flow.axis.merged
    ]
    return element("g", background, *bracket, *numbers, class_="numbers")


def _draw_arrow(layout: SequenceLayout, line: ArrowLine) -> Markup:
    arrow = line.arrows[0]
    end = line.end
    parts = [element("title", "\n".join(arrow_tooltip(layout.flow, member) for member in line.arrows))]
    path = _rounded_path(line.path)
    parts += [element("path", class_="hit", d=path), element("path", class_="shaft", d=path)]

    if arrow.outcome is MessageOutcome.UNDERWAY:
        parts.append(element("circle", class_="open", cx=end.x, cy=end.y, r=2.5))
    elif arrow.outcome is MessageOutcome.RECEIVED:
        parts.append(element("path", class_="head", d=_arrowhead(line.path[-2], end)))
    else:
        cross = f"M{end.x - 5:g},{end.y - 5:g} l10,10 m0,-10 l-10,10"
        parts.append(element("path", class_="cross", d=cross))

    arrows = " ".join(str(layout.flow.arrow_numbers[member]) for member in line.arrows)
    return element("g", *parts, **_arrow_attributes(layout, arrow), data_arrows=arrows)


def _draw_arrow_labels(layout: SequenceLayout) -> Iterator[Markup]:
    for line in layout.lines:
        if line.label is not None:
            yield element("g", _draw_label(line.label, "message"), **_arrow_attributes(layout, line.arrows[0]))


def _arrow_attributes(layout: SequenceLayout, arrow: Arrow) -> dict[str, object]:
    """Return the attributes by which the player highlights the messages of a step."""
    sent = arrow.sent if arrow.duplicated_at is None else arrow.duplicated_at
    aside = " aside" if {sent, arrow.end} & layout.flow.trace.aside else ""
    return {"class_": f"arrow {arrow.outcome.value}{aside}", "data_sent": sent, "data_end": arrow.end}


def _rounded_path(points: tuple[Point, ...]) -> str:
    parts = [f"M{_coordinates(points[0])}"]
    for before, corner, after in zip(points, points[1:], points[2:], strict=False):
        start, end = (_coordinates(_corner_offset(corner, neighbor)) for neighbor in (before, after))
        parts.append(f"L{start} Q{_coordinates(corner)} {end}")
    return " ".join([*parts, f"L{_coordinates(points[-1])}"])


def _coordinates(point: Point) -> str:
    return f"{point.x:.0f},{point.y:.0f}"


def _corner_offset(start: Point, end: Point) -> Point:
    """Return the point one corner radius from ``start`` toward ``end``, at most halfway."""
    dx = end.x - start.x
    dy = end.y - start.y
    fraction = min(_CORNER_RADIUS / max((dx * dx + dy * dy) ** 0.5, _MIN_LENGTH), 0.5)
    return Point(start.x + dx * fraction, start.y + dy * fraction)


def _arrowhead(before: Point, tip: Point) -> str:
    dx = tip.x - before.x
    dy = tip.y - before.y
    length = max((dx * dx + dy * dy) ** 0.5, _MIN_LENGTH)

    # (ux, uy) is the arrow's direction, and (bx, by) is the middle of the base of the triangle.
    ux = dx / length
    uy = dy / length
    bx = tip.x - 9 * ux
    by = tip.y - 9 * uy
    return f"M{_coordinates(tip)} L{bx - 4 * uy:.1f},{by + 4 * ux:.1f} {bx + 4 * uy:.1f},{by - 4 * ux:.1f} Z"


def _draw_box(layout: SequenceLayout, box: StepBox) -> Markup:
    step = box.step
    flow = layout.flow
    x = box.center.x
    y = box.center.y
    width = box.width
    height = box.height
    icon = step_icon(flow, step)

    radius = 5 if box.text else height / 2
    rect = element("rect", x=x - width / 2, y=y - height / 2, width=width, height=height, rx=radius)
    parts = [element("title", format_step(flow.trace.model, step)), rect]

    lines = box.text.split("\n") if box.text else []
    for k, line in enumerate(lines):
        baseline = y + 4 + (k - (len(lines) - 1) / 2) * (BOX_LINE_HEIGHT + 1)
        parts.append(element("text", line, x=x + (7.0 if icon else 0.0), y=baseline))
    if icon:
        icon_x = x - max(map(len, lines)) * BOX_CHAR_WIDTH / 2 - 2 if lines else x
        shape = _STAR if icon == "star" else _CROSS
        parts.append(element("path", class_=icon, d=shape, transform=f"translate({icon_x:.1f} {y:g})"))

    kind = "error" if step.fault is not None else step.rule.kind.value
    aside = "aside" if step.number in flow.trace.aside else ""
    return element("g", *parts, class_=" ".join(filter(None, ["box", kind, icon, aside])), data_step=step.number)


def _draw_lane_stars(layout: SequenceLayout) -> Iterator[Markup]:
    for step in layout.flow.trace:
        for lane in lane_stars(layout.flow, step):
            place = f"translate({layout.lane_x(lane):.1f} {layout.row_y(step.number):g})"
            yield element("path", class_="star", d=_STAR, transform=f"{place} scale(1.7)")


def _draw_folded_steps(layout: SequenceLayout) -> Iterator[Markup]:
    for step in layout.flow.trace:
        if step.number not in layout.folded:
            continue
        lane = layout.flow.lane_of(step)
        if lane is not None:
            x = layout.lane_x(lane)
            y = layout.row_y(step.number)
            title = element("title", format_step(layout.flow.trace.model, step))
            yield element("circle", title, class_="box folded", cx=x, cy=y, r=4.5, data_step=step.number)


def _draw_duplications(layout: SequenceLayout) -> Iterator[Markup]:
    for number, (point, label) in layout.duplications.items():
        yield element("circle", class_="doubled", cx=point.x, cy=point.y, r=4.0, data_step=number)
        if label is not None:
            yield element("g", _draw_label(label, "doubled"))


def _draw_releases(layout: SequenceLayout) -> Iterator[Markup]:
    """Name the version of each node at both ends of its lane, and tint the lane the more, the newer its version is."""
    flow = layout.flow
    releases = releases_in(flow.trace.model)
    width = layout.spacing - 8
    for span, name in flow.releases:
        top, bottom = layout.extent(span.first, span.last)
        tint = f"{_NEWEST_TINT * releases.index(name) / (len(releases) - 1):.2f}"
        place = {"x": layout.lane_x(span.lane) - width / 2, "y": top, "width": width, "height": bottom - top}
        yield element("rect", class_="release", fill_opacity=tint, rx=6, **place)

    for position, y in ((0, layout.row_y(0)), (len(flow.trace.states) - 1, layout.bottom - 11)):
        for lane, name in flow.releases_at(position).items():
            yield element("text", name, class_="release-name", x=layout.lane_x(lane) + BAND_WIDTH / 2 + 4, y=y + 4)


def _draw_lanes(layout: SequenceLayout) -> Iterator[Markup]:
    """Draw the lanes, then the leadership bands, highlighting two leaders in one term, and the pauses on top."""
    flow = layout.flow

    def line(style: str, lane: int, top: float, bottom: float) -> Markup:
        return element("line", class_=style, x1=layout.lane_x(lane), x2=layout.lane_x(lane), y1=top, y2=bottom)

    for k in range(len(flow.lanes)):
        yield line("lane", k, 0.0, layout.bottom)
        for span in (span for span in flow.down if span.lane == k):
            yield from (line(style, k, *layout.extent(span.first, span.last)) for style in ("lane-cut", "lane-down"))

    for span in flow.leading:
        x = layout.lane_x(span.lane) - BAND_WIDTH / 2
        name = flow.lane_names[span.lane]
        for k, (first, last) in enumerate([(span.first, span.last), *flow.rivalries(span)]):
            top, bottom = layout.extent(first, last)
            style, remark = ("band rivals", ", and so does another") if k else ("band", "")
            title = element("title", f"{name} leads{remark}")
            yield element("rect", title, class_=style, x=x, y=top, rx=4, width=BAND_WIDTH, height=bottom - top)

    for span in flow.paused:
        yield line("lane-paused", span.lane, *layout.extent(span.first, span.last))


def _draw_loop(layout: SequenceLayout) -> list[Markup]:
    trace = layout.flow.trace
    if trace.loop_start is None or trace.loop_start == len(trace):
        return []

    top = layout.tops[trace.loop_start + 1] + 4
    bottom = layout.tops[-1] - 4
    shade = element("rect", class_="loop-shade", x=2.0, y=top, width=layout.width - 4, height=bottom - top, rx=6)
    bracket = element("path", class_="loop", d=f"M24,{bottom:g} H12 V{top:g} H22")
    tip = element("path", class_="loop-tip", d=f"M28,{top:g} l-9,-4.5 v9 Z")

    label = "again and again" if bottom - top > 120 else "again"
    middle = (top + bottom) / 2
    text = element("text", label, class_="loop-words", transform=f"translate(9 {middle:g}) rotate(-90)")
    return [shade, bracket, tip, text]


def _draw_label(label: Label, css_class: str) -> Markup:
    at = label.at
    area = label.area
    anchor = None if label.anchor == "start" else label.anchor
    width = area.right - area.left
    height = area.bottom - area.top
    plate = element("rect", class_="plate", x=area.left, y=area.top, width=width, height=height)

    lines = [
        element("text", line, class_=css_class, x=round(at.x), y=round(at.y + k * LINE_HEIGHT), text_anchor=anchor)
        for k, line in enumerate(label.lines)
    ]
    return join([plate if label.is_opaque else "", *lines])


def _draw_global_steps(layout: SequenceLayout) -> Iterator[Markup]:
    """Draw a labeled line across all lanes for each step that concerns no party."""
    for number, label in layout.global_labels.items():
        step = layout.flow.trace[number - 1]
        y = layout.row_y(number)
        title = element("title", format_step(layout.flow.trace.model, step))
        line = element("line", x1=GUTTER, x2=layout.partition_x, y1=y, y2=y)
        style = "across time" if number in layout.flow.axis.ticks else f"across {step.rule.kind.value}"
        yield element("g", title, line, _draw_label(label, "message"), class_=style, data_step=number)


def _draw_partitions(layout: SequenceLayout) -> Iterator[Markup]:
    for span, lines in layout.partitions.items():
        x = layout.partition_x + 3
        top, bottom = layout.extent(span.first, span.last)
        line = element("line", class_="cut", x1=x, x2=x, y1=top + 3, y2=bottom - 3)
        label = _draw_label(Label("\n".join(lines), Point(x + 8, top + 14), "start"), "cut-words")
        yield element("g", element("title", f"cut off: {span.label}"), line, label)


def _draw_footer(layout: SequenceLayout, caption: list[str], is_violation: bool) -> Markup:
    y = layout.bottom
    parts = [element("line", class_="end bad" if is_violation else "end", x1=0.0, x2=layout.width, y1=y, y2=y)]

    for k, status in enumerate(final_statuses(layout.flow)):
        x = layout.lane_x(k)
        if status.leads:
            parts.append(element("rect", class_="foot leads", x=x - 36, y=y + 7, width=72, height=21, rx=10))
            parts.append(element("path", class_="star", d=_STAR, transform=f"translate({x - 22:g} {y + 18:g})"))
            parts.append(element("text", "leads", class_="foot-words", x=x + 7, y=y + 22))
        elif status.text:
            text = truncate(status.text, int((layout.spacing - 6) / CHAR_WIDTH))
            style = "foot-words wrong" if status.is_wrong else "foot-words"
            parts.append(element("text", text, class_=style, x=x, y=y + 22))

    for k, text in enumerate(caption):
        style = "ending bad" if is_violation else "ending"
        baseline = y + FOOTER_HEIGHT + 12 + k * _CAPTION_LINE_HEIGHT
        parts.append(element("text", text, class_=style, x=layout.visible_width / 2, y=baseline))
    return element("g", *parts, class_="end-of-run")

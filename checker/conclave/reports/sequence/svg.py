"""Renders the sequence diagram of a trace as SVG."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import pairwise

from conclave.reports.flow import MessageFlow, message_flow
from conclave.reports.markup import EMPTY, Markup, element, join
from conclave.reports.resources import resource
from conclave.reports.sequence.arrows import arrow_tooltip
from conclave.reports.sequence.frame import BOX_CHAR_WIDTH, BOX_LINE_HEIGHT, GUTTER, SequenceLayout, StepBox, step_icon
from conclave.reports.sequence.labels import ArrowLine, Point, truncate
from conclave.reports.sequence.lanes import (
    CAPTION_LINE_HEIGHT,
    STAR,
    caption_lines,
    draw_bands,
    draw_footer,
    draw_global_steps,
    draw_label,
    draw_lanes,
    draw_loop,
    draw_partitions,
)
from conclave.reports.sequence.layout import DESKTOP_WIDTH, layout_sequence
from conclave.runs.arrows import Arrow, MessageOutcome
from conclave.runs.trace import Trace
from conclave.runs.trace_text import format_step, node_name

_HEADER_HEIGHT = 34.0
_CORNER_RADIUS = 9.0


@dataclass(frozen=True)
class Drawing:
    """A diagram as two SVGs of equal width: the lane names, which stay in view, and the scrolling body."""

    head: Markup
    body: Markup
    width: float
    height: float


def draw_sequence(
    flow: MessageFlow,
    caption: str = "",
    is_violation: bool = False,
    folded: frozenset[int] = frozenset(),
    max_width: float = DESKTOP_WIDTH,
) -> Drawing:
    """Draw the diagram of a trace.

    caption: the text under the last step, highlighted if ``is_violation``.
    folded: the steps to collapse.
    max_width: the width to fit, as long as the lanes stay legible.
    """
    layout = layout_sequence(flow, folded, max_width)
    height = layout.height + CAPTION_LINE_HEIGHT * len(caption_lines(layout, caption)) + 4
    shade, *bracket = draw_loop(layout) or [EMPTY]
    head = element("svg", _lane_names(layout), **_svg_attributes(layout.width, _HEADER_HEIGHT, "names"))
    body = element(
        "svg",
        join([*_row_backgrounds(layout), *draw_lanes(layout), *draw_bands(layout), shade]),
        join(_draw_arrow(layout, line) for line in layout.lines),
        join(_draw_box(layout, box) for box in layout.boxes.values()),
        join(_draw_arrow_label(layout, line) for line in layout.lines),
        join(_draw_folded_steps(layout)),
        join(_draw_duplications(layout)),
        join(draw_global_steps(layout)),
        join(draw_partitions(layout)),
        draw_footer(layout, caption, is_violation),
        _gutter(layout, bracket),
        role="img",
        aria_label=f"Sequence diagram of {len(flow.trace)} steps",
        **_svg_attributes(layout.width, height, "lanes"),
    )
    return Drawing(head, body, layout.width, height)


def sequence_svg(trace: Trace, caption: str = "", is_light: bool = False) -> str:
    """Return a standalone SVG that follows the viewer's dark mode setting, unless ``is_light``."""
    drawing = draw_sequence(message_flow(trace), caption, is_violation=bool(caption) and not caption.startswith("✓"))
    width, height = drawing.width, _HEADER_HEIGHT + drawing.height
    colors = ("colors.css",) if is_light else ("colors.css", "dark.css")
    style = Markup("".join(map(resource, (*colors, "sequence/sequence.css"))))
    return element(
        "svg",
        element("style", style),
        element("rect", class_="paper", width=width, height=height),
        drawing.head,
        element("g", drawing.body, transform=f"translate(0 {_HEADER_HEIGHT:g})"),
        xmlns="http://www.w3.org/2000/svg",
        class_="sequence",
        width=width,
        height=height,
        viewBox=f"0 0 {width:g} {height:g}",
    )


def _svg_attributes(width: float, height: float, name: str) -> dict[str, object]:
    return {"class_": f"sequence {name}", "width": width, "height": height, "viewBox": f"0 0 {width:g} {height:g}"}


def _lane_names(layout: SequenceLayout) -> Markup:
    model = layout.flow.trace.model
    names = []
    for k, party in enumerate(layout.flow.lanes):
        full = "the system" if party is None else node_name(model, party)
        shown = truncate(full, int((layout.spacing - 10) / 7.6))
        text = element("text", shown, element("title", full), class_="lane-name", x=layout.lane_x(k), y=22.0)
        names.append(text)
    if layout.partitions:
        names.append(element("text", "cut off", class_="cut-words", x=layout.partition_x, y=22.0))
    return join(names)


def _row_backgrounds(layout: SequenceLayout) -> list[Markup]:
    rows = []
    for number, (top, bottom) in enumerate(pairwise(layout.tops)):
        background = element("rect", x=0.0, y=top, width=layout.width, height=bottom - top)
        rows.append(element("g", background, class_="row", data_step=number))
    return rows


def _gutter(layout: SequenceLayout, bracket: list[Markup]) -> Markup:
    """Draw the step numbers and the loop bracket, which stay in view during horizontal scrolling."""
    background = element("rect", class_="ground", x=0.0, y=0.0, width=GUTTER - 6, height=layout.rows_end)
    numbers = [
        element("text", number or "start", class_="number", x=GUTTER - 12, y=layout.row_y(number) + 4, data_step=number)
        for number in range(len(layout.flow.trace) + 1)
    ]
    return element("g", background, *bracket, *numbers, class_="numbers")


def _draw_arrow(layout: SequenceLayout, line: ArrowLine) -> Markup:
    arrow, end = line.arrows[0], line.end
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
    arrows = " ".join(str(layout.flow.arrows.index(member)) for member in line.arrows)
    return element("g", *parts, **_arrow_attributes(layout, arrow), data_arrows=arrows)


def _draw_arrow_label(layout: SequenceLayout, line: ArrowLine) -> Markup:
    if line.label is None:
        return EMPTY
    return element("g", draw_label(line.label, "message"), **_arrow_attributes(layout, line.arrows[0]))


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
    dx, dy = end.x - start.x, end.y - start.y
    fraction = min(_CORNER_RADIUS / max((dx * dx + dy * dy) ** 0.5, 1e-6), 0.5)
    return Point(start.x + dx * fraction, start.y + dy * fraction)


def _arrowhead(before: Point, tip: Point) -> str:
    dx, dy = tip.x - before.x, tip.y - before.y
    length = max((dx * dx + dy * dy) ** 0.5, 1e-6)
    ux, uy = dx / length, dy / length
    bx, by = tip.x - 9 * ux, tip.y - 9 * uy
    return f"M{_coordinates(tip)} L{bx - 4 * uy:.1f},{by + 4 * ux:.1f} {bx + 4 * uy:.1f},{by - 4 * ux:.1f} Z"


def _draw_box(layout: SequenceLayout, box: StepBox) -> Markup:
    step, flow = box.step, layout.flow
    x, y, width, height = box.center.x, box.center.y, box.width, box.height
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
        parts.append(element("path", class_=icon, d=STAR if icon == "star" else "M-4,-4 L4,4 M4,-4 L-4,4",
                             transform=f"translate({icon_x:.1f} {y:g})"))  # fmt: skip
    kind = "error" if step.fault is not None else step.rule.kind.value
    aside = "aside" if step.number in flow.trace.aside else ""
    return element("g", *parts, class_=" ".join(filter(None, ["box", kind, icon, aside])), data_step=step.number)


def _draw_folded_steps(layout: SequenceLayout) -> list[Markup]:
    flow, dots = layout.flow, []
    for step in flow.trace:
        lane = flow.lane_of(step)
        if step.number in layout.folded and lane is not None:
            x, y = layout.lane_x(lane), layout.row_y(step.number)
            title = element("title", format_step(flow.trace.model, step))
            dots.append(element("circle", title, class_="box folded", cx=x, cy=y, r=4.5, data_step=step.number))
    return dots


def _draw_duplications(layout: SequenceLayout) -> list[Markup]:
    marks = []
    for number, (point, label) in layout.duplications.items():
        marks.append(element("circle", class_="doubled", cx=point.x, cy=point.y, r=4.0, data_step=number))
        if label is not None:
            marks.append(element("g", draw_label(label, "doubled")))
    return marks

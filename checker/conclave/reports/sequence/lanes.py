"""Draws the background of a sequence diagram: lanes, leadership, crashes, partitions, the loop and the footer."""

from __future__ import annotations

import textwrap

from conclave.reports.flow import final_statuses
from conclave.reports.markup import Markup, element, join
from conclave.reports.sequence.frame import BAND_WIDTH, FOOTER_HEIGHT, GUTTER, SequenceLayout
from conclave.reports.sequence.labels import CHAR_WIDTH, LINE_HEIGHT, Label, Point, truncate
from conclave.runs.trace_text import format_step, node_name

STAR = "M0,-6 L1.8,-1.9 6,-1.9 2.6,0.9 3.8,5.2 0,2.6 -3.8,5.2 -2.6,0.9 -6,-1.9 -1.8,-1.9 Z"
"""The SVG path of the leader icon."""
CAPTION_LINE_HEIGHT = 18.0


def draw_lanes(layout: SequenceLayout) -> list[Markup]:
    flow, shapes = layout.flow, []
    for k in range(len(flow.lanes)):
        x = layout.lane_x(k)
        shapes.append(element("line", class_="lane", x1=x, x2=x, y1=0.0, y2=layout.bottom))
        for span in flow.down:
            if span.lane == k:
                top, bottom = layout.extent(span.first, span.last)
                shapes.append(element("line", class_="lane-cut", x1=x, x2=x, y1=top, y2=bottom))
                shapes.append(element("line", class_="lane-down", x1=x, x2=x, y1=top, y2=bottom))
    return shapes


def draw_bands(layout: SequenceLayout) -> list[Markup]:
    """Draw the leadership bands, highlighting two leaders in one term, and then the pauses on top."""
    flow, shapes = layout.flow, []
    for span in flow.leading:
        x = layout.lane_x(span.lane)
        rivals = [
            (max(span.first, rival.first), min(span.last, rival.last))
            for rival in flow.leading
            if rival.lane != span.lane and rival.term == span.term
        ]
        name = node_name(flow.trace.model, flow.lanes[span.lane])
        bands = [(span.first, span.last, "band"), *((a, b, "band rivals") for a, b in rivals if a <= b)]
        for first, last, style in bands:
            top, bottom = layout.extent(first, last)
            tooltip = f"{name} leads" + (", and so does another" if style != "band" else "")
            rect = element("rect", element("title", tooltip), class_=style, x=x - BAND_WIDTH / 2, y=top, rx=4,
                           width=BAND_WIDTH, height=bottom - top)  # fmt: skip
            shapes.append(rect)
    for span in layout.flow.paused:
        x, (top, bottom) = layout.lane_x(span.lane), layout.extent(span.first, span.last)
        shapes.append(element("line", class_="lane-paused", x1=x, x2=x, y1=top, y2=bottom))
    return shapes


def draw_loop(layout: SequenceLayout) -> list[Markup]:
    trace = layout.flow.trace
    if trace.loop_start is None or trace.loop_start == len(trace):
        return []
    top, bottom = layout.tops[trace.loop_start + 1] + 4, layout.rows_end - 4
    shade = element("rect", class_="loop-shade", x=2.0, y=top, width=layout.width - 4, height=bottom - top, rx=6)
    bracket = element("path", class_="loop", d=f"M24,{bottom:g} H12 V{top:g} H22")
    tip = element("path", class_="loop-tip", d=f"M28,{top:g} l-9,-4.5 v9 Z")
    label = "again and again" if bottom - top > 120 else "again"
    middle = (top + bottom) / 2
    text = element("text", label, class_="loop-words", transform=f"translate(9 {middle:g}) rotate(-90)")
    return [shade, bracket, tip, text]


def draw_label(label: Label, css_class: str) -> Markup:
    at, area, anchor = label.at, label.area, None if label.anchor == "start" else label.anchor
    width, height = area.right - area.left, area.bottom - area.top
    plate = element("rect", class_="plate", x=area.left, y=area.top, width=width, height=height)
    lines = [
        element("text", line, class_=css_class, x=round(at.x), y=round(at.y + k * LINE_HEIGHT), text_anchor=anchor)
        for k, line in enumerate(label.lines)
    ]
    return join([plate if label.is_opaque else "", *lines])


def draw_global_steps(layout: SequenceLayout) -> list[Markup]:
    """Draw a labeled line across all lanes for each step that concerns no party."""
    lines = []
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_global(step):
            y = layout.row_y(step.number)
            line = element("line", x1=GUTTER, x2=right, y1=y, y2=y)
            text = draw_label(layout.global_labels[step.number], "message")
            title = element("title", format_step(layout.flow.trace.model, step))
            css_class = f"across {step.rule.kind.value}"
            lines.append(element("g", title, line, text, class_=css_class, data_step=step.number))
    return lines


def draw_partitions(layout: SequenceLayout) -> list[Markup]:
    shapes = []
    for span, lines in layout.partitions.items():
        top, bottom = layout.extent(span.first, span.last)
        x = layout.partition_x + 3
        line = element("line", class_="cut", x1=x, x2=x, y1=top + 3, y2=bottom - 3)
        label = draw_label(Label("\n".join(lines), Point(x + 8, top + 14), "start"), "cut-words")
        shapes.append(element("g", element("title", f"cut off: {span.label}"), line, label))
    return shapes


def draw_footer(layout: SequenceLayout, caption: str, is_violation: bool) -> Markup:
    y = layout.bottom
    parts = [element("line", class_="end bad" if is_violation else "end", x1=0.0, x2=layout.width, y1=y, y2=y)]
    for k, status in enumerate(final_statuses(layout.flow)):
        x = layout.lane_x(k)
        if status.leads:
            parts.append(element("rect", class_="foot leads", x=x - 36, y=y + 7, width=72, height=21, rx=10))
            parts.append(element("path", class_="star", d=STAR, transform=f"translate({x - 22:g} {y + 18:g})"))
            parts.append(element("text", "leads", class_="foot-words", x=x + 7, y=y + 22))
        elif status.text:
            text = truncate(status.text, int((layout.spacing - 6) / CHAR_WIDTH))
            style = "foot-words wrong" if status.is_wrong else "foot-words"
            parts.append(element("text", text, class_=style, x=x, y=y + 22))
    for k, text in enumerate(caption_lines(layout, caption)):
        style, baseline = "ending bad" if is_violation else "ending", y + FOOTER_HEIGHT + 12 + k * CAPTION_LINE_HEIGHT
        parts.append(element("text", text, class_=style, x=layout.visible_width / 2, y=baseline))
    return element("g", *parts, class_="end-of-run")


def caption_lines(layout: SequenceLayout, caption: str) -> list[str]:
    return textwrap.wrap(caption, int(layout.visible_width / 8.2))

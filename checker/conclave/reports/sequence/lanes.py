"""Draws the background of a sequence diagram: lanes, leadership, crashes, partitions, the loop and the footer."""

from __future__ import annotations

import textwrap

from conclave.reports.flow import standings
from conclave.reports.markup import Markup, element, join
from conclave.reports.sequence.frame import BAND, FOOT, GUTTER, SequenceLayout
from conclave.reports.sequence.labels import LABEL_LINE, LETTER, Label, Point, cut
from conclave.runs.words import node_name, step_words

STAR = "M0,-6 L1.8,-1.9 6,-1.9 2.6,0.9 3.8,5.2 0,2.6 -3.8,5.2 -2.6,0.9 -6,-1.9 -1.8,-1.9 Z"
"""The SVG path of the leader icon."""
ENDING_LINE = 18.0


def lanes(layout: SequenceLayout) -> list[Markup]:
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


def bands(layout: SequenceLayout) -> list[Markup]:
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
        for first, last, style in [
            (span.first, span.last, "band"),
            *((a, b, "band rivals") for a, b in rivals if a <= b),
        ]:
            top, bottom = layout.extent(first, last)
            tooltip = f"{name} leads" + (", and so does another" if style != "band" else "")
            rect = element("rect", element("title", tooltip), class_=style, x=x - BAND / 2, y=top, rx=4,
                           width=BAND, height=bottom - top)  # fmt: skip
            shapes.append(rect)
    for span in layout.flow.paused:
        x, (top, bottom) = layout.lane_x(span.lane), layout.extent(span.first, span.last)
        shapes.append(element("line", class_="lane-paused", x1=x, x2=x, y1=top, y2=bottom))
    return shapes


def loop(layout: SequenceLayout) -> list[Markup]:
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


def words(label: Label, css_class: str) -> Markup:
    at, area, anchor = label.at, label.area, None if label.anchor == "start" else label.anchor
    width, height = area.right - area.left, area.bottom - area.top
    plate = element("rect", class_="plate", x=area.left, y=area.top, width=width, height=height)
    lines = [
        element("text", line, class_=css_class, x=round(at.x), y=round(at.y + k * LABEL_LINE), text_anchor=anchor)
        for k, line in enumerate(label.lines)
    ]
    return join([plate if label.hides else "", *lines])


def across(layout: SequenceLayout) -> list[Markup]:
    """Draw a labeled line across all lanes for each step that concerns no party."""
    lines = []
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_across(step):
            y = layout.row_y(step.number)
            line = element("line", x1=GUTTER, x2=right, y1=y, y2=y)
            text = words(layout.across[step.number], "message")
            title = element("title", step_words(layout.flow.trace.model, step))
            css_class = f"across {step.rule.kind.value}"
            lines.append(element("g", title, line, text, class_=css_class, data_step=step.number))
    return lines


def cuts(layout: SequenceLayout) -> list[Markup]:
    shapes = []
    for span, lines in layout.cuts.items():
        top, bottom = layout.extent(span.first, span.last)
        x = layout.cut_x + 3
        line = element("line", class_="cut", x1=x, x2=x, y1=top + 3, y2=bottom - 3)
        label = words(Label("\n".join(lines), Point(x + 8, top + 14), "start"), "cut-words")
        shapes.append(element("g", element("title", f"cut off: {span.words}"), line, label))
    return shapes


def end_of_run(layout: SequenceLayout, caption: str, is_violation: bool) -> Markup:
    y = layout.bottom
    parts = [element("line", class_="end bad" if is_violation else "end", x1=0.0, x2=layout.width, y1=y, y2=y)]
    for k, status in enumerate(standings(layout.flow)):
        x = layout.lane_x(k)
        if status.leads:
            parts.append(element("rect", class_="foot leads", x=x - 36, y=y + 7, width=72, height=21, rx=10))
            parts.append(element("path", class_="star", d=STAR, transform=f"translate({x - 22:g} {y + 18:g})"))
            parts.append(element("text", "leads", class_="foot-words", x=x + 7, y=y + 22))
        elif status.words:
            text = cut(status.words, int((layout.spacing - 6) / LETTER))
            style = "foot-words wrong" if status.is_wrong else "foot-words"
            parts.append(element("text", text, class_=style, x=x, y=y + 22))
    for k, text in enumerate(ending_lines(layout, caption)):
        style, baseline = "ending bad" if is_violation else "ending", y + FOOT + 12 + k * ENDING_LINE
        parts.append(element("text", text, class_=style, x=layout.view / 2, y=baseline))
    return element("g", *parts, class_="end-of-run")


def ending_lines(layout: SequenceLayout, caption: str) -> list[str]:
    return textwrap.wrap(caption, int(layout.view / 8.2))

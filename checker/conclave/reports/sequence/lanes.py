"""What stands on the lanes of a sequence diagram whatever the steps: who leads, is down or cut off, loops, the end."""

from __future__ import annotations

import textwrap

from conclave.reports.flow import standings
from conclave.reports.markup import Markup, element, join
from conclave.reports.sequence.frame import BAND, FOOT, GUTTER, SequenceLayout
from conclave.reports.sequence.labels import LABEL_LINE, LETTER, Label, Point, cut
from conclave.runs.words import node_name, step_words

STAR = "M0,-6 L1.8,-1.9 6,-1.9 2.6,0.9 3.8,5.2 0,2.6 -3.8,5.2 -2.6,0.9 -6,-1.9 -1.8,-1.9 Z"
"""The sign of a leader."""
ENDING_LINE = 18.0
"""Height of a line under the last step."""


def lanes(layout: SequenceLayout) -> list[Markup]:
    """The lanes, pale where somebody is down."""
    flow, drawn = layout.flow, []
    for k in range(len(flow.lanes)):
        x = layout.lane_x(k)
        drawn.append(element("line", class_="lane", x1=x, x2=x, y1=0.0, y2=layout.bottom))
        for span in flow.down:
            if span.lane == k:
                first, last = layout.extent(span.first, span.last)
                drawn.append(element("line", class_="lane-cut", x1=x, x2=x, y1=first, y2=last))
                drawn.append(element("line", class_="lane-down", x1=x, x2=x, y1=first, y2=last))
    return drawn


def bands(layout: SequenceLayout) -> list[Markup]:
    """Leadership; where two lead at once (in one term), the band says so. Over it, who is paused."""
    flow, drawn = layout.flow, []
    for span in flow.leading:
        x = layout.lane_x(span.lane)
        rivals = [
            (max(span.first, other.first), min(span.last, other.last))
            for other in flow.leading
            if other.lane != span.lane and other.term == span.term
        ]
        name = node_name(flow.trace.model, flow.lanes[span.lane])
        for first, last, style in [
            (span.first, span.last, "band"),
            *((a, b, "band rivals") for a, b in rivals if a <= b),
        ]:
            top, bottom = layout.extent(first, last)
            told = f"{name} leads" + (", and so does another" if style != "band" else "")
            rect = element("rect", element("title", told), class_=style, x=x - BAND / 2, y=top, rx=4,
                           width=BAND, height=bottom - top)  # fmt: skip
            drawn.append(rect)
    for span in layout.flow.paused:
        x, (top, bottom) = layout.lane_x(span.lane), layout.extent(span.first, span.last)
        drawn.append(element("line", class_="lane-paused", x1=x, x2=x, y1=top, y2=bottom))
    return drawn


def loop(layout: SequenceLayout) -> list[Markup]:
    """The bracket around the steps that repeat for ever."""
    trace = layout.flow.trace
    if trace.loop_start is None or trace.loop_start == len(trace):
        return []
    top, bottom = layout.tops[trace.loop_start + 1] + 4, layout.rows_end - 4
    shade = element("rect", class_="loop-shade", x=2.0, y=top, width=layout.width - 4, height=bottom - top, rx=6)
    bracket = element("path", class_="loop", d=f"M24,{bottom:g} H12 V{top:g} H22")
    tip = element("path", class_="loop-tip", d=f"M28,{top:g} l-9,-4.5 v9 Z")
    words = "again and again" if bottom - top > 120 else "again"
    middle = (top + bottom) / 2
    text = element("text", words, class_="loop-words", transform=f"translate(9 {middle:g}) rotate(-90)")
    return [shade, bracket, tip, text]


def words(label: Label, kind: str) -> Markup:
    """A label, line by line; an arrow that runs behind it is interrupted."""
    at, area, anchor = label.at, label.area, None if label.anchor == "start" else label.anchor
    width, height = area.right - area.left, area.bottom - area.top
    plate = element("rect", class_="plate", x=area.left, y=area.top, width=width, height=height)
    lines = [
        element("text", line, class_=kind, x=round(at.x), y=round(at.y + k * LABEL_LINE), text_anchor=anchor)
        for k, line in enumerate(label.lines)
    ]
    return join([plate if label.hides else "", *lines])


def across(layout: SequenceLayout) -> list[Markup]:
    """A line across all lanes for each step that is about nobody, with its words between the first two."""
    lines = []
    right = layout.lane_x(len(layout.flow.lanes) - 1) + layout.spacing / 2
    for step in layout.flow.trace:
        if layout.flow.is_across(step):
            y = layout.row_y(step.number)
            line = element("line", x1=GUTTER, x2=right, y1=y, y2=y)
            text = words(layout.across[step.number], "message")
            title = element("title", step_words(layout.flow.trace.model, step))
            kind = f"across {step.rule.kind.value}"
            lines.append(element("g", title, line, text, class_=kind, data_step=step.number))
    return lines


def cuts(layout: SequenceLayout) -> list[Markup]:
    """Beside the lanes: who is cut off from whom, and how long."""
    found = []
    for one, lines in layout.cuts.items():
        top, bottom = layout.extent(one.first, one.last)
        x = layout.cut_x + 3
        line = element("line", class_="cut", x1=x, x2=x, y1=top + 3, y2=bottom - 3)
        told = words(Label("\n".join(lines), Point(x + 8, top + 14), "start"), "cut-words")
        found.append(element("g", element("title", f"cut off: {one.words}"), line, told))
    return found


def end_of_run(layout: SequenceLayout, ending: str, bad: bool) -> Markup:
    """Under the last step: who leads and who is down, and what this means."""
    y = layout.bottom
    parts = [element("line", class_="end bad" if bad else "end", x1=0.0, x2=layout.width, y1=y, y2=y)]
    for k, standing in enumerate(standings(layout.flow)):
        x = layout.lane_x(k)
        if standing.leads:
            parts.append(element("rect", class_="foot leads", x=x - 36, y=y + 7, width=72, height=21, rx=10))
            parts.append(element("path", class_="star", d=STAR, transform=f"translate({x - 22:g} {y + 18:g})"))
            parts.append(element("text", "leads", class_="foot-words", x=x + 7, y=y + 22))
        elif standing.words:
            words = cut(standing.words, int((layout.spacing - 6) / LETTER))
            style = "foot-words wrong" if standing.is_wrong else "foot-words"
            parts.append(element("text", words, class_=style, x=x, y=y + 22))
    for k, words in enumerate(ending_lines(layout, ending)):
        style, low = "ending bad" if bad else "ending", y + FOOT + 12 + k * ENDING_LINE
        parts.append(element("text", words, class_=style, x=layout.view / 2, y=low))
    return element("g", *parts, class_="end-of-run")


def ending_lines(layout: SequenceLayout, ending: str) -> list[str]:
    """What is written under the last step, in lines that fit."""
    return textwrap.wrap(ending, int(layout.view / 8.2))

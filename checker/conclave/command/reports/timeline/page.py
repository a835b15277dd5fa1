"""A timeline in a report: its entries with their lanes, beside the source in which each thread's line is marked."""

import linecache
import os
from typing import Any

from conclave.base.masking import masked
from conclave.command.reports.markup import Markup, element, embedded_json
from conclave.command.reports.page import paragraph
from conclave.command.reports.timeline.diagram import arrows_of, lane_kind
from conclave.semantics.traces.timeline import LOOP_HEADING, Fold, Timeline, TimelineEntry
from conclave.semantics.traces.trace_text import printable


def timeline_player(timeline: Timeline, data_id: str, caption: str, explorer: dict[str, Any] | None) -> Markup:
    """Return the markup that ``timeline.js`` brings to life."""
    table = timeline_table(timeline, caption)
    player = element("div", table, element("div", class_="panel"), class_="player timeline", data_source=data_id)
    return element("div", player, embedded_json(data_id, timeline_data(timeline) | {"explorer": explorer}))


def timeline_table(timeline: Timeline, caption: str) -> Markup:
    numbers = {entry: number for number, entry in enumerate(timeline.entries, 1)}
    names = element("div", *(element("span", name) for name in timeline.names), class_="lanes")
    rows = [element("div", element("span"), names, class_="entry heading")]
    loop_entry = timeline.loop_entry
    for row in timeline.rows():
        if isinstance(row, Fold):
            folded = (_entry(timeline, entry, numbers[entry]) for entry in row.entries)
            rows.append(element("details", element("summary", row.text), *folded))
            continue
        if row is loop_entry:
            rows.append(paragraph(LOOP_HEADING, "remark"))
        rows.append(_entry(timeline, row, numbers[row]))
    rows.append(paragraph(timeline.ending or caption, "remark"))

    return element("div", *rows, class_="entries", tabindex=0, style=f"--lanes: {len(timeline.names)}")


def _entry(timeline: Timeline, entry: TimelineEntry, number: int) -> Markup:
    count = len(timeline.names)
    lanes = [
        element("span", class_=f"{lane_kind(entry, lane)}{' acts' * (lane == entry.process)}") for lane in range(count)
    ]
    for tail, head, is_lost in arrows_of(entry):
        style = f"left: {(min(tail, head) + 0.5) / count:.1%}; width: {abs(head - tail) / count:.1%}"
        kind = f"{'right' if head > tail else 'left'}{' lost' * is_lost}"
        lanes.append(element("i", class_=kind, style=style))

    outcome_class = "outcome leads" if entry.takes_lead else "outcome"
    words = element(
        "div",
        element("b", timeline.name_of(entry)),
        element("span", f" {entry.place} ", class_="muted"),
        element("span", entry.text, " ", class_="text"),
        element("span", entry.outcome, class_=outcome_class) if entry.outcome else "",
        *(element("div", line, class_="detail") for line in entry.details),
        class_="words",
    )
    style = f"entry{' fault' * entry.is_fault}{' error' * entry.is_error}"
    time = element("span", entry.time, class_="time")
    return element("div", time, element("div", *lanes, class_="lanes"), words, class_=style, data_entry=number)


def timeline_data(timeline: Timeline) -> dict[str, Any]:
    """Entries refer to a line as the number of its file and its own."""
    files: dict[str, int] = {}

    def line(file: str, number: int) -> list[int]:
        return [files.setdefault(file, len(files)), number]

    entries = [
        {
            "step": max(entry.steps),
            "title": f"{entry.time}, {timeline.name_of(entry)}",
            "at": entry.position and line(entry.position.file, entry.position.line),
            "ran": [line(*place) for place in entry.lines],
            "threads": [
                [*line(position.file, position.line), f"{timeline.names[process]}: {printable(name)}"]
                for process, threads in sorted(entry.threads.items())
                for name, position in threads
            ],
        }
        for entry in timeline.entries
    ]
    sources = [
        {"name": os.path.basename(file), "lines": [masked(line).rstrip() for line in linecache.getlines(file)]}
        for file in files
    ]
    return {"entries": entries, "files": sources}

"""Serializes a trace for the player script of a page."""

from __future__ import annotations

from typing import Any

from conclave.reports.flow import Flow
from conclave.reports.sequence.arrows import arrow_title
from conclave.reports.source_lines import MethodSource, SourceLines
from conclave.reports.state_table import StateTable
from conclave.runs.trace import TraceStep
from conclave.runs.words import (
    content_words,
    doc_words,
    kind_words,
    loop_words,
    printable,
    sent_words,
    short_node_name,
    step_words,
)


def trace_data(flow: Flow, is_whole: bool = False) -> dict[str, Any]:
    """Return the steps, states, messages and executed source lines of a trace.

    Steps refer to ``methods`` by index. For ``table`` and ``is_whole``, see ``StateTable.as_data``.
    """
    trace = flow.trace
    model = trace.model
    methods: dict[MethodSource, int] = {}
    steps = []
    for step, executed in zip(trace, SourceLines(model).of_trace(trace), strict=True):
        source = [[methods.setdefault(entry.method, len(methods)), sorted(entry.lines)] for entry in executed]
        steps.append(_step_data(flow, step) | {"source": source})
    return {
        "steps": steps,
        "table": StateTable(model).as_data(trace.states, is_whole),
        "messages": [
            {
                "from": short_node_name(model, arrow.message.source),
                "to": short_node_name(model, arrow.message.target),
                "text": content_words(model, arrow.message),
                "network": arrow.message.network if len(model.networks) > 1 else "",
                "start": arrow.sent if arrow.doubled is None else arrow.doubled,
                "end": arrow.end,
                "title": arrow_title(flow, arrow),
            }
            for arrow in flow.arrows
        ],
        "methods": [{"place": m.place, "name": m.name, "first": m.first, "lines": m.lines} for m in methods],
        "loop": trace.loop_start,
        "ending": loop_words(trace),
    }


def _step_data(flow: Flow, step: TraceStep) -> dict[str, Any]:
    model = flow.trace.model
    events = [*map(printable, step.output), *(sent_words(model, message) for message in step.sent)]
    dropped = [
        f"{content_words(model, a.message)} from {short_node_name(model, a.message.source)} is dropped"
        for a in flow.arrows
        if a.end == step.number and a.fate.value == "dropped"
    ]
    data: dict[str, Any] = {
        "words": step_words(model, step),
        "kind": kind_words(step),
        "doc": doc_words(step.rule.doc),
        "events": events + dropped,
    }
    if step.fault is not None:
        location = f"{step.fault.position}: " if step.fault.position else ""
        data["fault"] = printable(f"{location}{step.fault.problem}")
    return data

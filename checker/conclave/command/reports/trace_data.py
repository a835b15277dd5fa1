"""Serializes a trace for the player script of a page, with the lines of the model's source that each step executes."""

from typing import Any

from conclave.command.reports.flow import LONG_RUN, MessageFlow
from conclave.command.reports.run_words import format_step_kind
from conclave.command.reports.sequence.frame import arrow_tooltip
from conclave.command.reports.state_table import StateTable
from conclave.explaining.run_ending import describe_loop
from conclave.explaining.timing.clock_rates import step_readings
from conclave.explaining.why.arrows import Arrow
from conclave.semantics.traces.executed_lines import LineTracer, MethodSource
from conclave.semantics.traces.trace import TraceStep
from conclave.semantics.traces.trace_text import doc_summary, format_content, format_send, format_step, printable


def trace_data(flow: MessageFlow, is_whole: bool = False) -> dict[str, Any]:
    """Return the steps, states, messages and executed source lines of a trace.

    Steps refer to ``methods`` by index. For ``is_whole``, see ``StateTable.as_data``.
    Only the last ``LONG_RUN`` steps get their lines, since tracing takes longer than the step.
    """
    trace = flow.trace
    model = trace.model

    methods: dict[MethodSource, int] = {}
    steps = []
    tracer = LineTracer(model)
    for step in trace:
        is_recent = step.number > len(trace) - LONG_RUN
        executed = tracer.executed_lines(step).items() if is_recent else ()
        source = [[methods.setdefault(method, len(methods)), sorted(lines)] for method, lines in executed]
        steps.append(_step_data(flow, step) | {"source": source})
    table = StateTable(model, () if is_whole else trace.states, trace.choice, trace.initial)
    return {
        "steps": steps,
        "table": table.as_data(trace.states, is_whole),
        "messages": [_message_data(flow, arrow) for arrow in flow.arrows],
        "methods": [method.as_data() for method in methods],
        "loop": trace.loop_start,
        "ending": describe_loop(trace),
    }


def _message_data(flow: MessageFlow, arrow: Arrow) -> dict[str, Any]:
    model = flow.trace.model
    return {
        "from": flow.short_name(arrow.message.source),
        "to": flow.short_name(arrow.message.target),
        "text": format_content(model, arrow.message),
        "network": arrow.message.network if len(model.networks) > 1 else "",
        "start": arrow.sent if arrow.duplicated_at is None else arrow.duplicated_at,
        "end": arrow.end,
        "title": arrow_tooltip(flow, arrow),
    }


def _step_data(flow: MessageFlow, step: TraceStep) -> dict[str, Any]:
    model = flow.trace.model
    events = [*map(printable, step.output), *step_readings(model, step)]
    events += [format_send(model, message, step.before) for message in step.sent]
    dropped = [
        f"{format_content(model, a.message)} from {flow.short_name(a.message.source)} is dropped"
        for a in flow.arrows_by_end.get(step.number, ())
        if a.outcome.value == "dropped"
    ]

    data: dict[str, Any] = {
        "words": format_step(model, step),
        "kind": format_step_kind(step),
        "doc": doc_summary(step.rule.doc),
        "events": events + dropped,
    }
    if flow.axis.times:
        data |= {"time": flow.axis.times[step.number], "merged": step.number in flow.axis.merged}
    if step.fault is not None:
        data["fault"] = printable(str(step.fault))
    return data

"""Formats one run for the terminal: as a timeline, a sequence diagram, or a list of steps with their values."""

from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.command.terminal import terminal_width
from conclave.language.model import Model
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace

if TYPE_CHECKING:
    from conclave.semantics.traces.timeline import Timeline

MAX_LINES = 16
"""A run is folded to this many lines, with its heading and its remarks, unless its decisive steps need more."""
_MAX_TIMELINE_LINES = 24
"""A timeline has folded its repetitions already, and most other lines are needed to follow a program."""


def format_trace(verdict: Verdict, trace: Trace, everything: bool, diagram: bool) -> str:
    """Format a counterexample as a sequence diagram, a list of steps, or both."""
    if timeline := Narrator.of(trace.model).timeline(trace, everything):
        from conclave.command.reports.timeline.text import with_logs

        text = format_timeline(timeline, everything, diagram, is_whole=bool(trace.choice.shown))
        return with_logs(text, trace, everything)

    from conclave.command.reports.flow import message_flow
    from conclave.command.reports.sequence.text import flow_text
    from conclave.command.reports.short_list import ShortList
    from conclave.command.reports.text import trace_text

    flow = message_flow(trace, verdict.property)
    width = terminal_width()
    is_whole = everything or bool(trace.choice.shown)
    has_text = _explains_itself(verdict.property, trace.model)

    # Only the list shows variables, and what a failing step has raised.
    needs_list = bool(trace.choice) or trace.fault is not None
    listed = ""
    if is_whole:
        listed = trace_text(trace, width)
    elif needs_list or not has_text:
        short = ShortList(flow, width, MAX_LINES)
        gives_way = short.is_folded and flow.arrows and not needs_list
        listed = "" if gives_way else short.text

    if listed and not (diagram or everything or (has_text and is_whole)):
        return listed
    drawn = replace(flow, trace=replace(flow.trace, remark="")) if listed else flow
    return "\n\n".join(filter(None, [listed, flow_text(drawn, width, None if is_whole else MAX_LINES)]))


def format_timeline(timeline: Timeline, everything: bool, diagram: bool, is_whole: bool = False) -> str:
    """Format the run of a program. If ``is_whole``, only repetitions are folded, however long it is."""
    from conclave.command.reports.timeline.diagram import timeline_diagram
    from conclave.command.reports.timeline.text import folded_to_fit, timeline_text

    width = terminal_width()
    if not (everything or is_whole):
        timeline = folded_to_fit(timeline, width, _MAX_TIMELINE_LINES)
    views = [timeline_text(timeline, width, has_steps=everything)]
    if diagram:
        views.append(timeline_diagram(timeline, width))
    if any(entry.is_folded for entry in timeline.entries):
        views[0] += "\n(--all shows the folded lines, and all variables)"
    return "\n\n".join(views)


def _explains_itself(name: str, model: Model) -> bool:
    """Return whether the property describes its violation in text, so that a diagram without values suffices."""
    return any(p.name == name and p.told_by is not None for p in state_properties(model)) or any(
        p.name == name and bool(p.hints.told_by or p.hints.otherwise) for p in temporal_properties(model, [name])
    )

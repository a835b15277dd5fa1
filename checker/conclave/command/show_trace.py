"""Formats one run for the terminal: as a timeline, a sequence diagram, or a list of steps with their values."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.numerals import plural
from conclave.command.terminal import terminal_width
from conclave.language.model import Model
from conclave.semantics.results.model_properties import state_properties, temporal_properties
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.narrator import Narrator
from conclave.semantics.traces.trace import Trace

if TYPE_CHECKING:
    from conclave.semantics.traces.timeline import Timeline

_MAX_LISTED_LINES = 40
"""A longer list of steps gives way to the diagram."""


def format_trace(verdict: Verdict, trace: Trace, everything: bool, diagram: bool) -> str:
    """Format a counterexample as a sequence diagram, a list of steps, or both."""
    if timeline := Narrator.of(trace.model).timeline(trace, everything):
        return format_timeline(timeline, everything, diagram)

    from conclave.command.reports.flow import message_flow
    from conclave.command.reports.folding import routine_steps
    from conclave.command.reports.sequence.text import flow_text
    from conclave.command.reports.text import trace_text

    flow = message_flow(trace)
    folded = frozenset[int]() if everything or trace.choice.shown else routine_steps(flow)
    has_text = _explains_itself(verdict.property, trace.model)

    # Only the list shows variables, and what a failing step has raised.
    needs_list = everything or trace.choice or trace.fault is not None
    listed = trace_text(trace, terminal_width(), folded) if needs_list or not has_text else ""
    if not needs_list and flow.arrows and listed.count("\n") >= _MAX_LISTED_LINES:
        listed = ""

    views = [listed]
    if has_text or diagram or everything or not listed:
        drawn = replace(flow, trace=replace(flow.trace, remark="")) if listed else flow
        views.append(flow_text(drawn, terminal_width(), folded))
    if folded:
        views.append(f"{plural(len(folded), 'routine step')} folded (⋮): add --all to see every step")
    return "\n\n".join(filter(None, views))


def format_timeline(timeline: Timeline, everything: bool, diagram: bool) -> str:
    from conclave.command.reports.timeline.diagram import timeline_diagram
    from conclave.command.reports.timeline.text import timeline_text

    width = terminal_width()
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

"""Chooses the steps of a long run of actors that a report folds. This affects only the display.

Heartbeats and retries change the same attributes again and again, so the rarer a change, the more it tells.
"""

from __future__ import annotations

from collections import defaultdict

from conclave.base.numerals import plural
from conclave.language.rules import Timing
from conclave.language.tables import has_tables
from conclave.reports.flow import MessageFlow
from conclave.runs.arrows import MessageOutcome
from conclave.runs.trace import Trace

_LONG_RUN = 20
"""Runs of up to this many steps are shown in full."""
_SHOWN_STEPS = 14


def routine_steps(flow: MessageFlow) -> frozenset[int]:
    """Return the steps besides faults, changes of leadership, the ends of the run, and the rarest changes."""
    trace = flow.trace
    if len(trace) <= _LONG_RUN or not has_tables(trace.model):
        return frozenset()
    shown = {len(trace), *(step.number for step in trace if step.is_fault_of_environment)}
    shown |= set() if trace.loop_start is None else {trace.loop_start + 1}
    shown |= {number for span in flow.leading for number in (span.first, span.last + 1)}
    shown |= {a.sent for a in flow.arrows if a.outcome not in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)}
    for numbers in sorted(_steps_by_attribute(trace), key=len):
        if len(shown | numbers) <= _SHOWN_STEPS:
            shown |= numbers
    return frozenset(step.number for step in trace) - shown


def _steps_by_attribute(trace: Trace) -> list[set[int]]:
    """Return for each attribute the relevant steps that change it in any actor, other than that actor's start."""
    steps = defaultdict[str, set[int]](set)
    for step in trace:
        if step.number not in trace.aside and step.rule.name != "on_start":
            for change in (change for change in step.changes if change.variable == "actor"):
                steps[change.place.partition("].")[2]].add(step.number)
    return list(steps.values())


def describe_fold(trace: Trace, first: int, folded: frozenset[int]) -> str:
    """Describe the consecutive folded steps from ``first`` on; "" if ``first`` does not begin such a stretch."""
    if first - 1 in folded:
        return ""
    end = next(number for number in range(first, len(trace) + 2) if number not in folded)
    ticks = sum(step.rule.timing is Timing.TICK for step in trace.steps[first - 1 : end - 1])
    others = end - first - ticks
    return ", ".join([plural(others, "step")] * bool(others) + [plural(ticks, "tick")] * bool(ticks))

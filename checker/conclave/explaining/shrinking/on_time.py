"""Lets a timeout of a counterexample expire on time wherever it can. A search of any timing has no reason to."""

from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from conclave.language.classes.bound_rules import Expiry
from conclave.language.steps import Step
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace


def with_timeouts_on_time(trace: Trace, violates: Callable[[Trace], bool]) -> Trace:
    """Return a finite run in which only those timeouts expire early that are not due."""
    if timing_of(trace.model).has_durations:
        return trace
    for early in [step for step in trace if step.rule.expiry is Expiry.EARLY]:
        steps = [step.step for step in trace]
        steps[early.number - 1] = Step(early.rule.name.removesuffix(Expiry.EARLY.value), early.step.arguments)
        with suppress(ReplayError):
            changed = replace(replay(trace.model, trace.initial, steps), remark=trace.remark)
            if violates(changed):
                trace = changed
    return trace

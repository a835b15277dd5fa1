"""Helps with a lasso that is too long to read, and too long for deleting its steps one by one.

Its *detours* are the stretches between equal states. What remains is mostly the traffic of a long wait, such as the
heartbeats during a stall, and fewer nodes have less of that.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelFault
from conclave.explaining.shrinking.variant_search import VariantSearch
from conclave.language.model import State
from conclave.questions.simplest import is_long_lasso, is_much_shorter
from conclave.refuting.saved.judging import NoViolation, judge
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace, TraceStep

_FEWER_NODES = (2, 3)
"""A search with more rarely ends within the budget."""


def without_detours(verdict: Verdict) -> Verdict:
    """Cut the detours out of a long lasso. The loop keeps its own if it needs them, as for fairness."""
    trace = verdict.trace
    if trace is None or trace.loop_start is None or not is_long_lasso(verdict):
        return verdict
    loop = trace.steps[trace.loop_start :]
    states = trace.states
    for shorter_loop in ([*_direct(loop[:-1], states[-2]), *loop[-1:]] if loop else [], loop):
        with suppress(NoViolation, ReplayError, ModelFault):
            shorter = _entering(trace, shorter_loop)
            if len(shorter) < len(trace) and (found := judge(shorter, verdict.property)).outcome is Outcome.VIOLATED:
                return replace(verdict, trace=found.trace, reason=found.reason, position=found.position)
    return verdict


def _entering(trace: Trace, loop: Sequence[TraceStep]) -> Trace:
    """Return the lasso that goes straight to a loop, and enters it at the first state that it meets."""
    assert trace.loop_start is not None
    prefix = _direct(trace.steps[: trace.loop_start], trace.states[trace.loop_start])
    places = {taken.before: place for place, taken in enumerate(loop)}
    entries = ((length, places[taken.before]) for length, taken in enumerate(prefix) if taken.before in places)
    length, place = next(entries, (len(prefix), 0))
    steps = [taken.step for taken in (*prefix[:length], *loop[place:], *loop[:place])]
    return trace if len(steps) == len(trace) else replay(trace.model, trace.initial, steps, length)


def _direct(steps: Sequence[TraceStep], end: State) -> list[TraceStep]:
    """Return the steps that remain of a way to ``end`` if it leaves each state for the last time at once."""
    last_visit = {taken.before: place for place, taken in enumerate(steps)} | {end: len(steps)}
    kept = []
    place = last_visit[steps[0].before] if steps else 0
    while place < len(steps):
        kept.append(steps[place])
        place = last_visit[steps[place + 1].before if place + 1 < len(steps) else end]
    return kept


def shorter_with_fewer_nodes(verdict: Verdict, search: VariantSearch) -> list[TrialResult]:
    """Name the smallest configuration that has a far shorter counterexample than a long lasso."""
    nodes = search.model.parameters.get("n")
    if type(nodes) is not int or not is_long_lasso(verdict):
        return []
    for fewer in (n for n in _FEWER_NODES if n < nodes):
        found = search.with_nodes(fewer, verdict.property)
        if found is not None and is_much_shorter(found, verdict):
            return TrialResult.of_shorter_run(f"with n={fewer}", found)
    return []

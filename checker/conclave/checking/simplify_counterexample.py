"""Prepares counterexamples for display: reorders steps for readability, restores counter values, adds explanations.

Each reordered counterexample is confirmed again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import Deadline, GaveUp, keep_going, until
from conclave.base.errors import ConclaveError
from conclave.checking.temporal_verdicts import refutation
from conclave.counterexamples.confirm import confirm_lasso
from conclave.counterexamples.reordering import retell
from conclave.counterexamples.why_violated import explained
from conclave.language.formula import Formula, is_branching
from conclave.language.model import Model, State
from conclave.language.properties import Property, TemporalProperty
from conclave.liveness.resolve import resolved
from conclave.runs.choose import choose
from conclave.runs.interpreter import StepOutcome
from conclave.runs.real_numbers import with_real_numbers
from conclave.runs.refutation import holds_at_end, why_refuted
from conclave.runs.replay import ReplayError
from conclave.runs.trace import Trace
from conclave.runs.verdict import Outcome, Run, Verdict

_MOMENT = 0.5
"""Time allowed for simplification after the deadline or Ctrl-C."""


def retold(result: Run, explain: Collection[str] | None = None, deadline: Deadline | None = None) -> Run:
    """Return ``result`` with simplified counterexamples.

    explain: the properties whose counterexamples also get an explanation, the slowest part. None means all.
    deadline: the command's deadline. After it, or after Ctrl-C, counterexamples are left unchanged.
    """
    if all(verdict.trace is None for verdict in result.verdicts):
        return result
    chosen = choose(result.model, [verdict.property for verdict in result.verdicts])
    states = {prop.name: prop for prop in chosen.states if not prop.is_about_steps}
    temporal = {prop.name: (prop, resolved(result.model, formula)) for prop, formula in chosen.temporal}

    def reorder(verdict: Verdict) -> Verdict:
        if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED:
            return verdict
        if verdict.property in states:
            return _of_state(verdict, verdict.trace, states[verdict.property])
        if verdict.property in temporal:
            return _of_temporal(verdict, verdict.trace, *temporal[verdict.property])
        return verdict

    targets = states | {name: formula for name, (_, formula) in temporal.items()}
    targets = {name: target for name, target in targets.items() if explain is None or name in explain}
    remaining = 0.0 if result.interrupted else None if deadline is None else deadline.left
    limit = Deadline(None if remaining is None else remaining + _MOMENT)

    def in_time(change: Callable[[Verdict], Verdict], verdict: Verdict) -> Verdict:
        if deadline is None:
            return change(verdict)
        with suppress(GaveUp), until(limit):
            return change(verdict)
        return verdict

    cache: dict[State, list[StepOutcome]] = {}
    verdicts = [_as_it_is(in_time(reorder, verdict)) for verdict in result.verdicts]
    verdicts = [in_time(lambda v: _explained(v, targets.get(v.property), result.model, cache), v) for v in verdicts]
    return replace(result, verdicts=tuple(verdicts), interrupted=result.interrupted or limit.is_interrupted)


def _as_it_is(verdict: Verdict) -> Verdict:
    return verdict if verdict.trace is None else replace(verdict, trace=with_real_numbers(verdict.trace))


def _explained(
    verdict: Verdict, target: Property | Formula | None, model: Model, cache: dict[State, list[StepOutcome]]
) -> Verdict:
    if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED or target is None:
        return verdict
    keep_going()
    explanation, trace = explained(verdict.trace, target, model, cache)
    return replace(verdict, why=explanation, trace=trace)


def _of_state(verdict: Verdict, trace: Trace, prop: Property) -> Verdict:
    """Reorder the trace to a bad state. If it gets shorter, rewrite the reason."""
    simpler = retell(trace, _of_states(prop))
    reason = verdict.reason if len(simpler) == len(trace) else why_refuted(prop, simpler, is_shortest=False)
    return replace(verdict, trace=simpler, reason=reason)


def _of_temporal(verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula) -> Verdict:
    """Reorder a lasso and rewrite its reason, which refers to steps by number."""
    if is_branching(formula) or trace.loop_start is None:
        return verdict
    trace = retell(trace, _of_runs(formula))
    return replace(verdict, trace=trace, reason=refutation(trace, prop, formula))


def _of_states(prop: Property) -> Callable[[Trace], bool]:
    def refutes(trace: Trace) -> bool:
        keep_going()
        try:
            return not holds_at_end(prop, trace)
        except ConclaveError:
            return False

    return refutes


def _of_runs(formula: Formula) -> Callable[[Trace], bool]:
    def refutes(trace: Trace) -> bool:
        keep_going()
        try:
            confirm_lasso(trace, formula)
        except ReplayError:
            return False
        return True

    return refutes

"""Prepares counterexamples for display: reorders steps for readability, restores counter values, adds explanations.

Each reordered counterexample is confirmed again.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from contextlib import ExitStack, suppress
from dataclasses import replace
from functools import partial

from conclave.base.deadline import Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ConclaveError
from conclave.counterexamples.reordering import reorder_trace
from conclave.language.data.sizes import resized, size_overrides
from conclave.language.formulas.formula import Formula, is_ctl
from conclave.language.model import Model, State
from conclave.language.properties import Property, Scope, TemporalProperty
from conclave.liveness.resolve import resolve_atoms
from conclave.runs.absolute_counters import with_absolute_counters
from conclave.runs.interpreter import StepOutcome
from conclave.runs.property_selection import select_properties
from conclave.runs.refutation import describe_violation as why_refuted
from conclave.runs.refutation import holds_at_end
from conclave.runs.replay import ReplayError
from conclave.runs.subject import subject_of
from conclave.runs.trace import Trace
from conclave.runs.verdict import Outcome, Run, Verdict

_GRACE_SECONDS = 0.5
"""Time allowed for simplification after the deadline or Ctrl-C."""


def simplify_traces(result: Run, explain: Collection[str] | None = None, deadline: Deadline | None = None) -> Run:
    """Return ``result`` with simplified counterexamples.

    explain: the properties whose counterexamples also get an explanation, the slowest part. None means all.
    deadline: the command's deadline. After it, or after Ctrl-C, counterexamples are left unchanged.
    """
    if all(verdict.trace is None for verdict in result.verdicts):
        return result

    if others := result.in_other_instances:  # a formula about single nodes fits one number of nodes
        alone = (replace(result, model=others.get(v.property, result.model), verdicts=(v,)) for v in result.verdicts)
        return replace(result, verdicts=tuple(simplify_traces(run, explain, deadline).verdicts[0] for run in alone))

    chosen = select_properties(result.model, [verdict.property for verdict in result.verdicts])
    states = {prop.name: prop for prop in chosen.states if not prop.is_about_steps}
    temporal = {prop.name: (prop, resolve_atoms(result.model, formula)) for prop, formula in chosen.temporal}

    def reorder(verdict: Verdict) -> Verdict:
        if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED:
            return verdict
        if verdict.beyond:  # The proof that a loop repeats holds for one order of its steps.
            return verdict
        if len(verdict.trace) > subject_of(result.model).max_reordered_steps:
            return verdict
        if verdict.property in states:
            return _reorder_safety(verdict, verdict.trace, states[verdict.property])
        if verdict.property in temporal:
            return _reorder_lasso(verdict, verdict.trace, *temporal[verdict.property])
        return verdict

    targets = states | {name: formula for name, (_, formula) in temporal.items()}
    targets = {name: target for name, target in targets.items() if explain is None or name in explain}
    limit = _time_limit(result, deadline)

    def in_time(change: Callable[[Verdict], Verdict], verdict: Verdict) -> Verdict:
        with ExitStack() as stack:
            stack.enter_context(subject_of(result.model).speculation())
            if deadline is not None:
                stack.enter_context(suppress(GaveUp))
                stack.enter_context(interruptible(limit))
            return change(verdict)
        return verdict  # the time has ended

    def explained(verdict: Verdict) -> Verdict:
        return _add_explanation(verdict, targets.get(verdict.property), result.model, cache)

    cache: dict[State, list[StepOutcome]] = {}
    verdicts = [_denormalize(in_time(reorder, verdict)) for verdict in result.verdicts]
    verdicts = [_reworded(in_time(explained, verdict)) for verdict in verdicts]
    if not limit.is_interrupted:  # false parts take little time, and explanations may have used up all
        limit = _time_limit(result, deadline)
    verdicts = [in_time(partial(_add_false_parts, chosen.states), verdict) for verdict in verdicts]
    return replace(result, verdicts=tuple(verdicts), interrupted=result.interrupted or limit.is_interrupted)


def _time_limit(result: Run, deadline: Deadline | None) -> Deadline:
    if result.interrupted:
        return Deadline(_GRACE_SECONDS)

    remaining = None if deadline is None else deadline.remaining
    if remaining is None:
        return Deadline(None)
    return Deadline(remaining + _GRACE_SECONDS)


def _reworded(verdict: Verdict) -> Verdict:
    if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED:
        return verdict
    reword = partial(subject_of(verdict.trace.model).reworded, trace=verdict.trace)
    return replace(verdict, reason=reword(verdict.reason), why=reword(verdict.why))


def _add_false_parts(properties: Collection[Property], verdict: Verdict) -> Verdict:
    from conclave.counterexamples.false_parts.finding import with_false_parts

    return with_false_parts(verdict, next((prop for prop in properties if prop.name == verdict.property), None))


def _denormalize(verdict: Verdict) -> Verdict:
    if verdict.trace is None:
        return verdict
    return replace(verdict, trace=with_absolute_counters(verdict.trace))


def _add_explanation(
    verdict: Verdict, target: Property | Formula | None, model: Model, cache: dict[State, list[StepOutcome]]
) -> Verdict:
    if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED or target is None:
        return verdict
    if verdict.beyond:
        if verdict.trace.loop_start is not None:  # A changed loop would need a proof of its own.
            return verdict
        model = resized(model, size_overrides(verdict.trace.model))
        cache = {}
    check_deadlines()
    if isinstance(target, Property) and target.scope is Scope.ALWAYS and verdict.trace.fault is None:
        own = subject_of(verdict.trace.model).explain_invariant(verdict.trace, target)
        if own is not None:
            return replace(verdict, why=own)

    from conclave.counterexamples.why_violated import explain_violation

    explanation, trace = explain_violation(verdict.trace, target, model, cache)
    return replace(verdict, why=explanation, trace=trace)


def _reorder_safety(verdict: Verdict, trace: Trace, prop: Property) -> Verdict:
    """Reorder the trace to a bad state. If it gets shorter, rewrite the reason."""
    simpler = reorder_trace(trace, partial(_violates, prop))
    reason = verdict.reason
    if len(simpler) != len(trace):
        reason = why_refuted(prop, simpler, is_shortest=False)
    return replace(verdict, trace=simpler, reason=reason)


def _reorder_lasso(verdict: Verdict, trace: Trace, prop: TemporalProperty, formula: Formula) -> Verdict:
    """Reorder a lasso and rewrite its reason, which refers to steps by number."""
    from conclave.checking.verdicts.temporal import describe_violation  # it imports NumPy

    if is_ctl(formula) or trace.loop_start is None:
        return verdict
    trace = reorder_trace(trace, partial(_is_counterexample, formula))
    return replace(verdict, trace=trace, reason=describe_violation(trace, prop, formula))


def _violates(prop: Property, trace: Trace) -> bool:
    check_deadlines()
    with suppress(ConclaveError):
        return not holds_at_end(prop, trace)
    return False


def _is_counterexample(formula: Formula, trace: Trace) -> bool:
    from conclave.counterexamples.confirm import confirm_lasso

    check_deadlines()
    with suppress(ReplayError):
        confirm_lasso(trace, formula)
        return True
    return False

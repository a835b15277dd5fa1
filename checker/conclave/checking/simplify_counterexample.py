"""Counterexamples as they are told: in the order that is easiest to follow, with the numbers that nodes really have.

Each is confirmed anew before it is shown.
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
"""Seconds for retelling when the time is up, or after Ctrl-C."""


def retold(run: Run, explain: Collection[str] | None = None, deadline: Deadline | None = None) -> Run:
    """The run with its counterexamples retold.

    explain: the properties whose counterexamples get a reason why they could happen, which takes longest; None: all.
    deadline: that of the command; after it, or after Ctrl-C, counterexamples stay as they are.
    """
    if all(verdict.trace is None for verdict in run.verdicts):
        return run
    chosen = choose(run.model, [verdict.property for verdict in run.verdicts])
    states = {one.name: one for one in chosen.states if not one.is_about_steps}
    temporal = {one.name: (one, resolved(run.model, claim)) for one, claim in chosen.temporal}

    def again(verdict: Verdict) -> Verdict:
        if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED:
            return verdict
        if verdict.property in states:
            return _of_state(verdict, verdict.trace, states[verdict.property])
        if verdict.property in temporal:
            return _of_temporal(verdict, verdict.trace, *temporal[verdict.property])
        return verdict

    asked = states | {name: claim for name, (_, claim) in temporal.items()}
    asked = {name: one for name, one in asked.items() if explain is None or name in explain}
    left = 0.0 if run.interrupted else None if deadline is None else deadline.left
    limit = Deadline(None if left is None else left + _MOMENT)

    def in_time(change: Callable[[Verdict], Verdict], verdict: Verdict) -> Verdict:
        if deadline is None:
            return change(verdict)
        with suppress(GaveUp), until(limit):
            return change(verdict)
        return verdict

    known: dict[State, list[StepOutcome]] = {}
    told = [_as_it_is(in_time(again, verdict)) for verdict in run.verdicts]
    told = [in_time(lambda one: _explained(one, asked.get(one.property), run.model, known), one) for one in told]
    return replace(run, verdicts=tuple(told), interrupted=run.interrupted or limit.is_interrupted)


def _as_it_is(verdict: Verdict) -> Verdict:
    return verdict if verdict.trace is None else replace(verdict, trace=with_real_numbers(verdict.trace))


def _explained(
    verdict: Verdict, asked: Property | Formula | None, model: Model, known: dict[State, list[StepOutcome]]
) -> Verdict:
    """The verdict with the reason why its run could come to what it shows."""
    if verdict.trace is None or verdict.outcome is not Outcome.VIOLATED or asked is None:
        return verdict
    keep_going()
    why, trace = explained(verdict.trace, asked, model, known)
    return replace(verdict, why=why, trace=trace)


def _of_state(verdict: Verdict, trace: Trace, one: Property) -> Verdict:
    """A run to a state retold; where it gets there sooner in another order, its reason says so."""
    told = retell(trace, _of_states(one))
    reason = verdict.reason if len(told) == len(trace) else why_refuted(one, told, is_shortest=False)
    return replace(verdict, trace=told, reason=reason)


def _of_temporal(verdict: Verdict, trace: Trace, one: TemporalProperty, claim: Formula) -> Verdict:
    """A lasso retold, and its reason, which speaks of steps by their numbers."""
    if is_branching(claim) or trace.loop_start is None:
        return verdict
    trace = retell(trace, _of_runs(claim))
    return replace(verdict, trace=trace, reason=refutation(trace, one, claim))


def _of_states(one: Property) -> Callable[[Trace], bool]:
    def refutes(trace: Trace) -> bool:
        keep_going()
        try:
            return not holds_at_end(one, trace)
        except ConclaveError:
            return False

    return refutes


def _of_runs(claim: Formula) -> Callable[[Trace], bool]:
    def refutes(trace: Trace) -> bool:
        keep_going()
        try:
            confirm_lasso(trace, claim)
        except ReplayError:
            return False
        return True

    return refutes

"""Measures the longest time without a working leader while a node is isolated; see ``language/isolation.py``.

That is the failover time of a copy, in a check of its own. It comes after the verdicts, and changes none of them.
"""

from dataclasses import replace
from typing import Any

from conclave.base import budgets
from conclave.base.deadline import Cause, Deadline, GaveUp
from conclave.base.errors import ConclaveError
from conclave.base.exact import Time
from conclave.base.work import Allowance, spending
from conclave.checking.run_engine import run_engine
from conclave.language.coordination import Coordination
from conclave.language.election import has_leaders
from conclave.language.faults.party_cuts import PARTY_CUTS
from conclave.language.isolation import isolating_faults, with_isolation_counted
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.quorums import can_spare_a_node
from conclave.language.rules import Pace
from conclave.language.timeouts.parameters import LEADER_WITHIN, SLOW_LINKS
from conclave.language.timeouts.suspend_parameters import given_length, suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import ticks_of
from conclave.semantics.requests.questions import has_default_stall, longest_stall, with_longer_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.outage import TIME_LIMIT, Failover, IsolatedFailover
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.semantics.traces.trace import Trace
from conclave.workers.log import asking

_LEFT_OUT = {SLOW_LINKS: "stall", "hangs": "hang", "wrong_suspicions": "wrong suspicion"}
"""The other temporary faults. The time would be as long as they last."""
_LONGER_PAUSE = 4
"""If the default limit of a pause has ended the longest period, the second search has so many times that limit."""
_OUT_OF_TIME = "out of time; give more with --seconds"


def with_isolated_failover(request: Request, result: Run) -> Run:
    if result.interrupted or any(verdict.outcome is Outcome.MODEL_ERROR for verdict in result.verdicts):
        return result
    with asking("during a fault"):
        figure = isolated_failover(request)
    return replace(result, isolated_failover=figure)


def isolated_failover(request: Request) -> IsolatedFailover | None:
    """Return the figure, or None if the request has no such fault or asks nothing about failovers.

    Raise ``KeyboardInterrupt`` after Ctrl-C.
    """
    model = request.model
    faults = isolating_faults(model)
    if not (has_leaders(model) and faults) or request.selection.names.isdisjoint(["recovery", TIME_LIMIT]):
        return None

    has_links = bool(timing_of(model).links)
    left_out = [name for name in _LEFT_OUT if _is_on(model, name) and (has_links or name != SLOW_LINKS)]
    figure = IsolatedFailover(faults, left_out=tuple(_LEFT_OUT[name] for name in left_out))
    if _is_on(model, PARTY_CUTS) and model.__has_own_cuts__ and not isinstance(model, Coordination):
        return replace(figure, reason="the model cuts nodes off by a fault of its own; give it a Party instead")

    parameters: dict[str, Any] = {**dict.fromkeys(left_out, 0), LEADER_WITHIN: UNLIMITED}
    work = max(budgets.ISOLATION_WORK, budgets.ISOLATION_SHARE * (request.deadline.seconds or 0))
    allowance = Allowance(work, "the time without a working leader")
    try:
        copy = with_isolation_counted(model, parameters)
        if not can_spare_a_node(copy):
            return replace(figure, is_vacuous=True)
        if request.deadline.is_interrupted or request.deadline.is_over:
            return replace(figure, reason="interrupted" if request.deadline.is_interrupted else _OUT_OF_TIME)
        with spending(allowance, request.deadline.remaining) as deadline:
            return _measured(figure, request, copy, deadline)
    except GaveUp as problem:
        return replace(figure, reason=_OUT_OF_TIME if problem.cause is Cause.TIME else str(problem))
    except (ConclaveError, ReplayError) as problem:
        return replace(figure, reason=str(problem).partition("\n")[0])


def _is_on(model: Model, fault: str) -> bool:
    return bool(model.parameters.get(fault))


def _measured(figure: IsolatedFailover, request: Request, model: Model, deadline: Deadline) -> IsolatedFailover:
    """Add the time. If a default limit on the length of the fault may have decided it, it is only a lower bound."""
    verdict = _search(request, model, deadline)
    failover = verdict.failover
    if failover is None or not verdict.is_proof:
        return replace(figure, reason=_OUT_OF_TIME if deadline.is_over else _why_undecided(verdict))

    if _lasts_as_long_as_pause(model, failover):
        model = with_longer_stall(model, (_LONGER_PAUSE - 1) * longest_stall(model))
        longer = _search(request, model, deadline)
        if longer.failover is None or not longer.is_proof:
            return _as_capped(figure, failover)
        if longer.failover.time != failover.time and _lasts_as_long_as_pause(model, longer.failover):
            return _as_capped(figure, longer.failover)
        verdict = longer
        failover = longer.failover

    if suspends_of(model) and not given_length(model) and failover.time is not None:
        return _as_capped(figure, failover, "suspend_length")
    is_lower_bound = failover.time is None or not (failover.is_exact or failover.is_upper_bound)
    return replace(figure, failover=failover, bounded_by=() if is_lower_bound else verdict.bounded_by)


def _as_capped(figure: IsolatedFailover, failover: Failover, parameter: str = "longest_stall") -> IsolatedFailover:
    return replace(figure, failover=failover.as_lower_bound(), reason=f"a larger {parameter}= may prolong it")


def _search(request: Request, model: Model, deadline: Deadline) -> Verdict:
    """The time comes with the verdict that time passes, so recovery need not hold."""
    question = Request(
        model,
        request.name,
        (NO_STARVED_TIMEOUT.name,),
        request.memory,
        deadline,
        threads=1,
        is_bounded=request.policy.is_bounded,
        prefers_zones=request.policy.prefers_zones,
        is_settled=request.policy.is_settled,
        is_follow_up=True,
        widening_seconds=0,
    )
    result = run_engine(question, EXPLORER)
    if result.interrupted and deadline.is_ctrl_c():
        raise KeyboardInterrupt
    return result.verdict(NO_STARVED_TIMEOUT.name)


def _why_undecided(verdict: Verdict) -> str:
    if verdict.outcome is Outcome.UNKNOWN:
        return verdict.reason
    return "no run shows it" if verdict.is_proof else "steps may follow each other forever in one instant"


def _lasts_as_long_as_pause(model: Model, failover: Failover) -> bool:
    """Return whether the longest period ends when a pause has reached its default limit."""
    if failover.time is None or not has_default_stall(model):
        return False
    longest = failover.time if failover.trace is None else max(failover.time, _oldest_pause(failover.trace))
    return bool(longest >= longest_stall(model))


def _oldest_pause(trace: Trace) -> Time:
    """Return for how long the node has been paused that is paused the longest at the end of a run."""
    ticks = 0
    paused_at: dict[object, int] = {}
    for step in trace:
        if step.rule.timing is Pace.TICK:
            ticks += ticks_of(step.step)
        elif step.rule.method == "pause":
            paused_at[step.step.arguments[0].value] = ticks
        elif step.rule.method in ("resume", "crash"):
            paused_at.pop(step.step.arguments[0].value, None)
    return (ticks - min(paused_at.values(), default=ticks)) * timing_of(trace.model).resolution

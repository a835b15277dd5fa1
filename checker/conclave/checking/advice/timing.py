"""Suggestions on timeouts: missing ones, their durations and their restarts.

Each public function reads one counterexample for a symptom. A remedy that only changes a decorator has a trial. One
that adds a timeout, a duration or a call of ``restart_timer`` has none, since only the author knows what to write.
A replay stands in for the trial of a restart, and of a message that is sent again.
"""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from typing import Any

from conclave.checking.advice.suggestion import Suggestion
from conclave.checking.advice.views import ends_with_leader, lasting_states, live_nodes, loop_without_draws, view
from conclave.checking.shrinking.changes import Change
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.timing.races import TimedRun
from conclave.checking.timing.unordered import find_overtaking, is_heartbeat, is_users
from conclave.checking.timing.urgency import has_clock
from conclave.checking.timing.without_durations import declared_timeouts
from conclave.engines.counterexamples.blame import FaultEvents
from conclave.engines.counterexamples.causality import with_values
from conclave.engines.counterexamples.counterfactual import Counterfactual, cells_in_transit
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.marks import mark_value
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.rules import Fairness, Pace, RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.arrows import MessageOutcome
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and

_PROGRESS = ("agreement", "no stuck state", "termination", "recovery", "no dead end")
_SPLIT_VOTE = "in the loop, nodes time out together again and again, as in a split vote"
_HEARTBEATS = (
    "let the leader send heartbeats from a @timeout(after=...), keep a longer one running at each follower, and call "
    "restart_timer on each heartbeat (see conclave help heartbeat)"
)


def _redecorated(model: Model, changes: Mapping[str, Mapping[str, Any]]) -> Change:
    marks = ((name, replace(mark_value(type(model), name), **fields)) for name, fields in changes.items())
    return Change(marks=tuple(marks))


def counterfactual_of(verdict: Verdict, trace: Trace) -> Counterfactual | None:
    selection = select_properties(trace.model, [verdict.property])
    targets: dict[str, Property | Formula] = {prop.name: prop for prop in selection.states}
    targets |= {prop.name: resolve_atoms(trace.model, formula) for prop, formula in selection.temporal}
    if verdict.property not in targets:
        return None
    return Counterfactual(trace, targets[verdict.property])


def break_ties(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    model = trace.model
    loop = loop_without_draws(trace)
    if loop and timing_of(model).has_durations:
        if ranges := TimedRun(trace).ranges_against_ties():
            edits = " and ".join(f"{name} after={after}, random=True" for name, after in ranges.items())
            change = _redecorated(model, {name: {"after": after, "is_random": True} for name, after in ranges.items()})
            yield Suggestion(f"{_SPLIT_VOTE}. To let chance end that, give {edits}", change)
        return

    ties = [step for step in loop if step.rule.expiry is Expiry.TOGETHER]
    if any(step.rule.expiry and not is_heartbeat(model, step) for step in loop):  # that is the likelier cause
        ties = [step for step in ties if not is_heartbeat(model, step)]
    if names := sorted({step.rule.method for step in ties}):
        text = f"{_SPLIT_VOTE}. If chance ends that, give {join_with_and(names)} random=True"
        change = _redecorated(model, {name: {"is_random": True} for name in names})
        yield Suggestion(text, change, is_guess=ends_with_leader(trace))


def give_durations(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if overtaking := find_overtaking(trace):
        yield Suggestion(
            f"timeouts without a duration have no order, so {overtaking[0]} expires while {overtaking[1]} is still "
            "waiting. Give each its real duration as after=, and call restart_timer wherever a message resets a timer"
        )


def declare_timeout(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find a rule that keeps sending. Beside other timeouts, a trial would need durations that only the author has."""
    model = trace.model
    senders = (step.rule for step in loop_without_draws(trace) if step.sent and step.rule.kind is RuleKind.RULE)
    names = [*{rule.name for rule in senders if is_users(rule) and rule.timing is Pace.LATE}]
    if len(names) != 1 or declared_timeouts(model) or has_clock(model):
        return

    text = (
        f"in the loop, {names[0]} can repeat at any moment. If that stands for a timeout, write "
        "@timeout in place of @rule, with its duration as after=, and random=True if that is random"
    )
    change = _redecorated(model, {names[0]: {"is_timeout": True, "is_random": True, "fairness": Fairness.STRONG}})
    yield Suggestion(text, change, "@timeout(..., random=True)")


def restart_timers(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if not timing_of(trace.model).has_durations or "restart_timer" in names_in_user_code(type(result.model)):
        return
    if count_faults(trace).keys() - {"crashes"}:  # the node may have had a reason
        return
    trials = counterfactual_of(verdict, trace)
    if trials and (desertion := next(TimedRun(trace).harmful_desertions(trials), None)):
        rule = desertion[1].timeout.rule
        keys = [parameter.name for parameter in rule.parameters if not parameter.is_random]
        yield Suggestion(
            f"nothing restarts {rule.name}. Call restart_timer({', '.join([f'self.{rule.name}', *keys])}) when a node "
            "hears from its leader, which sends heartbeats from a shorter @timeout(after=...)"
        )


def add_timeout(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find nodes that wait forever: for a leader that is gone, or for the end of an election."""
    if verdict.property not in _PROGRESS or verdict.outcome is not Outcome.VIOLATED or ends_with_leader(trace):
        return
    if "uniqueness" in result.violated:  # that explains it
        return
    last = trace.states[-1]
    live = live_nodes(trace, last)
    followed = {view(trace, state, "leader_of", i) for state in lasting_states(trace) for i in live}
    names = names_in_user_code(type(result.model))
    may_have_heartbeats = "restart_timer" in names or has_instants(trace.model)
    if not may_have_heartbeats and live and followed <= {*trace.nodes} - {*live}:
        yield Suggestion(f"all live nodes follow a leader that is down. To notice that, {_HEARTBEATS}")
    elif not may_have_heartbeats and followed & {*live} and "suspects" in names:
        problem = "a node follows one that is up but no longer leads, for which suspects is false"
        yield Suggestion(f"{problem}. To notice that, {_HEARTBEATS}")
    elif trace.loop_start == len(trace) and (message := _describe_missing_message(verdict, trace)):
        yield Suggestion(
            f"the nodes wait forever, but this run recovers if {message} is sent again. Add a @timeout(after=...) "
            "that tries again while a node waits"
        )


def _describe_missing_message(verdict: Verdict, trace: Trace) -> str:
    """Name a lost message between live processes that leads from the last state to the goal, or return ""."""
    trials = counterfactual_of(verdict, trace)
    if trials is None:
        return ""
    faults = FaultEvents(trace)
    last = trace.states[-1]
    for arrow in faults.arrows:
        message = arrow.message
        ends = (message.source, message.target)
        is_cut = faults.is_unreachable(last, *ends) or any(faults.is_down(last, end) for end in ends)
        if is_cut or arrow.outcome in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY):
            continue
        if trials.is_prevented_from(with_values(last, cells_in_transit(trace.model, message)), len(trace)):
            return faults.describe_message(message)
    return ""

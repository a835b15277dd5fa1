"""Explains a violation of programs in the words of its timeline, and ties each fault to the leaders that it explains.

A fault explains a leader if the same run without the fault keeps the invariant, and ends without that leader.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.rerun import Rerun, RunPoint
from conclave.language.model import RuleAction, State
from conclave.language.properties import Property
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.replayer import Replayer
from conclave.semantics.traces.step_wording import StepWording
from conclave.semantics.traces.timeline import format_seconds
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import printable
from conclave.systems.programs.leaderless import LEADER_WITHIN, LeaderlessSystem
from conclave.systems.programs.timeline.faults import Clause, describe_fault
from conclave.systems.programs.timeline.moments import Moment, Standings, moments_of, system_of, ticks_of, times_of
from conclave.systems.programs.timeline.payloads import Payloads, with_short_ids

_MAX_STEPS = 300
"""A longer run is not repeated."""
_MAX_FAULTS = 4
_ARMED = {"lose_segment": "loses a TCP segment", "preemption": "has a thread preempted"}


def explain_invariant(trace: Trace, prop: Property) -> str:
    model = system_of(trace)
    moments = moments_of(trace)
    if prop.name == LEADER_WITHIN and isinstance(model, LeaderlessSystem):
        return _explain_leaderless(trace, model)
    standings = Standings(model)
    final = standings.in_state(trace.states[-1])
    leaders = [node for node, standing in enumerate(final) if standing.leader == node]
    if prop.name != "uniqueness":
        leaders = []

    since = dict.fromkeys(leaders, 0) | {node: moment.number for moment in moments for node in moment.standings}
    outlasting: set[int] = set()
    causes: dict[int | None, list[str]] = {node: [] for node in (*leaders, None)}
    faults = [moment for moment in moments if moment.step.is_fault_of_environment]
    untested = {fault.number: fault for fault in faults[-_MAX_FAULTS:]}
    for fault in faults[-_MAX_FAULTS:] if len(trace) <= _MAX_STEPS else ():
        with Replayer.of(model).speculation():
            end = _end_without(trace, fault, prop)
            del untested[fault.number]
            if end is not None:
                explained = [node for node in leaders if standings.of(end, node) != final[node]]
                # If a fault keeps an earlier leader from stepping down, it is that leader which it explains.
                earlier = [node for node in explained if since[node] < fault.number]
                outlasting.update(earlier)
                owners: Sequence[int | None] = earlier or explained
                for owner in owners or [None]:
                    causes[owner].append(_describe(trace, fault, moments))

    names = model._tables.behavior.config.names
    clauses = []
    times = times_of(trace)
    for node in sorted(leaders, key=since.__getitem__):
        clause = f"{names[node]} leads from {format_seconds(times[since[node]])} on"
        link = ", and still does because" if node in outlasting else ", because"
        clauses.append(f"{clause}{link} {' and '.join(causes[node])}" if causes[node] else clause)
    if causes[None]:
        clauses.append(f"the property is violated because {' and '.join(causes[None])}")
    if untested:  # nothing shows that these are causes
        clauses.append(f"in this run, {' and '.join(_describe(trace, fault, moments) for fault in untested.values())}")
    if leaders and not faults:
        clauses.append("no fault is needed")

    text = printable(with_short_ids("; ".join(clauses)))
    return f"{text[0].upper()}{text[1:]}." if text else ""


def _explain_leaderless(trace: Trace, model: LeaderlessSystem) -> str:
    limit = format_seconds(model._constants.leader_within or 0)
    end = format_seconds(times_of(trace)[-1])
    return f"By {end}, no node has led for more than {limit}, and no fault has happened in that time."


def _describe(trace: Trace, fault: Moment, moments: Sequence[Moment]) -> str:
    model = system_of(trace)
    config = model._constants._behavior.config
    time = format_seconds(fault.milliseconds)
    message = fault.step.received
    if message is not None and fault.step.rule.action is not RuleAction.METHOD:
        content = Payloads(config, moments)[fault.received] if fault.received else "a message"
        verb = "lost" if fault.step.rule.action is RuleAction.LOSE else "duplicated"
        return f"{content} from {config.names[message.source]} to {config.names[message.target]} is {verb} at {time}"

    clause = describe_fault(model, fault, moments) or Clause(fault.process, _ARMED.get(fault.rule, fault.rule))
    return clause.in_full(config.names, time)


def _end_without(trace: Trace, fault: Moment, prop: Property) -> State | None:
    """Return the last state of the run without a fault; None unless the invariant holds throughout."""
    interpreter = Interpreter(trace.model)

    def checked(state: State) -> State:
        check_deadlines()
        if not interpreter.evaluate(prop.function, state):
            raise ReplayError("the invariant is violated without the fault, too")
        return state

    run = Rerun(interpreter, [RunPoint(fault.step.before)], checked)
    with suppress(ReplayError):
        for step in trace.steps[fault.number - 1 :]:
            is_repeated = step is not fault.step and (step.is_fault_of_environment or not ticks_of(step))
            if not (is_repeated and run.take([step.step], step.number)):
                _pass_time(run, ticks_of(step), step.number)
        _catch_up(run)
        return run.state
    return None


def _pass_time(run: Rerun, ticks: int, number: int) -> None:
    while ticks:
        _catch_up(run)
        count = next((count for count, step in _tick_steps(run, ticks) if run.take([step], number)), 0)
        if not count:  # no timer runs
            return
        ticks -= count


def _tick_steps(run: Rerun, ticks: int) -> Iterator[tuple[int, Step]]:
    """A live run passes many ticks at once, but none beyond a deadline."""
    regular = (rule for rule in run.interpreter.model.rules if rule.kind is not RuleKind.FAULT)
    for step in list(run.interpreter.steps(run.state, [rule for rule in regular if rule.timing is Pace.TICK])):
        count = ticks if step.arguments else 1
        while count:
            yield count, Step(step.rule, tuple(Argument(one.name, one.type, count) for one in step.arguments))
            count //= 2


def _catch_up(run: Rerun) -> None:
    while run.take(list(run.due_steps())):
        pass


class TimeWording(StepWording):
    """Names steps by their times, since a timeline does not show their numbers."""

    names_rules = False

    def __init__(self, trace: Trace) -> None:
        self._times = times_of(trace)

    def name(self, number: int) -> str:
        return format_seconds(self._times[min(number, len(self._times) - 1)])

    def during(self, number: int) -> str:
        return f"at {self.name(number)}"

    after = during

    def interval(self, first: int, last: int) -> str:
        return f"from {self.name(first)} to {self.name(last)}"

    def at_end(self, length: int) -> str:
        return f"At {self.name(length)}"

    def repetition(self, first: int, last: int) -> str:
        return "the loop repeats"

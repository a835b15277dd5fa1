"""Tells of a violation of programs in the words of its timeline: who leads, and which faults a replay needs."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

from conclave.base.deadline import check_deadlines
from conclave.explaining.why.rerun import RunExtension, RunPoint
from conclave.language.isolation import describe_counted_leader
from conclave.language.model import RuleAction, State
from conclave.language.properties import Property
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.statements import Fact, FactForm, ReplayForm, Statement
from conclave.semantics.results.trial_results import TrialResult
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


def explain_invariant(trace: Trace, prop: Property) -> list[Statement]:
    model = system_of(trace)
    moments = moments_of(trace)
    if prop.name == LEADER_WITHIN and isinstance(model, LeaderlessSystem):
        return [_explain_leaderless(trace, model)]
    standings = Standings(model)
    final = standings.in_state(trace.states[-1])
    leaders = [node for node, standing in enumerate(final) if standing.leader == node]
    if prop.name != "uniqueness":
        leaders = []

    since = dict.fromkeys(leaders, 0) | {node: moment.number for moment in moments for node in moment.standings}
    names = model._tables.behavior.config.names
    times = times_of(trace)
    statements: list[Statement] = []
    for node in sorted(leaders, key=since.__getitem__):
        statements.append(_event(trace, f"{names[node]} leads from {format_seconds(times[since[node]])} on"))

    faults = [moment for moment in moments if moment.step.is_fault_of_environment][-_MAX_FAULTS:]
    if not faults:
        return [*statements, Fact.of(trace, FactForm.NO_FAULT)] if leaders else []

    needed = []
    if len(trace) <= _MAX_STEPS:
        for fault in faults:
            with Replayer.of(model).speculation():
                if _end_without(trace, fault, prop) is not None:
                    needed.append(fault)
    statements += (_event(trace, _describe(trace, fault, moments)) for fault in needed or faults)
    form = ReplayForm.WITHOUT_EACH if needed[1:] else ReplayForm.WITHOUT_ONE
    return [*statements, *TrialResult.of_replay(form, lambda: bool(needed))]


def _event(trace: Trace, clause: str) -> Fact:
    return Fact.of(trace, FactForm.EVENT, event=printable(with_short_ids(clause)))


def _explain_leaderless(trace: Trace, model: LeaderlessSystem) -> Fact:
    limit = format_seconds(model._constants.leader_within or 0)
    counted = f" {describe_counted_leader(model)}".rstrip()
    return Fact.of(trace, FactForm.LEADERLESS, end=format_seconds(times_of(trace)[-1]), limit=limit, counted=counted)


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

    run = RunExtension(interpreter, [RunPoint(fault.step.before)], checked)
    with suppress(ReplayError):
        for step in trace.steps[fault.number - 1 :]:
            is_repeated = step is not fault.step and (step.is_fault_of_environment or not ticks_of(step))
            if not (is_repeated and run.take([step.step], step.number)):
                _pass_time(run, ticks_of(step), step.number)
        _catch_up(run)
        return run.state
    return None


def _pass_time(run: RunExtension, ticks: int, number: int) -> None:
    while ticks:
        _catch_up(run)
        count = next((count for count, step in _tick_steps(run, ticks) if run.take([step], number)), 0)
        if not count:  # no timer runs
            return
        ticks -= count


def _tick_steps(run: RunExtension, ticks: int) -> Iterator[tuple[int, Step]]:
    """A live run passes many ticks at once, but none beyond a deadline."""
    regular = (rule for rule in run.interpreter.model.rules if rule.kind is not RuleKind.FAULT)
    for step in list(run.interpreter.steps(run.state, [rule for rule in regular if rule.timing is Pace.TICK])):
        count = ticks if step.arguments else 1
        while count:
            yield count, Step(step.rule, tuple(Argument(one.name, one.type, count) for one in step.arguments))
            count //= 2


def _catch_up(run: RunExtension) -> None:
    while run.take(list(run.due_steps())):
        pass


class TimeWording(StepWording):
    """Names steps by their times, since a timeline does not show their numbers."""

    names_rules = False

    def __init__(self, times: Sequence[int]) -> None:
        self._times = times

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

"""Suggestions on time: timeouts, their durations and restarts, and the assumptions of a synchronous algorithm.

Each public function reads one counterexample for a symptom. A remedy that only changes a decorator or a parameter has
a trial. One that adds a timeout or a call of ``restart_timer`` has none, since only the author knows where that goes.
Durations come before assumptions on timing, because they remove the runs that no real timer has, and no others.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import islice
from typing import Any

from conclave.checking.advice.bounds import declare_bound
from conclave.checking.advice.claims import PROGRESS
from conclave.checking.advice.suggestion import Price, Suggestion
from conclave.checking.advice.views import (
    faultless_run,
    lasting_states,
    leaders_in,
    live_nodes,
    misses_majority,
    most_lasting_leaders,
    view,
)
from conclave.checking.shrinking.changes import Change
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.timing.races import TimedRun
from conclave.checking.timing.unordered import find_overtaking, is_heartbeat, is_users
from conclave.checking.timing.urgency import has_clock
from conclave.checking.timing.without_durations import declared_timeouts
from conclave.engines.counterexamples.confirm import Observer
from conclave.language.classes.bound_rules import Expiry
from conclave.language.classes.marks import mark_value
from conclave.language.classes.referenced_names import names_in_user_code
from conclave.language.election import Election
from conclave.language.model import Model
from conclave.language.params import UNLIMITED
from conclave.language.rules import Fairness, Pace, RuleKind
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, AnyTiming, budget_of
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.random_loops import random_rules_in_loop
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import join_with_and, join_with_or

_SPLIT_VOTE = "in the loop, nodes time out together again and again, as in a split vote"
_HEARTBEATS = (
    "let the leader send heartbeats from a @timeout(after=...), keep a longer one running at each follower, and call "
    "restart_timer on each heartbeat (see conclave help heartbeat)"
)


def _loop(trace: Trace) -> Sequence[TraceStep]:
    """Return the steps of a loop that timing may end. One with random choices is ended by chance."""
    return () if trace.loop_start is None or random_rules_in_loop(trace) else trace.steps[trace.loop_start :]


def _redecorated(model: Model, changes: Mapping[str, Mapping[str, Any]]) -> Change:
    marks = ((name, replace(mark_value(type(model), name), **fields)) for name, fields in changes.items())
    return Change(marks=tuple(marks))


def _without_duration(model: Model) -> list[str]:
    own = [rule.name for rule in declared_timeouts(model) if is_users(rule)]
    return [name for name in own if mark_value(type(model), name).after is None]


def break_ties(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    model = trace.model
    loop = _loop(trace)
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
        yield Suggestion(text, change, is_guess=most_lasting_leaders(trace) > 0)


def name_repeated_durations(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find candidates that block each other without a tie, although they can still elect a leader."""
    if not _loop(trace) or not timing_of(trace.model).has_durations:
        return
    run = TimedRun(trace)
    expiries = run.random_expiries()
    drawn = [name for name, timeout in timing_of(trace.model).timeouts.items() if timeout.can_tie]
    if drawn and verdict.property in ("termination", "recovery") and run.needs_bad_luck():
        yield Suggestion(
            f"the loop repeats the same durations of {join_with_and(drawn)} forever, which has probability 0: other "
            "random durations elect a leader from there. random=True rules out only endless ties, not all bad luck"
        )
    elif len({step.actor for step in expiries}) > 1 and run.reaches_leader():
        names = join_with_and(sorted({step.rule.method for step in expiries}))
        escape = "" if most_lasting_leaders(trace) else ", and another run from there elects a leader"
        yield Suggestion(
            f"the loop repeats the same durations of {names} forever{escape}. "
            "random=True rules out only endless ties, not candidates that block each other in turn"
        )


def give_durations(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Only the author knows the durations, so the trial is of an example."""
    model = result.model
    names = _without_duration(model)
    if not names:
        return
    has_several = len(declared_timeouts(model)) > 1
    beats = _heartbeats(trace) if has_several else []
    overtaking = find_overtaking(trace)
    if overtaking is None and not (beats and count_faults(trace)[EARLY_TIMEOUTS]):
        return

    effect = "" if overtaking is None else f", so {overtaking[0]} expires while {overtaking[1]} is still waiting"
    text = f"timeouts without a duration have no order{effect}. Give {join_with_and(names)} after="
    waits = [name for name in names if name not in beats]
    if timing_of(model).has_durations:
        yield Suggestion(f"{text}, too")
    elif beats and waits:
        example = {name: 1 if name in beats else _duration(model, name, 2) for name in names}
        restart = _restart_call(model, waits[0]) if len(waits) == 1 else "restart_timer"
        yield Suggestion(
            f"{text} in small numbers, such as {_describe_durations(example)}, and call {restart} wherever a message "
            f"resets a timer{_staying_synchronous(model)}"
        )
    elif has_several:
        text += f" in small numbers, in the order of their real lengths{_staying_synchronous(model)}"
        yield _with_durations(model, text, names, names[::-1])
    elif trace.loop_start is None and not count_faults(trace)[EARLY_TIMEOUTS]:
        yield Suggestion(
            f"{names[0]} expires at the nodes in any order. If they wait for different times, give it "
            f"after=lambda m, i: ...{_staying_synchronous(model)}"
        )


def _staying_synchronous(model: Model) -> str:
    is_synchronous = not timing_of(model).has_durations and budget_of(model) == 0
    return f". Then {SLOW_LINKS}=0 takes the place of {EARLY_TIMEOUTS}=0" if is_synchronous else ""


def _with_durations(model: Model, text: str, order: list[str], *others: list[str]) -> Suggestion:
    example = {name: _duration(model, name, 2 * k + 1) for k, name in enumerate(order)}
    change = _redecorated(model, {name: {"after": after} for name, after in example.items()})
    return Suggestion(
        text,
        replace(change, budgets=((SLOW_LINKS, 0), (EARLY_TIMEOUTS, 0))),
        f"{_describe_durations(example)}, {SLOW_LINKS}=0",
        retry=lambda _: _with_durations(model, text, *others) if others else None,
    )


def _duration(model: Model, name: str, shortest: int) -> object:
    return (shortest, shortest + 1) if mark_value(type(model), name).is_random else shortest


def _describe_durations(durations: Mapping[str, object]) -> str:
    return ", ".join(f"after={after} for {name}" for name, after in durations.items())


def _heartbeats(trace: Trace) -> list[str]:
    """Return the timeouts by which a leader sends and goes on leading, in a random run without faults."""
    names = set()
    for before, outcome, after in faultless_run(trace, trace.initial):
        if outcome.sent and all(outcome.sent[0].source in leaders_in(trace, state) for state in (before, after)):
            names.add(outcome.step.rule)
    return [rule.name for rule in declared_timeouts(trace.model) if rule.name in names]


def declare_timeouts(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find the rules in a loop that look like timeouts."""
    model = trace.model
    timeouts = {rule.name for rule in declared_timeouts(model)}
    plain = [step for step in _loop(trace) if step.rule.kind is RuleKind.RULE and step.rule.method not in timeouts]
    has_heartbeat = any(is_heartbeat(model, step) for step in _loop(trace) if step.received is None)
    repeated = [step.rule for step in plain if step.sent or has_heartbeat]
    names = sorted({rule.name for rule in repeated if is_users(rule) and rule.timing is Pace.LATE})
    if not names or (has_clock(model) and not timing_of(model).has_durations):
        return

    text = (
        f"in the loop, {join_with_and(names)} can repeat at any moment. If that stands for a timeout, write "
        "@timeout in place of @rule, with its duration as after=, and random=True if that is random"
    )
    if has_heartbeat:
        text += ". Call restart_timer wherever a message resets a timer"
    if timeouts or len(names) > 1:  # the order of their durations matters
        yield Suggestion(text)
        return
    change = _redecorated(model, {names[0]: {"is_timeout": True, "is_random": True, "fairness": Fairness.STRONG}})
    yield Suggestion(text, change, "@timeout(..., random=True)")


def restart_timers(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if not timing_of(trace.model).has_durations or "restart_timer" in names_in_user_code(type(result.model)):
        return
    if count_faults(trace).keys() - {"crashes"}:  # the node may have had a reason
        return
    for step, _, _ in islice(TimedRun(trace).desertions(), 1):
        name = step.rule.method
        yield Suggestion(
            f"nothing restarts {name}. Call {_restart_call(trace.model, name)} when a node hears from its leader, "
            "which sends heartbeats from a shorter @timeout(after=...)"
        )


def _restart_call(model: Model, name: str) -> str:
    rule = next(rule for rule in declared_timeouts(model) if rule.name == name)
    keys = [parameter.name for parameter in rule.parameters if not parameter.is_random]
    return f"restart_timer({', '.join([f'self.{name}', *keys])})"


def add_timeout(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    """Find nodes that wait forever: for a leader that is gone, or for the end of an election."""
    if verdict.property not in PROGRESS or verdict.outcome is not Outcome.VIOLATED or most_lasting_leaders(trace):
        return
    if "uniqueness" in result.violated or any(declare_bound(result, verdict, trace)):  # these explain it
        return
    last = trace.states[-1]
    live = live_nodes(trace, last)
    followed = {view(trace, state, "leader_of", i) for state in lasting_states(trace) for i in live}
    if live and followed <= {*trace.nodes} - {*live}:
        yield Suggestion(f"all live nodes follow a leader that is down. To notice that, {_HEARTBEATS}")
    elif followed & {*live} and "suspects" in names_in_user_code(type(result.model)):
        problem = "a node follows one that is up but no longer leads, for which suspects is false"
        yield Suggestion(f"{problem}. To notice that, {_HEARTBEATS}")
    elif trace.loop_start == len(trace) and any(step.sent for step in trace) and not misses_majority(trace):
        text = "the nodes wait forever. Add a @timeout(after=...) that starts the election again while a node waits"
        if timing_of(trace.model).has_durations:
            text += ", and lasts longer than an election"
        elif timeouts := _without_duration(trace.model):
            text += f", and give {join_with_and(timeouts)} a much shorter after={_staying_synchronous(result.model)}"
        yield Suggestion(text)


def end_early_timeouts(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    if not isinstance(budget_of(trace.model), AnyTiming):
        return
    timeouts = {rule.name for rule in declared_timeouts(trace.model)}
    if any(step.rule.name in timeouts for step in _loop(trace)):
        text = "with early_timeouts=any, timeouts expire early forever; early_timeouts=unlimited assumes that they stop"
        yield Suggestion(text, Change(((EARLY_TIMEOUTS, UNLIMITED),)), price=Price.ASSUMPTION)


def assume_synchrony(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    budget = EARLY_TIMEOUTS if not timing_of(trace.model).has_durations else SLOW_LINKS
    if budget_of(trace.model) is None or not count_faults(trace)[budget] or verdict.outcome is not Outcome.VIOLATED:
        return
    if getattr(type(result.model), "term_of", Election.term_of) is not Election.term_of:
        return  # terms are there to cope with late messages, so this is a bug
    text = (
        f"if the algorithm is synchronous by design, add {budget}=0 to the command; that stops checking late "
        "messages, which a real network has"
    )
    traces = (found.trace for found in result.violated.values() if found.trace is not None)
    if any(count_faults(other)[budget] and other.loop_start is not None for other in traces):
        text += ", and hides a run that never recovers from them"
    yield Suggestion(text, Change(((budget, 0),)), f"{budget}=0", Price.ASSUMPTION)


def assume_urgency(result: Run, verdict: Verdict, trace: Trace) -> Iterator[Suggestion]:
    has_loop = trace.loop_start not in (None, len(trace))
    if (has_loop or timing_of(trace.model).has_durations) and (suggestion := _with_urgency((), trace)):
        yield suggestion


def _with_urgency(urgent: tuple[str, ...], trace: Trace | None) -> Suggestion | None:
    """Add the steps that are late in a run to those that are ``urgent`` already."""
    if trace is None or not (late := _late_steps(trace)):
        return None
    names = (*urgent, *late)
    return Suggestion(
        f"time passes while {join_with_or(names)} is enabled; prompt=True would assume that such a step is never late, "
        "and so remove these runs from every check",
        _redecorated(trace.model, {name: {"timing": Pace.PROMPT} for name in names}),
        price=Price.ASSUMPTION,
        is_guess=trace.loop_start is None and bool(count_faults(trace)),
        retry=lambda found: _with_urgency(names, found.trace),
    )


def _late_steps(trace: Trace) -> list[str]:
    """Return the user's rules that wait while time passes: in the loop of a run, if it has one."""
    model = trace.model
    may_be_late = [rule for rule in model.rules if rule.is_fair and rule.timing is Pace.LATE and is_users(rule)]
    if timing_of(model).has_durations:  # durations and the latency bound the others
        may_be_late = [rule for rule in may_be_late if rule.expiry is None and rule.network is None]
    if not may_be_late:
        return []

    observer = Observer(model)
    ticks = (step for step in _loop(trace) or trace if step.rule.timing is Pace.TICK)
    waiting = {step.rule for tick in ticks for step in observer.enabled(tick.before)}
    return list(dict.fromkeys(rule.method for rule in may_be_late if rule.name in waiting))

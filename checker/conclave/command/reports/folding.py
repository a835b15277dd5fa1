"""Chooses the routine steps of a long run, such as rounds of heartbeats, which reports fold into one row."""

from collections import defaultdict
from collections.abc import Callable, Hashable
from itertools import groupby

from conclave.base.numerals import plural
from conclave.command.reports.flow import MessageFlow, step_subject
from conclave.language.rules import Pace
from conclave.language.timers import bound_timers
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.traces.arrows import MessageOutcome
from conclave.semantics.traces.time_axis import TimeAxis
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names, printable

_LONG_RUN = 20
"""Runs of up to this many rows are shown in full."""
_SCREEN = 36
"""If more rows than this remain, steps that only resemble earlier ones are folded, too."""
_MIN_FOLD = 3
"""Fewer rows are easier to read than a row that stands for them."""
_MAX_ALIKE = 4
"""If a node has more periods as leader, or a fault recurs more often, only the first and the last must be shown."""
_SHOWN_STEPS = 14
"""A folded run of actors shows rare changes as long as it stays within this many steps."""


def routine_steps(flow: MessageFlow) -> frozenset[int]:
    """Return the numbers of the steps to fold. The ends of a loop stay, as do rare faults and changes of leadership."""
    trace = flow.trace
    rows = {step.number for step in trace} - flow.axis.merged
    if len(rows) <= _LONG_RUN:
        return frozenset()
    if Traits.of(trace.model).holds_objects:
        return frozenset(rows - _rare_steps(flow))

    timers = budget_names(trace.model) | {timer.variable for timer in bound_timers(trace.model)}

    def as_heartbeat(step: TraceStep) -> Hashable:
        has_effect = any(change.variable not in timers for change in step.changes)
        return step.number if has_effect else (step.step, step.sent)

    def by_effect(step: TraceStep) -> Hashable:
        places = tuple(change.place for change in step.changes if change.variable not in timers)
        return step.rule.name, step_subject(step), places, tuple((one.target, one.vanished) for one in step.sent)

    folded = _repetitions(flow, as_heartbeat)
    if len(rows - folded) > _SCREEN:
        folded = _repetitions(flow, by_effect)
    if len(rows - folded) > 3 * _SCREEN:  # each round may write another place, such as the next entry of a log
        folded = _repetitions(flow, lambda step: (step.rule.name, step_subject(step)))
    return folded


def _landmarks(flow: MessageFlow) -> set[int]:
    trace = flow.trace
    events = defaultdict[Hashable, list[tuple[int, ...]]](list)
    for step in trace:
        if step.is_fault_of_environment:
            events[step.rule.name, step_subject(step)].append((step.number,))
    for kind, spans in enumerate((flow.leading, flow.down, flow.paused)):
        for span in spans:
            events[kind, span.lane].append((span.first, span.last + 1))

    numbers = {len(trace)} if trace.loop_start is None else {len(trace), trace.loop_start + 1}
    for alike in events.values():
        numbers.update(*(alike if len(alike) <= _MAX_ALIKE else (alike[0], alike[-1])))
    for tick in sorted(flow.axis.merged):  # Ticks in a row have the row of the last one.
        if tick in numbers:
            numbers.add(tick + 1)
    return numbers


def _repetitions(flow: MessageFlow, kind_of: Callable[[TraceStep], Hashable]) -> frozenset[int]:
    """Return the stretches that have only ticks, and steps of a kind that the reader has seen."""
    landmarks = _landmarks(flow)
    seen: set[Hashable] = set()
    repeated = set()
    for step in flow.trace:
        if step.number not in landmarks and (step.rule.timing is Pace.TICK or kind_of(step) in seen):
            repeated.add(step.number)
        seen.add(kind_of(step))
        if step.number == flow.trace.loop_start:  # the loop shows all that it consists of
            seen.clear()

    folded: set[int] = set()
    for is_repeated, numbers in groupby(range(1, len(flow.trace) + 1), repeated.__contains__):
        stretch = list(numbers)
        while stretch and stretch[-1] in flow.axis.ticks:  # this row tells the time of what follows
            stretch.pop()
        if is_repeated and len({*stretch} - flow.axis.merged) >= _MIN_FOLD:
            folded.update(stretch)
    return frozenset(folded)


def _rare_steps(flow: MessageFlow) -> set[int]:
    """Heartbeats and retries of actors change the same attributes again and again, so a rare change tells most."""
    shown = _landmarks(flow)
    lost = [a.sent for a in flow.arrows if a.outcome not in (MessageOutcome.RECEIVED, MessageOutcome.UNDERWAY)]
    shown.update(lost[:_SHOWN_STEPS], lost[-1:])
    for numbers in sorted(_steps_by_attribute(flow.trace), key=len):
        if len(shown | numbers) <= _SHOWN_STEPS:
            shown |= numbers
    return shown


def _steps_by_attribute(trace: Trace) -> list[set[int]]:
    """Return for each attribute the relevant steps that change it in any actor, other than that actor's start."""
    steps = defaultdict[str, set[int]](set)
    for step in trace:
        if step.number not in trace.aside and step.rule.name != "on_start":
            for change in step.changes:
                if change.variable == "actor":
                    _, _, attribute = change.place.partition("].")
                    steps[attribute].add(step.number)
    return list(steps.values())


def describe_fold(trace: Trace, last: int, folded: frozenset[int], axis: TimeAxis) -> str:
    """Describe the consecutive folded steps up to ``last``; "" if ``last`` does not end such a stretch."""
    if last + 1 in folded:
        return ""

    before = next(number for number in range(last, -1, -1) if number not in folded)
    stretch = trace.steps[before:last]
    rules = [step.step.rule for step in stretch if step.rule.timing is not Pace.TICK]
    waits = [step.step for step in stretch if step.rule.timing is Pace.TICK]
    # One step of a live run may pass many ticks.
    ticks = sum(next((one.value for one in step.arguments if one.name == "count"), 1) for step in waits)

    parts = [f"{plural(len(rules), 'step')} ({', '.join(dict.fromkeys(rules))})"] if rules else []
    if ticks:
        parts.append(f"until time {axis.times[last]}" if axis.times else plural(ticks, "tick"))
    return printable(", ".join(parts))

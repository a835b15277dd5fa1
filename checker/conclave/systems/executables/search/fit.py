"""Tests whether a run that a search has found is possible at the real times of the configuration.

In a run without time, each timer and each message bounds the time between two steps, and Bellman and Ford solve such
constraints. They are stricter than the configuration, since they leave out stalls and pauses.

A run in ticks has its times. Only the ages of its messages need a test, since the model counts too few ticks for those
that wait behind a stall or a pause.
"""

from collections import Counter, defaultdict
from collections.abc import Hashable, Iterator, Mapping
from contextlib import ExitStack, closing, suppress
from typing import NamedTuple

from conclave.base.errors import ModelFault
from conclave.language.network import FIFO
from conclave.language.tables import ROW_LOCK
from conclave.language.timeouts.waits import ticks_of
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import ActorMove, EventKind
from conclave.systems.actors.sandbox import capture_output
from conclave.systems.actors.steps import outcome_of
from conclave.systems.executables.protocol import Timer
from conclave.systems.executables.search.model import TickedNodes, search_behavior, tick
from conclave.systems.executables.search.process import TimedProcess


class _AtLeast(NamedTuple):
    """The step ``later`` comes at least so many milliseconds after ``earlier``. Step 0 is the beginning of the run."""

    earlier: int
    later: int
    milliseconds: int


def real_times(trace: Trace) -> list[int] | None:
    """Return the earliest time of each step in milliseconds, or None if no times fit."""
    order = (_AtLeast(step.number - 1, step.number, 0) for step in trace)
    constraints = [*order, *_of_timers(trace), *_of_messages(trace)]
    times = [0] * (len(trace) + 1)
    for _ in range(len(times) + 1):
        before = [*times]
        for earlier, later, milliseconds in constraints:
            times[later] = max(times[later], times[earlier] + milliseconds)
        if times == before:
            return times[1:]
    return None


def has_late_message(trace: Trace) -> bool:
    """Return whether time passes in a run in ticks while a message is overdue, and nothing holds it back."""
    model = trace.model
    assert isinstance(model, TickedNodes)
    latency = model._constants.stamps - 1
    loop = () if trace.loop_start is None else trace[trace.loop_start :]
    sent: dict[tuple[int, int, int], list[int]] = {}
    now = 0
    for step in (*trace, *loop * (latency + 1)):  # later rounds of the loop find the same ages, up to the latency
        if step.rule.function is tick:
            now += ticks_of(step.step)
            model.load(step.before)
            if any(now - times[0] > latency and not model._is_link_held(i, j) for (i, j, _), times in sent.items()):
                return True
        elif step.state is not None:
            sent = _sending_times(model, step, sent, now)
    return False


def _sending_times(
    model: TickedNodes, step: TraceStep, before: Mapping[tuple[int, int, int], list[int]], now: int
) -> dict[tuple[int, int, int], list[int]]:
    """Return for each link and content when its copies that are in transit after a step were sent, oldest first."""
    assert step.state is not None
    model.load(step.state)
    new = Counter((one.source, one.target, one.content) for one in step.sent if not one.vanished)
    in_transit = Counter((i, j, one) for i in model.Member for j in model.Member for one in model.net.between(i, j))
    after = {}
    for message, count in in_transit.items():
        old = before.get(message, [])
        duplicates = old[:1] * (count - new[message] - len(old))
        after[message] = [*duplicates, *old, *[now] * new[message]][-count:]
    return after


def _at_most(earlier: int, later: int, milliseconds: int) -> _AtLeast:
    return _AtLeast(later, earlier, -milliseconds)


def _of_timers(trace: Trace) -> list[_AtLeast]:
    """A timer expires after its least length, no step comes after its greatest, and a start takes no time."""
    model = trace.model
    assert isinstance(model, ActorSystem)
    behavior = search_behavior(model)
    running: dict[tuple[int, Hashable], tuple[int, Timer]] = {}
    constraints = []

    def take(process: TimedProcess, move: ActorMove, number: int) -> None:
        if move.event.kind is EventKind.TIMEOUT:
            since, length = running[process.me, move.event.payload]
            constraints.append(_AtLeast(since, number, length.least))
        with suppress(ModelFault if process.me < model.n else Exception):  # the last step may fail
            process.take(move)
        running.update({(process.me, name): (number, length) for name, length in process.started.items()})
        for me, name in [*running]:
            if me == process.me and name not in process.timers:
                del running[me, name]

    with ROW_LOCK, capture_output(), ExitStack() as stack:
        processes = [stack.enter_context(closing(behavior.exact_process(me))) for me in range(behavior.config.size)]
        for process, local in zip(processes, model._tables.numbering.initial, strict=True):
            for move in local.history():
                take(process, move, 0)

        for step in trace:
            bounded = [(since, length.most) for since, length in running.values() if length.most is not None]
            constraints += [_at_most(since, step.number, most) for since, most in bounded]
            model.load(step.before)
            if any(model.is_up(process.me) and process.actor is None for process in processes):
                constraints.append(_at_most(step.number - 1, step.number, 0))
            if (taken := outcome_of(model, step.rule, step.step, step.before)) and taken[1].move is not None:
                take(processes[taken[0].me], taken[1].move, step.number)
    return constraints


def _of_messages(trace: Trace) -> Iterator[_AtLeast]:
    """No step comes after the latency of a message that is still in transit."""
    model = trace.model
    assert isinstance(model, ActorSystem)
    sent: dict[tuple[int, int], list[int]] = defaultdict(list)
    for step in trace:
        oldest = min((numbers[0] for numbers in sent.values() if numbers), default=step.number)
        yield _at_most(oldest, step.number, model.parameters["latency"])
        _note_messages(model, step, sent)


def _note_messages(model: ActorSystem, step: TraceStep, sent: dict[tuple[int, int], list[int]]) -> None:
    """Keep for each link the steps that have sent its messages; if in doubt, the earlier ones."""
    if step.state is None:
        return
    model.load(step.state)
    new = [(one.source, one.target) for one in step.sent if not one.vanished]
    for link in {*sent, *new}:
        old = sent[link]
        kept = max(model.net.count(*link) - new.count(link), 0)
        old[:0] = old[:1] * (kept - len(old))  # a duplicate
        old = old[len(old) - kept :] if model.parameters["order"] is FIFO else old[:kept]
        sent[link] = old + [step.number] * (model.net.count(*link) - kept)

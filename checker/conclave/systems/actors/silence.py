"""Runs an actor that hears nothing, without any bound, to see whether it does something that a search has not met."""

import math
from collections.abc import Hashable, Iterable, Iterator
from contextlib import closing

from conclave.language.tables import ROW_LOCK
from conclave.systems.actors.local import MAX_OUTCOMES, Behavior, LocalState, MoveOutcome, ignoring_bounds
from conclave.systems.actors.process import ActorEvent, ActorMove, Clock, EventKind
from conclave.systems.actors.runtime import MAX_TICKS
from conclave.systems.actors.sandbox import capture_output

_TIMEOUTS = 400
_LONGEST_BACKOFF = MAX_TICKS // 100
"""Ends a backoff before it outgrows the longest timer that can be set."""


def known_effects(behavior: Behavior) -> set[Hashable]:
    return {effect for local, outcome in behavior.outcomes() for effect in _effects(local, outcome)}


def effects_in_silence(behavior: Behavior, states: Iterable[LocalState]) -> dict[Hashable, int]:
    """Return for each effect how many ticks an actor may take from one of these states until it first has it."""
    starts: dict[Hashable, LocalState] = {}
    for local in sorted(states, key=lambda local: local.depth):
        starts.setdefault((local.me, local.leader, frozenset(local.timers)), local)

    with ignoring_bounds():
        unbounded = behavior.anew()
    waits: dict[Hashable, int] = {}
    for local in starts.values():
        first = dict(reversed([*_silent_steps(unbounded, local)]))
        waits |= {effect: max(ticks, waits.get(effect, 0)) for effect, ticks in first.items()}
    return waits


def _silent_steps(behavior: Behavior, local: LocalState) -> Iterator[tuple[Hashable, int]]:
    """Yield the effects of timeouts, with the ticks that have passed. All timers begin with their full length."""
    with ROW_LOCK, capture_output(), closing(behavior.new_process(local.me)) as process:
        due: dict[Hashable, int] = {}
        start = 0
        suspected = 0
        for move in local.history():
            behavior.repeat(local, process, [move])
            due |= process.ticks
            start = max(start, move.event.now)
            suspected = move.event.unreachable

        for _ in range(_TIMEOUTS):
            running = [timer for timer in local.timers if timer is not Clock.clock]
            if not running:
                return
            timer = min(running, key=lambda timer: due.get(timer, 0))
            ticks = due.get(timer, 0)
            event = ActorEvent(EventKind.TIMEOUT, timer, unreachable=suspected, now=start + ticks)
            outcome = behavior.take(local, process, ActorMove(event))
            yield from ((effect, ticks) for effect in _effects(local, outcome))
            if outcome.after is None or any(left > _LONGEST_BACKOFF for _, left in outcome.ticks):
                return
            if math.prod(outcome.options) > MAX_OUTCOMES:  # a random backoff would fill the memory with its options
                return
            local = outcome.after
            due |= {name: ticks + (left or 1) for name, left in ({timer: 0} | process.ticks).items()}


def _effects(before: LocalState, outcome: MoveOutcome) -> Iterator[Hashable]:
    """Yield what a step does, apart from the values that it stores, sends and waits for."""
    after = outcome.after
    if outcome.failure is not None:
        yield before.me, "fails"
    if after is None or outcome.move is None:
        return

    timers = after.timers.keys() - {Clock.clock}
    yield from ((before.me, "sends to", target) for target, _ in outcome.sent)
    yield from ((before.me, "waits for", timer) for timer in timers)
    cause = outcome.move.event.kind  # to lead after a timeout is news, even if votes have made the actor lead
    if (before.leader == before.me) != (after.leader == before.me):
        yield before.me, "follows", after.leader, cause
    if not timers:
        yield before.me, "stops", cause

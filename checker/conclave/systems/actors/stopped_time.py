"""Finds out whether a proof is due to ``is_within`` or ``room``. Time waits for a step even if a bound cuts it off.

A bound on numbered heartbeats thus ends every partition early, and one on terms hides the tenth attempt of a candidate.
The bound is opaque code, which cannot be widened. So the actors are tried without it, as far as that is cheap.
"""

from collections.abc import Hashable, Iterator
from contextlib import closing
from itertools import takewhile

from conclave.base.deadline import Cause
from conclave.language.tables import ROW_LOCK
from conclave.semantics.requests.checker import Explore
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.scope_text import NO_FAULTS, describe_faults
from conclave.semantics.results.verdict import Outcome, Run, Stop
from conclave.systems.actors.binding import origin_of
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome, ignoring_bounds
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import ActorMove, EventKind
from conclave.systems.actors.sandbox import capture_output

_ROUNDS = 128
_MIN_STATES = 5_000
_GROWTH = 2
"""The search without bounds may have so many times the states of the user's question."""


def doubt_bounds(result: Run, names: list[str], explore: Explore) -> Stop | None:
    """Return why the named proofs cannot stand."""
    model = result.model
    assert isinstance(model, ActorSystem)
    if not model._tables.shape.timed:
        return None
    problem = _cut_heartbeat(model) or _cut_attempt(model._tables.behavior)
    return _stop(problem) if problem else _search_without_bounds(result, names, explore)


def _stop(problem: str, cause: Cause = Cause.HORIZON) -> Stop:
    return Stop(cause, f"{problem}, or accept it with --bounded", Safeguard.STOPPED_TIME)


def _cut_heartbeat(model: ActorSystem) -> str | None:
    if describe_faults(model) == NO_FAULTS and not model.delays:
        return None
    behavior = model._tables.behavior
    for local, outcome in _moves(behavior):
        if local.leader is not None and outcome.cut_view == (local.leader, local.term):
            name = behavior.config.names[local.me]
            problem = f"time stops when is_within cuts off {name} within a term, which limits how long a fault can last"
            return f"{problem}; let no number grow with each heartbeat"
    return None


def _cut_attempt(behavior: Behavior) -> str | None:
    if behavior.has_stopwatches:
        return None  # only the model can tell which timeouts of a program follow each other
    known = {_effect(outcome) for _, outcome in _moves(behavior) if outcome.after is not None}
    starts: dict[Hashable, tuple[LocalState, tuple[ActorMove, ...]]] = {}
    for local, outcome in _moves(behavior):
        if outcome.leaves_bound and outcome.move and (timeouts := _round(local, outcome.move)):
            starts.setdefault((local.me, local.leader, timeouts), (local, timeouts))

    with ignoring_bounds():
        unbounded = behavior.anew()
    for local, timeouts in starts.values():
        if _effects_in_silence(unbounded, local, timeouts) - known:
            name = behavior.config.names[local.me]
            problem = f"time stops when is_within cuts off {name}, which does something new after more timeouts"
            return f"{problem}; widen the bound until that fits"
    return None


def _round(local: LocalState, cut: ActorMove) -> tuple[ActorMove, ...]:
    """Return a timeout that is cut off, and the others that have come since it last expired."""
    if cut.event.kind is not EventKind.TIMEOUT:
        return ()
    timeouts = [move for move in local.history() if move.event.kind is EventKind.TIMEOUT and not move.cut]
    since = [*takewhile(lambda move: move.event.payload != cut.event.payload, reversed(timeouts))]
    # The options of a choice may change from round to round, but there is always a first.
    return tuple(ActorMove(move.event) for move in (cut, *reversed(since)))


def _effects_in_silence(behavior: Behavior, local: LocalState, timeouts: tuple[ActorMove, ...]) -> set[Hashable]:
    effects = set()
    with ROW_LOCK, capture_output(), closing(behavior.replay(local)) as process:
        for move in timeouts * _ROUNDS:
            if move.event.payload in local.timers:
                outcome = behavior.take(local, process, move)
                effects.add(_effect(outcome))
                if outcome.after is None:
                    break
                local = outcome.after
    return effects


def _effect(outcome: MoveOutcome) -> Hashable:
    """Return what a step does, apart from the values that it stores and sends."""
    after = outcome.after
    if after is None or outcome.move is None or outcome.move.event.kind is not EventKind.TIMEOUT:
        return outcome.failure is None
    targets = frozenset(target for target, _ in outcome.sent)
    return after.me, after.leader, frozenset(after.timers), outcome.ticks, targets


def _moves(behavior: Behavior) -> Iterator[tuple[LocalState, MoveOutcome]]:
    for local in behavior.states.values():
        yield from ((local, outcome) for step in local.steps.values() for outcome in step.outcomes)


def _search_without_bounds(result: Run, names: list[str], explore: Explore) -> Stop | None:
    model = result.model
    given = {name: model.parameters[name] for name in model.__given__}
    states = result.figures.states if result.figures else 0
    with ignoring_bounds():
        unbounded = origin_of(type(model)).root(**given | {"room": 0})
        found = explore(unbounded, names, max(_MIN_STATES, _GROWTH * states))

    for verdict in found.verdicts:
        if verdict.outcome is Outcome.VIOLATED:
            return _stop(f'time stops at a bound, and "{verdict.property}" fails beyond it; widen it to see that run')
        if verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INTERRUPT):
            return _stop(f"a bound stops time, and the search beyond it has not ended: {verdict.reason}", verdict.cause)
    return None

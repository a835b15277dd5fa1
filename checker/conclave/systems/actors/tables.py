"""The lookup tables of one compiled model, filled on demand: steps, observable views, and predicates of actors.

The rules of ``model.py`` pack a state, an event and a choice into one integer key. If the table has no row for it, the
search calls back: ``Tables.outcome`` takes the key apart, the actor executes the step, and ``Tables._step`` writes the
successor, the timers and the messages into a row of bit fields. Views and predicates work alike, with states as keys. A
step that does not fit the present ``TableShape`` raises ``Overflow``, so no number is ever truncated.
"""

import math
from collections import defaultdict
from collections.abc import Callable, Sequence
from functools import partial
from itertools import accumulate
from typing import Any, NamedTuple

from conclave.base.annotations import signature_of
from conclave.base.errors import ModelFault, UsageError
from conclave.language.data.sizes import INFINITE_SIZE, Overflow, Size
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.tables import WORD_BITS, Constants, Table
from conclave.systems.actors.actor import Actor, Actors
from conclave.systems.actors.growth import describe_growth
from conclave.systems.actors.local import LocalState, MoveOutcome
from conclave.systems.actors.numbering import LookupKind, Numbering, alternatives
from conclave.systems.actors.predicates import truth_of
from conclave.systems.actors.process import ActorEvent, CheckedProcess, Clock, EventKind

TABLES = Size("tables")
"""The open size whose values are the generations of ``TableShape``."""

ENABLED, WITHIN, AFTER, TICKS = range(4)
"""Fields of a step's row. The ticks of each timer follow, then the messages."""
RUNNING, LEADER, TERM, RIGHTFUL, TIMERS = range(5)
"""Fields of a view's row. The state of each timer follows, then one field per awaited message."""
OFF, UNTIMED, TIMED = range(3)

GlobalPredicate = Callable[[Actors], Sequence[bool]]


class Radices(NamedTuple):
    """A key of ``Tables.steps`` is the number of a state, followed by digits with these radices."""

    clock: int
    unreachable: int
    payload: int
    sender: int
    outcome: int
    kind: int


class Tables(Constants):
    """The tables for one shape. ``predicates`` pairs each predicate on all actors with its number of results."""

    def __init__(
        self, numbering: Numbering, generation: int, predicates: Sequence[tuple[GlobalPredicate, int]]
    ) -> None:
        self.numbering = numbering
        self.behavior = numbering.behavior
        self._generation = generation
        self.shape = shape = numbering.shape(generation)

        size = self.behavior.config.size
        state_bits = (shape.states - 1).bit_length()
        masks = 1 << self.behavior.environment_bits() if shape.reads_detector else 1
        clocks = [timer for timer in shape.timed if numbering.timers[timer] is Clock.clock]
        self.clock = clocks[0] if clocks else -1
        """The number of the timer that models the clock; -1 if none."""
        self.ways = self._count_ways()
        payloads = max(shape.messages, shape.timers)
        outcomes = self.ways * max(shape.draws)
        readings = self.behavior.clock_readings(shape.ticks, has_clock=bool(clocks))
        self.radices = Radices(
            clock=readings, unreachable=masks, payload=payloads, sender=size, outcome=outcomes, kind=len(LookupKind)
        )
        self._require_short_keys()

        first = TICKS + shape.timers
        self.posts = tuple(tuple(accumulate(row, initial=first)) for row in shape.bursts)
        """For each source and target, the first field that holds a message."""
        tick_bits = (shape.ticks + 1).bit_length()
        ticks = [tick_bits if timer in shape.timed else 0 for timer in range(shape.timers)]
        messages = [(shape.messages - 1).bit_length()] * (max(row[-1] for row in self.posts) - first)
        self.steps = Table(self._step, [1, 1, state_bits, *ticks, *messages], "the actor raises an exception")

        self._awaited = sorted(shape.awaited)
        fields = defaultdict(list)
        actors = range(size)
        timers = range(shape.timers)
        for field, awaited in enumerate(self._awaited, TIMERS + shape.timers):
            fields[awaited.actor, awaited.timer].append((field, awaited.source, awaited.target, awaited.message))
        self.awaited = tuple(tuple(tuple(fields[i, timer]) for timer in timers) for i in actors)
        watched = [[tuple(j for j in actors if (i, t, j) in shape.watched) for t in timers] for i in actors]
        self.watched = tuple(map(tuple, watched))

        # The bits of RUNNING, LEADER, TERM and RIGHTFUL, then of each timer and of each awaited message.
        widths = [1, size.bit_length(), 31, 1, *[2] * shape.timers, *[1] * len(self._awaited)]
        self.views = Table(self._view, widths, is_total=True)
        self.pairs = Table(self._pair, [1] * shape.timers, "awaits_actor raises an exception")

        self.folds = _folds(size, state_bits)
        """For each actor, whether the states before it are interned as one number so that the key does not overflow."""
        self._prefixes: list[int] = []
        self.prefixes = Table(self._prefix, [WORD_BITS // 2], "there are too many combinations of states")

        self.predicates = [predicate for predicate, _ in predicates]
        rows = [(partial(self._predicate_row, predicate), [1] * count) for predicate, count in predicates]
        self.predicate_tables = tuple(Table(function, widths, "it raises an exception") for function, widths in rows)

    def _count_ways(self) -> int:
        return max(*self.shape.max_outcomes, 1)

    def _require_short_keys(self) -> None:
        state_bits = (self.shape.states - 1).bit_length()
        if self.shape.states * math.prod(self.radices) > 1 << WORD_BITS or 2 * state_bits > WORD_BITS:
            raise UsageError("these actors have too many states and messages to number their steps: use fewer nodes")

    def outcome(self, key: int) -> tuple[LocalState, MoveOutcome | None]:
        """Decode a key of ``steps`` into its source state and its outcome, which is None if there is none."""
        digits = []
        for radix in reversed(self.radices):
            key, digit = divmod(key, radix)
            digits.append(digit)
        number, choice, sender, payload, suspected, left = digits

        numbering = self.numbering
        lookup = LookupKind(number)
        payloads: Any = {EventKind.MESSAGE: numbering.messages, EventKind.TIMEOUT: numbering.timers}
        local = numbering.states[key]
        now = 0 if lookup is LookupKind.CRASH else self.behavior.time_at(local, left)
        event = ActorEvent(lookup.kind, payloads.get(lookup.kind, [None])[payload], sender, suspected, now)

        return local, self._outcome(local, lookup, event, choice)

    def _outcome(self, local: LocalState, lookup: LookupKind, event: ActorEvent, choice: int) -> MoveOutcome | None:
        outcomes = self.numbering.outcomes(local, lookup, event)
        draw, way = divmod(choice, self.ways)
        groups = [[outcome] for outcome in outcomes] if lookup >= LookupKind.CUT_START else alternatives(outcomes)
        if way >= len(groups):
            return None

        # Each outcome gets draws in proportion to its probability.
        for outcome in groups[way]:
            draw -= max(self.shape.draws[lookup] // math.prod(outcome.draws), 1)
            if draw < 0:
                return outcome
        return None

    def _step(self, key: int) -> list[int]:
        numbering = self.numbering
        row = [0] * len(self.steps.widths)
        local, outcome = self.outcome(key)
        if outcome is not None:
            self.behavior.note_reachable(local, outcome)
            if outcome.failure is not None:
                raise outcome.failure

        if not numbering.fits(self.shape):
            raise Overflow("the tables are too small", TABLES, self._generation + 1)
        if outcome is not None and outcome.after is not None and numbering.exceeds_limits(outcome.after):
            numbering.unbounded_reason = numbering.unbounded_reason or describe_growth(self.behavior, outcome.after)
            raise Overflow(numbering.unbounded_reason, TABLES, INFINITE_SIZE)
        if outcome is None or outcome.is_idle(local):
            return row

        row[ENABLED] = 1
        row[WITHIN] = outcome.after is not None
        row[AFTER] = numbering.numbers[outcome.after or local]
        for timer, left in outcome.ticks:
            row[TICKS + numbering.timers.index(timer)] = left + 1
        next_field = list(self.posts[local.me])
        for target, message in outcome.sent:
            row[next_field[target]] = numbering.numbers[message]
            next_field[target] += 1
        return row

    def _view(self, number: int) -> list[int]:
        numbering = self.numbering
        local = numbering.states[number]
        # The shape may have room for timers that have no name yet.
        names = [*numbering.timers, *[object()] * self.shape.timers][: self.shape.timers]
        timers = [_timer_state(local, name) for name in names]
        awaited = [
            me == local.me and self.behavior.awaits(local, names[timer], (source, target, numbering.messages[message]))
            for me, timer, source, target, message in self._awaited
        ]
        leader = 0 if local.leader is None else local.leader + 1
        return [local.is_running, leader, local.term, local.is_rightful, *timers, *awaited]

    def _pair(self, key: int) -> list[int]:
        local, peer = (self.numbering.states[number] for number in divmod(key, self.shape.states))
        held = [self.behavior.awaits(local, name, peer) for name in self.numbering.timers[: self.shape.timers]]
        return [*held, *[0] * (self.shape.timers - len(held))]

    def _prefix(self, key: int) -> list[int]:
        self._prefixes.append(key)
        return [len(self._prefixes) - 1]

    def states_in(self, key: int) -> list[LocalState]:
        """Decode a key of ``predicate_tables`` into the state of each actor."""
        states = []
        for is_folded in reversed(self.folds):
            key, number = divmod(key, self.shape.states)
            states.append(self.numbering.states[number])
            if is_folded:
                key = self._prefixes[key]
        return states[::-1]

    def _predicate_row(self, predicate: GlobalPredicate, key: int) -> Sequence[int]:
        return self.evaluate(predicate, [self.behavior.live(local) for local in self.states_in(key)])

    def evaluate(self, predicate: GlobalPredicate, processes: Sequence[CheckedProcess]) -> Sequence[bool]:
        results: Sequence[bool] = self.behavior.call_predicate(predicate, Actors(processes))
        return results


def _timer_state(local: LocalState, name: object) -> int:
    if name not in local.timers:
        return OFF
    return TIMED if local.timers[name] else UNTIMED


def _folds(size: int, state_bits: int) -> tuple[bool, ...]:
    folds = []
    used = 0
    for _ in range(size):
        is_folded = used + state_bits > WORD_BITS
        folds.append(is_folded)
        if is_folded:
            used = WORD_BITS // 2
        used += state_bits
    return tuple(folds)


def predicate_of(
    function: Any, owner: type[Actor], is_party: bool, combine: Callable[[list[Any]], bool]
) -> GlobalPredicate:
    """Wrap a property in any of its signatures. One that takes ``self`` applies to each running actor of its class."""
    names = list(signature_of(function).parameters)

    def version(actor: Any) -> Any:
        if actor is None or not owner.__has_own_modules__:
            return function
        return actor._runtime.version_of(function, names != ["self"])

    def predicate(actors: Actors) -> list[bool]:
        subjects: Any = actors
        if is_party:
            subjects = [actor for actor in actors.everybody() if actor._runtime.config.classes[actor.me] is owner]
        if names[:1] == ["self"]:  # ``(self)`` or ``(self, actors)``
            results = [version(actor)(*(actor, actors)[: len(names)]) for actor in subjects]
        else:  # ``(actors)`` or ``(cls, actors)``
            results = [version(next(iter(subjects), None))(*(owner, actors)[-len(names) :])]

        truths = [truth_of(result, function) for result in results]
        if any(result is None for result in results):
            raise ModelFault(f"{function.__name__} returns None, not a truth value", position_of(function))
        return [combine(truths)]

    return predicate


def rightful(n: int, actors: Actors) -> list[bool]:
    """Return for each node whether it may lead. Only leaders are checked."""
    nodes = [actors[i] for i in range(n)]
    return [a is None or a.leader != a.me or truth_of(a.is_rightful(actors), a.is_rightful) for a in nodes]

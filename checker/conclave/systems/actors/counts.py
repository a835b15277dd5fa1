"""Finds a number that still takes new values when runs end. Only the states are asked, so its spelling does not matter.

What such a count leads to is unknown. Terms and times grow in every election, and are left to ``thresholds.py``.
"""

from collections import defaultdict
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from functools import cache
from itertools import pairwise
from typing import NamedTuple

from conclave.base.deadline import Cause, check_deadlines
from conclave.base.errors import ModelMistake
from conclave.engines.search.exploration import Exploration, explore
from conclave.language.model import Model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Stop
from conclave.systems.actors.binding import bound_anew
from conclave.systems.actors.checking import deferring_interrupts
from conclave.systems.actors.local import Behavior, LocalState
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import EventKind
from conclave.systems.actors.quantities import ENTRIES, IN_TEXT, Quantities, Stage, is_size
from conclave.systems.actors.times import Dial, MarkedTime, reading_clocks_with, shifted

SHORTER_COUNT = "cap it, leave a mere statistic out of the state (state() of an Actor, harmless of a Program)"
_SAMPLE = 20_000
"""The states of a search that tells times from counts, or dates the states of an actor without a clock."""
_FEW_MOVES = 5
"""A later last tick is tried only for a count that has moved so rarely, since each try costs a search."""
_TIME_FACTOR = 10
"""With a marked or shifted clock, a time seems at least so many times as large."""


class Count(NamedTuple):
    """A number, and the ticks or terms at which it first takes each of its values."""

    name: str
    moments: list[int]

    @property
    def stride(self) -> int:
        """How long the next value may take. A backoff doubles that."""
        waits = [0, *(later - earlier for earlier, later in pairwise(self.moments))]
        return 2 * waits[-1] if len(waits) > 2 and waits[-1] > waits[-2] else max(waits)

    @property
    def next_move(self) -> int:
        return self.moments[-1] + self.stride

    @property
    def may_end_soon(self) -> bool:
        return len(self.moments) <= _FEW_MOVES

    def as_stop(self, last_tick: int) -> Stop:
        problem = f"runs end at last_tick={last_tick}, while {self.name} still takes new values"
        remedy = f"give a last_tick beyond its end, {SHORTER_COUNT}, or accept this bound with --bounded"
        return Stop(Cause.HORIZON, f"{problem}; {remedy}")


_Variable = tuple[type, str]
"""A class of actors, and the name of a number in their states."""
_Reading = Callable[[ActorSystem, LocalState], int]
"""Tells the tick or the term of an actor in the state that a model has loaded."""
_Holders = dict[float, list[LocalState]]
"""The states in which a variable has each value."""


def counts_at_last_tick(request: Request, model: ActorSystem, last_tick: int) -> list[Count]:
    def tick_of(system: ActorSystem, local: LocalState) -> int:
        return behavior.time_at(local, system._reading(local.me)) if behavior.has_clock(local) else 0

    behavior = model._tables.behavior
    ticks = {local: tick for local, tick in behavior.first_ticks.items() if behavior.has_clock(local)}
    return _counts(replace(request, model=model), ticks, tick_of, last_tick)


def counts_in_last_term(request: Request, model: ActorSystem) -> list[Count]:
    states = model._tables.behavior.states.values()
    with_term = {local.me for local in states if local.term}
    terms = {local: local.term for local in states if local.me in with_term}
    last_term = max(terms.values(), default=0)
    if last_term < 2:
        return []  # no earlier election shows what is usual
    return _counts(replace(request, model=model), terms, lambda _, local: local.term, last_term)


def _counts(request: Request, moments: dict[LocalState, int], moment_of: _Reading, last: int) -> list[Count]:
    model = request.model
    assert isinstance(model, ActorSystem)
    variables = _variables(model._tables.behavior)
    if any(None in _first_moments(holders, moments) for holders in variables.values()):
        moments = _moments_in_search(request, moment_of) | moments

    counts = {}
    for variable, holders in variables.items():
        firsts = _first_moments(holders, moments)
        if None in firsts:  # the sample has ended too soon
            firsts |= {0, last}
        count = Count(variable[1], sorted(first for first in firsts if first is not None))
        is_single_change = len(count.moments) == 2 and all(type(value) is Stage for value in holders)
        if count.next_move > last and not is_single_change:
            counts[variable] = count
    for dial in (MarkedTime, shifted):
        if counts and model._tables.clock >= 0:
            largest = _largest_values(request, dial)
            limits = {variable: _TIME_FACTOR * max(map(abs, variables[variable])) for variable in counts}
            counts = {variable: count for variable, count in counts.items() if largest[variable] < limits[variable]}
    return sorted(counts.values(), key=lambda count: (-len(count.moments), len(count.name)))


def _first_moments(holders: _Holders, moments: dict[LocalState, int]) -> set[int | None]:
    return {min((moments[local] for local in states if local in moments), default=None) for states in holders.values()}


def _variables(behavior: Behavior) -> dict[_Variable, _Holders]:
    """Return the numbers that change, and not only to a copy."""
    states = [local for local in behavior.states.values() if local.is_running]
    copies = _Copies(behavior)
    holders = defaultdict[_Variable, _Holders](lambda: defaultdict(list))
    changing = set()
    for local in states:
        check_deadlines()
        cls = behavior.config.classes[local.me]
        before = set(behavior.quantities(local.parent or local))
        for name, number in behavior.quantities(local):
            holders[cls, name][number].append(local)
            is_written = local.depth > 1 and (name, number) not in before
            if is_written and (cls, name) not in changing and not copies.explain(local, name, number):
                changing.add((cls, name))
    return {variable: holders[variable] for variable in sorted(changing, key=str) if len(holders[variable]) > 1}


class _Copies:
    """Recognizes copies of terms, and of the versions in a built-in server."""

    def __init__(self, behavior: Behavior) -> None:
        self._behavior = behavior
        self._terms = {local.term for local in behavior.states.values()}
        self._numbers_in = cache(lambda message: {number for _, number in Quantities().of([("", message.value)])})

    def explain(self, local: LocalState, name: str, number: float) -> bool:
        if name.startswith(ENTRIES):
            return not 0 < number < dict(self._behavior.quantities(local.parent or local)).get(name, 0)
        if is_size(name):
            return False
        if number in (-1, 0, local.term, (local.parent or local).term):
            return True
        if number // self._behavior.config.n == local.term > 0:  # a ballot, which also names a node
            return True
        receipts = [move.event for move in local.history() if move.event.kind is EventKind.MESSAGE]
        if not name.startswith(IN_TEXT):  # a count would soon match some earlier message
            del receipts[:-1]
        sources = (event for event in receipts if number in self._terms or self._behavior.is_built_in(event.sender))
        return any(number in self._numbers_in(event.payload) for event in sources)


def _moments_in_search(request: Request, moment_of: _Reading) -> dict[LocalState, int]:
    """Date the states of each actor by the clocks or terms of the others."""
    exploration = _sample(request, request.model)
    model = exploration.model
    assert isinstance(model, ActorSystem)
    moments: dict[LocalState, int] = {}
    for number in range(min(exploration.search.states, _SAMPLE)):
        check_deadlines()
        model.load(exploration.state(number))
        states = [model._tables.numbering.states[model.actor[i]] for i in model.Member]
        moment = max(moment_of(model, local) for local in states)
        moments |= {local: min(moment, moments.get(local, moment)) for local in states}
    return moments


def _largest_values(request: Request, dial: Dial) -> dict[_Variable, float]:
    largest = defaultdict[_Variable, float](int)
    with reading_clocks_with(dial), suppress(ModelMistake):  # the user's code need not work with such a clock
        model = bound_anew(request.model)
        _sample(request, model)
        behavior = model._tables.behavior
        for local in behavior.states.values():
            check_deadlines()
            cls = behavior.config.classes[local.me]
            for name, number in behavior.quantities(local):
                largest[cls, name] = max(largest[cls, name], abs(number))
    return largest


def _sample(request: Request, model: Model) -> Exploration:
    limited = Request(model, memory=request.memory, deadline=request.deadline, threads=1, max_states=_SAMPLE)
    with deferring_interrupts(limited) as quiet:
        exploration = explore(quiet)
    if exploration.interrupted:
        raise KeyboardInterrupt
    return exploration

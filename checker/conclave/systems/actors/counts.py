"""Finds a number that still takes new values when runs end. Only the states are asked, so its spelling does not matter.

What such a count leads to is unknown. Terms and times grow in every election, and are left to ``thresholds.py``
and ``jumps.py``.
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
from conclave.language.data.sizes import resized, size_overrides
from conclave.language.model import Model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Stop
from conclave.systems.actors.binding import bound_anew
from conclave.systems.actors.checking import deferring_interrupts
from conclave.systems.actors.jumps import term_with_threshold
from conclave.systems.actors.local import Behavior, LocalState
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import EventKind
from conclave.systems.actors.quantities import ENTRIES, IN_TEXT, WAITS, Quantities, Stage, is_size
from conclave.systems.actors.times import Dial, MarkedTime, reading_clocks_with, shifted

SHORTER_COUNT = "cap it, leave a mere statistic out of the state (state() of an Actor, harmless of a Program)"
_SAMPLE = 20_000
"""The states of a search that tells times from counts, or dates the states of an actor without a clock."""
_FEW_MOVES = 5
_EARLY_TICK = 24
_FEW_STATES = 20_000
"""A later last tick costs a search. It is tried if a count has moved rarely, or if the search was short and small."""
_TIME_FACTOR = 10
"""With a marked or shifted clock, a time seems at least so many times as large."""


class Count(NamedTuple):
    """A number, and the ticks or terms at which it first takes each of its values."""

    name: str
    moments: list[int]
    has_stages: bool

    @property
    def stride(self) -> int:
        """How long the next value may take. A backoff doubles that."""
        waits = [0, *(later - earlier for earlier, later in pairwise(self.moments))]
        return 2 * waits[-1] if len(waits) > 2 and waits[-1] > waits[-2] else max(waits)


class Extension(NamedTuple):
    """Why the last tick is too early, and a later one if that is worth a try."""

    stop: Stop
    last_tick: int | None


_Variable = tuple[type, str]
"""A class of actors, and the name of a number in their states."""
_Reading = Callable[[ActorSystem, LocalState], int]
"""Tells the tick or the term of an actor in the state that a model has loaded."""
_Test = Callable[[Count], bool]
_Holders = dict[float, list[LocalState]]
"""The states in which a variable has each value."""


def extension_for_counts(request: Request, result: Run, last_tick: int, longest: int) -> Extension | None:
    """After its last new value, each variable must have kept to known ones for the ``longest`` duration."""

    def end_of(count: Count) -> int:
        return count.moments[-1] + (longest if count.has_stages else max(count.stride, longest))

    assert isinstance(result.model, ActorSystem)
    counts = _counts_in_time(request, result.model, last_tick, lambda count: end_of(count) > last_tick)
    consent = "or accept this bound with --bounded"
    if not counts:
        name = term_with_threshold(result.model._tables.behavior)
        problem = f"runs end at last_tick={last_tick}, before {name} has reached a threshold; give a later one"
        return Extension(Stop(Cause.HORIZON, f"{problem}, {consent}"), None) if name else None

    problem = f"runs end at last_tick={last_tick}, while {counts[0].name} still takes new values"
    needed = max(map(end_of, counts))
    if all(len(count.moments) <= _FEW_MOVES or count.name.startswith(WAITS) for count in counts):
        return Extension(Stop(Cause.HORIZON, f"{problem}; give last_tick={needed}, {consent}"), needed)

    stop = Stop(Cause.HORIZON, f"{problem}; give a last_tick beyond its end, {SHORTER_COUNT}, {consent}")
    is_small = result.figures is not None and result.figures.states < _FEW_STATES
    return Extension(stop, max(needed, 2 * last_tick) if is_small and last_tick < _EARLY_TICK else None)


def _counts_in_time(request: Request, model: ActorSystem, last_tick: int, goes_on: _Test) -> list[Count]:
    def tick_of(system: ActorSystem, local: LocalState) -> int:
        return behavior.time_at(local, system._reading(local.me)) if behavior.has_clock(local) else 0

    behavior = model._tables.behavior
    ticks = {local: tick for local, tick in behavior.first_ticks.items() if behavior.has_clock(local)}
    return _counts(replace(request, model=model), ticks, tick_of, last_tick, goes_on)


def counts_in_last_term(request: Request, model: ActorSystem) -> list[Count]:
    def goes_on(count: Count) -> bool:
        # The second term is the first in which a leader can step down, which takes it to new places and flags.
        is_usual = last_term == 2 and count.has_stages and (len(count.moments) == 2 or count.name.startswith(WAITS))
        return count.moments[-1] + count.stride > last_term and not is_usual

    states = model._tables.behavior.states.values()
    with_term = {local.me for local in states if local.term}
    terms = {local: local.term for local in states if local.me in with_term}
    last_term = max(terms.values(), default=0)
    if last_term < 2:
        return []  # no earlier election shows what is usual
    return _counts(replace(request, model=model), terms, lambda _, local: local.term, last_term, goes_on)


def _counts(
    request: Request, moments: dict[LocalState, int], moment_of: _Reading, last: int, goes_on: _Test
) -> list[Count]:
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
        has_stages = all(type(value) is Stage for value in holders)
        count = Count(variable[1], sorted(first for first in firsts if first is not None), has_stages)
        if goes_on(count):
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
        if is_size(name) or type(number) is Stage:
            return False
        if number in (-1, 0, local.leader, local.term, (local.parent or local).term):
            return True
        if number // self._behavior.config.n == local.term > 0:  # a ballot, which also names a node
            return True
        receipts = [move.event for move in local.history() if move.event.kind is EventKind.MESSAGE]
        if not name.startswith(IN_TEXT):  # a count would soon match some earlier message
            del receipts[:-1]
        if local.term and number in (local.me, *(event.sender for event in receipts)):  # a vote
            return True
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
        behavior = _sampled_anew(request)
        for local in behavior.states.values():
            check_deadlines()
            cls = behavior.config.classes[local.me]
            for name, number in behavior.quantities(local):
                largest[cls, name] = max(largest[cls, name], abs(number))
    return largest


def _sampled_anew(request: Request) -> Behavior:
    """A search also ends when its tables are full. Each resizing makes room for what it has met."""
    model = resized(bound_anew(request.model), size_overrides(request.model))
    behavior = model._tables.behavior
    while True:
        known = len(behavior.states)
        exploration = _sample(request, model)
        if exploration.is_complete or exploration.search.states >= _SAMPLE or len(behavior.states) == known:
            return behavior
        model = resized(model, {})


def _sample(request: Request, model: Model) -> Exploration:
    limited = Request(model, memory=request.memory, deadline=request.deadline, threads=1, max_states=_SAMPLE)
    with deferring_interrupts(limited) as quiet:
        exploration = explore(quiet)
    if exploration.interrupted:
        raise KeyboardInterrupt
    return exploration

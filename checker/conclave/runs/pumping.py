"""Steps that can be repeated forever, and make a queue or a number larger each time.

They are looked for in a run that has ended in an overflow: parts of it are repeated in a model with much room. What
comes of that only guides the search for sizes. No verdict rests on it, except for *unknown*.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from conclave.base.deadline import keep_going
from conclave.language import types
from conclave.language.model import Model, Rule, State
from conclave.language.sizes import INT, NEGATIVE, Overflow, Size, open_sizes, resized, roomy
from conclave.language.steps import Step
from conclave.language.types import Plain, Type
from conclave.runs.increases import Increase, Watcher
from conclave.runs.interpreter import Interpreter
from conclave.runs.trace import Trace

ROUNDS = 100
"""So often steps are repeated before they count as endless."""
_FEW_ROUNDS = 8
"""So often at least, if they use up all the room that there can be."""
_LAST = 48
"""The steps at the end of a run among which a loop is looked for."""
_EFFORT = 6000
"""Steps that are taken in all."""


@dataclass(frozen=True)
class Pump:
    """After the steps ``before``, the steps ``loop`` can be repeated; a part of the state grows.

    size, place: which size that takes, and the part. rule: one of the loop that makes it grow, if possible no delivery.
    increases: where the loop computes with numbers that grow.
    """

    before: tuple[Step, ...]
    loop: tuple[Step, ...]
    size: Size
    place: str
    rule: Rule
    increases: tuple[Increase, ...]


@dataclass
class Pumped:
    """What repeating steps has shown: sizes that are needed at least, and a loop that does not end, if there is one."""

    needed: dict[str, int] = field(default_factory=dict)
    pump: Pump | None = None


def pumped(trace: Trace, overflow: Overflow) -> Pumped:
    """Repeat the parts of a run that make the size grow which has overflowed at its end; the shortest first."""
    model = trace.model
    if not overflow.size.is_in_state:
        return Pumped()
    if not overflow.size.is_open:
        model = resized(model, {overflow.size.name: overflow.needed})
    return _Pumping(roomy(model)).search(trace, overflow.size.name)


class _Pumping:
    def __init__(self, model: Model) -> None:
        self._model, self._interpreter = model, Interpreter(model)
        self._rules = {rule.name: rule for rule in model.rules}
        self._effort = _EFFORT
        self._found = Pumped()

    def search(self, trace: Trace, name: str) -> Pumped:
        steps, states = [one.step for one in trace], list(trace.states)
        if len(states) == len(steps):
            last = self._interpreter.perform(states[-1], steps[-1])
            states += [] if last is None or last.state is None else [last.state]
        first = max(0, len(states) - 1 - _LAST)
        used = {k: self._used(states[k]) for k in range(first, len(states))}
        self._note(states[-1])
        for length in range(1, len(states) - first):
            for start in range(first, len(states) - length):
                end = start + length
                if self._effort > 0 and any(size.name == name for size in _grown(used[start], used[end])):
                    loop = tuple(steps[start:end])
                    if grown := self._repeat(states[end], loop):
                        size = min(grown, key=lambda one: bool(one.keyword))  # a bound on a number may bound all
                        raising = [k for k in range(start, end) if _raises(used[k], used[k + 1], size, grown[size])]
                        rule = min(
                            (self._rules[steps[k].rule] for k in raising or [start]), key=lambda one: bool(one.network)
                        )
                        increases = () if size.keyword else self._increases(states[start], loop)
                        self._found.pump = Pump(tuple(steps[:start]), loop, size, grown[size], rule, increases)
                        return self._found
        return self._found

    def _repeat(self, state: State, loop: Sequence[Step]) -> dict[Size, str]:
        """What grows if the steps can be repeated without end."""
        states = [state]
        try:
            while len(states) <= ROUNDS and (after := self._round(states[-1], loop)) is not None:
                states.append(after)
            is_endless = len(states) > ROUNDS and self._goes_on_far_away(states[-2], states[-1], loop)
        except Overflow:
            is_endless = len(states) > _FEW_ROUNDS
        self._note(states[-1])
        later = states[len(states) // 2 :]
        if not is_endless or self._bounded_part(later[-1]) not in map(self._bounded_part, later[:-1]):
            return {}
        return _grown(self._used(later[0]), self._used(later[-1]))

    def _increases(self, state: State, loop: Sequence[Step]) -> tuple[Increase, ...]:
        watcher = Watcher()
        for _ in range(_FEW_ROUNDS):
            with watcher.round():
                state = self._round(state, loop) or state
        return watcher.increases()

    def _round(self, state: State, loop: Sequence[Step]) -> State | None:
        """The state after the steps, with whatever messages arrive now; None if they are not all enabled."""
        keep_going()
        for step in loop:
            for one in self._like(state, step):
                self._effort -= 1
                outcome = self._interpreter.perform(state, one)
                if outcome is not None and isinstance(outcome.fault, Overflow) and outcome.fault.size.is_open:
                    raise outcome.fault
                if outcome is not None and outcome.state is not None:
                    state = outcome.state
                    break
            else:
                return None
        return state

    def _like(self, state: State, step: Step) -> list[Step]:
        rule = self._rules[step.rule]
        if rule.network is None:
            return [step]
        wanted = [one.value for one in step.arguments]
        found = [(one, [a.value for a in one.arguments]) for one in self._interpreter.steps(state, [rule])]
        found = [(one, values) for one, values in found if (values[:2], values[3:]) == (wanted[:2], wanted[3:])]
        return [one for one, values in sorted(found, key=lambda pair: pair[1] != wanted)]

    def _goes_on_far_away(self, before: State, state: State, loop: Sequence[Step]) -> bool:
        """Whether the steps are still enabled once numbers have grown as they do, beyond a guard like ``x < 1000``."""
        room = open_sizes(self._model).get(Size(INT))
        if room is None:
            return True
        used, now = self._used(before), self._used(state)
        rates = [number - used.get(key, 0) for key, number in now.items() if not key[0].keyword]
        times = room // 2 // max([1, *rates])
        parts = zip(self._model.variables.values(), before, state, strict=True)
        with suppress(Overflow):
            return self._round(tuple(_ahead(of, old, new, times) for of, old, new in parts), loop) is not None
        return True

    def _used(self, state: State) -> dict[tuple[Size, str], int]:
        """How much of an open size each part of a state takes."""
        used: dict[tuple[Size, str], int] = {}
        for (name, of), value in zip(self._model.variables.items(), state, strict=True):
            for size, place, number in _taken(of, value, name):
                used[size, place] = max(number, used.get((size, place), 0))
        return used

    def _note(self, state: State) -> None:
        needed = self._found.needed
        for (size, _), number in self._used(state).items():
            needed[size.name] = max(number, needed.get(size.name, 0))

    def _bounded_part(self, state: State) -> list[Plain]:
        return [_bounded(of, value) for of, value in zip(self._model.variables.values(), state, strict=True)]


def _grown(before: dict[tuple[Size, str], int], after: dict[tuple[Size, str], int]) -> dict[Size, str]:
    """For each size, the first part of the state that takes more of it; variables come before messages."""
    found: dict[Size, str] = {}
    for (size, place), number in sorted(after.items(), key=lambda item: item[0][1].startswith("an element")):
        if number > before.get((size, place), 0):
            found.setdefault(size, place)
    return found


def _raises(before: dict[tuple[Size, str], int], after: dict[tuple[Size, str], int], size: Size, place: str) -> bool:
    """Whether a step makes this collection grow; or any number, since these are copied from one place to another."""
    return after.get((size, place), 0) > before.get((size, place), 0) if size.keyword else size in _grown(before, after)


def _is_open(of: Type) -> bool:
    if isinstance(of, types.FifoType | types.BagType):
        return of.bound is not None and of.bound.is_open
    return isinstance(of, types.IntType) and of.is_open


def _parts(of: Type, value: Plain, place: str = "") -> list[tuple[Type, Plain, str]]:
    """What a value consists of: the type, the value and the place of each part."""
    if isinstance(of, types.OptionalType):
        return [] if value is None else [(of.of, value, place)]
    if isinstance(of, types.RecordType):
        return [(part, one, f"{place}.{name}") for (name, part), one in zip(of.fields, value, strict=True)]
    if isinstance(of, types.MapType):
        return [(of.of, one, f"{place}[{of.domain.show(key)}]") for key, one in zip(of.keys, value, strict=True)]
    if isinstance(of, types.FifoType | types.BagType | types.SetType):
        return [(of.of, one, f"an element of {place}") for one in value]
    return []


def _taken(of: Any, value: Plain, place: str) -> Iterator[tuple[Size, str, int]]:
    if _is_open(of) and isinstance(of, types.IntType):
        yield (Size(NEGATIVE), place, -value) if value < 0 else (Size(INT), place, value + 1)
    elif _is_open(of):
        yield of.bound, place, len(value)
    for part in _parts(of, value, place):
        yield from _taken(*part)


def _bounded(of: Type, value: Plain) -> Plain:
    """A value without its parts of an open size."""
    if _is_open(of) or (isinstance(of, types.SetType) and any(_taken(of, value, ""))):
        return None
    return [_bounded(part, one) for part, one, _ in _parts(of, value)] or value


def _ahead(of: Type, old: Plain, new: Plain, times: int) -> Plain:
    """A value whose open numbers have changed so many times more, each time as from ``old`` to ``new``."""
    if _is_open(of) and isinstance(of, types.IntType):
        return new + times * (new - old)
    before, after = _parts(of, old), _parts(of, new)
    if not after or len(before) != len(after) or isinstance(of, types.SetType):
        return new
    parts = tuple(_ahead(part, x, y, times) for (part, x, _), (_, y, _) in zip(before, after, strict=True))
    return parts[0] if isinstance(of, types.OptionalType) else parts

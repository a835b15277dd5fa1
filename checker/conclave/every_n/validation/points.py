"""States of an instance on which formulas are tried: some that runs come to, and others of the same types."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from itertools import islice
from random import Random
from typing import Any

from conclave.base.deadline import keep_going
from conclave.base.errors import ModelMistake
from conclave.every_n.validation.instances import END, Instance, Memory
from conclave.language import types
from conclave.language.counters import numbers_in
from conclave.language.model import State
from conclave.runs.interpreter import Interpreter

BRANCHES = 6
"""So many successors of a state are kept."""

FIRST = 200
"""The initial states are drawn from so many."""


@dataclass(frozen=True)
class Point:
    """A state, and what was held up to it. is_reached: by a run; others only have values of the same types."""

    state: State
    memory: Memory
    is_reached: bool


def points_of(instance: Instance, most: int) -> list[Point]:
    """At most so many states that runs of an instance reach, and half as many others."""
    random, interpreter = Random(instance.nodes), Interpreter(instance.model)
    initial = list(islice(instance.model.initial_states(), FIRST))
    starts = random.sample(initial, min(len(initial), 1 + most // 5))
    found = dict.fromkeys((state, instance.remembered(state)) for state in starts)
    waiting, taken = list(found), Counter[str]()
    while waiting and len(found) < most:
        keep_going()
        state, memory = waiting.pop(random.randrange(len(waiting)))
        after = [(one.step.rule, one.state) for one in interpreter.outcomes(state) if one.state is not None]
        random.shuffle(after)
        after.sort(key=lambda one: taken[one[0]])  # what few steps have led to counts as much as what many have
        for rule, one in after[:BRANCHES]:
            taken[rule] += 1
            told = one, instance.remembered(one, memory)
            if told not in found and is_covered(instance, one):
                found[told] = None
                waiting.append(told)
    reached = [Point(state, memory, is_reached=True) for state, memory in found]
    others = [_disturbed(instance, one, random) for one in random.choices(reached, k=most // 2)]
    return [*reached, *others]


def is_covered(instance: Instance, state: State) -> bool:
    """Whether endless numbers are so low that formulas know them in an instance."""
    values = zip(instance.model.variables.values(), state, strict=True)
    return all(number < instance.end for of, value in values for _, number in numbers_in(of, value))


def _disturbed(instance: Instance, point: Point, random: Random) -> Point:
    """A state in which some variables that may change have any values."""
    rules, state = instance.rules, list(point.state)
    names = {leaf.variable for leaf in rules.names}
    for k, (name, of) in enumerate(instance.model.variables.items()):
        variable = rules.vocabulary.variables.get(name)
        if variable is None or isinstance(variable, ModelMistake) or name in names:
            continue
        if all(leaf.name in rules.leaves for leaf in variable.leaves) and random.random() < 0.7:
            state[k] = _changed(of, state[k], random)
    return Point(tuple(state), instance.remembered(tuple(state), point.memory), is_reached=False)


def _changed(of: Any, value: Any, random: Random) -> Any:
    """Another value of a type; of a map, for some keys."""
    if isinstance(of, types.MapType) and type(of) is types.MapType:
        return tuple(_changed(of.of, one, random) if random.random() < 0.5 else one for one in value)
    if isinstance(of, types.RecordType):
        return tuple(_changed(part, one, random) for part, one in zip(of.types, value, strict=True))
    if isinstance(of, types.OptionalType):
        return None if random.random() < 0.3 else _changed(of.of, of.of.first if value is None else value, random)
    if isinstance(of, types.CounterType):
        return random.randrange(END - 2)
    if isinstance(of, types.ScalarType):
        return of.at(random.randrange(of.size))
    if isinstance(of, types.SetType):
        return frozenset(one for one in of.of.values() if random.random() < 0.5)
    return value if random.random() < 0.5 else of.first

"""Test states for the formulas: reachable states of an instance, and well-typed mutations of them."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from itertools import islice
from random import Random
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelMistake
from conclave.every_n.validation.instances import COUNTER_VALUES, ConcreteInstance, GhostState
from conclave.language import types
from conclave.language.counters import counter_values
from conclave.language.data_types import UnionType
from conclave.language.model import State
from conclave.runs.interpreter import Interpreter

MAX_SUCCESSORS = 6

INITIAL_POOL = 200
"""Number of initial states from which the starting states are chosen."""


@dataclass(frozen=True)
class SamplePoint:
    """A state with its history variables. Unless ``is_reached``, it is merely well typed."""

    state: State
    memory: GhostState
    is_reached: bool


def sample_points(instance: ConcreteInstance, limit: int) -> list[SamplePoint]:
    """Return at most ``limit`` reachable states, and half as many mutated ones."""
    random, interpreter = Random(instance.nodes), Interpreter(instance.model)
    initial = list(islice(instance.model.initial_states(), INITIAL_POOL))
    starts = random.sample(initial, min(len(initial), 1 + limit // 5))
    seen = dict.fromkeys((state, instance.ghost_state(state)) for state in starts)
    frontier, taken = list(seen), Counter[str]()
    while frontier and len(seen) < limit:
        check_deadlines()
        state, memory = frontier.pop(random.randrange(len(frontier)))
        moves = [(out.step.rule, out.state) for out in interpreter.outcomes(state) if out.state is not None]
        random.shuffle(moves)
        moves.sort(key=lambda e: taken[e[0]])  # prefer rules that were rarely taken
        for rule, target in moves[:MAX_SUCCESSORS]:
            taken[rule] += 1
            pair = target, instance.ghost_state(target, memory)
            if pair not in seen and is_covered(instance, target):
                seen[pair] = None
                frontier.append(pair)
    reached = [SamplePoint(state, memory, is_reached=True) for state, memory in seen]
    mutants = [_mutate_state(instance, point, random) for point in random.choices(reached, k=limit // 2)]
    return [*reached, *mutants]


def is_covered(instance: ConcreteInstance, state: State) -> bool:
    """Return whether all unbounded counters are within the range that the instance gives the formulas."""
    values = zip(instance.model.variables.values(), state, strict=True)
    return all(number < instance.end for typ, value in values for _, number in counter_values(typ, value))


def _mutate_state(instance: ConcreteInstance, point: SamplePoint, random: Random) -> SamplePoint:
    rules, state = instance.rules, list(point.state)
    names = {leaf.variable for leaf in rules.identifiers}
    for k, (name, typ) in enumerate(instance.model.variables.items()):
        variable = rules.vocabulary.variables.get(name)
        if variable is None or isinstance(variable, ModelMistake) or name in names:
            continue
        if all(leaf.name in rules.leaves for leaf in variable.leaves) and random.random() < 0.7:
            state[k] = _mutate_value(typ, state[k], random)
    return SamplePoint(tuple(state), instance.ghost_state(tuple(state), point.memory), is_reached=False)


def _mutate_value(typ: Any, value: Any, random: Random) -> Any:
    if isinstance(typ, types.MapType) and type(typ) is types.MapType:
        return tuple(_mutate_value(typ.element_type, item, random) if random.random() < 0.5 else item for item in value)
    if isinstance(typ, UnionType):
        k = random.randrange(len(typ.variants))
        return typ.inject(k, _mutate_value(typ.variants[k], typ.variants[k].first, random))
    if isinstance(typ, types.RecordType):
        return tuple(_mutate_value(part, item, random) for part, item in zip(typ.types, value, strict=True))
    if isinstance(typ, types.OptionalType):
        inner = typ.element_type
        return None if random.random() < 0.3 else _mutate_value(inner, inner.first if value is None else value, random)
    if isinstance(typ, types.CounterType):
        return random.randrange(COUNTER_VALUES - 2)
    if isinstance(typ, types.ScalarType):
        return typ.at(random.randrange(typ.size))
    if isinstance(typ, types.SetType):
        return frozenset(item for item in typ.element_type.values() if random.random() < 0.5)
    return value if random.random() < 0.5 else typ.first

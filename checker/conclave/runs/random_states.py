"""Initial states drawn at random, without listing all of them."""

from __future__ import annotations

from functools import lru_cache
from itertools import islice
from random import Random

from conclave.language.initial_values import InitialKind, InitialValues
from conclave.language.model import Model, State
from conclave.language.types import MapType, Plain, RecordType, Type

_DRAWS = 1000
"""So often an initial state is drawn, until the model's own conditions allow it."""


def random_initial_state(model: Model, random: Random) -> State:
    """Any of the initial states, each as likely as the others, unless hardly any combination of values is one."""
    for _ in range(_DRAWS):
        state = tuple(_initial_value(values, random) for values in model.initial_values.values())
        if model.may_start(state):
            return state
    return random.choice(_first_initial(model))


@lru_cache(maxsize=1)
def _first_initial(model: Model) -> tuple[State, ...]:
    return tuple(islice(model.initial_states(), _DRAWS))


def _initial_value(values: InitialValues, random: Random) -> Plain:
    if values.kind is InitialKind.LISTED:
        return random.choice(values.listed)
    if values.kind is InitialKind.ANYTHING:
        return _value(values.type, random)
    assert isinstance(values.type, MapType)
    return tuple(random.sample(_values(values.type.of), len(values.type.keys)))


def _value(of: Type, random: Random) -> Plain:
    """Any value of a type; those of maps and records need not be listed for that."""
    if isinstance(of, MapType):
        return tuple(_value(of.of, random) for _ in of.keys)
    if isinstance(of, RecordType):
        return tuple(_value(part, random) for part in of.types)
    return random.choice(_values(of))


@lru_cache
def _values(of: Type) -> tuple[Plain, ...]:
    return tuple(of.values())

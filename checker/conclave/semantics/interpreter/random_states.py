"""Samples initial states at random without enumerating them."""

from functools import lru_cache
from itertools import islice
from random import Random

from conclave.language.data.initial_values import InitialKind, InitialValues
from conclave.language.data.types import MapType, Plain, RecordType, Type
from conclave.language.model import Model, State

_MAX_ATTEMPTS = 1000
"""Number of attempts of rejection sampling against the model's initial conditions."""


def random_initial_state(model: Model, random: Random) -> State:
    """Return a uniformly random initial state; if rejection sampling fails, choose among the first ones."""
    for _ in range(_MAX_ATTEMPTS):
        state = tuple(_random_initial_value(values, random) for values in model.initial_values.values())
        if model.may_start(state):
            return state
    return random.choice(_first_initial_states(model))


@lru_cache(maxsize=1)
def _first_initial_states(model: Model) -> tuple[State, ...]:
    return tuple(islice(model.initial_states(), _MAX_ATTEMPTS))


def _random_initial_value(values: InitialValues, random: Random) -> Plain:
    if values.kind is InitialKind.LISTED:
        return random.choice(values.listed)
    if values.kind is InitialKind.ANYTHING:
        return _random_value(values.type, random)

    # The third kind gives each key a different value.
    assert isinstance(values.type, MapType)
    return tuple(random.sample(_all_values(values.type.element_type), len(values.type.keys)))


def _random_value(typ: Type, random: Random) -> Plain:
    """Return a random value of a type, without enumerating maps and records."""
    if isinstance(typ, MapType):
        return tuple(_random_value(typ.element_type, random) for _ in typ.keys)
    if isinstance(typ, RecordType):
        return tuple(_random_value(part, random) for part in typ.types)
    return random.choice(_all_values(typ))


@lru_cache
def _all_values(typ: Type) -> tuple[Plain, ...]:
    return tuple(typ.values())

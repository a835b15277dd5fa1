"""Random values of a model's types, for the states that validation and guessing sample."""

from functools import partial
from random import Random

from conclave.language.data import types
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import Plain, Type
from conclave.language.model import InitialKind, InitialValues

NONE_PROBABILITY = 0.3
"""The probability that a random value of an optional type is None."""


def random_start(values: InitialValues, random: Random) -> Plain:
    if values.kind is InitialKind.PERMUTATIONS:
        assert isinstance(values.type, types.MapType)
        return tuple(random.sample(list(values.type.element_type.values()), len(values.type.keys)))
    if values.kind is InitialKind.LISTED:
        return random.choice(values.listed)
    return random_value(values.type, random)


def random_value(typ: Type, random: Random, counter_values: int | None = None) -> Plain:
    """Return a random value without enumerating the type. Unbounded counters stay below ``counter_values``."""
    draw = partial(random_value, random=random, counter_values=counter_values)
    if isinstance(typ, UnionType):
        k = random.randrange(len(typ.variants))
        return typ.inject(k, draw(typ.variants[k]))
    if isinstance(typ, types.RecordType):
        return tuple(map(draw, typ.types))
    if isinstance(typ, types.MapType):
        return tuple(draw(typ.element_type) for _ in typ.keys)
    if isinstance(typ, types.OptionalType):
        return None if random.random() < NONE_PROBABILITY else draw(typ.element_type)
    if isinstance(typ, types.SetType):
        return frozenset(item for item in typ.element_type.values() if random.random() < 0.5)
    if isinstance(typ, types.FifoType):
        return tuple(draw(typ.element_type) for _ in range(random.randint(0, typ.capacity)))
    if isinstance(typ, types.BagType):
        return typ.canonical([draw(typ.element_type) for _ in range(random.randint(0, typ.most))])
    if isinstance(typ, types.CounterType) and counter_values is not None:
        return random.randrange(counter_values)
    return typ.at(random.randrange(typ.size))

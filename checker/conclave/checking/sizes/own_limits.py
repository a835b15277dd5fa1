"""Tests whether a model limits a growing number or queue by itself, as with a guard or a remainder.

The test is by experiment, so it does not matter how the limit is written: steps that enlarge the part in reachable
states are taken again with the part at an extreme.
"""

from collections.abc import Iterator, Sequence
from functools import partial
from typing import Any

from conclave.language.data.data_types import UnionType
from conclave.language.data.types import FifoType, IntType, MapType, OptionalType, RecordType, Type
from conclave.language.model import Model, State
from conclave.semantics.interpreter.interpreter import Interpreter

_MAX_STATES = 24
_HUGE_NUMBER = 10**9
_HUGE_LENGTH = 2000
"""A limit above these is missed, and the advice then suggests a bound that the model does not need."""


def is_limited(model: Model, part: str, is_falling: bool, states: Sequence[State]) -> bool:
    """Return whether steps enlarge ``part`` in some of ``states``, and none does once the part is at an extreme.

    part: a variable and its fields, without keys: ``peer.term``.
    """
    name, *fields = part.split(".")
    if name not in model.variables or name in model.networks:
        return False

    index = [*model.variables].index(name)
    value_type = model.variables[name]
    sign = -1 if is_falling else 1
    interpreter = Interpreter(model)

    def is_enlarged(state: State) -> bool:
        extents = partial(_extents, value_type, fields=fields)
        for outcome in interpreter.outcomes(state):
            if outcome.state is None:  # the part has outgrown its type
                return True

            pairs = zip(extents(state[index]), extents(outcome.state[index]), strict=False)
            if any(sign * after > sign * before for before, after in pairs):
                return True

        return False

    def at_extreme(state: State) -> State:
        return (*state[:index], _extreme(value_type, state[index], fields, is_falling), *state[index + 1 :])

    growing = [state for state in states[:_MAX_STATES] if is_enlarged(state)]
    return bool(growing) and not any(is_enlarged(at_extreme(state)) for state in growing)


def _extents(value_type: Type, value: Any, fields: Sequence[str]) -> Iterator[int]:
    """Yield the number or the length at ``fields``, for all keys."""
    if value is None:
        yield 0
    elif isinstance(value_type, IntType):
        yield value
    elif isinstance(value_type, FifoType):
        yield len(value)
    elif isinstance(value_type, OptionalType):
        yield from _extents(value_type.element_type, value, fields)
    elif type(value_type) is MapType:
        for entry in value:
            yield from _extents(value_type.element_type, entry, fields)
    elif isinstance(value_type, RecordType) and not isinstance(value_type, UnionType):
        for (field, field_type), entry in zip(value_type.fields, value, strict=True):
            if [field] == fields[:1]:
                yield from _extents(field_type, entry, fields[1:])


def _extreme(value_type: Type, value: Any, fields: Sequence[str], is_falling: bool) -> Any:
    """Return ``value`` with the largest number or a very long queue at ``fields``, for all keys."""
    if value is None:
        return None

    if isinstance(value_type, IntType) and value_type.is_open:
        return -_HUGE_NUMBER if is_falling else _HUGE_NUMBER
    if isinstance(value_type, IntType):
        return value_type.least if is_falling else value_type.most
    if isinstance(value_type, FifoType):
        return (*value, *[value_type.element_type.first] * _HUGE_LENGTH)

    if isinstance(value_type, OptionalType):
        return _extreme(value_type.element_type, value, fields, is_falling)
    if type(value_type) is MapType:
        return tuple(_extreme(value_type.element_type, entry, fields, is_falling) for entry in value)
    if isinstance(value_type, RecordType) and not isinstance(value_type, UnionType):
        entries = []
        for (field, field_type), entry in zip(value_type.fields, value, strict=True):
            if [field] == fields[:1]:
                entry = _extreme(field_type, entry, fields[1:], is_falling)
            entries.append(entry)
        return tuple(entries)

    return value

"""Splits a state of a lifted model into its unbounded numbers and the rest, its *shape*."""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

from conclave.language.data import types
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.lifted_bounds import Ceiling, is_lifted
from conclave.language.data.types import ORIGIN, Plain, Type
from conclave.language.model import Model, State
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import START_OF_RUN, has_instants


def shape_of(model: Model, state: State) -> State:
    return _map_state(model, state, lambda _: 0)


def outline_of(model: Model, state: State) -> State:
    """Return the shape without the *histories*: logs, and sets or maps with an entry for each term."""
    parts = zip(model.variables.items(), shape_of(model, state), strict=True)
    return tuple(None if name not in model.networks and _is_history(typ) else value for (name, typ), value in parts)


def _is_history(typ: Type) -> bool:
    if isinstance(typ, types.MapType):
        return _has_numbers(typ.domain) or _is_history(typ.element_type)
    if isinstance(typ, types.SetType):
        return _has_numbers(typ.element_type)
    return isinstance(typ, types.FifoType | types.BagType) and typ.bound is not None and typ.bound.is_open


def numbers_of(model: Model, state: State) -> list[Any]:
    numbers: list[Any] = []
    _map_state(model, state, numbers.append)
    return numbers


def numbers_in(typ: Type, value: Plain) -> list[Any]:
    numbers: list[Any] = []
    map_numbers(typ, value, numbers.append)
    return numbers


def with_numbers(model: Model, state: State, numbers: Sequence[Any]) -> State:
    remaining = iter(numbers)
    return _map_state(model, state, lambda _: next(remaining))


def growth_between(model: Model, before: State, after: State) -> list[int]:
    """Return the increase of each number between two states of one shape."""
    return [new - old for old, new in zip(numbers_of(model, before), numbers_of(model, after), strict=True)]


def growing_variables(model: Model, before: State, after: State) -> Iterator[tuple[str, int]]:
    """Yield each variable that differs between two states of one shape, with its largest change."""
    for (name, typ), old, new in zip(model.variables.items(), before, after, strict=True):
        if old != new:
            pairs = zip(numbers_in(typ, old), numbers_in(typ, new), strict=True)
            yield name, max((y - x for x, y in pairs), key=abs)


def closes_loop(model: Model, entry: State, last: State) -> bool:
    """Return whether a run is back at ``entry``. In a lifted model, numbers and histories may have grown.

    Instants may differ, too: ``endless_time.py`` decides whether such a loop repeats.
    """
    if has_instants(model):
        from conclave.language.instants import without_instants

        entry = without_instants(model, entry)
        last = without_instants(model, last)
    return entry == last or (is_lifted(model) and outline_of(model, entry) == outline_of(model, last))


def loop_key(model: Model, state: State) -> State:
    """Return what is likely to recur in a loop. Instants count from the present, and all old ones are alike."""
    if not has_instants(model):
        return state
    from conclave.language.instants import map_state, relative_state

    long_ago = ORIGIN - timing_of(model).waits[START_OF_RUN] - 1
    blurred = map_state(model, relative_state(model, state), lambda instant: max(instant, long_ago))
    return tuple(value for name, value in zip(model.variables, blurred, strict=True) if name != START_OF_RUN)


def _map_state(model: Model, state: State, function: Callable[[Any], Any]) -> State:
    return tuple(map_numbers(typ, value, function) for typ, value in zip(model.variables.values(), state, strict=True))


def map_numbers(typ: Any, value: Plain, function: Callable[[Any], Any]) -> Plain:
    if value is None or not _has_numbers(typ):
        return value
    if isinstance(typ, types.ScalarType):
        return function(value)
    if isinstance(typ, types.OptionalType):
        return map_numbers(typ.element_type, value, function)
    if isinstance(typ, types.RecordType):
        return tuple([map_numbers(part, item, function) for part, item in zip(typ.types, value, strict=True)])
    return tuple([map_numbers(typ.element_type, item, function) for item in value])


def _has_numbers(typ: Type) -> bool:
    known: bool | None = vars(typ).get("_has_numbers")  # cached in the type, as types hash slowly
    if known is None:
        known = vars(typ)["_has_numbers"] = _finds_numbers(typ)
    return known


def _finds_numbers(typ: Any) -> bool:
    if isinstance(typ, types.IntType):
        return isinstance(typ.most, Ceiling) or typ.is_extended
    if isinstance(typ, types.CounterType):
        return True
    if isinstance(typ, types.ScalarType | types.SetType | SentSetType):
        return False
    return any(map(_has_numbers, typ.types if isinstance(typ, types.RecordType) else [typ.element_type]))

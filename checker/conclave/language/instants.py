"""The clocks of a model with an ``Instant``, and the instants in its states.

All are absolute integers. The clocks are hidden variables, which begin at ``ORIGIN``, and a tick changes nothing else.
Such a model has infinitely many states, so only zones search it: they keep each instant relative to the present.
"""

import re
from collections.abc import Callable, Iterator
from typing import Any

from conclave.base.errors import IdleParameter, ModelMistake, Position, UsageError
from conclave.language.data.domains import Bool, Map
from conclave.language.data.initial_values import InitialValues
from conclave.language.data.types import (
    INSTANT,
    ORIGIN,
    InstantType,
    IntType,
    MapType,
    OptionalType,
    Plain,
    RecordType,
    Type,
    holds_instants,
)
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.clock import HiddenVariable
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import START_OF_RUN, count_down
from conclave.language.truncation import advance_boundary, bind_truncation

WALL_CLOCK = "_wall_clock"
"""Real time, from which the wall clocks differ by their offsets."""
NODE_CLOCKS = "_node_clocks"
PARTY_CLOCKS = "_party_clocks"
"""The monotonic clock of each process."""

_State = tuple[Plain, ...]


def is_reading(instant: int) -> bool:
    """Return whether an instant derives from a clock, and not from the number 0."""
    return instant > ORIGIN // 2


def instant_variables(model: Any) -> dict[str, HiddenVariable]:
    """Return the hidden variables. Raise ``UsageError`` if the model cannot have them."""
    cls = type(model)
    if not hasattr(cls, "__advance_clocks__"):
        raise UsageError(f"{cls.__name__} has an Instant, but no clocks: derive it from Election or Clocks")
    if not timing_of(model).has_durations:
        raise UsageError(f"an Instant needs durations: give {EARLY_TIMEOUTS}=unlimited in place of any")
    if model.parameters.get("drift"):
        raise IdleParameter("drift= does not work with an Instant: give the drift as a rate, as in drift_rate=1%")

    single = HiddenVariable(INSTANT, Bool, ORIGIN)
    variables = {START_OF_RUN: single, WALL_CLOCK: single, **bind_truncation(model)}
    variables[NODE_CLOCKS] = HiddenVariable(MapType(model.Node, INSTANT), Map(cls.Node, Bool), (ORIGIN,) * model.n)
    if (parties := model.party_type) is not None:
        variables[PARTY_CLOCKS] = HiddenVariable(MapType(parties, INSTANT), Map(Bool, Bool), (ORIGIN,) * parties.size)
    return variables


def check_initial_instants(name: str, values: InitialValues, position: Position | None) -> None:
    """Raise ``ModelMistake`` unless each ``Instant`` of a variable begins as 0 or a reading, and nothing else does."""
    zeros = dict(instant_leaves(values.type))
    remedy = "write START, START + 5000, or 0 for long ago; Among([...]) lists several"
    if zeros and values.count >= INSTANT.size:
        raise ModelMistake(f"{name} cannot begin at every instant", remedy, position)
    element = values.type
    while isinstance(element, MapType | OptionalType):
        element = element.element_type
    for value in values.listed:
        for k, leaf in enumerate(values.type.split(value)):
            if k in zeros and leaf not in (0, zeros[k]) and not is_reading(leaf):
                raise ModelMistake(f"{name} begins with a duration in an Instant", remedy, position)
            if type(element) is IntType and is_reading(leaf):
                raise ModelMistake(f"{name} begins with an instant as a plain number", "declare an Instant", position)


def with_readable_instants(text: str) -> str:
    """Write each reading in a text that Python has formatted as ``START + 1500``. No other number has their size.

    The text does not tell an instant from a duration, so a bare 1500 would make ``now - 0`` look short.
    """

    def since_start(number: re.Match[str]) -> str:
        time = int(number[0]) - ORIGIN
        return f"START {'+' if time > 0 else '-'} {abs(time)}" if time else "START"

    return re.sub(r"\b1[01]\d{11}\b", since_start, text)


def clock_variables(model: Any) -> list[str]:
    """Return the variables that advance as time passes."""
    return [name for name in (WALL_CLOCK, NODE_CLOCKS, PARTY_CLOCKS) if name in timing_of(model).variables]


def advance_clocks(model: Any, ticks: int) -> None:
    """Advance all clocks of the current state."""
    state = model._state
    for name in clock_variables(model):
        state[name] = map_instants(model.variables[name], state[name], lambda reading: reading + ticks)
    advance_boundary(model)


def tick(self: Any) -> None:
    """Time passes on all clocks."""
    count_down(self)
    self.__advance_clocks__()
    advance_boundary(self)


def elapsed(model: Any, state: _State) -> int:
    """Return the real time since the start of the run."""
    return int(state[[*model.variables].index(WALL_CLOCK)]) - ORIGIN


def map_instants(typ: Any, value: Plain, function: Callable[[Any], Any]) -> Plain:
    """Return a value with a function applied to each of its instants."""
    if value is None or not holds_instants(typ):
        return value
    if isinstance(typ, InstantType):
        return function(value)
    if isinstance(typ, OptionalType):
        return map_instants(typ.element_type, value, function)
    if isinstance(typ, RecordType):
        return tuple(map_instants(part, item, function) for part, item in zip(typ.types, value, strict=True))
    return tuple(map_instants(typ.element_type, item, function) for item in value)


def map_state(model: Any, state: _State, function: Callable[[Any], Any]) -> _State:
    """Return a state with a function applied to each of its instants and clocks."""
    return tuple(map_instants(typ, value, function) for typ, value in zip(model.variables.values(), state, strict=True))


def instants_of(model: Any, state: _State) -> list[int]:
    """Return the instants and clocks of a state, in the order of ``map_state``."""
    instants: list[int] = []
    map_state(model, state, instants.append)
    return instants


def without_instants(model: Any, state: _State) -> _State:
    """Return a state with 0 for each instant and clock."""
    return map_state(model, state, lambda _: 0)


def relative_state(model: Any, state: _State) -> _State:
    """Shift all readings of a state, so that the present is ``ORIGIN``."""
    shift = elapsed(model, state)
    return map_state(model, state, lambda instant: instant - shift if is_reading(instant) else instant)


def instant_leaves(typ: Type, first: int = 0) -> Iterator[tuple[int, int]]:
    """Yield each leaf that is one instant, with the number by which it encodes the instant 0."""
    if not holds_instants(typ):
        return
    if typ.is_scalar:
        yield first, typ.split(0)[0]
    elif isinstance(typ, OptionalType):
        yield from instant_leaves(typ.element_type, first + 1)
    elif isinstance(typ, RecordType):
        for part, start in zip(typ.types, typ.starts, strict=False):
            yield from instant_leaves(part, first + start)
    elif isinstance(typ, MapType):
        for start in range(0, typ.width, typ.element_type.width):
            yield from instant_leaves(typ.element_type, first + start)

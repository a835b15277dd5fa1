"""The variables of a model as reports show them. Of the clock, that is only how long each timer has waited."""

from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from conclave.language.data.types import IntType, MapType, Plain, Type
from conclave.language.faults.partial_sends import last_sent_variables
from conclave.language.model import Model
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_drifting_timers


class ShownVariable(NamedTuple):
    """``number`` is the variable's place in a state. ``label`` and ``type`` are those for the reader."""

    number: int
    name: str
    label: str
    type: Type


@dataclass(frozen=True)
class _Time(IntType):
    """A number of ticks, which is shown in the author's unit."""

    resolution: int

    def show(self, value: Plain) -> str:
        return str(value * self.resolution)


def shown_variables(model: Model) -> Iterator[ShownVariable]:
    clock = timing_of(model)
    timeouts = {timeout.waited: timeout for timeout in clock.timeouts.values() if not timeout.rule.ends_suspend}
    hidden = hidden_names(model)
    for number, (name, typ) in enumerate(model.variables.items()):
        if name not in hidden:
            yield ShownVariable(number, name, name, typ)
        elif name in timeouts and timeouts[name].has_deadline:
            yield ShownVariable(number, name, f"waited for {timeouts[name].rule.name}", _as_time(typ, clock.resolution))


def hidden_names(model: Model) -> frozenset[str]:
    hidden = frozenset(timing_of(model).variables).union(last_sent_variables(model))
    if suspends_of(model):
        from conclave.language.faults.suspends import SUSPEND_VARIABLES

        hidden = hidden.union(model.variables.keys() & SUSPEND_VARIABLES)
    if not has_drifting_timers(model):
        return hidden
    from conclave.language.timeouts.timer_clocks import remainder_variables

    return hidden.union(name for name, _, _ in remainder_variables(model))


def _as_time(typ: Type, resolution: int) -> Type:
    if isinstance(typ, MapType):
        return MapType(typ.domain, _as_time(typ.element_type, resolution))
    return _Time(0, typ.size - 1, resolution)

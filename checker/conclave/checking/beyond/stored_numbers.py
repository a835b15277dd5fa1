"""The numbers that an algorithm stores in its variables. ``widening.py`` puts its ceilings on some of them."""

from collections.abc import Iterator
from typing import NamedTuple

from conclave.checking.knowledge.owners import holds_nodes
from conclave.language.data.counters import counters_in
from conclave.language.data.lifted_bounds import slot_name
from conclave.language.data.types import BoolType, IntType, MapType, OptionalType, RecordType, Type
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model
from conclave.language.timers import bound_timers


class StoredNumber(NamedTuple):
    """A leaf of a variable. ``slot`` is the name of its field, or else that of the variable."""

    variable: str
    leaf: int
    slot: str
    type: IntType


def stored_numbers(model: Model) -> Iterator[StoredNumber]:
    """Leave out counters, timers, names of nodes, messages, and the variables of the faults."""
    for name in model.declared_variables:
        if _is_own(model, name):
            for leaf, (slot, typ) in enumerate(_leaves(name, model.variables[name])):
                if isinstance(typ, IntType) and not counters_in(typ):
                    yield StoredNumber(name, leaf, slot, typ)


def _is_own(model: Model, variable: str) -> bool:
    position = model.declared_variables[variable].position
    is_of_faults = position is not None and is_environment_file(position.file)
    is_stored = variable in model.variables and variable not in model.networks
    is_timer = any(timer.variable == variable for timer in bound_timers(model))
    return is_stored and not is_timer and not is_of_faults and not holds_nodes(model, variable)


def _leaves(slot: str, typ: Type) -> list[tuple[str, Type]]:
    if isinstance(typ, RecordType):
        return [leaf for name, field in typ.fields for leaf in _leaves(slot_name(slot, name), field)]
    if isinstance(typ, MapType):
        return _leaves(slot, typ.element_type) * len(typ.keys)
    if isinstance(typ, OptionalType) and not typ.is_scalar:  # the leaf of a scalar one is an index, and not its number
        return [(slot, BoolType()), *_leaves(slot, typ.element_type)]
    return [(slot, typ)] * typ.width

"""Builds the lifted copy of a model, and tells which bound a run of that copy passes."""

from collections.abc import Container, Mapping
from contextlib import suppress
from dataclasses import replace
from itertools import product

from conclave.base.errors import ConclaveError
from conclave.language.classes.bytecode import functions_of
from conclave.language.classes.referenced_names import is_users, names_in, names_in_user_code
from conclave.language.data.domains import Map, Set
from conclave.language.data.lifted_bounds import UNBOUNDED, range_size_name
from conclave.language.data.loop_sizes import with_whole_loops
from conclave.language.data.sizes import (
    Overflow,
    all_declarations,
    nested_declarations,
    open_sizes,
)
from conclave.language.data.types import BagType, FifoType, IntType, MapType, OptionalType, OutOfRange, RecordType, Type
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.model import Model

_NUMBER_BITS = (16, 12, 10, 8, 6, 4, 3)
"""Widths of numbers that are tried in turn, since several may have to fit into one message."""
_EXTRA_CAPACITY = 32
_USUAL_CAPACITY = 16
"""Smaller ones count as this. Walks that began before the search has found the sizes then need not be repeated."""
_USUAL_INT = 256
"""Likewise for an ``int``, if that takes no further bit."""
_EXTRA_VALUES = 32
"""What a range gains if the model enumerates it."""


def lift(model: Model, ranges: Mapping[str, int]) -> Model | None:
    """Return a copy without bounds, in which ``ranges`` are extended; None if its types would be too large."""
    sizes = product((_EXTRA_CAPACITY, 4, 0), _NUMBER_BITS)
    copies = (lift_by(model, ranges, room=1 << bits, extra_capacity=extra) for extra, bits in sizes)
    return next((copy for copy in copies if copy is not None), None)


def lift_by(model: Model, ranges: Mapping[str, int], room: int, extra_capacity: int) -> Model | None:
    """Like ``lift``, with ``room`` more values for each number."""
    sizes = open_sizes(model)
    least = _USUAL_CAPACITY if extra_capacity == _EXTRA_CAPACITY else 0
    capacities = {size.name: max(value, least) + extra_capacity for size, value in sizes.items() if size.keyword}
    least_int = _USUAL_INT if room > 2 * _USUAL_INT else 0
    ints = {size.name: max(value, least_int) + room for size, value in sizes.items() if size.is_int}
    with suppress(ConclaveError):
        variant = replace(variant_of(model), lifted_room=room)
        return copy_model(with_whole_loops(model), sizes={**capacities, **ints, **ranges}, variant=variant)
    return None


def extensible_ranges(lifted: Model) -> dict[str, int]:
    """Return the ranges that may be extended if a number leaves them, each with the size that does so.

    The nodes and the choices of a rule are part of the algorithm, so their ranges stay.
    """
    cls = type(lifted)
    declarations = [declaration for _, declaration in all_declarations(cls)]
    keys = [d.domain if isinstance(d, Map) else d.of for d in declarations if isinstance(d, Map | Set)]
    shipped = functions_of(base for base in cls.__mro__[:-1] if not is_users(base))
    names = names_in_user_code(cls).union(*(names_in(function.__code__) for function in shipped))
    enumerated = {id(part) for key in keys for _, part in nested_declarations(key)}
    choices = {getattr(parameter.type, "size_name", "") for rule in lifted.rules for parameter in rule.parameters}
    chosen_parts = {name for rule in lifted.rules for one in rule.parameters for name in _range_names(one.type)}

    ranges = {}
    for declaration in declarations:
        name = range_size_name(lifted, declaration)
        is_given = declaration.position is not None and is_environment_file(declaration.position.file)
        if not is_given and declaration.name != "Node" and name not in choices:
            is_enumerated = id(declaration) in enumerated or declaration.name in names or name in chosen_parts
            ranges[name] = _EXTRA_VALUES if is_enumerated else UNBOUNDED
    return ranges


def _range_names(typ: Type) -> set[str]:
    """Return the names of the sizes of all ranges in a type."""
    if isinstance(typ, RecordType):
        return {name for part in typ.types for name in _range_names(part)}
    if isinstance(typ, OptionalType | MapType | BagType | FifoType):
        return _range_names(typ.element_type)
    return {typ.size_name} if isinstance(typ, IntType) else set()


def extensible_capacities(lifted: Model) -> dict[str, int]:
    """Return larger values for the declared capacities, except those that limit how often a link duplicates."""
    capacities = {}
    for name, declared in lifted.variables.items():
        typ = declared
        while isinstance(typ, MapType):
            typ = typ.element_type
        if name in lifted.networks and lifted.networks[name].duplicates:
            continue
        if isinstance(typ, FifoType | BagType) and typ.bound is not None and not typ.bound.is_open:
            capacities[typ.bound.name] = (typ.capacity if isinstance(typ, FifoType) else typ.most) + _EXTRA_CAPACITY
    return capacities


class TypeTooSmall(Exception):
    """A range or a capacity that can be extended is too small. The argument is the name of its size."""


def check_room(error: object, extensible: Container[str]) -> None:
    """Raise ``TypeTooSmall`` if a step has failed at the end of a type that may be extended."""
    if isinstance(error, OutOfRange) and error.number > error.type.most and error.type.size_name in extensible:
        raise TypeTooSmall(error.type.size_name)
    if isinstance(error, Overflow) and error.size.name in extensible:
        raise TypeTooSmall(error.size.name)

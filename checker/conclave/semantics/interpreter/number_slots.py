"""The places in a state that hold numbers, whether in a variable, a record or a message."""

from collections.abc import Callable, Iterator, Mapping
from itertools import chain, groupby
from typing import Any, NamedTuple

from conclave.language.data.lifted_bounds import slot_name
from conclave.language.data.types import (
    BagType,
    FifoType,
    IntType,
    MapType,
    OptionalType,
    Plain,
    RecordType,
    SetType,
    Type,
)
from conclave.language.model import Model, State
from conclave.language.timeouts.timing import timing_of


class Slot(NamedTuple):
    """A leaf of a variable, and in a queue or a bag the leaf of each element. No size of a number changes it.

    name: what the author calls it: a variable, or a field.
    """

    variable: str
    leaf: int
    field: int | None
    name: str


class Encoding(NamedTuple):
    """A slot holds its number plus ``offset``. In an element, it takes ``bits`` bits from ``shift`` on."""

    type: IntType
    offset: int
    shift: int = 0
    bits: int = 0

    def read(self, element: int) -> int:
        return (element >> self.shift & (1 << self.bits) - 1) - self.offset


def number_slots(model: Model) -> Mapping[Slot, Encoding]:
    """Leave out the numbers in a collection that is itself an element."""
    if "__number_slots__" not in vars(model):
        slots = (slot for name, typ in model.variables.items() for slot in _slots_of(name, typ))
        vars(model)["__number_slots__"] = dict(slots)
    known: dict[Slot, Encoding] = vars(model)["__number_slots__"]
    return known


def _slots_of(variable: str, declared: Type) -> Iterator[tuple[Slot, Encoding]]:
    for leaf, (name, typ) in enumerate(_leaves(variable, declared)):
        if encoding := _encoding(typ):
            yield Slot(variable, leaf, None, name), encoding
        elif isinstance(typ, FifoType | BagType) and not typ.element_type.holds_queue:
            shift = 0
            parts = zip(_leaves(name, typ.element_type), typ.element_type.scalar_leaves, strict=True)
            for field, ((field_name, part), scalar) in enumerate(parts):
                if encoding := _encoding(part):
                    packed = Encoding(encoding.type, encoding.offset - scalar.low, shift, scalar.bits)
                    yield Slot(variable, leaf, field, field_name), packed
                shift += scalar.bits


def _encoding(typ: Type) -> Encoding | None:
    """None reads as the number below the lowest."""
    if isinstance(typ, OptionalType) and isinstance(typ.element_type, IntType):
        return Encoding(typ.element_type, 1 - typ.element_type.least)
    return Encoding(typ, 0) if isinstance(typ, IntType) else None


def _leaves(name: str, typ: Type) -> list[tuple[str, Type]]:
    if isinstance(typ, RecordType):
        return [leaf for field, part in typ.fields for leaf in _leaves(slot_name(name, field), part)]
    if isinstance(typ, MapType):
        return _leaves(name, typ.element_type) * len(typ.keys)
    if isinstance(typ, OptionalType) and not typ.is_scalar:
        return [(name, typ), *_leaves(name, typ.element_type)]
    return [(name, typ)] * typ.width


def matching_slots(slots: frozenset[Slot], source: Model, target: Model) -> frozenset[Slot]:
    """Return the slots of ``target`` for those of ``source``. A control copy has one queue for the bags of a link."""
    if all(links.overtakes == target.networks[name].overtakes for name, links in source.networks.items()):
        return slots
    wanted = {place for slot, place in _places_in_queues(source) if slot in slots}
    return frozenset(slot for slot, place in _places_in_queues(target) if place in wanted)


def _places_in_queues(model: Model) -> Iterator[tuple[Slot, tuple[str, int, int | None]]]:
    """Yield each slot with the variable, the leaf and the field that it would have if all links were queues."""
    queues: dict[str, tuple[str, int]] = {}
    for name, timed in timing_of(model).links.items():
        links = model.networks[name]
        if isinstance(links.link, BagType):
            queues |= dict.fromkeys((name, *timed.older), (name, links.capacity))
            queues[links.last_sent] = links.last_sent, links.capacity
    for slot in number_slots(model):
        variable, width = queues.get(slot.variable, (slot.variable, 1))
        yield slot, (variable, slot.leaf // width, slot.field)


def slots_with_bounds(model: Model, bounds: Mapping[str, int]) -> dict[Slot, int]:
    """Assign chosen bounds to slots. A field of a message is taken for a copy of its namesake variable."""
    named = [slot for slot, encoding in number_slots(model).items() if slot.name in bounds and encoding.type.is_open]
    stored = {slot.name for slot in named if slot.field is None}
    return {slot: bounds[slot.name] for slot in named if slot.field is None or slot.name not in stored}


def reaches_bound(model: Model, state: State, bounds: Mapping[str, int]) -> bool:
    """Return whether a number of the state is at its chosen bound, or beyond it."""
    if not bounds:
        return False
    ends = slots_with_bounds(model, bounds)
    values = slot_values(model, state)
    numbers = ((slot, value) for slot, value in values if value >= number_slots(model)[slot].type.least)
    return any(value / ends[slot] >= 1 for slot, value in numbers if slot in ends)


def map_slots(model: Model, state: State, change: Callable[[Slot, int], int]) -> State:
    """Apply a function to each ``int``. It must keep their order, by which a bag is sorted."""
    values = dict(zip(model.variables, state, strict=True))
    for name, slots, empty in _variables_with_ints(model):
        if values[name] == empty:  # an unordered network has a variable for each tick of the latency
            continue
        before = list(model.variables[name].split(values[name]))
        leaves = before.copy()
        for slot, encoding in slots:
            leaves[slot.leaf] = _changed(leaves[slot.leaf], slot, encoding, change)
        if leaves != before:
            values[name] = model.variables[name].join(leaves)
    return tuple(values.values())


class _IntVariable(NamedTuple):
    """``empty`` is the value without any number, if all slots are in collections."""

    name: str
    slots: list[tuple[Slot, Encoding]]
    empty: object


def _variables_with_ints(model: Model) -> list[_IntVariable]:
    if "__int_variables__" not in vars(model):
        ints = ((slot, encoding) for slot, encoding in number_slots(model).items() if encoding.type.is_open)
        variables = []
        for name, group in groupby(ints, lambda pair: pair[0].variable):
            slots = list(group)
            can_be_empty = all(slot.field is not None for slot, _ in slots)
            variables.append(_IntVariable(name, slots, model.variables[name].first if can_be_empty else object()))
        vars(model)["__int_variables__"] = variables
    known: list[_IntVariable] = vars(model)["__int_variables__"]
    return known


def _changed(leaf: Any, slot: Slot, encoding: Encoding, change: Callable[[Slot, int], int]) -> Any:
    def element(packed: int) -> int:
        number = encoding.read(packed)
        return packed + (change(slot, number) - number << encoding.shift)

    if slot.field is None:
        return change(slot, leaf - encoding.offset) + encoding.offset
    if isinstance(leaf, tuple):
        return tuple(map(element, leaf))
    return element(leaf - 1) + 1 if leaf else 0  # a place of a bag


def ints_in(typ: Type, value: Plain) -> Iterator[int]:
    """Yield each ``int`` in a value, also those without a slot, as in a set or in the list of a message."""
    if isinstance(typ, IntType) and typ.is_open:
        yield value
    elif isinstance(typ, RecordType):
        yield from chain.from_iterable(map(ints_in, typ.types, value))
    elif isinstance(typ, OptionalType) and value is not None:
        yield from ints_in(typ.element_type, value)
    elif isinstance(typ, MapType | SetType | BagType | FifoType):
        yield from (number for part in value for number in ints_in(typ.element_type, part))


def slot_values(model: Model, state: State) -> list[tuple[Slot, int]]:
    found = []

    def note(slot: Slot, number: int) -> int:
        found.append((slot, number))
        return number

    map_slots(model, state, note)
    return found

"""Guesses signals: truth values of a state that may be unable to rise. ``ranking.py`` proves which are.

They are values, thresholds and bits of variables, guards, and lower bounds on the number of messages of a kind.
No signal reads a counter, so a shift of the counters changes none. And none says that a queue has room: else its
capacity would end a loop that fills it.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from conclave.engines.smt.bit_blasting import Bits, SystemCircuit
from conclave.engines.smt.certificate import step_names
from conclave.engines.smt.circuit import FALSE, TRUE, Circuit, Literal
from conclave.engines.smt.lemmas.queries import conjuncts
from conclave.language.data import types
from conclave.language.data.counters import counters_in
from conclave.language.data.types import Type

MAX_VALUE_BITS = 3
"""A wider variable has only its bits as signals. From the highest down, they also order its values."""
MAX_KIND_BITS = 5
"""Limit on the bits of a message that make up its kind."""

Signals = Iterator[tuple[str, Literal]]


class _Part(NamedTuple):
    """A scalar, queue or bag in a value: its type, its keys in maps by position, and its number of leaves."""

    type: Type
    keys: tuple[int, ...]
    leaves: int


def guess_signals(system: SystemCircuit) -> dict[str, Literal]:
    """Return the signals by name. The names are those of certificates."""
    return dict(_Guesser(system).signals())


class _Guesser:
    def __init__(self, system: SystemCircuit) -> None:
        self._system = system
        self._circuit = system.circuit
        self._compiled = system.encoding.system
        self._counting: list[Literal] = []
        """The bits of the state that depend on counters."""

    def signals(self) -> Signals:
        for variable, (value_type, cells) in self._compiled.places.items():
            start = 0
            for part in _parts(value_type):
                yield from self._of_part(variable, part, cells[start : start + part.leaves])
                start += part.leaves
        yield from self._of_guards()

    def _of_part(self, variable: str, part: _Part, cells: Sequence[int]) -> Signals:
        if not cells:
            return

        name = self._compiled.cells[cells[0]].name
        leaves = [self._system.cell_bits(cell) for cell in cells]
        if isinstance(part.type, types.FifoType | types.BagType):
            element = part.type.element_type
            is_down = self._is_down(part.keys[0]) if variable in self._compiled.model.networks and part.keys else FALSE
            yield from self._of_messages(name, element, self._slots(part.type, leaves), is_down)
        elif counters_in(part.type):
            self._counting += [bit for bits in leaves for bit in bits]
        else:
            for cell, bits in zip(cells, leaves, strict=True):
                yield from self._of_number(self._compiled.cells[cell].name, bits)

    def _of_number(self, name: str, bits: Bits) -> Signals:
        for k, bit in enumerate(bits):
            yield from _both(f"bit {k} of {name}", bit)
        if len(bits) > MAX_VALUE_BITS:
            return

        at_most = FALSE
        for value in range(1 << len(bits)):
            is_equal = _equals(self._circuit, bits, value)
            at_most = self._circuit.or_(at_most, is_equal)
            yield from _both(f"{name} is {value}", is_equal)
            yield from _both(f"{name} is at most {value}", at_most)

    def _slots(self, container: types.FifoType | types.BagType, leaves: Sequence[Bits]) -> list[tuple[Literal, Bits]]:
        """Return the condition that each slot is used, and the packed element in it."""
        element = container.element_type
        width = element.bits
        if isinstance(container, types.BagType):  # a slot holds the element plus 1
            if counters_in(element):
                self._counting += [bit for bits in leaves for bit in bits]
            return [(self._circuit.any_of(bits), _decrement(self._circuit, bits)) for bits in leaves if bits]

        used = leaves[0][: container.capacity]
        items = leaves[0][container.capacity :]
        slots = [(is_used, items[k * width : (k + 1) * width]) for k, is_used in enumerate(used)]
        for field, span in _fields(element):
            if counters_in(field):
                self._counting += [item[k] for _, item in slots for k in span]
        return slots

    def _of_messages(
        self, name: str, element: Type, slots: Sequence[tuple[Literal, Bits]], is_down: Literal
    ) -> Signals:
        circuit = self._circuit
        positions = _kind_positions(element)
        groups = {"messages": [is_used for is_used, _ in slots]}
        for kind in range(1 << len(positions)):
            groups[f"messages of kind {kind}"] = [
                circuit.and_(is_used, _equals(circuit, [item[k] for k in positions], kind)) for is_used, item in slots
            ]

        for group, members in groups.items():
            for count, has_enough in enumerate(_at_least(circuit, members), start=1):
                yield f"{name} has {count} {group}", has_enough
                if group == "messages":  # a node that is down sends no more, so these can only be received
                    yield f"{name} has {count} {group} from a node that is down", circuit.and_(is_down, has_enough)

    def _is_down(self, node: int) -> Literal:
        _, cells = self._compiled.places.get("alive", (None, ()))
        bits = self._system.cell_bits(cells[node]) if node < len(cells) else []
        if len(bits) != 1 or not self._compiled.cells[cells[node]].is_bool:
            return FALSE
        return bits[0] ^ 1

    def _of_guards(self) -> Signals:
        """Yield the part of each guard that reads no counter. All variables must have been visited."""
        system = self._system
        encoding = system.encoding
        counting = 0
        for bit in self._counting:
            counting |= system.support(bit)

        names = step_names(encoding)
        for step in system.steps:
            guard = system.literal(encoding.translator.truth(encoding.instances[step.instance].instance.guard))
            parts = [part for part in conjuncts(self._circuit, guard) if not system.support(part) & counting]
            yield from _both(f"the guard of {names[step.instance]}", self._circuit.all_of(parts))


def _parts(value_type: Type, keys: tuple[int, ...] = ()) -> Iterator[_Part]:
    """Yield the parts of a type in the order of its leaves."""
    if isinstance(value_type, types.MapType):
        for position in range(len(value_type.keys)):
            yield from _parts(value_type.element_type, (*keys, position))
    elif isinstance(value_type, types.RecordType):
        for field in value_type.types:
            yield from _parts(field, keys)
    elif isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
        yield _Part(types.BoolType(), keys, 1)
        yield from _parts(value_type.element_type, keys)
    else:
        yield _Part(value_type, keys, len(value_type.leaves))


def _fields(element: Type) -> Iterator[tuple[Type, range]]:
    """Yield the parts of a packed element, each with the positions of its bits."""
    start = 0
    for part in _parts(element):
        yield part.type, range(start, start + part.type.bits)
        start += part.type.bits


def _kind_positions(element: Type) -> list[int]:
    """Return the bits that make up a message's kind: its enums and truth values, and its numbers if there is room."""
    fields = [(field, span) for field, span in _fields(element) if not counters_in(field)]
    names = [span for field, span in fields if field.is_scalar and not _is_number(field)]
    numbers = [span for field, span in fields if _is_number(field)]

    positions: list[int] = []
    for span in (*names, *numbers):
        if len(positions) + len(span) <= MAX_KIND_BITS:
            positions += span
    return positions


def _is_number(field: Type) -> bool:
    if isinstance(field, types.OptionalType):
        field = field.element_type
    return isinstance(field, types.IntType)


def _both(name: str, literal: Literal) -> Signals:
    yield name, literal
    yield f"not {name}", literal ^ 1


def _equals(circuit: Circuit, bits: Bits, value: int) -> Literal:
    return circuit.all_of(bit ^ 1 ^ (value >> k & 1) for k, bit in enumerate(bits))


def _decrement(circuit: Circuit, bits: Bits) -> Bits:
    borrow = TRUE
    result = []
    for bit in bits:
        result.append(circuit.xor(bit, borrow))
        borrow = circuit.and_(borrow, bit ^ 1)
    return result


def _at_least(circuit: Circuit, literals: Sequence[Literal]) -> list[Literal]:
    """Return the conditions that at least 1, 2, ... of the literals are true."""
    counts = [TRUE]
    for literal in literals:
        pairs = zip(counts, [*counts[1:], FALSE], strict=True)
        counts = [TRUE, *(circuit.or_(same, circuit.and_(literal, fewer)) for fewer, same in pairs)]
    return counts[1:]

"""The abstraction function: it interprets the functions of the formulas in a state of a compiled instance.

The compiler and the formulas represent a state differently: one has cells of packed bits, the other functions from keys
to scalars. ``ValueEncoder`` converts a single value, and ``AbstractedState.read`` gives the value of a function at some
keys, as an expression over the cells. A link thus loses its order, and keeps only its messages and their counts.

Outside the domain of a variable, a function has an arbitrary value. A formula that relies on such a value therefore
fails validation.
"""

from collections.abc import Sequence
from functools import cached_property, reduce
from itertools import product
from typing import Any, NamedTuple

from conclave.engines.every_n.invariants.structures import element_type, is_enumeration
from conclave.engines.every_n.translation.signature import COPIES, Leaf
from conclave.engines.every_n.validation.compiled_instance import CompiledInstance
from conclave.engines.every_n.validation.errors import Inconclusive
from conclave.engines.every_n.validation.instances import integer_bounds, nested_types, types_of
from conclave.language.data import types
from conclave.language.data.ever_sent import SentSetType
from conclave.language.data.types import Plain, Type
from conclave.semantics.compiler.packing import unpack
from conclave.semantics.compiler.typed_values import bool_leaves
from conclave.semantics.transitions.expr import Expr

Value = Any
"""An expression or, for a set, a tuple with the membership of each of ``ValueEncoder.elements``."""

Parts = tuple[Value, ...]
"""The scalar parts of a value, as the formulas flatten it."""


class ValueEncoder:
    """Converts the values of a compiled instance to those of the formulas. ``nil`` represents None."""

    def __init__(self, instance: CompiledInstance) -> None:
        self.instance = instance
        self.terms = instance.terms
        self._types = types_of(instance.model)
        bounds = integer_bounds(self._types)
        self.lowest = min([0, *bounds])
        self.highest = max([instance.size.nodes, instance.size.numbers, *bounds])
        # None is a number well below all real ones.
        self.nil = self.terms.int(self.lowest - 2 * (self.highest - self.lowest) - 8)

        self._outside: dict[tuple[str, Type], Parts] = {}
        self._plain: dict[tuple[Type, Plain], Parts] = {}

    @cached_property
    def elements(self) -> list[Expr]:
        """All possible elements of sets that are values."""
        sets = [typ.element_type for typ in self._types if isinstance(typ, types.SetType)]
        in_messages = nested_types(links.carries for links in self.instance.model.networks.values())
        sets += [typ.element_type for typ in in_messages if isinstance(typ, types.FifoType)]
        numbers = {self.terms.number(self.concrete(typ, item)[0]) for typ in sets if typ.is_scalar for item in typ}
        return sorted(numbers | {*map(self.terms.int, range(self.instance.size.nodes))}, key=lambda item: item.data)

    def concrete(self, typ: Type, value: Plain) -> Parts:
        if (typ, value) not in self._plain:
            leaves = map(self.instance.literal, typ.leaves, typ.split(value), bool_leaves(typ))
            self._plain[typ, value] = self.parts(typ, list(leaves))
        return self._plain[typ, value]

    def packed(self, typ: Type, packed: Expr) -> Parts:
        return self.parts(typ, unpack(self.terms, typ, packed).leaves)

    def arbitrary(self, typ: Type) -> Parts:
        return self.parts(typ, self.instance.fresh_leaves(typ))

    def outside(self, variable: str, typ: Type) -> Parts:
        """Return an arbitrary value for keys outside a variable's domain, so that formulas cannot rely on it."""
        if (variable, typ) not in self._outside:
            self._outside[variable, typ] = self.arbitrary(typ)
        return self._outside[variable, typ]

    def parts(self, typ: Type, leaves: Sequence[Expr]) -> Parts:
        """Convert the compiled ``leaves`` of a value. Raises an error for a type that the formulas lack."""
        terms = self.terms
        if isinstance(typ, types.ScalarType) or is_enumeration(typ):
            return (leaves[0],)
        if isinstance(typ, types.OptionalType) and isinstance(typ.element_type, types.ScalarType):
            # The compiler stores None as 0, and the numbers from 1 on.
            number = terms.add(leaves[0], terms.int(typ.element_type.low - 1))
            return (terms.ite(terms.eq(leaves[0], terms.int(0)), self.nil, number),)

        if isinstance(typ, types.OptionalType):
            return (leaves[0], *self.parts(typ.element_type, leaves[1:]))
        if isinstance(typ, types.RecordType):
            fields = (self.parts(field, leaves[typ.starts[k] : typ.starts[k + 1]]) for k, field in enumerate(typ.types))
            return tuple(part for field in fields for part in field)
        if isinstance(typ, types.SetType) and typ.element_type.is_scalar:
            membership = {terms.number(element): is_in for is_in, (element,) in self.members(typ, leaves)}
            return (tuple(membership.get(element, terms.false) for element in self.elements),)
        if isinstance(typ, types.FifoType) and isinstance(typ.element_type, types.IntType):
            return self._sequence_parts(typ, leaves)
        raise Inconclusive

    def _sequence_parts(self, typ: types.FifoType, leaves: Sequence[Expr]) -> Parts:
        terms = self.terms
        slots = self.members(typ, leaves)
        is_filled, (first,) = slots[0]
        hits = ([terms.and_(is_in, terms.eq(item, element)) for is_in, (item,) in slots] for element in self.elements)
        default = terms.int(typ.element_type.first)
        return is_filled, terms.ite(is_filled, first, default), tuple(terms.or_(*group) for group in hits)

    def members(self, typ: Type, leaves: Sequence[Expr]) -> list[tuple[Expr, Parts]]:
        """Return the possible elements of a set or link, each with the condition that it is present."""
        terms = self.terms
        if isinstance(typ, SentSetType):
            return [(is_in, self.concrete(typ.domain, item)) for is_in, item in zip(leaves, typ.keys, strict=True)]
        if isinstance(typ, types.SetType):
            masks = zip(leaves, typ.scalar_leaves, strict=True)
            bits = [terms.truth(terms.extract(mask, k, 1)) for mask, leaf in masks for k in range(leaf.bits)]
            return [(bit, self.concrete(typ.element_type, x)) for bit, x in zip(bits, typ.element_type, strict=True)]

        if isinstance(typ, types.FifoType):
            indices = [terms.int(k) for k in range(typ.capacity)]
            slots = [(terms.lt(k, terms.length(leaves[0])), terms.item(leaves[0], k)) for k in indices]
        elif isinstance(typ, types.BagType):
            # An empty slot holds 0, and a used one the code of its element plus 1.
            slots = [(terms.truth(slot), terms.sub(slot, terms.int(1))) for slot in leaves]
        else:
            raise Inconclusive

        max_code = (1 << typ.element_type.bits) - 1
        codes = [(is_in, terms.narrow(terms.ite(is_in, code, terms.int(0)), 0, max_code)) for is_in, code in slots]
        return [(is_in, self.packed(typ.element_type, code)) for is_in, code in codes]

    def equal(self, lhs: Sequence[Value], rhs: Sequence[Value]) -> Expr:
        equalities = []
        for a, b in zip(lhs, rhs, strict=True):
            equalities.append(self.equal(a, b) if isinstance(a, tuple) else self.terms.eq(a, b))
            if equalities[-1] is self.terms.false:
                return self.terms.false
        return self.terms.and_(*equalities)

    def ite(self, condition: Expr, then: Value, otherwise: Value) -> Value:
        if isinstance(then, tuple):
            return tuple(self.ite(condition, a, b) for a, b in zip(then, otherwise, strict=True))
        return self.terms.ite(condition, then, otherwise)


class _Entry(NamedTuple):
    """The entry of a variable under some keys, which it has only if ``exists`` holds."""

    exists: Expr
    type: Type
    cells: Parts


class AbstractedState:
    """A compiled state with symbolic cells, viewed through the functions of the formulas."""

    def __init__(self, values: ValueEncoder, cells: Sequence[Expr]) -> None:
        self._values = values
        self._terms = values.terms
        self.cells = cells
        self._entries: dict[tuple[str, Parts], _Entry] = {}
        self._members: dict[tuple[str, Parts], list[tuple[Expr, Parts]]] = {}

    def read(self, leaf: Leaf, keys: Parts) -> Value:
        values = self._values
        terms = self._terms
        if leaf.value is COPIES:
            return self.copies(leaf, keys)
        if leaf.is_set or leaf.is_network:
            return terms.or_(*self._hits(leaf, keys))

        depth = self._depth(leaf)
        part = values.instance.rules.vocabulary.variable_of(leaf).leaves.index(leaf)
        is_key, typ, cells = self._entry(leaf.variable, keys[:depth])
        if not isinstance(typ, types.FifoType):
            value = values.parts(typ, cells)[part]
        elif leaf.is_length:
            typ = types.IntType(0, typ.capacity)
            value = terms.length(cells[0])
        else:
            typ = typ.element_type
            part -= 1  # the first function of a queue is its length
            index = keys[depth]
            is_key = terms.and_(is_key, terms.le(terms.int(0), index), terms.lt(index, terms.length(cells[0])))
            value = values.packed(typ, terms.item(cells[0], index))[part]

        if is_key is terms.true:
            return value
        return values.ite(is_key, value, values.outside(leaf.variable, typ)[part])

    def copies(self, leaf: Leaf, keys: Parts) -> Expr:
        """Count the copies of a message on a link. A persistent network always has another copy."""
        terms = self._terms
        weight = terms.int(2 if self._values.instance.model.networks[leaf.variable].is_monotonic else 1)
        return reduce(terms.add, (terms.ite(hit, weight, terms.int(0)) for hit in self._hits(leaf, keys)), terms.int(0))

    def members(self, leaf: Leaf, keys: Parts) -> list[tuple[Expr, Parts]]:
        """Return the possible elements of the set or link at ``keys``, each with the condition that it is present."""
        if (leaf.variable, keys) not in self._members:
            is_key, typ, cells = self._entry(leaf.variable, keys)
            members = [(self._terms.and_(is_key, is_in), member) for is_in, member in self._values.members(typ, cells)]
            self._members[leaf.variable, keys] = [member for member in members if member[0] is not self._terms.false]
        return self._members[leaf.variable, keys]

    def arbitrary_keys(self, leaf: Leaf) -> tuple[Parts, Expr]:
        """Return arbitrary keys of a function, and the condition that its variable has an entry there."""
        values = self._values
        terms = self._terms

        domains, typ = _split_maps(values.instance.model.variables[leaf.variable])
        keys = tuple(part for domain in domains for part in values.arbitrary(domain))
        if leaf.is_set or leaf.is_network:
            return (*keys, *values.arbitrary(element_type(typ))), terms.true
        if not isinstance(typ, types.FifoType) or leaf.is_length:
            return keys, terms.true
        index = values.instance.fresh_int(0, typ.capacity - 1)
        return (*keys, index), terms.lt(index, terms.length(self._entry(leaf.variable, keys).cells[0]))

    def is_constant(self, leaf: Leaf, value: Value) -> Expr:
        """State that a function equals ``value`` at all keys or, for a set or link, that it is empty."""
        values = self._values
        terms = self._terms
        domains, typ = _split_maps(values.instance.model.variables[leaf.variable])

        conditions = []
        for map_keys in product(*([values.concrete(domain, key) for key in domain] for domain in domains)):
            keys = tuple(part for key in map_keys for part in key)
            if leaf.is_set or leaf.is_network:
                conditions += [terms.not_(is_in) for is_in, _ in self.members(leaf, keys)]
            elif isinstance(typ, types.FifoType) and not leaf.is_length:
                for k, (is_in, _) in enumerate(self.members(leaf, keys)):
                    is_same = values.equal([self.read(leaf, (*keys, terms.int(k)))], [value])
                    conditions.append(terms.or_(terms.not_(is_in), is_same))
            else:
                conditions.append(values.equal([self.read(leaf, keys)], [value]))
        return terms.and_(*conditions)

    def _hits(self, leaf: Leaf, keys: Parts) -> list[Expr]:
        depth = self._depth(leaf)
        same = self._values.equal
        return [self._terms.and_(is_in, same(item, keys[depth:])) for is_in, item in self.members(leaf, keys[:depth])]

    def _depth(self, leaf: Leaf) -> int:
        """Return how many keys of a function select an entry of its nested maps."""
        domains, _ = _split_maps(self._values.instance.model.variables[leaf.variable])
        return sum(len(self._values.concrete(domain, domain.first)) for domain in domains)

    def _entry(self, variable: str, keys: Parts) -> _Entry:
        if (variable, keys) not in self._entries:
            values = self._values
            terms = self._terms
            typ, numbers = values.instance.system.places[variable]
            is_key = terms.true
            cells = tuple(self.cells[number] for number in numbers)
            rest = keys

            # Descend one map at a time. The cells of its entries lie side by side.
            while rest:
                assert isinstance(typ, types.MapType)
                map_keys = [values.concrete(typ.domain, key) for key in typ.keys]
                hits = [values.equal(key, rest[: len(key)]) for key in map_keys]
                width = len(cells) // len(hits)
                entry = cells[:width]
                for k, hit in enumerate(hits):
                    if hit is not terms.false:
                        entry = values.ite(hit, cells[k * width : (k + 1) * width], entry)
                is_key = terms.and_(is_key, terms.or_(*hits))
                rest = rest[len(map_keys[0]) :]
                typ = typ.element_type
                cells = entry
            self._entries[variable, keys] = _Entry(is_key, typ, cells)
        return self._entries[variable, keys]


def _split_maps(typ: Type) -> tuple[list[Type], Type]:
    """Return the domains of the nested maps in a type, and the type of their entries."""
    domains = []
    while isinstance(typ, types.MapType) and not isinstance(typ, SentSetType):
        domains.append(typ.domain)
        typ = typ.element_type
    return domains, typ

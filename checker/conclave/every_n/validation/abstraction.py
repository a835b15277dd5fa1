"""What the functions of the formulas are in a state of a compiled instance."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import product
from typing import Any

from conclave.compiler.expr import Expr
from conclave.compiler.packing import unpack
from conclave.compiler.symbolic_values import bool_leaves
from conclave.every_n.translation.signature import COPIES, Leaf
from conclave.every_n.translation.vocabulary import Variable
from conclave.every_n.validation.compiled_instance import CompiledInstance
from conclave.every_n.validation.findings import NoAnswer
from conclave.language import types
from conclave.language.ever_sent import SaidType
from conclave.language.types import Plain, Type

Value = Any
"""An expression; for a set a tuple that says of each of ``Values.elements`` whether it is in."""

Parts = tuple[Value, ...]
"""The simple values that formulas take a value apart into."""


class Values:
    """The values of an instance as formulas have them. nobody: what stands for None."""

    def __init__(self, instance: CompiledInstance) -> None:
        self.instance, self.terms = instance, instance.terms
        model = instance.model
        parameters = (one.type for rule in model.rules for one in rule.parameters)
        self._types = {inner for of in (*model.variables.values(), *parameters) for inner in _types_in(of)}
        bounds = [bound for of in self._types if isinstance(of, types.IntType) for bound in (of.least, of.most)]
        self.least, self.most = min([0, *bounds]), max([instance.size.nodes, instance.size.numbers, *bounds])
        self.nobody = self.terms.int(self.least - 2 * (self.most - self.least) - 8)
        self._outside: dict[tuple[str, Type], Parts] = {}
        self._plain: dict[tuple[Type, Plain], Parts] = {}

    @cached_property
    def elements(self) -> list[Expr]:
        """All that may be in a set which is a value."""
        sets = [of.of for of in self._types if isinstance(of, types.SetType) and of.of.is_scalar]
        found = {self.terms.number(self.plain(of, one)[0]) for of in sets for one in of}
        return sorted(found | {*map(self.terms.int, range(self.instance.size.nodes))}, key=lambda one: one.data)

    def plain(self, of: Type, value: Plain) -> Parts:
        """A known value."""
        if (of, value) not in self._plain:
            leaves = map(self.instance.literal, of.leaves, of.split(value), bool_leaves(of))
            self._plain[of, value] = self.parts(of, list(leaves))
        return self._plain[of, value]

    def packed(self, of: Type, packed: Expr) -> Parts:
        """A message, or an element of a queue."""
        return self.parts(of, unpack(self.terms, of, packed).leaves)

    def some(self, of: Type) -> Parts:
        """Any value of a type."""
        return self.parts(of, self.instance.some(of))

    def outside(self, variable: str, of: Type) -> Parts:
        """What a function is for keys that its variable does not have: formulas must not rely on that."""
        if (variable, of) not in self._outside:
            self._outside[variable, of] = self.some(of)
        return self._outside[variable, of]

    def parts(self, of: Type, leaves: Sequence[Expr]) -> Parts:
        """The value that consists of some leaves. Raises ``NoAnswer`` for a type that formulas do not have."""
        terms = self.terms
        if isinstance(of, types.ScalarType):
            return (leaves[0],)
        if isinstance(of, types.OptionalType) and isinstance(of.of, types.ScalarType):
            number = terms.add(leaves[0], terms.int(of.of.low - 1))
            return (terms.ite(terms.eq(leaves[0], terms.int(0)), self.nobody, number),)
        if isinstance(of, types.OptionalType):
            return (leaves[0], *self.parts(of.of, leaves[1:]))
        if isinstance(of, types.RecordType):
            fields = (self.parts(one, leaves[of.starts[k] : of.starts[k + 1]]) for k, one in enumerate(of.types))
            return tuple(part for field in fields for part in field)
        if isinstance(of, types.SetType) and of.of.is_scalar:
            held = {terms.number(element): is_in for is_in, (element,) in self.members(of, leaves)}
            return (tuple(held.get(one, terms.false) for one in self.elements),)
        raise NoAnswer

    def members(self, of: Type, leaves: Sequence[Expr]) -> list[tuple[Expr, Parts]]:
        """What may be in a set or on a link, each with whether it is."""
        terms = self.terms
        if isinstance(of, SaidType):
            return [(is_in, self.plain(of.domain, one)) for is_in, one in zip(leaves, of.keys, strict=True)]
        if isinstance(of, types.SetType):
            bits = [
                terms.extract(mask, k, 1)
                for mask, leaf in zip(leaves, of.scalar_leaves, strict=True)
                for k in range(leaf.bits)
            ]
            return [(terms.truth(bit), self.plain(of.of, one)) for bit, one in zip(bits, of.of, strict=True)]
        if isinstance(of, types.FifoType):
            places = [terms.int(k) for k in range(of.capacity)]
            slots = [(terms.lt(k, terms.length(leaves[0])), terms.item(leaves[0], k)) for k in places]
        elif isinstance(of, types.BagType):
            slots = [(terms.truth(slot), terms.sub(slot, terms.int(1))) for slot in leaves]
        else:
            raise NoAnswer
        most = (1 << of.of.bits) - 1
        return [
            (is_in, self.packed(of.of, terms.narrow(terms.ite(is_in, held, terms.int(0)), 0, most)))
            for is_in, held in slots
        ]

    def same(self, one: Sequence[Value], other: Sequence[Value]) -> Expr:
        """Whether values are equal, each to the one at its place."""
        found = []
        for a, b in zip(one, other, strict=True):
            found.append(self.same(a, b) if isinstance(a, tuple) else self.terms.eq(a, b))
            if found[-1] is self.terms.false:
                return self.terms.false
        return self.terms.and_(*found)

    def either(self, condition: Expr, one: Value, other: Value) -> Value:
        """``one`` if a condition holds, otherwise ``other``."""
        if isinstance(one, tuple):
            return tuple(self.either(condition, a, b) for a, b in zip(one, other, strict=True))
        return self.terms.ite(condition, one, other)


class State:
    """A state whose cells are expressions."""

    def __init__(self, values: Values, cells: Sequence[Expr]) -> None:
        self._values, self._terms, self.cells = values, values.terms, cells
        self._entries: dict[tuple[str, Parts], tuple[Expr, Type, Parts]] = {}
        self._members: dict[tuple[str, Parts], list[tuple[Expr, Parts]]] = {}

    def read(self, leaf: Leaf, keys: Parts) -> Value:
        """The value of a function."""
        values, terms = self._values, self._terms
        if leaf.value is COPIES:
            return self.copies(leaf, keys)
        if leaf.is_set or leaf.is_network:
            return terms.or_(*self._hits(leaf, keys))
        variable = values.instance.rules.vocabulary.variables[leaf.variable]
        assert isinstance(variable, Variable)
        depth, place = self._depth(leaf), variable.leaves.index(leaf)
        is_key, of, held = self._entry(leaf.variable, keys[:depth])
        if not isinstance(of, types.FifoType):
            found = values.parts(of, held)[place]
        elif leaf.is_length:
            of, found = types.IntType(0, of.capacity), terms.length(held[0])
        else:
            of, place, index = of.of, place - 1, keys[depth]
            is_key = terms.and_(is_key, terms.le(terms.int(0), index), terms.lt(index, terms.length(held[0])))
            found = values.packed(of, terms.item(held[0], index))[place]
        return found if is_key is terms.true else values.either(is_key, found, values.outside(leaf.variable, of)[place])

    def copies(self, leaf: Leaf, keys: Parts) -> Expr:
        """How many messages like one are on a link. On one that forgets nothing, there is always another."""
        terms = self._terms
        each = terms.int(2 if self._values.instance.model.networks[leaf.variable].forgets_nothing else 1)
        found = terms.int(0)
        for hit in self._hits(leaf, keys):
            found = terms.add(found, terms.ite(hit, each, terms.int(0)))
        return found

    def members(self, leaf: Leaf, keys: Parts) -> list[tuple[Expr, Parts]]:
        """What may be in the set or on the link under some keys, each with whether it is."""
        if (leaf.variable, keys) not in self._members:
            is_key, of, held = self._entry(leaf.variable, keys)
            found = [(self._terms.and_(is_key, is_in), one) for is_in, one in self._values.members(of, held)]
            self._members[leaf.variable, keys] = [one for one in found if one[0] is not self._terms.false]
        return self._members[leaf.variable, keys]

    def some_keys(self, leaf: Leaf) -> tuple[Parts, Expr]:
        """Any keys of a function, and whether its variable holds something there."""
        values, terms = self._values, self._terms
        domains, of = _taken_apart(values.instance.model.variables[leaf.variable])
        keys = tuple(part for domain in domains for part in values.some(domain))
        if leaf.is_set or leaf.is_network:
            inner: Any = of
            return (*keys, *values.some(of.domain if isinstance(of, SaidType) else inner.of)), terms.true
        if not isinstance(of, types.FifoType) or leaf.is_length:
            return keys, terms.true
        index = values.instance.some_number(0, of.capacity - 1)
        return (*keys, index), terms.lt(index, terms.length(self._entry(leaf.variable, keys)[2][0]))

    def is_everywhere(self, leaf: Leaf, value: Value) -> Expr:
        """Whether a function has one value for all keys. For a set or a link, this value is that nothing is in it."""
        values, terms = self._values, self._terms
        domains, of = _taken_apart(values.instance.model.variables[leaf.variable])
        found = []
        for some in product(*([values.plain(domain, key) for key in domain] for domain in domains)):
            keys = tuple(part for key in some for part in key)
            if leaf.is_set or leaf.is_network:
                found += [terms.not_(is_in) for is_in, _ in self.members(leaf, keys)]
            elif isinstance(of, types.FifoType) and not leaf.is_length:
                for k, (is_in, _) in enumerate(self.members(leaf, keys)):
                    is_same = values.same([self.read(leaf, (*keys, terms.int(k)))], [value])
                    found.append(terms.or_(terms.not_(is_in), is_same))
            else:
                found.append(values.same([self.read(leaf, keys)], [value]))
        return terms.and_(*found)

    def _hits(self, leaf: Leaf, keys: Parts) -> list[Expr]:
        depth, same = self._depth(leaf), self._values.same
        return [self._terms.and_(is_in, same(one, keys[depth:])) for is_in, one in self.members(leaf, keys[:depth])]

    def _depth(self, leaf: Leaf) -> int:
        """How many keys of a function are those of maps."""
        domains, _ = _taken_apart(self._values.instance.model.variables[leaf.variable])
        return sum(len(self._values.plain(one, one.first)) for one in domains)

    def _entry(self, variable: str, keys: Parts) -> tuple[Expr, Type, Parts]:
        """Whether the maps of a variable have some keys, and the type and the leaves of what is under them."""
        if (variable, keys) not in self._entries:
            values, terms = self._values, self._terms
            of, numbers = values.instance.system.places[variable]
            is_key, held, left = terms.true, tuple(self.cells[number] for number in numbers), keys
            while left:
                assert isinstance(of, types.MapType)
                known = [values.plain(of.domain, key) for key in of.keys]
                hits = [values.same(key, left[: len(key)]) for key in known]
                width = len(held) // len(hits)
                found = held[:width]
                for k, hit in enumerate(hits):
                    found = (
                        found if hit is terms.false else values.either(hit, held[k * width : (k + 1) * width], found)
                    )
                is_key, of, held, left = terms.and_(is_key, terms.or_(*hits)), of.of, found, left[len(known[0]) :]
            self._entries[variable, keys] = is_key, of, held
        return self._entries[variable, keys]


def _taken_apart(of: Type) -> tuple[list[Type], Type]:
    """The domains of the maps that a type consists of, and the type of what they hold."""
    domains = []
    while isinstance(of, types.MapType) and not isinstance(of, SaidType):
        domains.append(of.domain)
        of = of.of
    return domains, of


def _types_in(of: Type) -> Iterator[Type]:
    yield of
    for inner in (getattr(of, "of", None), getattr(of, "domain", None), *getattr(of, "types", ())):
        if isinstance(inner, Type):
            yield from _types_in(inner)

"""What becomes of a state when its nodes change their names.

Where nodes are is told by the declarations: what is declared over the very same type as the nodes holds nodes. Whether
that is what the model means, nobody has to know: ``proof`` decides whether a renaming is a symmetry.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import lru_cache
from typing import Any

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.packing import pack, slot_content, unpack
from conclave.compiler.symbolic_values import Value, leaf_expr
from conclave.compiler.system import TransitionSystem
from conclave.language import domains, types
from conclave.language.data_types import LiteralType, WideSetType
from conclave.language.domains import Domain, is_same
from conclave.language.ever_sent import SaidType
from conclave.language.network import Network
from conclave.language.types import FifoLeaf, Type


class Unknown(Exception):
    """A declaration of which nobody has said what a renaming does to it."""


Cells = dict[int, Expr]
"""An expression for each cell."""


class Renaming:
    """The node at place k of the type ``node`` gets the name of the one at ``to[k]``; all in expressions of ``terms``.

    shorten: makes an equal expression of one that says what a cell holds afterwards.
    """

    def __init__(
        self, terms: Terms, node: Domain[Any], to: Sequence[int], shorten: Callable[[Expr], Expr] = lambda expr: expr
    ) -> None:
        self.terms, self.node, self.to, self._shorten = terms, node, tuple(to), shorten

    def state(self, system: TransitionSystem, cells: Mapping[int, Expr], names: Iterable[str]) -> Cells:
        """The cells of some variables after the renaming, given all cells before it. Raises ``Unknown``."""
        found: Cells = {}
        for name in names:
            of, numbers = system.places[name]
            leaves = [cells[number] for number in numbers]
            declared = system.model.declared_variables.get(name)
            if declared is not None:  # otherwise it is a number that a network counts
                leaves = self.leaves(declared, of, leaves)
            found.update(zip(numbers, leaves, strict=True))
        return found

    # A declaration and the type that it has come to be are gone through side by side.

    def leaves(self, declared: Any, of: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """What the leaves of a value are after the renaming. Raises ``Unknown``."""
        terms = self.terms
        if not speaks_of(declared, self.node):
            return list(leaves)
        if isinstance(declared, domains.Variable | domains.Uniform):
            return self.leaves(declared.of, of, leaves)
        if isinstance(declared, Network):
            ends = [self.end(declared, of.domain, k) for k in range(of.domain.size)]
            return _moved(
                ends, leaves, lambda row: _moved(ends, row, lambda link: self._link(declared.carries, of.of.of, link))
            )
        if isinstance(of, types.MapType):
            goes = [self.place(declared.domain, of.domain, k) for k in range(of.domain.size)]
            return _moved(goes, leaves, lambda own: self.leaves(declared.of, of.of, own))
        if isinstance(of, types.FifoType | types.BagType):
            return self._messages(declared.of, of, leaves)
        if isinstance(of, types.RecordType):
            parts = zip(declared.fields.values(), of.types, of.starts, of.starts[1:], strict=False)
            return [leaf for part, own, a, b in parts for leaf in self.leaves(part, own, leaves[a:b])]
        if isinstance(of, types.SetType):
            goes = [self.place(declared.of, of.of, k) for k in range(of.of.size)]
            if goes == sorted(goes):
                return list(leaves)
            if isinstance(of, WideSetType):
                return _moved(goes, leaves, list)
            bits = [(terms.extract(leaves[0], goes.index(k), 1), 1) for k in range(len(goes))]
            return [self._shorten(terms.concat(bits))]
        if of.is_scalar:
            goes = [self.place(declared, of, k) for k in range(of.size)]
            if goes == sorted(goes):
                return list(leaves)
            low = of.leaves[0].low
            return [terms.pick(terms.sub(leaves[0], terms.int(low)), [terms.int(low + place) for place in goes])]
        if isinstance(of, types.OptionalType):  # without a value, the leaves are those of the first one
            inner = self.leaves(declared.of, of.of, leaves[1:])
            return [leaves[0], *(terms.ite(leaves[0], a, b) for a, b in zip(inner, leaves[1:], strict=True))]
        raise Unknown(str(of))

    def value(self, declared: Any, of: Any, value: Any) -> Any:
        """What one plain value is after the renaming, as ``leaves`` has it for all. Raises ``Unknown``."""
        if not speaks_of(declared, self.node):
            return value
        if isinstance(declared, domains.Variable | domains.Uniform):
            return self.value(declared.of, of, value)
        if isinstance(declared, Network):
            ends = [self.end(declared, of.domain, k) for k in range(of.domain.size)]
            return _put(
                ends, [_put(ends, [self._sent(declared.carries, of.of.of, one) for one in row]) for row in value]
            )
        if isinstance(of, types.MapType):
            goes = [self.place(declared.domain, of.domain, k) for k in range(of.domain.size)]
            return _put(goes, [self.value(declared.of, of.of, one) for one in value])
        if isinstance(of, types.FifoType | types.BagType):
            return self._sent(declared.of, of, value)
        if isinstance(of, types.RecordType):
            parts = zip(declared.fields.values(), of.types, value, strict=True)
            return tuple(self.value(part, own, one) for part, own, one in parts)
        if isinstance(of, types.SetType):
            return frozenset(of.of.at(self.place(declared.of, of.of, of.of.index(one))) for one in value)
        if of.is_scalar:
            return of.at(self.place(declared, of, of.index(value)))
        if isinstance(of, types.OptionalType):
            return None if value is None else self.value(declared.of, of.of, value)
        raise Unknown(str(of))

    def _sent(self, declared: Any, of: Any, value: Any) -> Any:
        """What is on its way over a link, or in a queue or a bag."""
        if isinstance(of, SaidType):
            found = {of.domain.at(self.place(declared, of.domain, of.domain.index(message))) for message in value}
            return tuple(message for message in of.keys if message in found)
        elements = tuple(self.value(declared, of.of, one) for one in value)
        return of.canonical(elements) if isinstance(of, types.BagType) else elements

    def place(self, declared: Any, of: Any, place: int) -> int:
        """Where the value at a place in the order of a numbered type goes. Raises ``Unknown``."""
        if is_same(declared, self.node):
            return self.to[place]
        if isinstance(of, types.OptionalType):
            return 0 if place == 0 else 1 + self.place(declared.of, of.of, place - 1)
        if isinstance(of, types.RecordType):
            parts = zip(declared.fields.values(), of.types, of.at(place), strict=True)
            return int(of.index(tuple(own.at(self.place(part, own, own.index(value))) for part, own, value in parts)))
        if isinstance(of, types.IntType | types.BoolType | types.EnumType | types.CounterType | LiteralType):
            return place
        raise Unknown(str(of))

    def end(self, network: Network[Any, Any], of: Any, place: int) -> int:
        """Where an end of links goes; nodes may be some of several parties, which are numbered after them."""
        if len(network.ends) == 1:
            return self.place(network.ends[0], of, place)
        if of.least != 0:
            raise Unknown(str(of))
        return (
            self.to[place] if place < len(self.to) and any(is_same(one, self.node) for one in network.ends) else place
        )

    def _link(self, declared: Any, of: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """What is on its way over a link."""
        if not isinstance(of, SaidType):
            return self._messages(declared, of, leaves)
        if not of.domain.is_numbered:
            raise Unknown(str(of))
        goes = [of.domain.at(self.place(declared, of.domain, of.domain.index(message))) for message in of.keys]
        return _moved([of.keys.index(message) for message in goes], leaves, list)

    def _messages(self, declared: Any, of: Any, leaves: Sequence[Expr]) -> list[Expr]:
        """A queue, or the slots of a bag, with every element renamed."""
        terms = self.terms
        if isinstance(of, types.BagType):
            inside = [self._packed(declared, of.of, slot_content(terms, slot)) for slot in leaves]
            if all(new is old for new, old in inside):
                return list(leaves)
            none, one = terms.int(0), terms.int(1)
            filled = [terms.add(new, one) for new, _ in inside]
            slots = [terms.ite(terms.eq(old, none), none, new) for old, new in zip(leaves, filled, strict=True)]
            return _descending(terms, [self._shorten(slot) for slot in slots])
        queue = leaves[0]
        items = [self._packed(declared, of.of, terms.item(queue, terms.int(k))) for k in range(of.capacity)]
        if all(new is old for new, old in items):
            return list(leaves)
        found = terms.fifo_empty(of.of.bits, of.capacity)
        for k, (new, _) in enumerate(items):
            found = terms.ite(terms.lt(terms.int(k), terms.length(queue)), terms.push(found, new), found)
        return [found]

    def message(self, network: Any, of: Type, packed: Expr) -> Expr:
        """A message in its packed form after the renaming."""
        new, old = self._packed(network.carries, of, packed)
        return packed if new is old else new

    def _packed(self, declared: Any, of: Type, packed: Expr) -> tuple[Expr, Expr]:
        """An element in its packed form, renamed; and what that would be if it named no node."""
        terms, value = self.terms, unpack(self.terms, of, packed)
        return pack(terms, Value(of, tuple(self.leaves(declared, of, value.leaves)))), pack(terms, value)


@lru_cache(maxsize=4096)
def speaks_of(declared: Any, node: Domain[Any]) -> bool:
    """Whether a value of a declared type may hold nodes, or something for each of them."""
    if is_same(declared, node) or isinstance(declared, Network):
        return True
    parts: list[Any] = list(declared.fields.values()) if isinstance(declared, domains.Record) else []
    parts = [*parts, getattr(declared, "domain", None), getattr(declared, "of", None)]
    return any(speaks_of(part, node) for part in parts if isinstance(part, Domain))


def _put(goes: Sequence[int], values: Sequence[Any]) -> tuple[Any, ...]:
    """Values in other places."""
    found = list(values)
    for to, value in zip(goes, values, strict=True):
        found[to] = value
    return tuple(found)


def _moved(goes: Sequence[int], leaves: Sequence[Expr], inner: Callable[[Sequence[Expr]], list[Expr]]) -> list[Expr]:
    """The leaves of a map with other keys, and what it holds renamed by ``inner``."""
    width = len(leaves) // len(goes)
    found = list(leaves)
    for k, to in enumerate(goes):
        found[to * width : (to + 1) * width] = inner(leaves[k * width : (k + 1) * width])
    return found


def cells_of(terms: Terms, system: TransitionSystem) -> Cells:
    """What reads each cell, or its value if it is constant."""
    found: Cells = {}
    for cell in system.cells:
        known = system.constants.get(cell.number)
        if isinstance(cell.leaf, FifoLeaf):
            queue = terms.fifo_cell(cell.number, cell.leaf.bits, cell.leaf.capacity)
            if known is not None:
                queue = terms.fifo_empty(cell.leaf.bits, cell.leaf.capacity)
                for element in known:
                    queue = terms.push(queue, terms.int(element))
            found[cell.number] = queue
        elif known is None:
            found[cell.number] = leaf_expr(terms, cell.leaf, cell.is_bool, cell.number)
        else:
            found[cell.number] = terms.bool(bool(known)) if cell.is_bool else terms.int(int(known))
    return found


def _descending(terms: Terms, slots: Sequence[Expr]) -> list[Expr]:
    """Numbers in descending order, as the slots of a bag have to be."""
    found: list[Expr] = []
    for rest in slots:
        for k, slot in enumerate(found):
            is_smaller = terms.lt(slot, rest)
            found[k], rest = terms.ite(is_smaller, rest, slot), terms.ite(is_smaller, slot, rest)
        found.append(rest)
    return found

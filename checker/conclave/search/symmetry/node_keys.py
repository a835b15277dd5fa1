"""A number for each node that says what a state says of it, whatever the names of the nodes are.

Nodes that change their names take their numbers with them. So nodes may be sorted by these, and states that differ in
names alone become the same state, but for nodes with equal numbers.
"""

from __future__ import annotations

from collections.abc import Sequence
from hashlib import blake2b
from typing import Any

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import TransitionSystem
from conclave.language import domains, types
from conclave.language.domains import Domain, is_same
from conclave.language.ever_sent import SaidType
from conclave.language.network import Network
from conclave.search.symmetry.renaming import cells_of

MOST_VALUES = 256
"""Of a cell with more values, nothing is said."""

_BITS = 31

Said = tuple[Any, tuple[int, ...]]
"""Something said, without the names, and the nodes that it is said of."""


def node_keys(terms: Terms, system: TransitionSystem, node: Domain[Any], nodes: int) -> list[Expr]:
    """The number of each node."""
    return _Reader(terms, system, node, nodes).keys


class _Reader:
    """Goes through all cells, and adds up what they say of each node."""

    def __init__(self, terms: Terms, system: TransitionSystem, node: Domain[Any], nodes: int) -> None:
        self.terms, self.node = terms, node
        self.keys = [terms.int(0)] * nodes
        cells = cells_of(terms, system)
        for name, (of, numbers) in system.places.items():
            declared = system.model.declared_variables.get(name)
            if declared is not None:
                self._read(declared, of, [cells[number] for number in numbers], (name, ()), terms.true)

    def _read(self, declared: Any, of: Any, leaves: Sequence[Expr], so_far: Said, there: Expr) -> None:
        """Add what some leaves say. there: whether they say anything."""
        terms = self.terms
        if all(leaf.is_const for leaf in leaves):
            return
        if isinstance(declared, domains.Variable):
            self._read(declared.of, of, leaves, so_far, there)
        elif isinstance(of, SaidType):
            for message, leaf in zip(of.keys, leaves, strict=True):
                self._add(
                    leaf, 0, [[], [self._said(declared.carries, of.domain, of.domain.index(message), so_far)]], there
                )
        elif isinstance(of, types.MapType):
            is_network = isinstance(declared, Network)
            width, inner = len(of.of.leaves), declared if is_network else declared.of
            for k in range(len(of.keys)):
                if is_network:
                    key = self._end(declared, k, so_far)
                else:
                    key = self._said(declared.domain, of.domain, k, so_far)
                self._read(inner, of.of, leaves[k * width : (k + 1) * width], key, there)
        elif isinstance(of, types.RecordType):
            for k, (name, part) in enumerate(declared.fields.items()):
                own = leaves[of.starts[k] : of.starts[k + 1]]
                self._read(part, of.types[k], own, ((so_far[0], name), so_far[1]), there)
        elif isinstance(of, types.OptionalType) and not of.is_scalar:
            self._add(leaves[0], 0, [[], [so_far]], there)
            self._read(declared.of, of.of, leaves[1:], so_far, terms.and_(there, leaves[0]))
        elif isinstance(of, types.SetType):
            if of.size <= MOST_VALUES:
                each = [self._said(declared.of, of.of, k, so_far) for k in range(of.of.size)]
                masks = ([one for k, one in enumerate(each) if mask >> k & 1] for mask in range(of.size))
                self._add(leaves[0], 0, list(masks), there)
        elif isinstance(of, types.FifoType):
            length = terms.length(leaves[0])
            self._add(length, 0, [[((so_far[0], k), so_far[1])] for k in range(of.capacity + 1)], there)
        elif isinstance(of, types.BagType):
            inner = declared.carries if isinstance(declared, Network) else declared.of
            if of.of.is_numbered and 1 << of.of.bits < MOST_VALUES:
                slots: list[list[Said]] = [[] for _ in range(1 + (1 << of.of.bits))]
                for value in of.of.values():
                    slots[1 + of.of.pack(value)] = [self._said(inner, of.of, of.of.index(value), so_far)]
                for slot in leaves:
                    self._add(slot, 0, slots, there)
        elif of.size <= MOST_VALUES:
            said = [[self._said(declared, of, k, so_far)] for k in range(of.size)]
            self._add(leaves[0], of.leaves[0].low, said, there)

    def _end(self, network: Network[Any, Any], place: int, so_far: Said) -> Said:
        """What an end of links says, which may be a node or another party."""
        what, nodes = so_far
        if place < len(self.keys) and any(is_same(one, self.node) for one in network.ends):
            return (what, "node"), (*nodes, place)
        return (what, place), nodes

    def _said(self, declared: Any, of: Any, place: int, so_far: Said) -> Said:
        """What is said by the value at a place of a numbered type, behind what was said before."""
        what, nodes = so_far
        if is_same(declared, self.node):
            return (what, "node"), (*nodes, place)
        if isinstance(of, types.OptionalType) and place:
            return self._said(declared.of, of.of, place - 1, ((what, "some"), nodes))
        if isinstance(of, types.RecordType):
            for part, own, value in zip(declared.fields.values(), of.types, of.at(place), strict=True):
                what, nodes = self._said(part, own, own.index(value), (what, nodes))
            return what, nodes
        return (what, place), nodes

    def _add(self, number: Expr, low: int, said: Sequence[Sequence[Said]], there: Expr) -> None:
        """Add to the numbers of the nodes what is said of them. said: by value of ``number``, from ``low`` on."""
        terms = self.terms
        for node in range(len(self.keys)):
            weights = [sum(_weight(what, nodes, node) for what, nodes in some if node in nodes) for some in said]
            if any(weights):
                index = terms.sub(terms.number(number), terms.int(low))
                weight = terms.ite(there, terms.pick(index, [terms.int(one) for one in weights]), terms.int(0))
                self.keys[node] = terms.add(self.keys[node], weight)


def _weight(what: Any, nodes: tuple[int, ...], node: int) -> int:
    """A random number for what is said of a node, and perhaps of others: these are told apart, but not named."""
    seen = tuple(-1 if one == node else nodes.index(one) for one in nodes)
    digest = blake2b(repr((what, seen)).encode(), digest_size=8).digest()
    return int.from_bytes(digest, "little") >> 64 - _BITS

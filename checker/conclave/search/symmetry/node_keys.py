"""Permutation-invariant sort keys: for each node, a hash of the facts that a state holds about it.

A renamed node keeps its key. Sorting nodes by key thus maps all states of an orbit to the same state, up to the order
of nodes with equal keys.
"""

from __future__ import annotations

from collections.abc import Sequence
from hashlib import blake2b
from typing import Any

from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import TransitionSystem
from conclave.language import domains, types
from conclave.language.domains import Domain, is_same_domain
from conclave.language.ever_sent import SentSetType
from conclave.language.network import Network
from conclave.search.symmetry.renaming import cells_of

MAX_VALUES = 256
"""Cells with more values do not contribute to keys."""

_BITS = 31

Fact = tuple[Any, tuple[int, ...]]
"""A description that names no node, and the nodes that it refers to."""


def node_keys(terms: Terms, system: TransitionSystem, node: Domain[Any], nodes: int) -> list[Expr]:
    """Return an expression for the key of each node."""
    return _KeyBuilder(terms, system, node, nodes).keys


class _KeyBuilder:
    """Traverses all variables and sums the weights of their facts about each node."""

    def __init__(self, terms: Terms, system: TransitionSystem, node: Domain[Any], nodes: int) -> None:
        self.terms, self.node = terms, node
        self.keys = [terms.int(0)] * nodes
        cells = cells_of(terms, system)
        for name, (value_type, numbers) in system.places.items():
            declared = system.model.declared_variables.get(name)
            if declared is not None:
                self._visit(declared, value_type, [cells[number] for number in numbers], (name, ()), terms.true)

    def _visit(self, declared: Any, value_type: Any, leaves: Sequence[Expr], prefix: Fact, is_present: Expr) -> None:
        """Add the facts in the leaves of one value, under the condition ``is_present``."""
        terms = self.terms
        if all(leaf.is_const for leaf in leaves):
            return
        if isinstance(declared, domains.Variable):
            self._visit(declared.of, value_type, leaves, prefix, is_present)
        elif isinstance(value_type, SentSetType):
            for message, leaf in zip(value_type.keys, leaves, strict=True):
                fact = self._value_fact(declared.carries, value_type.domain, value_type.domain.index(message), prefix)
                self._add(leaf, 0, [[], [fact]], is_present)
        elif isinstance(value_type, types.MapType):
            is_network = isinstance(declared, Network)
            width, inner = len(value_type.element_type.leaves), declared if is_network else declared.of
            for k in range(len(value_type.keys)):
                if is_network:
                    key = self._endpoint_fact(declared, k, prefix)
                else:
                    key = self._value_fact(declared.domain, value_type.domain, k, prefix)
                self._visit(inner, value_type.element_type, leaves[k * width : (k + 1) * width], key, is_present)
        elif isinstance(value_type, types.RecordType):
            for k, (name, field) in enumerate(declared.fields.items()):
                field_leaves = leaves[value_type.starts[k] : value_type.starts[k + 1]]
                self._visit(field, value_type.types[k], field_leaves, ((prefix[0], name), prefix[1]), is_present)
        elif isinstance(value_type, types.OptionalType) and not value_type.is_scalar:
            self._add(leaves[0], 0, [[], [prefix]], is_present)
            self._visit(declared.of, value_type.element_type, leaves[1:], prefix, terms.and_(is_present, leaves[0]))
        elif isinstance(value_type, types.SetType):
            if value_type.size <= MAX_VALUES:
                element_type = value_type.element_type
                facts = [self._value_fact(declared.of, element_type, k, prefix) for k in range(element_type.size)]
                masks = ([fact for k, fact in enumerate(facts) if mask >> k & 1] for mask in range(value_type.size))
                self._add(leaves[0], 0, list(masks), is_present)
        elif isinstance(value_type, types.FifoType):
            length = terms.length(leaves[0])
            self._add(length, 0, [[((prefix[0], k), prefix[1])] for k in range(value_type.capacity + 1)], is_present)
        elif isinstance(value_type, types.BagType):
            inner = declared.carries if isinstance(declared, Network) else declared.of
            element_type = value_type.element_type
            if element_type.is_numbered and 1 << element_type.bits < MAX_VALUES:
                slots: list[list[Fact]] = [[] for _ in range(1 + (1 << element_type.bits))]
                for value in element_type.values():
                    fact = self._value_fact(inner, element_type, element_type.index(value), prefix)
                    slots[1 + element_type.pack(value)] = [fact]
                for slot in leaves:
                    self._add(slot, 0, slots, is_present)
        elif value_type.size <= MAX_VALUES:
            by_value = [[self._value_fact(declared, value_type, k, prefix)] for k in range(value_type.size)]
            self._add(leaves[0], value_type.leaves[0].low, by_value, is_present)

    def _endpoint_fact(self, network: Network[Any, Any], index: int, prefix: Fact) -> Fact:
        """Extend ``prefix`` by an endpoint of a link, which is a node or another party."""
        path, nodes = prefix
        if index < len(self.keys) and any(is_same_domain(end, self.node) for end in network.ends):
            return (path, "node"), (*nodes, index)
        return (path, index), nodes

    def _value_fact(self, declared: Any, value_type: Any, index: int, prefix: Fact) -> Fact:
        """Extend ``prefix`` by the value at ``index`` of an enumerable type."""
        path, nodes = prefix
        if is_same_domain(declared, self.node):
            return (path, "node"), (*nodes, index)
        if isinstance(value_type, types.OptionalType) and index:
            return self._value_fact(declared.of, value_type.element_type, index - 1, ((path, "some"), nodes))
        if isinstance(value_type, types.RecordType):
            fields = zip(declared.fields.values(), value_type.types, value_type.at(index), strict=True)
            for field, field_type, value in fields:
                path, nodes = self._value_fact(field, field_type, field_type.index(value), (path, nodes))
            return path, nodes
        return (path, index), nodes

    def _add(self, number: Expr, low: int, by_value: Sequence[Sequence[Fact]], is_present: Expr) -> None:
        """Add the facts ``by_value[number - low]`` to the keys of the nodes that they mention."""
        terms = self.terms
        for node in range(len(self.keys)):
            weights = [sum(_weight(path, nodes, node) for path, nodes in facts if node in nodes) for facts in by_value]
            if any(weights):
                index = terms.sub(terms.number(number), terms.int(low))
                weight = terms.ite(is_present, terms.pick(index, [terms.int(value) for value in weights]), terms.int(0))
                self.keys[node] = terms.add(self.keys[node], weight)


def _weight(path: Any, nodes: tuple[int, ...], node: int) -> int:
    """Hash a fact as seen from ``node``. Other nodes are distinguished by position, not by name."""
    pattern = tuple(-1 if other == node else nodes.index(other) for other in nodes)
    digest = blake2b(repr((path, pattern)).encode(), digest_size=8).digest()
    return int.from_bytes(digest, "little") >> 64 - _BITS

"""The predicates of up to three nodes that the lemmas about nodes, and guessed measures, are made of.

``Predicates._formulas`` lists them: tests of a node's variables, comparisons, the order of nodes, and that some message
is in transit. Each is written once, about the first nodes; ``node_scopes.py`` applies it to the others. A quantifier
has to come from ``exists``, whose form ``rows.py`` and the wording rely on.

A missing predicate can cost a proof, but cannot make one wrong. Each further one slows every search.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import combinations, product
from typing import NamedTuple

import z3

from conclave.engines.every_n.guessing.atoms import finite_tests, is_budget, is_of_environment
from conclave.engines.every_n.guessing.related_types import related_kinds
from conclave.engines.every_n.guessing.relations import EntryRelation, Typed, maps_of_int_nodes, relations_of
from conclave.engines.every_n.invariants.lemmas import has_passed
from conclave.engines.every_n.translation.signature import NIL, TRUE, Leaf, N, ScalarKind, Term, member_terms
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.writes import mentions

NODE_NAMES = ("x node", "y node", "z node")
"""The arguments of predicates. Sentences show the first word of a name."""


class Predicate(NamedTuple):
    """A formula about the first ``arity`` of ``Predicates.nodes``."""

    arity: int
    formula: Term


class Message(NamedTuple):
    """Any message of one kind in transit, with a variable for its sender, its receiver and each number in it."""

    relation: EntryRelation
    sender: Term
    receiver: Term
    fields: Sequence[Typed]

    @property
    def is_in_transit(self) -> Term:
        return self.relation(self.sender, self.receiver, *(field for field, _ in self.fields))


class Predicates:
    """``maps``: the variables whose keys are nodes. ``alive``: the one that crashes clear, if nodes may crash."""

    def __init__(self, rules: TranslatedRules) -> None:
        self.rules = rules
        self.vocabulary = vocabulary = rules.vocabulary
        self.node = vocabulary.node_kind
        self.nodes = [vocabulary.variable(name, self.node) for name in NODE_NAMES]
        self.other = vocabulary.variable("w node", self.node)
        self.maps = [leaf for leaf in rules.leaves.values() if self._is_map(leaf)]
        built_in = (leaf for leaf in self.maps if is_of_environment(vocabulary, leaf))
        self.alive = next((leaf for leaf in built_in if leaf.title == "alive"), None)

        relations = [relation for relation in relations_of(rules) if self.is_network(relation.leaf)]
        self._int_nodes = set(maps_of_int_nodes(rules, relations))
        self._related = related_kinds(rules, TRUE)
        self.messages = [*map(self._message, relations)]

        formulas = {formula.get_id(): formula for formula in self._formulas()}
        self.all = [Predicate(self._arity(formula), formula) for formula in formulas.values()]

    def _is_map(self, leaf: Leaf) -> bool:
        if self.vocabulary.declaration(leaf) is None or leaf.is_network or leaf.is_length or leaf.value.element:
            return False
        return (
            not is_budget(self.vocabulary, leaf) and len(leaf.keys) <= 2 and all(key is self.node for key in leaf.keys)
        )

    def is_network(self, leaf: Leaf) -> bool:
        """Return whether ``leaf`` has the messages between nodes."""
        return leaf.is_network and leaf.keys[0] is self.node

    def _message(self, relation: EntryRelation) -> Message:
        fields = []
        for k, (slot, kind) in enumerate(relation.slots[2:]):
            declared = relation.declared_kind(slot)
            fields.append((self.vocabulary.variable(f"v{k + 1 if k else ''} {declared.name}", declared), kind))
        sender = self.vocabulary.variable("a node", self.node)
        return Message(relation, sender, self.vocabulary.variable("b node", self.node), fields)

    def _arity(self, formula: Term) -> int:
        return max((k for k, node in enumerate(self.nodes, 1) if mentions(formula, node)), default=0)

    def _formulas(self) -> Iterator[Term]:
        x, y, z = self.nodes
        for entry, kind in (*self.entries(), *self.entries(x), *self.entries(x, y)):
            yield from self.states_of(entry, kind)
        yield from self._other_flags()
        yield from (x == y, x < y)
        yield from self._extreme_nodes(x)
        yield from self._comparisons(x, y)
        if self.vocabulary.has_ring:
            yield y == z3.If(x + 1 < N, x + 1, 0)
            yield has_passed(x, z, y)
        for message in self.messages:
            yield from self._in_transit(message, x, y)

    def _other_flags(self) -> Iterator[Term]:
        """Yield the sets and Boolean maps that have identifiers or members of enumerations among their keys."""
        for leaf in self.rules.leaves.values():
            is_variable = self.vocabulary.declaration(leaf) is not None and not leaf.is_network
            if is_variable and leaf not in self.maps and leaf.value.sort == z3.BoolSort():
                yield from (leaf(*keys) for keys in product(*self._keys_of(leaf)))

    def _keys_of(self, leaf: Leaf) -> Iterator[Sequence[Term]]:
        """Yield the choices for each key. Each numeric key stands for a further node, as long as one is left."""
        nodes = list(self.nodes)
        for kind in leaf.keys:
            if kind.low is None:
                yield member_terms(kind.sort)
            elif nodes:
                names = self.names_of(nodes.pop(0), kind)
                yield [name for name, _ in names if kind.bare is self.node or self._is_identifier(name)]
            else:
                yield []

    def entries(self, *nodes: Term) -> list[Typed]:
        """Return the entries of the maps that have just these nodes as keys."""
        keys = {0: [()], 1: [nodes, nodes * 2], 2: [nodes]}[len(nodes)]
        return [(leaf(*key), leaf.value) for leaf, key in product(self.maps, keys) if len(key) == len(leaf.keys)]

    def numbers(self, *nodes: Term) -> list[Typed]:
        """Return those entries that are numbers, but no nodes."""
        entries = self.entries(*nodes)
        return [(entry, kind) for entry, kind in entries if kind.low is not None and not self._is_node(entry, kind)]

    def _is_node(self, entry: Term, kind: ScalarKind) -> bool:
        return kind.bare is self.node or self.rules.leaves[entry.decl().name()] in self._int_nodes

    def _is_identifier(self, entry: Term) -> bool:
        return self.rules.leaves[entry.decl().name()] in self.rules.identifiers

    @cached_property
    def extreme_identifiers(self) -> list[Term]:
        """The atoms which say that a node has the lowest or the highest identifier."""
        numbers = (number for node in self.nodes for number in self.numbers(node))
        return [atom for entry, kind in numbers if self._is_identifier(entry) for atom in self.states_of(entry, kind)]

    def states_of(self, entry: Term, kind: ScalarKind) -> Iterator[Term]:
        if kind.low is None:
            yield from finite_tests(entry)
        elif kind.optional:
            yield entry == NIL
        elif self._is_identifier(entry):
            yield from (entry == z3.simplify(end) for end in (kind.low, kind.high - 1))
        elif not self._is_node(entry, kind):
            yield entry > 0

    def _extreme_nodes(self, x: Term) -> Iterator[Term]:
        """Yield that no live node is above ``x``, and that none is below it."""
        if self.alive is None:
            yield from (x == N - 1, x == 0)
            return
        for is_beyond in (x < self.other, self.other < x):
            yield self.exists([self.other], self.alive(self.other), is_beyond)

    def _comparisons(self, x: Term, y: Term) -> Iterator[Term]:
        for entry, kind in (*self.entries(), *self.entries(x)):
            if kind.low is not None and self._is_node(entry, kind):
                yield entry == x
                if mentions(entry, x):
                    yield entry == y
                if self.alive is not None and kind.bare is self.node:
                    is_down = z3.Not(self.alive(entry))
                    yield z3.And(z3.Not(entry == NIL), is_down) if kind.optional else is_down
                if kind.bare is not self.node:
                    yield (
                        z3.And(z3.Not(entry == NIL), entry >= 0, entry < N)
                        if kind.optional
                        else self.node.contains(entry)
                    )

        own = self.numbers(x)
        pairs = [*combinations(own, 2), *product(own, [*self.numbers(), *self.numbers(y)])]
        pairs += product(self.numbers(x, y), [*own, *self.numbers(y)])
        for (a, kind), (b, other) in pairs:
            if self._are_comparable(kind, other):
                yield a == b
                if not kind.optional and not other.optional:
                    yield from (a < b, b < a)

    def _are_comparable(self, kind: ScalarKind, other: ScalarKind) -> bool:
        kinds = {kind.bare, other.bare}
        is_related = len(kinds) == 1 or any(kinds <= group for group in self._related)
        return is_related or not kinds.isdisjoint(self.vocabulary.unbounded)

    def names_of(self, node: Term, field: ScalarKind) -> list[Typed]:
        """Return the terms by which a field of a message may refer to ``node``: the node itself, or its numbers."""
        if field.bare is self.node:
            return [(node, self.node)]
        return [(entry, kind) for entry, kind in self.numbers(node) if self._are_comparable(kind, field)]

    def _in_transit(self, message: Message, x: Term, y: Term) -> Iterator[Term]:
        on_link = message._replace(sender=x, receiver=y)
        yield from map(self._some, (on_link, message._replace(receiver=x), message))
        for k, (field, kind) in enumerate(message.fields):
            if kind.bare is self.node and self.vocabulary.kinds[str(field)].bare is not self.node:
                yield self._some(message, z3.Or(field < 0, field >= N))
            for name, name_kind in self.names_of(x, kind):
                yield self._some(on_link, field != name)
                if name_kind.optional or not (name.eq(x) or self._is_identifier(name)):
                    continue
                about = message._replace(fields=[*message.fields[:k], (name, kind), *message.fields[k + 1 :]])
                yield from map(self._some, (about, about._replace(receiver=y)))
                if not kind.optional:
                    yield from (self._some(message, field >= name), self._some(message, field <= name))

    def _some(self, message: Message, *conditions: Term) -> Term:
        """State that such a message is in transit, for some values of the parts that are not about the arguments."""
        parts = [message.sender, message.receiver, *(field for field, _ in message.fields)]
        free = [part for part in parts if self._arity(part) == 0]
        return self.exists(free, message.is_in_transit, *conditions)

    def exists(self, variables: Sequence[Term], *conditions: Term) -> Term:
        if not variables:
            return z3.And(conditions) if conditions[1:] else conditions[0]
        guards = (self.vocabulary.kinds[str(variable)].contains(variable) for variable in variables)
        return z3.Exists(list(variables), z3.And(*guards, *conditions))

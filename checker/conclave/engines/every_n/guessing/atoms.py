"""The atoms that a guessed lemma may have, given its variables.

``Atoms.over`` collects the terms of a lemma: its variables, and the entries of the model's maps at them. Atoms test one
term, compare two of the same family of types, look them up in sets and messages, or say that a majority supports a
node. Comparisons that the rules make with constants or arithmetic are reused, with these terms as operands. ``Reach``
says which of these kinds a lemma gets.

All of this is heuristic. A missing atom can cost a proof, but cannot make one wrong.
"""

from collections.abc import Iterator, Sequence
from enum import IntEnum
from itertools import combinations, islice, permutations, product

import z3

from conclave.engines.every_n.guessing.related_types import COMPARISONS, related_kinds
from conclave.engines.every_n.guessing.relations import EntryRelation, Typed, maps_of_int_nodes
from conclave.engines.every_n.invariants.lemmas import has_passed
from conclave.engines.every_n.invariants.structures import OPERATIONS
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.majorities import for_majority
from conclave.engines.every_n.translation.quorums import symbols_of
from conclave.engines.every_n.translation.signature import NIL, Leaf, N, ScalarKind, Term, as_bool, member_terms
from conclave.engines.every_n.translation.term_views import TermView, subviews, view_of
from conclave.engines.every_n.translation.transitions import TranslatedRules, is_built_in
from conclave.engines.every_n.translation.vocabulary import Vocabulary

MAX_INSTANCES = 24
"""A relation, a map or a comparison is applied to at most this many tuples of terms."""

MAX_HOLES = 2
"""A comparison of the rules is reused if it has at most this many operands besides constants."""

_NODES = "node"


class Reach(IntEnum):
    """How much the atoms say. The more variables a lemma has, the less it may say of each."""

    FIELDS = 0  # the roles of the nodes, and how the variables compare with values
    SETS = 1  # also how values compare, and membership in sets
    MESSAGES = 2  # also other messages
    QUORUMS = 3  # also majorities for the first node


class Atoms:
    """Makes atoms from the variables of the model, its ``relations``, and the comparisons in its rules and ``goal``."""

    def __init__(self, rules: TranslatedRules, relations: Sequence[EntryRelation], goal: Term) -> None:
        self._rules = rules
        self._vocabulary = vocabulary = rules.vocabulary
        self._relations = relations
        self._families: dict[ScalarKind, str] = {}
        self._related = related_kinds(rules, goal)
        self._maps = [leaf for leaf in vocabulary.leaves.values() if self._is_map(leaf)]
        self._int_nodes = set(maps_of_int_nodes(rules, relations))

        self._comparisons: dict[object, tuple[Term, list[Typed]]] = {}
        for view in subviews(z3.And(goal, *(step.mentioned for step in (rules.initially, *rules.steps)))):
            if view.operator in COMPARISONS and z3.is_int(view.parts[0].term):
                self._add_comparison(view)

    def _is_map(self, leaf: Leaf) -> bool:
        if leaf.name not in self._rules.leaves or leaf.name in self._vocabulary.tallies or leaf.is_network:
            return False
        return not is_budget(self._vocabulary, leaf) and (len(leaf.keys) < 2 or leaf.value.sort != z3.BoolSort())

    def family(self, kind: ScalarKind) -> str:
        """Name the types whose values are compared with those of ``kind``."""
        if kind not in self._families:
            vocabulary = self._vocabulary
            ends = [leaf.keys[0] for leaf in self._rules.leaves.values() if leaf.is_network]
            groups = enumerate(self._related)
            if kind.low is None:
                self._families[kind] = kind.sort.name()
            elif kind.bare.is_party or kind.bare in (vocabulary.node_kind, *ends) or kind.high.eq(N - 1):
                self._families[kind] = _NODES
            else:
                self._families[kind] = (
                    f"numbers {next((k for k, group in groups if kind.bare in group), id(kind.bare))}"
                )
        return self._families[kind]

    def is_node(self, kind: ScalarKind) -> bool:
        return self.family(kind) == _NODES

    def _add_comparison(self, comparison: TermView) -> None:
        """Keep a comparison that has constants or arithmetic, with a hole for each variable and each entry."""
        holes: dict[TermView, ScalarKind] = {}
        stack = list(comparison.parts)
        while stack:
            view = stack.pop()
            leaf = self._rules.leaves.get(view.name)
            kind = leaf.value if leaf in self._maps and leaf else self._vocabulary.kinds.get(view.name)
            if kind is not None and kind.low is not None:
                holes[view] = kind
            elif view.operator in OPERATIONS and (view.operator != z3.Z3_OP_ITE or self._vocabulary.has_ring):
                stack += view.parts
            elif view.operator != z3.Z3_OP_ANUM and view.name != str(N):
                return
        if not 0 < len(holes) <= MAX_HOLES or all(part in holes for part in comparison.parts):
            return

        slots = [(z3.Int(f"slot {k}"), kind) for k, kind in enumerate(holes.values())]
        pairs = [(view.term, slot) for view, (slot, _) in zip(holes, slots, strict=True)]
        test = z3.substitute(comparison.term, *pairs)
        is_type_guard = any(test.eq(part) for slot, kind in slots for part in kind.bare.contains(slot).children())
        if not is_type_guard and as_bool(test) is None:
            self._comparisons[test.sexpr(), *map(self.family, holes.values())] = test, slots

    def over(self, variables: Sequence[Typed], reach: Reach) -> list[Term]:
        """Return the distinct atoms over ``variables``."""
        entries = self._entries(variables)
        nodes = [pair for pair in variables if self.is_node(pair[1])]
        numbers = [pair for pair in (*variables, *entries) if pair[1].low is not None and not self.is_node(pair[1])]
        pairs = [*combinations(variables, 2), *product(entries, variables)]
        if reach > Reach.FIELDS:
            pairs += combinations(entries, 2)

        atoms = [atom for entry in (*entries, *variables) for atom in self._states_of(*entry, reach)]
        atoms += [atom for a, b in pairs for atom in self._compared(a, b)]
        atoms += [members[node] for members, kind in variables if kind.element for node, _ in nodes]
        if reach > Reach.FIELDS:
            for relation in self._relations:
                if reach > Reach.SETS or not relation.is_message:
                    atoms += self._memberships(relation, [*nodes, *numbers])
            for test, slots in self._comparisons.values():
                for values in self._tuples([kind for _, kind in slots], [*nodes, *numbers]):
                    atoms.append(z3.substitute(test, *zip((slot for slot, _ in slots), values, strict=True)))
            atoms += self._on_ring([node for node, _ in nodes], [number for number, _ in numbers])
        if len(variables) == 1:
            atoms += self._counts(variables[0][0])
        if reach is Reach.QUORUMS and nodes:
            atoms += self._quorums(nodes[0], [pair for pair in numbers if len(variables) == 1 or z3.is_const(pair[0])])
        return list({atom.get_id(): atom for atom in atoms}.values())

    def is_side_condition(self, atom: Term) -> bool:
        """Return whether an atom only says which nodes are meant: live ones, or those in some order."""
        view = view_of(atom)
        if (leaf := self._rules.leaves.get(view.name)) in self._maps:
            return is_of_environment(self._vocabulary, leaf)
        names = [part.name for part in subviews(atom) if not part.parts or part.operator == z3.Z3_OP_UNINTERPRETED]
        kinds = map(self._vocabulary.kinds.get, names)
        return all(kind is not None and self.is_node(kind) for kind in kinds)

    def is_about_message(self, atom: Term) -> bool:
        return any(relation.is_message and relation.leaf.name in symbols_in(atom) for relation in self._relations)

    def is_basic(self, atom: Term, voter: Term) -> bool:
        """Return whether an atom reads no faults, no message in transit, and has no offset or order of nodes.

        It may read what ``voter`` or a majority has sent.
        """
        view = view_of(atom)
        for leaf in filter(None, map(self._rules.leaves.get, symbols_of(atom))):
            if leaf.is_network:
                return False
            if leaf.message is not None and view.name == leaf.name and not view.parts[0].term.eq(voter):
                return False
            if leaf in self._maps and is_of_environment(self._vocabulary, leaf):
                return False
        if view.operator not in COMPARISONS:
            return True
        if all(self._vocabulary.kind_of(part.term) is self._vocabulary.node_kind for part in view.parts):
            return bool(view.operator == z3.Z3_OP_EQ)
        return str(N) in symbols_of(atom) or all(part.operator != z3.Z3_OP_ADD for part in view.parts)

    def _tuples(self, kinds: Sequence[ScalarKind], terms: Sequence[Typed]) -> Iterator[tuple[Term, ...]]:
        choices = [member_terms(kind.sort) or self._fitting(kind, terms) for kind in kinds]
        return islice(product(*choices), MAX_INSTANCES)

    def _fitting(self, kind: ScalarKind, terms: Sequence[Typed]) -> list[Term]:
        fitting = [(term, other) for term, other in terms if self.family(other) == self.family(kind)]
        return [term for term, other in fitting if not other.optional and _may_share(kind, other)]

    def _entries(self, variables: Sequence[Typed]) -> list[Typed]:
        """Return the entries of the maps at the variables, and at the numbers among these entries."""
        entries: list[Typed] = []
        for leaf in sorted(self._maps, key=lambda leaf: sum(not self.is_node(kind) for kind in leaf.keys)):
            terms = [*variables, *(pair for pair in entries if not self.is_node(pair[1]))]
            kinds = [leaf.value, self._vocabulary.node_kind] if leaf in self._int_nodes else [leaf.value]
            entries += [(leaf(*keys), kind) for keys in self._tuples(leaf.keys, terms) for kind in kinds]
        return entries

    def _states_of(self, value: Term, kind: ScalarKind, reach: Reach) -> Iterator[Term]:
        if kind.low is None:
            yield from finite_tests(value)
        elif not self.is_node(kind) and reach > Reach.FIELDS:
            yield value > 0
            if kind.first is not None:
                yield value >= 0
        if kind.optional:
            yield value == NIL

    def _compared(self, left: Typed, right: Typed) -> Iterator[Term]:
        a, kind = left
        b, other = right
        if kind.low is None or self.family(kind) != self.family(other) or not _may_share(kind, other):
            return
        yield a == b
        if not self.is_node(kind) or kind.bare in self._vocabulary.ordered:
            yield from (a < b, b < a)

    def _memberships(self, relation: EntryRelation, terms: Sequence[Typed]) -> Iterator[Term]:
        """Yield the relation at the terms. Of several numbers in a past message, all but one may be left open."""
        kinds = [kind for _, kind in relation.slots]
        numbers = [k for k, kind in enumerate(kinds) if not self.is_node(kind)]
        yield from (relation(*values) for values in self._tuples(kinds, terms))
        if relation.is_history and relation.is_message and len(numbers) == 2 and not relation.has_sets:
            for k in numbers:
                any_value = self._vocabulary.variable(f"v {kinds[k].name} {relation.leaf.name} {k}", kinds[k])
                for values in self._tuples([*kinds[:k], *kinds[k + 1 :]], terms):
                    message = relation(*values[:k], any_value, *values[k:])
                    yield z3.Exists([any_value], z3.And(kinds[k].contains(any_value), message))

    def _on_ring(self, nodes: Sequence[Term], numbers: Sequence[Term]) -> Iterator[Term]:
        if self._vocabulary.has_ring:
            yield from (has_passed(start, nodes[-1], end) for start, end in permutations(nodes[:-1], 2))
            if self._vocabulary.unbounded:
                yield from (number % N == node for number in numbers for node in nodes)

    def _counts(self, node: Term) -> Iterator[Term]:
        """Yield that a number has moved no further from its start than the nodes that it has counted explain."""
        for tally in self._vocabulary.tallies.values():
            number = tally.number(node)
            if tally.stride == 1:
                yield from (number <= tally.size(node), number > 0, 2 * number > N)
                continue
            steps = (self._rules.initially, *self._rules.steps)
            values = [write.value for step in steps for write in step.writes.get(tally.number.name, ())]
            yield from (number + tally.size(node) >= start for start in values if symbols_of(start) <= {str(N)})
            yield number > 0

    def _quorums(self, owner: Typed, numbers: Sequence[Typed]) -> Iterator[Term]:
        """Yield that a majority supports ``owner``, with or without its own vote."""
        vocabulary = self._vocabulary
        voter = vocabulary.variable("w", vocabulary.node_kind)
        if vocabulary.has_majorities:
            for vote in self._votes(owner, (voter, vocabulary.node_kind), numbers):
                for electorate in (None, *vocabulary.electorates):
                    yield for_majority(voter, vote, electorate)
                    yield for_majority(voter, z3.Or(voter == owner[0], vote), electorate)

        for kind in dict.fromkeys(kind for leaf in self._rules.leaves.values() for kind in leaf.keys):
            if kind.low is not None and (few := kind.small_domain) and self.is_node(kind):
                for vote in self._votes(owner, (voter, kind), numbers):
                    yield z3.Sum([z3.If(z3.substitute(vote, (voter, one)), 1, 0) for one in few]) > len(few) // 2

    def _votes(self, owner: Typed, voter: Typed, numbers: Sequence[Typed]) -> Iterator[Term]:
        """Yield the atoms that may mean that ``voter`` supports ``owner``."""
        names = {str(owner[0]), str(voter[0])}
        for relation in self._relations:
            if relation.is_history or not relation.is_message:
                for atom in self._memberships(relation, [voter, owner, *numbers]):
                    (entry,) = (view for view in subviews(atom) if view.name == relation.leaf.name)
                    keys = [part.name for part in entry.parts]
                    if names <= {*keys} and (not relation.is_history or keys[0] == str(voter[0])):
                        yield atom
        for entry, kind in self._entries([voter, owner, *numbers]):
            if self.is_node(kind) and str(voter[0]) in symbols_of(entry):
                yield entry == owner[0]
            elif names <= symbols_of(entry):  # a table of answers
                yield from self._states_of(entry, kind, Reach.FIELDS)
                yield from (entry == number for number in self._fitting(kind, numbers))


def is_of_environment(vocabulary: Vocabulary, leaf: Leaf) -> bool:
    """Return whether Conclave declares a variable, and not the model."""
    declared = vocabulary.declaration(leaf)
    return declared is not None and is_built_in(declared.position)


def is_budget(vocabulary: Vocabulary, leaf: Leaf) -> bool:
    """Return whether a function counts the faults that are left. No guessed lemma reads it."""
    return leaf.name.endswith("_left") and is_of_environment(vocabulary, leaf)


def finite_tests(value: Term) -> list[Term]:
    """Return the atoms that tell the values of a Boolean or an enumeration apart."""
    if z3.is_bool(value):
        return [value]
    members = member_terms(value.sort())
    tested = members[1:] if len(members) == 2 else members  # of two tests, one would negate the other
    return [value == member for member in tested]


def _may_share(a: ScalarKind, b: ScalarKind) -> bool:
    """Return False for types without a common value, such as the nodes and the stores."""
    if not a.bare.is_party and not b.bare.is_party:
        return True
    return as_bool(z3.Or(a.high <= b.low, b.high <= a.low)) is not True

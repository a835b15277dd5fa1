"""The atoms of inferred lemmas: predicates over a few nodes, derived from the types and the rules' comparisons."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, combinations, count, permutations, product

import z3

from conclave.engines.every_n.translation.majorities import for_majority
from conclave.engines.every_n.translation.records import parts_of
from conclave.engines.every_n.translation.signature import (
    FALSE,
    NIL,
    TRUE,
    Leaf,
    ScalarKind,
    Term,
    as_bool,
    member_terms,
)
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.vocabulary import Vocabulary

MAX_PREDICATES = 63
"""Maximum size of a predicate set. Its truth values must fit into a 64-bit word."""

MAX_VARIABLES = 4
"""Maximum number of quantified variables in an inferred lemma."""


@dataclass(frozen=True, eq=False)
class PredicateSet:
    """Typed variables and the predicates over them from which clauses are built."""

    variables: Sequence[tuple[Term, ScalarKind]]
    predicates: Sequence[Term]


def has_passed(start: Term, node: Term, target: Term) -> Term:
    """Return the ring's betweenness relation: ``node`` lies in the cyclic interval [``start``, ``target``)."""
    return z3.If(start < target, z3.And(start <= node, node < target), z3.Or(start <= node, node < target))


def predicate_sets(rules: TranslatedRules) -> list[PredicateSet]:
    """Return a predicate set over two nodes, and one more for each state variable that has other keys."""
    vocabulary = rules.vocabulary
    letters = _letters("abcdefghijklm")
    node = vocabulary.node_kind
    x = vocabulary.variable("x", node)
    y = vocabulary.variable("y", node)

    sets = [leaf for leaf in rules.leaves.values() if leaf.is_set]
    quorums = [atom for leaf in sets for atom in _majority_atoms(vocabulary, leaf, [[x]] * 2, x)]
    groups = [_predicate_set(rules, [(x, node), (y, node)], (x, y), [*_binary_atoms(rules, x, y), *quorums])]
    if rules.histories:
        return [*groups, *_history_predicates(rules, x, y)]

    for leaf in rules.leaves.values():
        if len(leaf.keys) == 1 or all(kind is node or kind.low is None for kind in leaf.keys):
            continue
        keys: list[list[Term]] = []
        variables = [(x, node), (y, node)]
        for kind in leaf.keys:
            if kind.low is None:
                keys.append(_members(kind))
            elif kind is not node and rules.identifiers:  # a node's identifier is a function of the node
                keys.append([rules.identifiers[0](x)])
            else:
                variables.append((vocabulary.variable(next(letters), kind), kind))
                keys.append([variables[-1][0]])
        if len(variables) <= MAX_VARIABLES:
            groups.append(_predicate_set(rules, variables, (x, y), [leaf(*args) for args in product(*keys)]))
    return groups


def _history_predicates(rules: TranslatedRules, x: Term, y: Term) -> Iterator[PredicateSet]:
    """Yield a set over two nodes and a value of each other type, and one per history to state uniqueness in a term."""
    vocabulary = rules.vocabulary
    node = vocabulary.node_kind
    key_kinds = {kind.bare: None for leaf in rules.leaves.values() for kind in leaf.keys if kind.low is not None}
    key_kinds.pop(node, None)
    letters = _letters("tuvw")
    with_several_values = (kind for kind in key_kinds if as_bool(kind.high == kind.low + 1) is not True)
    named = {kind: vocabulary.variable(next(letters), kind) for kind in with_several_values}
    values = {kind: [named.get(kind, kind.low)] for kind in key_kinds} | {node: [x, y]}

    atoms: list[Term] = []
    for leaf in rules.leaves.values():
        if len(leaf.keys) > 1 and leaf.value.sort == z3.BoolSort():
            keys = [_key_values(kind, values) for kind in leaf.keys]
            rows = _message_keys(vocabulary, leaf, values) if leaf.is_network else product(*keys)
            atoms += [leaf(*args) for args in rows]
            atoms += _majority_atoms(vocabulary, leaf, keys, x)
        elif leaf.keys == (node,) and leaf.value in named:
            term = named[leaf.value]
            atoms += [leaf(x) == term, leaf(x) < term, leaf(y) == term, leaf(y) < term]
    variables = [(x, node), (y, node), *((term, kind) for kind, term in named.items())]
    yield _predicate_set(rules, variables, (x, y), atoms)

    z = vocabulary.variable("z", node)
    for history in rules.histories:
        if history.leaf.keys[-1] is node:
            terms = [(named[kind.bare], kind) for kind in history.leaf.keys[1:-1]]
            held = [x, *(term for term, _ in terms)]
            variables = [(x, node), (y, node), (z, node), *terms]
            yield PredicateSet(variables, [history.leaf(*held, y), history.leaf(*held, z), y == z])


def _key_values(kind: ScalarKind, values: Mapping[ScalarKind, Sequence[Term]]) -> list[Term]:
    if kind.low is None:
        return _members(kind)
    absent = [NIL] if kind.optional else []
    return [*values[kind.bare], *absent]


def _message_keys(
    vocabulary: Vocabulary, leaf: Leaf, values: Mapping[ScalarKind, Sequence[Term]]
) -> Iterator[tuple[Term, ...]]:
    """Yield the keys of the messages from the first to the second node variable. A union has only well-formed ones."""
    kind = vocabulary.attribute(leaf.variable).kind
    x, y = values[vocabulary.node_kind]
    for variant, _ in getattr(kind, "variants", ()) or [(kind, ())]:
        for parts in product(*(_key_values(part, values) for part in variant.parts)):
            message = parts if variant is kind else map(z3.simplify, parts_of(kind, variant.value(parts)))
            if leaf.keys[0] is vocabulary.node_kind:
                yield x, y, *message


def _letters(first: str) -> Iterator[str]:
    return chain(first, (f"{first[0]}{k}" for k in count(2)))


def _majority_atoms(vocabulary: Vocabulary, leaf: Leaf, keys: Sequence[Sequence[Term]], x: Term) -> Iterator[Term]:
    """Yield atoms stating that a majority of nodes is in a set, or once held a value."""
    node = vocabulary.node_kind
    index = len(keys) - 1 if leaf.is_set else 0
    if vocabulary.has_majorities and not leaf.is_network and len(leaf.keys) == len(keys) and leaf.keys[index] is node:
        member = vocabulary.variable("w", node)
        domains = [[x] if kind is node else list(values) for kind, values in zip(leaf.keys, keys, strict=True)]
        domains[index] = [member]
        yield from (for_majority(member, leaf(*args)) for args in product(*domains))


def _members(kind: ScalarKind) -> list[Term]:
    return [TRUE, FALSE] if kind.sort == z3.BoolSort() else member_terms(kind.sort)


def _binary_atoms(rules: TranslatedRules, x: Term, y: Term) -> Iterator[Term]:
    """Yield the atoms over two nodes for relations whose keys are nodes or Enum members."""
    node = rules.vocabulary.node_kind
    for leaf in rules.leaves.values():
        node_keys = [k for k, kind in enumerate(leaf.keys) if kind is node]
        other_keys = [kind for kind in leaf.keys if kind is not node]
        if len(node_keys) == 2 and leaf.value.sort == z3.BoolSort() and all(kind.low is None for kind in other_keys):
            for rest in product(*map(_members, other_keys)):
                for pair in ((x, y), (y, x)):
                    ends = iter(pair)
                    members = iter(rest)
                    yield leaf(*(next(ends) if kind is node else next(members) for kind in leaf.keys))


def _predicate_set(
    rules: TranslatedRules, variables: Sequence[tuple[Term, ScalarKind]], owners: Sequence[Term], more: Sequence[Term]
) -> PredicateSet:
    """Return ``more``, the comparisons between the node variables, and the atoms on the state of ``owners``."""
    vocabulary = rules.vocabulary
    node = vocabulary.node_kind
    atoms = list(more)

    nodes = [var for var, kind in variables if kind is node]
    for a, b in combinations(nodes, 2):
        atoms.append(a == b)
        if node in vocabulary.ordered:
            atoms.append(a < b)
    if vocabulary.has_ring:
        start = owners[0]
        rest = [var for var in nodes if not var.eq(start)]
        atoms += [has_passed(start, *pair) for pair in permutations(rest, 2)]  # the cyclic order, seen from start

    for leaf in rules.leaves.values():
        if tuple(leaf.keys) == (node,):
            if leaf.value.bare in vocabulary.ordered:
                atoms += [leaf(a) < leaf(b) for a, b in combinations(owners, 2)]
            atoms += [atom for a in owners for atom in _value_atoms(vocabulary, leaf.value, leaf(a), owners)]
        elif not leaf.keys:
            atoms += _value_atoms(vocabulary, leaf.value, leaf(), owners)
    return PredicateSet(variables, atoms[:MAX_PREDICATES])


def _value_atoms(vocabulary: Vocabulary, kind: ScalarKind, value: Term, owners: Sequence[Term]) -> Iterator[Term]:
    if kind.sort == z3.BoolSort():
        yield value
    elif kind.low is None:
        yield from (value == member for member in _members(kind))
    if kind.optional:
        yield value == NIL
    if kind.bare is vocabulary.node_kind:
        yield from (value == owner for owner in owners)

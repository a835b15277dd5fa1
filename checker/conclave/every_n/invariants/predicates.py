"""The atoms of inferred lemmas: predicates over a few nodes, derived from the types and the rules' comparisons."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, combinations, count, permutations, product

import z3

from conclave.every_n.translation.majorities import for_majority
from conclave.every_n.translation.signature import NIL, Leaf, ScalarKind, Term, as_bool
from conclave.every_n.translation.transitions import TranslatedRules
from conclave.every_n.translation.vocabulary import Vocabulary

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
    vocabulary, letters = rules.vocabulary, _letters("abcdefghijklm")
    node = vocabulary.node_kind
    x, y = vocabulary.variable("x", node), vocabulary.variable("y", node)
    quorums = [
        atom
        for leaf in rules.leaves.values()
        if leaf.is_set
        for atom in _majority_atoms(vocabulary, leaf, [[x]] * 2, x)
    ]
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
    vocabulary, node = rules.vocabulary, rules.vocabulary.node_kind
    key_kinds = {
        kind: None for leaf in rules.leaves.values() for kind in leaf.keys if kind.low is not None and kind is not node
    }
    letters = _letters("tuvw")
    named = {kind: vocabulary.variable(next(letters), kind) for kind in key_kinds if _has_several_values(kind)}
    values = {kind: [named.get(kind, kind.low)] for kind in key_kinds} | {node: [x, y]}
    atoms: list[Term] = []
    for leaf in rules.leaves.values():
        if len(leaf.keys) > 1 and leaf.value.sort == z3.BoolSort():
            keys = [_members(kind) if kind.low is None else values[kind] for kind in leaf.keys]
            atoms += [leaf(*args) for args in product(*keys) if not leaf.is_network or (args[0] is x and args[1] is y)]
            atoms += _majority_atoms(vocabulary, leaf, keys, x)
        elif leaf.keys == (node,) and leaf.value in named:
            atoms += [
                relation
                for owner in (x, y)
                for relation in (leaf(owner) == named[leaf.value], leaf(owner) < named[leaf.value])
            ]
    variables = [(x, node), (y, node), *((term, kind) for kind, term in named.items())]
    yield _predicate_set(rules, variables, (x, y), atoms)
    z = vocabulary.variable("z", node)
    for history in rules.histories:
        if history.leaf.keys[-1] is node:
            held = [x, *(named[kind] for kind in history.leaf.keys[1:-1])]
            variables = [(x, node), (y, node), (z, node), *((named[kind], kind) for kind in history.leaf.keys[1:-1])]
            yield PredicateSet(variables, [history.leaf(*held, y), history.leaf(*held, z), y == z])


def _letters(first: str) -> Iterator[str]:
    return chain(first, (f"{first[0]}{k}" for k in count(2)))


def _has_several_values(kind: ScalarKind) -> bool:
    return as_bool(kind.high == kind.low + 1) is not True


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
    if kind.sort == z3.BoolSort():
        return [z3.BoolVal(True), z3.BoolVal(False)]
    return [kind.sort.constructor(k)() for k in range(kind.sort.num_constructors())]


def _binary_atoms(rules: TranslatedRules, x: Term, y: Term) -> Iterator[Term]:
    """Yield the atoms over two nodes for relations whose keys are nodes or Enum members."""
    node = rules.vocabulary.node_kind
    for leaf in rules.leaves.values():
        node_keys = [k for k, kind in enumerate(leaf.keys) if kind is node]
        other_keys = [kind for kind in leaf.keys if kind is not node]
        if len(node_keys) == 2 and leaf.value.sort == z3.BoolSort() and all(kind.low is None for kind in other_keys):
            for rest in product(*map(_members, other_keys)):
                for pair in ((x, y), (y, x)):
                    ends, members = iter(pair), iter(rest)
                    yield leaf(*(next(ends) if kind is node else next(members) for kind in leaf.keys))


def _predicate_set(
    rules: TranslatedRules, variables: Sequence[tuple[Term, ScalarKind]], owners: Sequence[Term], more: Sequence[Term]
) -> PredicateSet:
    """Return ``more``, the comparisons between the node variables, and the atoms on the state of ``owners``."""
    vocabulary, node = rules.vocabulary, rules.vocabulary.node_kind
    atoms = list(more)
    nodes = [var for var, kind in variables if kind is node]
    for a, b in combinations(nodes, 2):
        atoms.append(a == b)
        if node in vocabulary.ordered:
            atoms.append(a < b)
    if vocabulary.has_ring:
        start, *rest = owners[0], *(var for var in nodes if not var.eq(owners[0]))
        atoms += [has_passed(start, *pair) for pair in permutations(rest, 2)]  # the cyclic order, seen from start
    for leaf in rules.leaves.values():
        if tuple(leaf.keys) == (node,):
            atoms += _per_node_atoms(vocabulary, leaf, owners, nodes)
        elif not leaf.keys:
            atoms += _global_atoms(vocabulary, leaf, owners)
    return PredicateSet(variables, atoms[:MAX_PREDICATES])


def _global_atoms(vocabulary: Vocabulary, leaf: Leaf, owners: Sequence[Term]) -> Iterator[Term]:
    if leaf.value.sort == z3.BoolSort():
        yield leaf()
    elif leaf.value.low is None:
        yield from (leaf() == member for member in _members(leaf.value))
    if leaf.value.optional:
        yield leaf() == NIL
    if leaf.value.bare is vocabulary.node_kind:
        yield from (leaf() == owner for owner in owners)


def _per_node_atoms(
    vocabulary: Vocabulary, leaf: Leaf, owners: Sequence[Term], nodes: Sequence[Term]
) -> Iterator[Term]:
    node = vocabulary.node_kind
    if leaf.value.bare in vocabulary.ordered:
        for a, b in combinations(owners, 2):
            yield leaf(a) < leaf(b)
    for a in owners:
        if leaf.value.sort == z3.BoolSort():
            yield leaf(a)
        elif leaf.value.low is None:
            yield from (leaf(a) == member for member in _members(leaf.value))
        if leaf.value.optional:
            yield leaf(a) == NIL
        if leaf.value.bare is node:
            yield from (leaf(a) == b for b in owners)

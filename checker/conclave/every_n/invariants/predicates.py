"""What lemmas may speak of: predicates over a few nodes, from the declared types and from what the rules compare."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, combinations, count, permutations, product

import z3

from conclave.every_n.translation.majorities import most
from conclave.every_n.translation.signature import NOBODY, Kind, Leaf, Term, known
from conclave.every_n.translation.steps import Rules
from conclave.every_n.translation.vocabulary import Vocabulary

MOST = 63
"""The most predicates of one subject: their truth values are a number of 64 bits."""


MOST_VARIABLES = 4
"""A lemma speaks of so many nodes and other values at most."""


@dataclass(frozen=True, eq=False)
class Subject:
    """Variables with their types, and predicates over them."""

    variables: Sequence[tuple[Term, Kind]]
    predicates: Sequence[Term]


def has_passed(start: Term, one: Term, target: Term) -> Term:
    """On a ring: who goes from ``start`` to the next ``target`` has come by ``one``, or began there."""
    return z3.If(start < target, z3.And(start <= one, one < target), z3.Or(start <= one, one < target))


def subjects(rules: Rules) -> list[Subject]:
    """Two nodes with all that is said of them; then, for each variable with other keys, its keys and one more node."""
    vocabulary, letters = rules.vocabulary, _letters("abcdefghijklm")
    node = vocabulary.kind_of_nodes
    x, y = vocabulary.variable("x", node), vocabulary.variable("y", node)
    most = [one for leaf in rules.leaves.values() if leaf.is_set for one in _majorities(vocabulary, leaf, [[x]] * 2, x)]
    found = [_about(rules, [(x, node), (y, node)], (x, y), [*_relations(rules, x, y), *most])]
    if rules.histories:
        return [*found, *_in_terms(rules, x, y)]
    for leaf in rules.leaves.values():
        if len(leaf.keys) == 1 or all(kind is node or kind.low is None for kind in leaf.keys):
            continue
        keys: list[list[Term]] = []
        variables = [(x, node), (y, node)]
        for kind in leaf.keys:
            if kind.low is None:
                keys.append(_members(kind))
            elif kind is not node and rules.names:  # the name of a node is told by the node
                keys.append([rules.names[0](x)])
            else:
                variables.append((vocabulary.variable(next(letters), kind), kind))
                keys.append([variables[-1][0]])
        if len(variables) <= MOST_VARIABLES:
            found.append(_about(rules, variables, (x, y), [leaf(*one) for one in product(*keys)]))
    return found


def _in_terms(rules: Rules, x: Term, y: Term) -> Iterator[Subject]:
    """Two nodes and a value of each other type; and what was held in a term, which may be one value only."""
    vocabulary, node = rules.vocabulary, rules.vocabulary.kind_of_nodes
    others = {
        kind: None for leaf in rules.leaves.values() for kind in leaf.keys if kind.low is not None and kind is not node
    }
    letters = _letters("tuvw")
    named = {kind: vocabulary.variable(next(letters), kind) for kind in others if _is_large(kind)}
    values = {kind: [named.get(kind, kind.low)] for kind in others} | {node: [x, y]}
    found: list[Term] = []
    for leaf in rules.leaves.values():
        if len(leaf.keys) > 1 and leaf.value.sort == z3.BoolSort():
            keys = [_members(kind) if kind.low is None else values[kind] for kind in leaf.keys]
            found += [leaf(*one) for one in product(*keys) if not leaf.is_network or (one[0] is x and one[1] is y)]
            found += _majorities(vocabulary, leaf, keys, x)
        elif leaf.keys == (node,) and leaf.value in named:
            found += [
                relation
                for one in (x, y)
                for relation in (leaf(one) == named[leaf.value], leaf(one) < named[leaf.value])
            ]
    variables = [(x, node), (y, node), *((term, kind) for kind, term in named.items())]
    yield _about(rules, variables, (x, y), found)
    z = vocabulary.variable("z", node)
    for history in rules.histories:
        if history.leaf.keys[-1] is node:
            held = [x, *(named[kind] for kind in history.leaf.keys[1:-1])]
            variables = [(x, node), (y, node), (z, node), *((named[kind], kind) for kind in history.leaf.keys[1:-1])]
            yield Subject(variables, [history.leaf(*held, y), history.leaf(*held, z), y == z])


def _letters(first: str) -> Iterator[str]:
    """Names for variables, without end."""
    return chain(first, (f"{first[0]}{k}" for k in count(2)))


def _is_large(kind: Kind) -> bool:
    """Whether a type has more than one value."""
    return known(kind.high == kind.low + 1) is not True


def _majorities(vocabulary: Vocabulary, leaf: Leaf, keys: Sequence[Sequence[Term]], x: Term) -> Iterator[Term]:
    """That more than half of the nodes are in a set, or once held something."""
    node = vocabulary.kind_of_nodes
    place = len(keys) - 1 if leaf.is_set else 0
    if vocabulary.has_majorities and not leaf.is_network and len(leaf.keys) == len(keys) and leaf.keys[place] is node:
        some = vocabulary.variable("w", node)
        others = [[x] if of is node else list(values) for of, values in zip(leaf.keys, keys, strict=True)]
        others[place] = [some]
        yield from (most(some, leaf(*one)) for one in product(*others))


def _members(kind: Kind) -> list[Term]:
    if kind.sort == z3.BoolSort():
        return [z3.BoolVal(True), z3.BoolVal(False)]
    return [kind.sort.constructor(k)() for k in range(kind.sort.num_constructors())]


def _relations(rules: Rules, x: Term, y: Term) -> Iterator[Term]:
    """What variables with keys that are nodes or members of an Enum say of two nodes."""
    node = rules.vocabulary.kind_of_nodes
    for leaf in rules.leaves.values():
        nodes = [k for k, kind in enumerate(leaf.keys) if kind is node]
        others = [kind for kind in leaf.keys if kind is not node]
        if len(nodes) == 2 and leaf.value.sort == z3.BoolSort() and all(kind.low is None for kind in others):
            for rest in product(*map(_members, others)):
                for pair in ((x, y), (y, x)):
                    ends, members = iter(pair), iter(rest)
                    yield leaf(*(next(ends) if kind is node else next(members) for kind in leaf.keys))


def _about(rules: Rules, variables: Sequence[tuple[Term, Kind]], who: Sequence[Term], more: Sequence[Term]) -> Subject:
    """All that is said of some variables: of each node in ``who`` what it holds, and how all of them compare."""
    vocabulary, node = rules.vocabulary, rules.vocabulary.kind_of_nodes
    found = list(more)
    nodes = [one for one, kind in variables if kind is node]
    for one, other in combinations(nodes, 2):
        found.append(one == other)
        if node in vocabulary.ordered:
            found.append(one < other)
    if vocabulary.has_ring:
        start, *others = who[0], *(one for one in nodes if not one.eq(who[0]))
        found += [has_passed(start, *pair) for pair in permutations(others, 2)]  # the order of all, seen from one
    for leaf in rules.leaves.values():
        if tuple(leaf.keys) == (node,):
            found += _of_each(vocabulary, leaf, who, nodes)
        elif not leaf.keys:
            found += _of_all(vocabulary, leaf, who)
    return Subject(variables, found[:MOST])


def _of_all(vocabulary: Vocabulary, leaf: Leaf, who: Sequence[Term]) -> Iterator[Term]:
    """What a variable with one value for all says, also of some nodes."""
    if leaf.value.sort == z3.BoolSort():
        yield leaf()
    elif leaf.value.low is None:
        yield from (leaf() == member for member in _members(leaf.value))
    if leaf.value.optional:
        yield leaf() == NOBODY
    if leaf.value.bare is vocabulary.kind_of_nodes:
        yield from (leaf() == one for one in who)


def _of_each(vocabulary: Vocabulary, leaf: Leaf, who: Sequence[Term], nodes: Sequence[Term]) -> Iterator[Term]:
    """What a variable with a value for each node says of some of them."""
    node = vocabulary.kind_of_nodes
    if leaf.value.bare in vocabulary.ordered:
        for one, other in combinations(who, 2):
            yield leaf(one) < leaf(other)
    for one in who:
        if leaf.value.sort == z3.BoolSort():
            yield leaf(one)
        elif leaf.value.low is None:
            yield from (leaf(one) == member for member in _members(leaf.value))
        if leaf.value.optional:
            yield leaf(one) == NOBODY
        if leaf.value.bare is node:
            yield from (leaf(one) == other for other in who)

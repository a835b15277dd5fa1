"""Groups the numeric types that the model compares with each other, or assigns to each other.

A guessed lemma compares only numbers of one group: a node's epoch with the epoch in a message, but not with a timer.
Other comparisons would multiply the atoms, and hold in the samples only by accident.
"""

from collections.abc import Iterator

import z3

from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.term_views import ORDERS, TermView, subviews, view_of
from conclave.engines.every_n.translation.transitions import TranslatedRules

COMPARISONS = (*ORDERS, z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT)


def related_kinds(rules: TranslatedRules, goal: Term) -> list[set[ScalarKind]]:
    """Return disjoint sets of types whose values are compared with each other, or flow into each other."""
    groups = [{*rules.vocabulary.timers}]  # all timers count the same ticks
    for kinds in _used_together(rules, goal):
        merged = kinds.union(*(group for group in groups if group & kinds))
        groups = [group for group in groups if not group & kinds]
        groups.append(merged)
    return groups


def _used_together(rules: TranslatedRules, goal: Term) -> Iterator[set[ScalarKind]]:
    """Yield the types on both sides of each comparison, of each lookup by a key, and of each assignment."""
    steps = (rules.initially, *rules.steps)
    for view in subviews(z3.And(goal, *(step.mentioned for step in steps))):
        if view.operator in COMPARISONS and z3.is_int(view.parts[0].term):
            yield {kind for part in view.parts for kind in _kinds_in(rules, part)}
        elif leaf := rules.leaves.get(view.name):
            yield from ({kind.bare, *_kinds_in(rules, key)} for kind, key in zip(leaf.keys, view.parts, strict=True))

    for name, leaf in rules.vocabulary.leaves.items():
        for write in (write for step in steps for write in step.writes.get(name, ())):
            for kind, term in zip((leaf.value, *leaf.keys), (write.value, *write.keys), strict=True):
                if kind.low is not None:
                    yield {kind.bare, *_kinds_in(rules, view_of(term))}


def _kinds_in(rules: TranslatedRules, number: TermView) -> set[ScalarKind]:
    """Return the types of the variables from which a number is computed."""
    kinds = set()
    views = [number]
    for view in views:  # the list grows during the loop
        if leaf := rules.leaves.get(view.name):
            kinds.add(leaf.value.bare)
        elif kind := rules.vocabulary.kinds.get(view.name):
            kinds.add(kind.bare)
        elif view.operator not in (None, z3.Z3_OP_UNINTERPRETED):
            is_conditional = view.operator == z3.Z3_OP_ITE
            operands = view.parts[1:] if is_conditional else view.parts  # a condition only selects the number
            views += [operand for operand in operands if operand not in views]
    return kinds

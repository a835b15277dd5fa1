"""Which types of numbers have to do with each other: a lemma compares a term with a term, but not with a throw."""

from collections.abc import Iterator

import z3

from conclave.engines.every_n.translation.signature import ScalarKind, Term
from conclave.engines.every_n.translation.term_views import TermView, subviews, view_of
from conclave.engines.every_n.translation.transitions import TranslatedRules

COMPARISONS = (z3.Z3_OP_LT, z3.Z3_OP_LE, z3.Z3_OP_GT, z3.Z3_OP_GE, z3.Z3_OP_EQ, z3.Z3_OP_DISTINCT)


def related_kinds(rules: TranslatedRules, goal: Term) -> list[set[ScalarKind]]:
    """Return disjoint sets of types whose values are compared with each other, or flow into each other."""
    groups = [{*rules.vocabulary.timers}]
    for met in _meetings(rules, goal):
        touched = [group for group in groups if group & met]
        groups = [*(group for group in groups if group not in touched), met.union(*touched)]
    return groups


def _meetings(rules: TranslatedRules, goal: Term) -> Iterator[set[ScalarKind]]:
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
            views += [part for part in view.parts[view.operator == z3.Z3_OP_ITE :] if part not in views]
    return kinds

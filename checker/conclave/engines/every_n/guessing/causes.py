"""The cause of a violation: the entries of a state that make a formula true, whatever the other entries are."""

from collections.abc import Callable, Sequence

import z3

from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.signature import Term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.validation.instances import Key

Cause = dict[str, set[Key]]
"""The keys of the entries, by the name of their function."""


def cause_of(rules: TranslatedRules, formula: Term, value: Callable[[Term], int]) -> Cause:
    """Return the entries that decide a formula without quantifiers. A message in transit also counts as sent."""
    cause: Cause = {name: set() for name in rules.leaves}
    sent = {one.tracked[0].name: one.leaf.name for one in rules.histories if isinstance(one, LinkHistory)}
    seen = set()
    stack = [formula]
    while stack:
        term = stack.pop()
        if term.ast.value in seen:
            continue
        seen.add(term.ast.value)

        function = term.decl()
        parts = term.children()
        stack += _deciding(function.kind(), parts, value)
        if (name := function.name()) in cause:
            key = tuple(map(value, parts))
            cause[name].add(key)
            if name in sent and value(term):
                cause[sent[name]].add(key)
    return cause


def _deciding(operator: int, parts: Sequence[Term], value: Callable[[Term], int]) -> Sequence[Term]:
    """Return operands that suffice to give an operation its value."""
    if operator == z3.Z3_OP_ITE:
        return parts[0], parts[1 if value(parts[0]) else 2]
    if operator == z3.Z3_OP_IMPLIES:
        if not value(parts[0]):
            return parts[:1]
        return parts[1:] if value(parts[1]) else parts
    if operator in (z3.Z3_OP_AND, z3.Z3_OP_OR):
        for part in parts:
            if value(part) == (operator == z3.Z3_OP_OR):
                return [part]
    return parts

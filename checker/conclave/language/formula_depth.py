"""Limits the nesting depth of formulas, since all their consumers are recursive."""

from __future__ import annotations

from conclave.base.errors import UsageError
from conclave.base.stack import make_room
from conclave.language.formula import Formula

DEEPEST = 1000


def not_too_deep(formula: Formula) -> Formula:
    """Return ``formula`` after raising the recursion limit for it; raise ``UsageError`` if it is too deep."""
    level, depth = [formula], 0
    while level := list({id(part): part for parent in level for part in parent.parts}.values()):
        depth += 1
        if depth > DEEPEST:
            raise UsageError(
                f"the formula nests more than {DEEPEST} operators; "
                "count steps in a variable, and join conditions on states in a method"
            )
    if depth > DEEPEST // 10:
        make_room()
    return formula

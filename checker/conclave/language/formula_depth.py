"""Limits the nesting depth of formulas, since all their consumers are recursive."""

from __future__ import annotations

from conclave.base.errors import UsageError
from conclave.base.stack import raise_recursion_limit
from conclave.language.formula import Formula

MAX_DEPTH = 1000


def check_depth(formula: Formula) -> Formula:
    """Return ``formula`` after raising the recursion limit for it; raise ``UsageError`` if it is too deep."""
    level, depth = [formula], 0
    while level := list({id(part): part for parent in level for part in parent.parts}.values()):
        depth += 1
        if depth > MAX_DEPTH:
            raise UsageError(
                f"the formula nests more than {MAX_DEPTH} operators; "
                "count steps in a variable, and join conditions on states in a method"
            )
    if depth > MAX_DEPTH // 10:
        raise_recursion_limit()
    return formula

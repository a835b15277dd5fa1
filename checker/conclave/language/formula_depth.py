"""How deep a formula may be: whatever reads one recurses over it."""

from __future__ import annotations

from conclave.base.errors import UsageError
from conclave.base.stack import make_room
from conclave.language.formula import Formula

DEEPEST = 1000
"""Operators within each other."""


def not_too_deep(claim: Formula) -> Formula:
    """The formula, with room on Python's stack to read it; raises ``UsageError`` if it is too deep."""
    level, depth = [claim], 0
    while level := list({id(part): part for one in level for part in one.parts}.values()):
        depth += 1
        if depth > DEEPEST:
            raise UsageError(
                f"the formula nests more than {DEEPEST} operators; "
                "count steps in a variable, and join conditions on states in a method"
            )
    if depth > DEEPEST // 10:
        make_room()
    return claim

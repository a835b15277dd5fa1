"""How deep a formula may be: whatever reads one recurses over it."""

from __future__ import annotations

import sys

from conclave.base.errors import UsageError
from conclave.language.formula import Formula

DEEPEST = 1000
"""Operators within each other."""

_FRAMES = 6
"""Of Python, for each level of a formula, at most."""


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
        sys.setrecursionlimit(max(sys.getrecursionlimit(), 1000 + _FRAMES * depth))
    return claim

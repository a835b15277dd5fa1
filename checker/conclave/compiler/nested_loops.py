"""Limits the total number of iterations of nested loops, which the compiler unrolls."""

from __future__ import annotations

from conclave.base.errors import ModelMistake
from conclave.frontend.core import Node

MAX_NESTED_ITERATIONS = 2_000_000
"""Limit for one step or property. Unrolling this many iterations takes minutes."""

_GRACE_ITERATIONS = 3_000
"""Iterations unrolled before the limit applies, since many loops exit early or are rarely entered."""


class NestedLoops:
    """The stack of loops being unrolled in one step or property."""

    def __init__(self) -> None:
        self._totals = [1]
        """For each depth, the product of the lengths of that loop and the enclosing loops."""
        self._iterations = 0
        self._refusal: ModelMistake | None = None

    def enter(self, length: int) -> None:
        self._totals.append(self._totals[-1] * length)

    def count_iteration(self, node: Node) -> None:
        """Count an iteration of the innermost loop. Raise ``ModelMistake`` if too many are ahead.

        Every later call raises too, since execution continues in search of more mistakes.
        """
        self._iterations += 1
        if self._refusal is None and self._iterations > _GRACE_ITERATIONS and self._totals[-1] > MAX_NESTED_ITERATIONS:
            self._refusal = ModelMistake(
                f"loops within each other have {self._totals[-1]} turns; at most {MAX_NESTED_ITERATIONS} are possible",
                "use smaller domains, or make a loop's variable a parameter of the rule",
                node.position,
            )
        if self._refusal is not None:
            raise self._refusal

    def leave(self) -> None:
        self._totals.pop()

"""How long loops within each other may be: the compiler unrolls them."""

from __future__ import annotations

from conclave.base.errors import ModelMistake
from conclave.frontend.core import Node

MOST_NESTED_TURNS = 2_000_000
"""Of loops within each other, in one step or property: to unroll so many takes minutes."""

_SEEN = 3_000
"""Turns that are taken before loops are judged by their lengths: many leave early, or are entered seldom."""


class NestedLoops:
    """The loops that are being unrolled, in one step or property."""

    def __init__(self) -> None:
        self._totals = [1]
        """By depth: the turns of a loop, times those of the loops around it."""
        self._turns = 0
        self._refusal: ModelMistake | None = None

    def enter(self, length: int) -> None:
        """A loop of so many turns at most begins."""
        self._totals.append(self._totals[-1] * length)

    def turn(self, node: Node) -> None:
        """A turn of the innermost loop begins; raises ``ModelMistake`` if there are too many to come.

        From then on every turn does, since the search for more mistakes goes on.
        """
        self._turns += 1
        if self._refusal is None and self._turns > _SEEN and self._totals[-1] > MOST_NESTED_TURNS:
            self._refusal = ModelMistake(
                f"loops within each other have {self._totals[-1]} turns; at most {MOST_NESTED_TURNS} are possible",
                "use smaller domains, or make a loop's variable a parameter of the rule",
                node.position,
            )
        if self._refusal is not None:
            raise self._refusal

    def leave(self) -> None:
        """The innermost loop has ended."""
        self._totals.pop()

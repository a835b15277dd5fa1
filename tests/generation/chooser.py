"""The decisions of a generator, made so that each shrinks to its plainest alternative."""

from __future__ import annotations

from collections.abc import Sequence
from random import Random
from typing import TypeVar

T = TypeVar("T")


class Chooser:
    """Decisions. Alternatives come in order: the first is the plainest."""

    def __init__(self, random: Random) -> None:
        self._random = random

    def number(self, low: int, high: int) -> int:
        """A whole number from ``low`` to ``high``."""
        return self._random.randint(low, high)

    def pick(self, items: Sequence[T]) -> T:
        """One of the items."""
        return items[self.number(0, len(items) - 1)]

    def chance(self, percent: int) -> bool:
        """True in so many of a hundred cases."""
        return self.number(0, 99) >= 100 - percent

    def weighted(self, *choices: tuple[int, T]) -> T:
        """One of the choices, each with a weight; those of weight 0 never."""
        at = self.number(0, sum(weight for weight, _ in choices) - 1)
        for weight, choice in choices:
            at -= weight
            if at < 0:
                return choice
        raise AssertionError

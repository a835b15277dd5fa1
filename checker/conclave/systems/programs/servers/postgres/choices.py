"""What a step needs to know besides the state. A step that lacks something raises, and is taken again."""

from collections.abc import Sequence
from typing import Any

from conclave.systems.programs.departures import NamedDeparture

COUNTS_LOCKS = "counts of advisory locks"
FRESH_PIDS = "process ids of PostgreSQL"
FEATURES = frozenset({COUNTS_LOCKS, FRESH_PIDS})
"""Details that the state has only if a program depends on them."""


class Untracked(Exception):
    """The step depends on one of ``FEATURES``, which is the argument."""


class Undecided(Exception):
    """The step needs the index of one of the arguments. A counterexample does not show an empty one."""


class Unordered(Exception):
    """The step needs a permutation. The arguments are the number of items, and what they are."""


class Choices:
    """The choices of one step.

    ``answers`` are those to ``Undecided`` and ``Unordered`` so far. With None, each choice has its first option.
    """

    def __init__(self, features: frozenset[str], answers: tuple[Any, ...] | None) -> None:
        self.features = features
        self.assumptions: set[NamedDeparture] = set()
        self._answers = None if answers is None else list(answers)

    def require(self, feature: str) -> None:
        if feature not in self.features:
            raise Untracked(feature)

    def among(self, *options: str) -> int:
        if self._answers is None or len(options) == 1:
            return 0
        if not self._answers:
            raise Undecided(*options)
        return int(self._answers.pop(0))

    def is_late(self, deed: str) -> bool:
        """Return whether other sessions run before this one goes on."""
        return bool(self.among("", f"to {deed} a moment later"))

    def in_any_order[Item](self, items: Sequence[Item], what: str) -> list[Item]:
        if self._answers is None or len(items) < 2:
            return list(items)
        if not self._answers:
            raise Unordered(len(items), what)
        return [items[position] for position in self._answers.pop(0)]

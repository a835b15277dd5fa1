"""Python views of the structs with which kernels check any number of properties and record violations."""

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from conclave.language.model import Rule
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.semantics.native.kernels import structs
from conclave.semantics.native.kernels.structs import PER_CHECK


def situations(rules: Sequence[Rule]) -> NDArray[np.uint8]:
    """Return, by rule, the situation (see ``structs``) of a state in which only that rule is enabled."""
    in_scope = [[is_checked_if_enabled(rule, scope) for scope in (Scope.QUIESCENT, Scope.STUCK)] for rule in rules]
    return np.array([sum(scopes) for scopes in in_scope], np.uint8)


class PropertyChecks:
    """The check function of a model, with bit masks of properties.

    check: address of ``uint64 check(const uint64* state, uint64 part)``, which returns a bit per property.
    always, quiescent, terminal: the properties to check in all, in quiescent and in terminal states.
    to_decide: the search may stop once these are violated.
    """

    def __init__(self, check: int, always: int, quiescent: int, terminal: int, to_decide: int = 0) -> None:
        # One row for each situation, and one for the decision. A terminal state is quiescent, too.
        rows = (always, quiescent, quiescent | terminal, to_decide)
        self.parts = max(1, -(-max(mask.bit_length() for mask in rows) // PER_CHECK))
        split = [[mask >> PER_CHECK * part & (1 << PER_CHECK) - 1 for part in range(self.parts)] for mask in rows]
        self._masks = np.array(split, np.uint64)
        self.fields = structs.Checks.new(check=check, partitions=self.parts, masks=self._masks)


class FirstViolations:
    """The first known violating state of each property."""

    def __init__(self, parts: int) -> None:
        self.rows = np.zeros((parts, structs.Violations.size), np.int64)
        self._parts = [structs.Violations(row) for row in self.rows]
        self.clear()

    def clear(self) -> None:
        self.rows[:] = -1
        for part in self._parts:
            part.violated = 0

    def record(self, prop: int, state: int) -> None:
        part = self._parts[prop // PER_CHECK]
        bit = prop % PER_CHECK
        part.violated |= 1 << bit
        part.first[bit] = state

    @property
    def first(self) -> NDArray[np.int64]:
        """By property, the first violating state, or -1."""
        return np.concatenate([part.first for part in self._parts])

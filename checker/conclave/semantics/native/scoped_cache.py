"""A scoped cache of LLVM values, for common subexpression elimination during code generation."""

from collections.abc import Hashable
from typing import Any


class ScopedCache(dict[Hashable, Any]):
    """Maps keys to the values, never None, that are available at the insertion point.

    Leaving a conditional block rolls the cache back, because the block's values do not dominate later code.
    """

    def __init__(self) -> None:
        super().__init__()
        self._undo: list[tuple[Hashable, Any]] = []

    def put(self, key: Hashable, value: Any) -> None:
        """Add an entry, shadowing any previous one until it is rolled back."""
        self._undo.append((key, self.get(key)))
        self[key] = value

    def mark(self) -> int:
        """Return a checkpoint for ``rollback``."""
        return len(self._undo)

    def rollback(self, mark: int) -> None:
        while len(self._undo) > mark:
            key, shadowed = self._undo.pop()
            if shadowed is None:
                del self[key]
            else:
                self[key] = shadowed

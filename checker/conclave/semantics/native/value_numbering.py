"""Emits instructions without side effects, each only once on a path through a function."""

from conclave.semantics.native.assembly import FunctionBuilder
from conclave.semantics.native.scoped_cache import ScopedCache


class ValueNumbering:
    """Reuses the result of an equal instruction that is still in ``cache``.

    Expressions are shared already, but their code repeats itself: the path conditions of one method are conjunctions
    that begin alike, and many operations on a queue start by finding its end.
    """

    def __init__(self, function: FunctionBuilder, cache: ScopedCache) -> None:
        self.module = function.module
        self.cache = cache
        self._emit = function.emit

    def emit(self, instruction: str) -> str:
        """Return the name of the result of an instruction, which may neither write memory nor read what changes."""
        value: str | None = self.cache.get(instruction)
        if value is None:
            value = self._emit(instruction)
            self.cache.put(instruction, value)
        return value

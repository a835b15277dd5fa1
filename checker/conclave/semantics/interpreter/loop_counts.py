"""Counts the iterations of the ``while`` loops in interpreted steps, and holds each loop to its open size."""

from collections.abc import Callable, Mapping
from contextvars import ContextVar
from typing import Any

from conclave.base.errors import ModelFault
from conclave.language.data.loop_sizes import MAX_WHILE_ITERATIONS, TOO_FEW_UNROLLED, TOO_MANY_ITERATIONS
from conclave.language.data.sizes import Overflow, Size


class LoopCounts:
    """``needed``: for the size of each loop, the most iterations that one execution has begun."""

    def __init__(self, sizes: Mapping[str, int]) -> None:
        self._sizes = sizes
        self.needed: dict[str, int] = {}

    def call(self, function: Callable[..., Any], *arguments: Any) -> Any:
        """Call a method of the model, and count its loops."""
        token = _COUNTS.set(self)
        try:
            return function(*arguments)
        finally:
            _COUNTS.reset(token)

    def record(self, name: str, iterations: int) -> None:
        self.needed[name] = max(self.needed.get(name, 0), iterations)
        if iterations > self._sizes.get(name, iterations):
            raise Overflow(TOO_FEW_UNROLLED, Size(name), iterations)


_COUNTS: ContextVar[LoopCounts | None] = ContextVar("loop_counts", default=None)


def begin_iteration(name: str, done: int) -> int:
    """Return the number of the next iteration of a loop. Raise ``ModelFault`` if that is one too many."""
    if done == MAX_WHILE_ITERATIONS:
        raise ModelFault(TOO_MANY_ITERATIONS)
    if (counts := _COUNTS.get()) is not None:
        counts.record(name, done + 1)
    return done + 1

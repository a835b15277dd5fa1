"""Tells which numbers of an actor are times. ``now()`` is a plain number, so trial runs get other clocks."""

import math
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

Dial = Callable[[int], int]
"""Turns the ticks of a clock into the result of ``now()``."""

DIAL = ContextVar[Dial]("dial", default=int)
_SHIFT = math.factorial(7)
"""Ticks. Short periods divide it, so they keep their phase."""


def _marking(operation: Callable[..., Any]) -> Callable[..., Any]:
    def marked(*operands: Any) -> Any:
        result = operation(*operands)
        return MarkedTime(result) if type(result) is int else result

    return marked


class MarkedTime(int):
    """A time or an age. The mark passes through arithmetic and messages, but not through a float or a text."""

    __slots__ = ()
    __add__ = __radd__ = _marking(int.__add__)
    __mul__ = __rmul__ = _marking(int.__mul__)
    __sub__ = _marking(int.__sub__)
    __rsub__ = _marking(int.__rsub__)
    __floordiv__ = _marking(int.__floordiv__)
    __abs__ = _marking(int.__abs__)


def shifted(ticks: int) -> int:
    """A late origin shows in a time of any type, but not in an age."""
    return ticks + _SHIFT


@contextmanager
def reading_clocks_with(dial: Dial) -> Iterator[None]:
    token = DIAL.set(dial)
    try:
        yield
    finally:
        DIAL.reset(token)

"""Room on Python's stack for what is deeply nested, but within Conclave's stated limits."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

T = TypeVar("T")

_FOR_A_WHILE, _FOR_GOOD = 7_000, 8_000
"""Frames. Python's own limit is 1000."""


def make_room() -> None:
    """From now on there is room to recurse over deep syntax and formulas, whoever reads them."""
    sys.setrecursionlimit(max(sys.getrecursionlimit(), _FOR_GOOD))


def in_one_piece(work: Callable[[], T]) -> T:
    """What ``work`` returns, with the frames of its calls in one piece of memory.

    CPython keeps frames in pieces of 16 kB. It gets one from the system, and gives it back, whenever calls go to and
    fro across the end of another, as those of the compiler do. A huge frame gets a piece with as much room behind it.
    """
    return work()


in_one_piece.__code__ = in_one_piece.__code__.replace(co_stacksize=1 << 16)


@contextmanager
def deep_stack() -> Iterator[None]:
    """The same while the block runs."""
    before = sys.getrecursionlimit()
    sys.setrecursionlimit(max(before, _FOR_A_WHILE))
    try:
        yield
    finally:
        if sys.getrecursionlimit() == _FOR_A_WHILE:
            sys.setrecursionlimit(before)

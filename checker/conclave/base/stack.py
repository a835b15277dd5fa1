"""Raises Python's recursion limit for deeply nested models that are within Conclave's documented limits."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

T = TypeVar("T")

_FOR_A_WHILE, _FOR_GOOD = 7_000, 8_000
"""In frames. Python's default is 1000."""


def make_room() -> None:
    """Raise the limit permanently, since any later code may traverse deep syntax trees and formulas."""
    sys.setrecursionlimit(max(sys.getrecursionlimit(), _FOR_GOOD))


def in_one_piece(work: Callable[[], T]) -> T:
    """Call ``work`` with all its frames in one chunk of memory.

    CPython stores frames in 16 kB chunks, and allocates and frees one whenever calls cross a chunk boundary, which the
    compiler does constantly. This function's huge frame gets a chunk with as much space again after it.
    """
    return work()


in_one_piece.__code__ = in_one_piece.__code__.replace(co_stacksize=1 << 16)


@contextmanager
def deep_stack() -> Iterator[None]:
    """Raise the recursion limit during the block."""
    old_limit = sys.getrecursionlimit()
    sys.setrecursionlimit(max(old_limit, _FOR_A_WHILE))
    try:
        yield
    finally:
        if sys.getrecursionlimit() == _FOR_A_WHILE:
            sys.setrecursionlimit(old_limit)

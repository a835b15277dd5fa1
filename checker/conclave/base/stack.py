"""Room on Python's stack for what is deeply nested, but within Conclave's stated limits."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager

_FOR_A_WHILE, _FOR_GOOD = 7_000, 8_000
"""Frames. Python's own limit is 1000."""


def make_room() -> None:
    """From now on there is room to recurse over deep syntax and formulas, whoever reads them."""
    sys.setrecursionlimit(max(sys.getrecursionlimit(), _FOR_GOOD))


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

"""Work for one thread at a time."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable
from functools import wraps
from typing import ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")


class Turns:
    """A lock that its owner may take again, and that a forked process finds free."""

    def __init__(self) -> None:
        self._renew()
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._renew)

    def _renew(self) -> None:
        self.lock = threading.RLock()

    def taken_by(self, function: Callable[P, T]) -> Callable[P, T]:
        """The function, which holds the lock while it runs."""

        @wraps(function)
        def in_turn(*arguments: P.args, **keywords: P.kwargs) -> T:
            __tracebackhide__ = True  # for pytest
            with self.lock:
                return function(*arguments, **keywords)

        return in_turn


INTERFACE = Turns()
"""Calls of the Python interface: a model holds one state at a time, and loading one changes ``sys.path``."""

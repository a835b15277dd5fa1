"""Serializes work across threads."""

import os
import threading
from collections.abc import Callable
from functools import wraps


class ForkSafeLock:
    """A reentrant lock that is free in a forked child."""

    def __init__(self) -> None:
        self._reset()
        os.register_at_fork(after_in_child=self._reset)

    def _reset(self) -> None:
        self.lock = threading.RLock()

    def synchronized[**P, T](self, function: Callable[P, T]) -> Callable[P, T]:
        """Decorate ``function`` to hold the lock while it runs."""

        @wraps(function)
        def locked(*arguments: P.args, **keywords: P.kwargs) -> T:
            __tracebackhide__ = True  # for pytest
            with self.lock:
                return function(*arguments, **keywords)

        return locked


API_LOCK = ForkSafeLock()
"""Serializes calls of the Python API: a model holds one state at a time, and loading one changes ``sys.path``."""

FORK_LOCK = ForkSafeLock()
"""Held during a fork. A thread that wakes up periodically holds it while it is awake."""

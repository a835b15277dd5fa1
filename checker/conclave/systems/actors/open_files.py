"""Keeps the checked code from writing to the files that were open before the check.

No guard sees a writer in C, such as ``csv.writer``. So while that code runs, the descriptors lead to the null device.
"""

import os
import threading
from contextlib import suppress
from typing import Any
from weakref import WeakSet

from conclave.base.worker import is_worker

_STANDARD_STREAMS = 2


class OpenFiles:
    """Calls of ``divert`` and ``restore`` nest."""

    def __init__(self) -> None:
        self._files = WeakSet[Any]()
        self._depth = 0
        self._copies: dict[int, tuple[int, bool]] = {}
        """For each diverted descriptor, a copy of the real one, and whether it is inheritable."""
        self._lock = threading.RLock()
        os.register_at_fork(after_in_child=self._after_fork)

    def __bool__(self) -> bool:
        return bool(self._files)

    def add(self, file: Any) -> None:
        with self._lock, suppress(OSError, ValueError):  # it is closed, or in memory
            if file.writable() and file.fileno() > _STANDARD_STREAMS:
                self._files.add(file)
                if self._depth:
                    self._divert_new()

    def divert(self) -> None:
        with self._lock:
            self._depth += 1
            if self._depth == 1 and self._files:
                self._divert_new()

    def restore(self) -> None:
        with self._lock:
            if self._depth == 1 and self._copies:
                still_open = self._descriptors()
                self.flush()
                while self._copies:
                    descriptor, (copy, is_inheritable) = self._copies.popitem()
                    if descriptor in still_open:
                        os.dup2(copy, descriptor, is_inheritable)
                    os.close(copy)
            self._depth -= 1

    def _divert_new(self) -> None:
        if not is_worker():  # what a worker has in its buffers is the parent's to write
            self.flush()
        for descriptor in self._descriptors() - self._copies.keys():
            self._copies[descriptor] = os.dup(descriptor), os.get_inheritable(descriptor)
            null = os.open(os.devnull, os.O_RDWR)
            os.dup2(null, descriptor, inheritable=False)
            os.close(null)

    def _descriptors(self) -> set[int]:
        descriptors = set()
        for file in list(self._files):
            with suppress(ValueError):  # it has been closed
                descriptors.add(file.fileno())
        return descriptors

    def flush(self) -> None:
        for file in list(self._files):
            with suppress(OSError, RuntimeError, ValueError):
                file.flush()

    def _after_fork(self) -> None:
        self._lock = threading.RLock()


OPEN_FILES = OpenFiles()

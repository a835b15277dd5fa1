"""Optimizes the kernels in one background process per machine, while searches use unoptimized code."""

import fcntl
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from conclave.base.cache import has_link, read_cached
from conclave.base.deadline import GaveUp
from conclave.base.worker import FreshWorker, Work, WorkerFailed


class BackgroundOptimizer:
    """Starts and polls the optimizing process.

    The process takes a few seconds and outlives the command; otherwise short searches would never fill the cache.

    path: the cache file.
    work: the function that the process runs to write that file.
    fallback: compiles the code in this process instead.
    """

    def __init__(self, path: Path, work: Work, fallback: Callable[[], bytes]) -> None:
        self._path = path
        self._work = work
        self._fallback = fallback
        self._worker: FreshWorker | None = None
        self._starter = 0
        self._lock = threading.Lock()

    def poll(self) -> bytes | None:
        """Return the optimized code if it is ready. Otherwise make sure that it is being compiled, and return None."""
        if not self._lock.acquire(blocking=False):
            return None

        try:
            has_ended = self._has_ended()
            # Read after the poll: a process that has ended has written the file by then, if it ever does.
            code = read_cached(self._path)
            if code is not None:
                return code

            if has_ended or (self._worker is None and not self._start()):
                return self._fallback()
            return None
        finally:
            self._lock.release()

    def _has_ended(self) -> bool:
        if self._starter != os.getpid():  # in a forked copy, the worker is another process's
            self._worker = None
        if self._worker is None or self._worker.is_finished:  # a call of the API stops it when it returns
            self._worker = None
            return False
        with suppress(GaveUp, WorkerFailed):  # the fallback runs into the same error, if there is one
            next(self._worker.messages(), None)
        return self._worker.is_finished

    def _start(self) -> bool:
        """Start the process unless another one holds the lock. Return False if the cache is not writable."""
        if not has_link(self._path):
            with suppress(OSError), self._path.with_name(f"{self._path.name}-lock").open("ab") as lock:
                with suppress(BlockingIOError):
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    self._worker = FreshWorker("the optimizer", self._work, lock=lock.fileno())
                    self._starter = os.getpid()
                return True
        return False

"""Optimizes the kernels in one background process per machine, while searches use unoptimized code."""

from __future__ import annotations

import fcntl
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from conclave.base.cache import cache_locations, read_cached
from conclave.base.subprocess_worker import command_for


class BackgroundOptimizer:
    """Starts and polls the optimizing process.

    The process takes a few seconds and may outlive its parent; otherwise short searches would never fill the cache.

    path: the cache file.
    work: the function that the process runs to write that file.
    fallback: compiles the code in this process instead.
    """

    def __init__(self, path: Path, work: Callable[[], None], fallback: Callable[[], bytes]) -> None:
        self._path = path
        self._work = work
        self._fallback = fallback
        self._process: subprocess.Popen[bytes] | None = None
        self._lock = threading.Lock()

    def poll(self) -> bytes | None:
        """Return the optimized code if it is ready. Otherwise make sure that it is being compiled, and return None."""
        if not self._lock.acquire(blocking=False):
            return None

        try:
            has_ended = self._process is not None and self._process.poll() is not None
            # Read after the poll: a process that has ended has written the file by then, if it ever does.
            code = read_cached(self._path)
            if code is not None:
                return code

            if has_ended or (self._process is None and not self._start()):
                return self._fallback()
            return None
        finally:
            self._lock.release()

    def _start(self) -> bool:
        """Start the process unless another one holds the lock. Return False if no cache location is writable."""
        for location in cache_locations(self._path):
            with suppress(OSError), location.with_name(f"{location.name}-lock").open("ab") as lock:
                with suppress(BlockingIOError):
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    self._process = subprocess.Popen(
                        command_for(self._work, may_outlive=True),
                        stdin=lock,  # The child holds the lock until it exits.
                        stdout=subprocess.DEVNULL,
                        stderr=subprocess.DEVNULL,
                        start_new_session=True,
                    )
                    threading.Thread(target=self._process.wait, daemon=True).start()  # Reap the child.
                return True
        return False

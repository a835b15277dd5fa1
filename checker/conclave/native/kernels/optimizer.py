"""Optimized kernels, made by one process of the machine while searches go on with unoptimized ones."""

from __future__ import annotations

import fcntl
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from conclave.base.apart import command_for
from conclave.base.cache import cache_places, read_kept


class Optimizer:
    """path: where the code is kept. work: what a process does to keep it there. here: makes it in this process.

    The process takes a few seconds, and may outlive this one: otherwise no search that is shorter would ever be fast.
    """

    def __init__(self, path: Path, work: Callable[[], None], here: Callable[[], bytes]) -> None:
        self._path, self._work, self._here = path, work, here
        self._process: subprocess.Popen[bytes] | None = None
        self._asking = threading.Lock()

    def code(self) -> bytes | None:
        """The code if it is ready; otherwise it is being made."""
        if not self._asking.acquire(blocking=False):
            return None
        try:
            has_ended = self._process is not None and self._process.poll() is not None
            code = read_kept(self._path)
            if code is None and (has_ended or (self._process is None and not self._start())):
                return self._here()
            return code
        finally:
            self._asking.release()

    def _start(self) -> bool:
        """Start the process, unless another one is at work; false if it would have no place for the code."""
        for place in cache_places(self._path):
            with suppress(OSError), place.with_name(f"{place.name}-lock").open("wb") as lock:
                with suppress(BlockingIOError):
                    fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    self._process = subprocess.Popen(
                        command_for(self._work, may_outlive=True),
                        stdin=lock,  # which is held until it ends
                        stdout=subprocess.DEVNULL,
                        stderr=subprocess.DEVNULL,
                        start_new_session=True,
                    )
                    threading.Thread(target=self._process.wait, daemon=True).start()  # leaves no zombie
                return True
        return False

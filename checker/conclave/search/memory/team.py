"""A fork-join thread pool for kernels, which run without the GIL."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor, wait


class Team:
    """``size`` threads, including the caller's. The others are started on first use."""

    def __init__(self, size: int) -> None:
        self.size = size
        self._pool: ThreadPoolExecutor | None = None
        self._others: list[Future[int]] = []

    def run(self, threads: int, work: Callable[[int], int]) -> int:
        """Call ``work(i)`` in parallel for each i below ``threads``, and return ``work(0)``."""
        if threads == 1:
            return work(0)
        if self._pool is None:
            self._pool = ThreadPoolExecutor(self.size - 1, "explorer")
        self._others = [self._pool.submit(work, thread) for thread in range(1, threads)]
        result = work(0)
        for future in self._others:
            future.result()
        return result

    def wait(self) -> None:
        """Wait until the other threads have finished."""
        wait(self._others)

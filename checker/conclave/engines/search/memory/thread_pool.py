"""A fork-join thread pool for kernels, which run without the GIL."""

from collections.abc import Callable
from concurrent.futures import Future, wait

from conclave.base.waiting import Threads


class ThreadPool:
    """``size`` threads, including the caller's. The others are started on first use."""

    def __init__(self, size: int) -> None:
        self.size = size
        self._executor: Threads | None = None
        self._futures: list[Future[int]] = []

    def run(self, threads: int, work: Callable[[int], int]) -> int:
        """Call ``work(i)`` in parallel for each i below ``threads``, and return ``work(0)``."""
        if threads == 1:
            return work(0)
        if self._executor is None:
            self._executor = Threads(self.size - 1)

        self._futures = [self._executor.submit(work, thread) for thread in range(1, threads)]
        result = work(0)
        for future in self._futures:
            future.result()
        return result

    def wait(self) -> None:
        """Wait until the other threads have finished."""
        wait(self._futures)

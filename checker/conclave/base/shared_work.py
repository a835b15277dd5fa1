"""Shares independent tasks among the cores, by forking: Z3's terms cannot be sent to another process.

A helper only saves time. If it fails, or its task raises, the caller takes that task itself. So results and
exceptions come in the order of the tasks, as on one core.
"""

import time
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from functools import partial

from conclave.base.deadline import check_deadlines

ALONE_SECONDS = 0.3
"""Most lists of tasks end sooner than this, and are not worth a process."""
MAX_HELPERS = 7
"""Each helper comes to hold a copy of most of the memory."""

_cores = ContextVar("cores", default=1)


@contextmanager
def sharing_work(cores: int) -> Iterator[None]:
    """Let ``shared_map`` use this many cores in the block. Elsewhere it uses one."""
    token = _cores.set(cores)
    try:
        yield
    finally:
        _cores.reset(token)


def shared_map[T, R](function: Callable[[T], R], tasks: Sequence[T]) -> Generator[R]:
    """Like ``map``. Results must be picklable, and the caller must not rely on any other effect of ``function``."""
    started = time.process_time()
    for index, task in enumerate(tasks):
        is_worth_sharing = time.process_time() - started >= ALONE_SECONDS
        if is_worth_sharing and _cores.get() > 1 and index + 1 < len(tasks):
            yield from _map_with_helpers(function, tasks[index:])
            return
        yield function(task)


def _map_with_helpers[T, R](function: Callable[[T], R], tasks: Sequence[T]) -> Iterator[R]:
    from conclave.base.worker_pool import WorkerPool  # every command loads this module

    def perform(task: T) -> R:
        with sharing_work(1):
            return function(task)

    first, *others = (partial(perform, task) for task in tasks)
    with ExitStack() as cleanup:
        try:
            pool = cleanup.enter_context(WorkerPool("a shared query", others, min(_cores.get() - 1, MAX_HELPERS)))
        except OSError:  # no process can be started
            yield from map(perform, tasks)
            return

        yield first()
        for index, task in enumerate(others):
            try:
                result = pool.result(index, helps=True)
            except Exception:
                check_deadlines()
                result = task()
            yield result

"""Tasks in other threads, and waiting for them while polling deadlines and Ctrl-C.

A task may hold locks of LLVM, of a solver or of Python, which nobody would release in a forked process. So all tasks
are started here, and a fork waits until none is left.
"""

import errno
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from contextvars import copy_context
from itertools import islice
from threading import Thread, current_thread
from typing import Any

from conclave.base.deadline import POLL_SECONDS, check_deadlines
from conclave.base.locks import FORK_LOCK

_THREAD_NAME = "conclave task"

PERIODIC_THREADS: list[Callable[[], None]] = []
"""For each thread that wakes up periodically, a function that ends it until it is needed again."""

_tasks: set[Future[Any]] = set()
os.register_at_fork(after_in_child=_tasks.clear)


def _tracked[T](task: Future[T]) -> Future[T]:
    with FORK_LOCK.lock:
        _tasks.add(task)
    task.add_done_callback(_tasks.discard)
    return task


@contextmanager
def _starting_thread() -> Iterator[None]:
    """Raise ``MemoryError`` if a limit on the address space leaves no room for the stack of a thread."""
    try:
        yield
    except RuntimeError as error:
        if "can't start new thread" in str(error):
            raise MemoryError(str(error)) from error
        raise


@contextmanager
def threads_idle() -> Iterator[None]:
    """Wait until no task is left, and let none start during the block. Raises like ``check_deadlines``."""
    if current_thread().name.startswith(_THREAD_NAME):
        raise OSError(errno.EDEADLK, "a task of a thread cannot fork")
    while True:
        with FORK_LOCK.lock:
            if not _tasks:
                yield
                return
        wait(_tasks.copy(), POLL_SECONDS)
        check_deadlines()


def finish_threads() -> None:
    """Wait for the tasks that were abandoned, and end the threads that wake up periodically."""
    for stop in PERIODIC_THREADS:
        stop()
    wait(_tasks.copy())
    for thread in threading.enumerate():
        if thread.name == _THREAD_NAME:  # those of a pool have a number, and wait for more tasks
            thread.join()


class Threads(ThreadPoolExecutor):
    """A pool whose tasks a fork waits for. So does Python's exit."""

    def __init__(self, count: int) -> None:
        super().__init__(count, _THREAD_NAME)

    def submit[T](self, work: Callable[..., T], /, *arguments: Any, **keywords: Any) -> Future[T]:
        with FORK_LOCK.lock, _starting_thread():
            return _tracked(super().submit(work, *arguments, **keywords))


def await_result[T](work: Future[T], stop: Callable[[], object] | None = None) -> T:
    """Wait for ``work`` and return its result. Raises its exception, or like ``check_deadlines``.

    stop: cancels the work, which is then awaited. Without it, the work is left to finish by itself.
    """
    try:
        while not wait([work], POLL_SECONDS).done:
            check_deadlines()
    except BaseException:
        while stop is not None and not work.done():  # repeatedly, since the work may only just have started
            with suppress(KeyboardInterrupt):
                stop()
                wait([work], POLL_SECONDS)
        raise
    return work.result()


def start_in_thread[T](work: Callable[[], T]) -> Future[T]:
    """Start ``work`` in a thread, which inherits the active deadlines.

    Python's exit waits for it. A daemon thread that returns from native code during the exit can crash the process.
    """
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(work())
        except BaseException as error:
            future.set_exception(error)

    with FORK_LOCK.lock, _starting_thread():
        Thread(target=run, name=_THREAD_NAME, daemon=False, context=copy_context()).start()
        return _tracked(future)


def iterate_in_thread[T](items: Iterator[T]) -> Iterator[T]:
    """Iterate in another thread, for native code that cannot be stopped. Raises like ``check_deadlines``.

    The thread is then abandoned, and runs until it checks the deadlines itself or the process exits. So this is
    for workers, which are killed in the end.
    """
    # An item comes in a list, so that an empty one can stand for the end.
    while fetched := await_result(start_in_thread(lambda: [*islice(items, 1)])):
        yield from fetched

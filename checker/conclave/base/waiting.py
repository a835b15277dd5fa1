"""Waits for native code in another thread while polling deadlines and Ctrl-C."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future, wait
from contextlib import suppress
from contextvars import copy_context
from itertools import islice
from threading import Thread
from typing import TypeVar

from conclave.base.deadline import check_deadlines

T = TypeVar("T")

POLL_SECONDS = 0.05


def await_result(work: Future[T], stop: Callable[[], object] | None = None) -> T:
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


def start_in_thread(work: Callable[[], T]) -> Future[T]:
    """Start ``work`` in a daemon thread, which inherits the active deadlines."""
    future: Future[T] = Future()

    def run() -> None:
        try:
            future.set_result(work())
        except BaseException as error:
            future.set_exception(error)

    Thread(target=copy_context().run, args=(run,), daemon=True).start()
    return future


def iterate_in_thread(items: Iterator[T]) -> Iterator[T]:
    """Iterate in another thread, for native code that cannot be stopped. Raises like ``check_deadlines``.

    The thread is then abandoned, and runs until it checks the deadlines itself or the process exits.
    """
    # An item comes in a list, so that an empty one can stand for the end.
    while fetched := await_result(start_in_thread(lambda: [*islice(items, 1)])):
        yield from fetched

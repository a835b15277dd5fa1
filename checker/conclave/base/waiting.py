"""Waiting for native code in another thread, with an eye on deadlines and Ctrl-C."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future, wait
from contextlib import suppress
from contextvars import copy_context
from itertools import islice
from threading import Thread
from typing import TypeVar

from conclave.base.deadline import keep_going

T = TypeVar("T")

LOOK = 0.05
"""Seconds between two looks at the deadlines."""


def result_of(work: Future[T], stop: Callable[[], object] | None = None) -> T:
    """The result of work in another thread; raises what the work raises, and as ``keep_going`` does.

    stop: makes the work end early; it is then waited for. Without it, the work is left to end by itself.
    """
    try:
        while not wait([work], LOOK).done:
            keep_going()
    except BaseException:
        while stop is not None and not work.done():  # again and again: it may have begun only just now
            with suppress(KeyboardInterrupt):
                stop()
                wait([work], LOOK)
        raise
    return work.result()


def aside(items: Iterator[T]) -> Iterator[T]:
    """Items that are made in another thread, by native code that cannot be stopped. Raises as ``keep_going`` does.

    The thread is then left behind, until it calls ``keep_going`` itself or the process ends.
    """

    def make(made: Future[list[T]]) -> None:
        try:
            made.set_result([*islice(items, 1)])
        except BaseException as problem:
            made.set_exception(problem)

    while True:
        made: Future[list[T]] = Future()
        Thread(target=copy_context().run, args=(make, made), daemon=True).start()
        if not result_of(made):
            return
        yield from made.result()

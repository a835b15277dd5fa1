"""Waiting for native code in another thread, with an eye on deadlines and Ctrl-C."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future, wait
from contextlib import suppress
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

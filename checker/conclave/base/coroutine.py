"""Work that takes turns with its caller in this process, in place of a ``Worker``.

A thread holds its stack, but never runs at the same time as the caller. The work ends a turn only where it calls
``end_turn``, so neither side has to be thread-safe.
"""

import time
from collections import deque
from collections.abc import Callable, Iterator
from contextvars import Context, ContextVar
from functools import partial
from threading import Semaphore, Thread
from typing import Any

from conclave.base.deadline import POLL_SECONDS, Deadline, check_deadlines, on_each_poll, under_deadline
from conclave.base.worker import problem_of

Send = Callable[[object], None]

_end_turn: ContextVar[Callable[[], None]] = ContextVar("end turn", default=lambda: None)


def end_turn() -> None:
    """Let the caller of this coroutine go on, and wait for the next turn. Outside a coroutine, do nothing."""
    _end_turn.get()()


class _Stopped(BaseException):
    """Unwinds the work. It is no ``Exception``, which the work might handle."""


class Coroutine:
    """Calls ``work`` with a function that sends a message. ``seconds`` is how long its turns have lasted."""

    def __init__(self, name: str, work: Callable[[Send], object]) -> None:
        self.seconds = 0.0
        self.is_finished = False
        """Whether it has been stopped, or all its messages have been read."""
        self._messages: deque[object] = deque()
        self._problem: Exception | None = None
        self._has_returned = False
        self._turn_begins = Semaphore(0)
        self._turn_ends = Semaphore(0)
        self._thread = Thread(target=Context().run, args=(self._serve, name, work), name=name)

    def take_turn(self) -> None:
        """Let the work run until it ends its turn. Raises like ``check_deadlines``, and then stops the work."""
        if self.is_finished or self._has_returned:
            return
        started = time.perf_counter()
        try:
            if self._thread.is_alive():
                self._turn_begins.release()
            else:
                self._thread.start()
            while not self._turn_ends.acquire(timeout=POLL_SECONDS):
                check_deadlines()
        except BaseException:
            self.stop()
            raise
        finally:
            self.seconds += time.perf_counter() - started

    def messages(self) -> Iterator[Any]:
        """Yield the messages so far. After the last one, raise what has ended the work, as a ``Worker`` does."""
        while self._messages:
            yield self._messages.popleft()
        if self._has_returned and not self.is_finished:
            self.stop()
            if self._problem is not None:
                raise self._problem

    def stop(self) -> None:
        """End the work at its next poll of a deadline, and wait for that."""
        self.is_finished = True
        if self._thread.is_alive():
            self._turn_begins.release()
            self._thread.join()

    def _serve(self, name: str, work: Callable[[Send], object]) -> None:
        _end_turn.set(self._await_turn)
        # Without an active deadline, ``check_deadlines`` would poll nothing.
        with under_deadline(Deadline()), on_each_poll(self._unwind_if_stopped):
            self._problem = problem_of(name, partial(work, self._send))
        self._has_returned = True
        self._turn_ends.release()

    def _send(self, message: object) -> None:
        self._messages.append(message)
        self._await_turn()

    def _await_turn(self) -> None:
        self._unwind_if_stopped()
        self._turn_ends.release()
        self._turn_begins.acquire()
        self._unwind_if_stopped()

    def _unwind_if_stopped(self) -> None:
        if self.is_finished:
            raise _Stopped

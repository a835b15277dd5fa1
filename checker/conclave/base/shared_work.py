"""Shares independent tasks among the cores, by forking: Z3's terms cannot be sent to another process.

A helper only saves time. If it fails, or its task raises, the caller takes that task itself. So results and
exceptions come in the order of the tasks, as on one core.
"""

from __future__ import annotations

import os
import pickle
import signal
import time
import warnings
from collections.abc import Callable, Generator, Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from typing import TYPE_CHECKING, Generic, NoReturn, TypeVar

from conclave.base.deadline import check_deadlines, uninterrupted
from conclave.base.parent import end_with_parent

if TYPE_CHECKING:
    from multiprocessing.connection import Connection

T = TypeVar("T")
R = TypeVar("R")

ALONE_SECONDS = 0.3
"""Most lists of tasks end sooner than this, and are not worth a process."""
MAX_WAIT_SECONDS = 120.0
"""A helper may be stuck at a lock that another thread held during the fork. Its task is then done again."""
MAX_HELPERS = 7
"""Each helper comes to hold a copy of most of the memory."""

_TICKET_BYTES = 2
_MAX_TICKETS = 2048
"""So many fit into any pipe. The caller takes all later tasks."""
_POLL_SECONDS = 0.05

_cores = ContextVar("cores", default=1)


@contextmanager
def sharing_work(cores: int) -> Iterator[None]:
    """Let ``shared_map`` use this many cores in the block. Elsewhere it uses one."""
    token = _cores.set(cores if hasattr(os, "fork") else 1)
    try:
        yield
    finally:
        _cores.reset(token)


def shared_map(function: Callable[[T], R], tasks: Sequence[T]) -> Generator[R, None, None]:
    """Like ``map``. Results must be picklable, and the caller must not rely on any other effect of ``function``."""
    started = time.process_time()
    for index, task in enumerate(tasks):
        is_worth_sharing = time.process_time() - started >= ALONE_SECONDS
        if is_worth_sharing and _cores.get() > 1 and index + 1 < len(tasks):
            yield from _Team(function, tasks[index:]).results()
            return
        yield function(task)


class _Team(Generic[T, R]):
    """This process and its helpers. Each takes the number of its next task from one pipe."""

    def __init__(self, function: Callable[[T], R], tasks: Sequence[T]) -> None:
        self._function = function
        self._tasks = tasks
        self._count = min(len(tasks), _MAX_TICKETS)
        self._helpers: list[Connection] = []
        self._done: dict[int, R] = {}
        self._failed: set[int] = set()

    def results(self) -> Iterator[R]:
        with ExitStack() as cleanup:
            self._tickets, writing = os.pipe()
            cleanup.callback(os.close, self._tickets)
            os.write(writing, b"".join(k.to_bytes(_TICKET_BYTES) for k in range(1, self._count)))
            os.close(writing)

            with suppress(OSError):  # no further process can be started
                for _ in range(min(_cores.get() - 1, MAX_HELPERS, self._count - 1)):
                    self._start_helper(cleanup)

            for index in range(len(self._tasks)):
                if 0 < index < self._count:
                    self._work_until_done(index)
                yield self._done.pop(index) if index in self._done else self._perform(index)

    def _perform(self, index: int) -> R:
        with sharing_work(1):
            return self._function(self._tasks[index])

    def _next_ticket(self) -> int | None:
        ticket = os.read(self._tickets, _TICKET_BYTES)
        return int.from_bytes(ticket) if ticket else None

    def _work_until_done(self, index: int) -> None:
        """Take later tasks, and then wait, until that one has a result or is left to this process."""
        waited = 0.0
        self._receive(0)
        while index not in self._done and index not in self._failed:
            check_deadlines()
            ticket = self._next_ticket()
            if ticket == index or (ticket is None and (not self._helpers or waited > MAX_WAIT_SECONDS)):
                return

            if ticket is None:
                self._receive(_POLL_SECONDS)
                waited += _POLL_SECONDS
                continue
            try:
                self._done[ticket] = self._perform(ticket)
            except Exception:  # an earlier task may raise, too, and comes first
                self._failed.add(ticket)
            self._receive(0)

    def _receive(self, seconds: float) -> None:
        from multiprocessing.connection import wait

        while ready := wait(self._helpers, seconds):
            seconds = 0
            for helper in [helper for helper in self._helpers if helper in ready]:
                try:
                    index, results = pickle.loads(helper.recv_bytes())
                except (EOFError, OSError):
                    self._helpers.remove(helper)
                    continue

                if results:
                    self._done[index] = results[0]
                else:
                    self._failed.add(index)
            if not self._helpers:
                return

    def _start_helper(self, cleanup: ExitStack) -> None:
        from multiprocessing.connection import Connection  # slow to import, and every command loads this module

        reading, writing = os.pipe()
        replies = cleanup.enter_context(Connection(reading, writable=False))
        parent = os.getpid()
        # Ctrl-C stays blocked in the helper, since this process handles it.
        with Connection(writing, readable=False) as sender, uninterrupted(), warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # about threads; see MAX_WAIT_SECONDS
            child = os.fork()
            if child == 0:
                self._help(sender, parent)
            cleanup.callback(_end, child)
        self._helpers.append(replies)

    def _help(self, sender: Connection, parent: int) -> NoReturn:
        try:
            end_with_parent(parent)
            while (ticket := self._next_ticket()) is not None:
                try:
                    reply = pickle.dumps((ticket, [self._perform(ticket)]))
                except Exception:
                    reply = pickle.dumps((ticket, []))
                sender.send_bytes(reply)
        finally:
            os._exit(0)  # without the parent's handlers and buffers


def _end(child: int) -> None:
    with suppress(ProcessLookupError, ChildProcessError):  # the caller ignores SIGCHLD
        os.kill(child, signal.SIGKILL)
        os.waitpid(child, 0)

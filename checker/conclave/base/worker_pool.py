"""Workers that share a list of tasks."""

import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from tempfile import TemporaryFile

from conclave.base.channel import Channel
from conclave.base.deadline import GaveUp, check_deadlines
from conclave.base.errors import ConclaveError, InternalError
from conclave.base.worker import Worker, WorkerKilled, wait_for_message

_TICKET_BYTES = 4


class WorkerPool[R]:
    """Up to ``count`` workers, which work during a ``with`` block. Results must be picklable.

    All read the number of their next task from one file, so they go on while this process does something else.
    """

    def __init__(self, name: str, tasks: Sequence[Callable[[], R]], count: int) -> None:
        self._name = name
        self._tasks = tasks
        self._count = min(count, len(tasks))
        self._task_of: dict[Worker, int | None] = {}
        self._results: dict[int, R] = {}
        self._problems: dict[int, Exception] = {}

    def __enter__(self) -> WorkerPool[R]:
        self._tickets = TemporaryFile()
        try:
            self._tickets.writelines(index.to_bytes(_TICKET_BYTES) for index in range(len(self._tasks)))
            self._tickets.flush()
            os.lseek(self._tickets.fileno(), 0, os.SEEK_SET)
            for _ in range(self._count):
                self._start_worker()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *problem: object) -> None:
        for worker in self._task_of:
            worker.stop()
        self._tickets.close()

    def result(self, index: int, helps: bool = False) -> R:
        """Wait for the result of a task, once. Raises like ``Worker.receive``.

        helps: this process takes tasks, too, instead of waiting.
        """
        while True:
            for worker in list(self._task_of):
                self._listen(worker)
            if index in self._results:
                return self._results.pop(index)
            if index in self._problems:
                raise self._problems.pop(index)
            if not self._task_of:
                raise WorkerKilled(f"the process of {self._name} was killed")

            check_deadlines()
            ticket = self._next_ticket() if helps else None
            if ticket is None:
                wait_for_message(self._task_of)
                continue
            try:
                self._results[ticket] = self._tasks[ticket]()
            except Exception as problem:  # an earlier task may raise, too, and comes first
                self._problems[ticket] = problem

    def _next_ticket(self) -> int | None:
        ticket = os.read(self._tickets.fileno(), _TICKET_BYTES)
        return int.from_bytes(ticket) if ticket else None

    def _start_worker(self) -> None:
        self._task_of[Worker(self._name, self._work, is_quiet=False)] = None

    def _work(self, channel: Channel) -> None:
        while (ticket := self._next_ticket()) is not None:
            channel.send(ticket)
            channel.send(self._tasks[ticket]())

    def _listen(self, worker: Worker) -> None:
        index = self._task_of.pop(worker)
        try:
            for message in worker.messages():
                if index is None:
                    index = message
                else:
                    self._results[index] = message
                    index = None
        except (GaveUp, ConclaveError, InternalError) as problem:
            if index is not None:
                self._problems[index] = problem
                with suppress(OSError):  # the others go on without a replacement
                    self._start_worker()
        finally:
            if not worker.is_finished:
                self._task_of[worker] = index

"""Work outside the user's question, which yields values. Only ``runner.py`` decides where and when it runs."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import nullcontext, suppress
from contextvars import Context
from dataclasses import replace
from functools import partial
from math import inf
from typing import Any, NamedTuple

from conclave.base.channel import Channel
from conclave.base.coroutine import Coroutine, Send
from conclave.base.deadline import Deadline, GaveUp, on_each_poll, under_deadline, uninterrupted
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.base.work import Tally, tallying
from conclave.base.worker import Worker, wait_for_message
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.workers.log import PlanEntry, asking, record, recording
from conclave.workers.serialization import from_bytes, to_bytes

_WORK_BETWEEN_MESSAGES = 0.02
"""The agenda may wait for so much work that is done already."""


class Message(NamedTuple):
    """Says how much work a worker has done. It may bring the value with this number, and its entries of the log."""

    work: float
    number: int | None = None
    data: bytes = b""
    entries: Sequence[PlanEntry] = ()


class Task:
    """Brings back each value of ``work``, with its entries of the log. It begins paused, and without a worker.

    entry: its row in the log, if it is discarded before its end.
    model: a copy of it replays the runs in the values.
    """

    def __init__(self, entry: PlanEntry, work: Callable[[], Iterator[object]], model: Model) -> None:
        self._entry = entry
        self._work = work
        self._model = model
        self.worker: Worker | Coroutine | None = None
        self._tally = Tally()
        self._reported_work = 0.0
        self.known_work = 0.0
        """The most that a message has reported. After its end, that is all its work."""
        self.messages: list[Message] = []
        """Those with a value."""
        self.values: list[Any] = []
        self.is_paused = True
        self.tells_work = False
        """Whether a fork also reports its work between its values. Somebody then has to ``collect`` often."""
        self.started: float | None = None
        """When it was first resumed."""

    @property
    def is_alive(self) -> bool:
        return self.worker is not None and not self.worker.is_finished

    @property
    def spent(self) -> float:
        """The work that it has done at least, or infinity at its end. The values from before have arrived."""
        return max(self._reported_work, self._tally.spent)

    @property
    def seconds(self) -> float:
        """The processor time of its worker so far, or 0 if that is not known."""
        if self.worker is None or self.worker.is_finished:
            return 0.0
        return (self.worker.seconds if isinstance(self.worker, Coroutine) else self.worker.processor_seconds) or 0.0

    def fork(self) -> None:
        """Give the work to another process. Raises like ``Worker``."""

        def serve(channel: Channel) -> None:
            # The deadlines and limits of a search that is under way are context variables.
            Context().run(send_values, self._entry.question, self._work, Tally(), self.tells_work, channel.send)

        self.worker = Worker(self._entry.question, serve, is_scheduled=True)

    def run_here(self) -> None:
        self._tally = Tally()
        serve = partial(send_values, self._entry.question, self._work, self._tally, False)
        self.worker = Coroutine(self._entry.question, serve)

    def set_paused(self, is_paused: bool) -> None:
        if not is_paused and self.started is None:
            self.started = time.perf_counter()
        if isinstance(self.worker, Worker):
            self.worker.set_paused(is_paused)
        self.is_paused = is_paused

    def collect(self) -> list[Any]:
        """Return the values so far. Call it now and then, since a full channel stops a worker."""
        if self.worker is not None:
            # Work that the check needs is repeated, and meets the same exception.
            with uninterrupted(), suppress(GaveUp, ConclaveError):
                for message in self.worker.messages():
                    self.take(message)
        # An ending may interrupt the replay of a value, which then waits for the next call.
        with suppress(GaveUp, ConclaveError):
            while (count := len(self.values)) < len(self.messages):
                value = from_bytes(self.messages[count].data, lambda: copy_model(self._model))
                if len(self.values) == count:  # else a poll during the replay has collected it
                    self.values.append(value)
        return self.values

    def take(self, message: Message) -> None:
        """Take a message from any worker. All repeat the same work, so each value counts from the first that has it."""
        self._reported_work = max(self._reported_work, message.work)
        if message.work < inf:
            self.known_work = max(self.known_work, message.work)
        if message.number == len(self.messages):
            self.messages.append(message)
            for entry in message.entries:
                record(replace(entry, is_in_worker=True))
        if message.work == inf:
            self.stop()

    def stop(self) -> None:
        if self.worker is not None:
            self.worker.stop()

    def discard(self) -> None:
        """Stop the work, and log the time that it has spent in vain."""
        if self.is_alive and self.started is not None:
            seconds = self.seconds or time.perf_counter() - self.started
            record(replace(self._entry, seconds=seconds, answer="not used", is_in_worker=True))
        self.stop()

    def evict(self) -> None:
        """Free the memory of its worker. Another worker can take over."""
        self.discard()
        self.worker = None


def send_values(name: str, work: Callable[[], Iterator[object]], tally: Tally, tells_work: bool, send: Send) -> None:
    """Do the work of a task, in a worker of any kind."""
    told = 0.0

    def tell_work() -> None:
        nonlocal told
        if tally.spent > told + _WORK_BETWEEN_MESSAGES:
            told = tally.spent
            send(Message(told))

    def send_all() -> None:
        for number, value in enumerate(work()):
            send(Message(tally.spent, number, to_bytes(value), entries.copy()))
            entries.clear()
        send(Message(tally.spent))
        send(Message(inf))

    polls = on_each_poll(tell_work) if tells_work else nullcontext()
    with recording() as entries, reusing_systems(), asking(name), tallying(tally), under_deadline(Deadline()), polls:
        call_on_large_stack(send_all)


def advance(tasks: Sequence[Task]) -> None:
    """Give each coroutine a turn, wait briefly for the workers, and collect. Raises like ``check_deadlines``."""
    coroutines = [task.worker for task in tasks if isinstance(task.worker, Coroutine)]
    for coroutine in coroutines:
        coroutine.take_turn()
    if not coroutines:
        wait_for_message(task.worker for task in tasks if isinstance(task.worker, Worker))
    for task in tasks:
        task.collect()

"""Work beside the main search, which yields values. Only ``supervisor.py`` decides where and when it runs."""

import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from contextvars import Context
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import Any

from conclave.base.channel import Channel
from conclave.base.coroutine import Coroutine, Send
from conclave.base.deadline import GaveUp, uninterrupted
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.asking.log import PlanEntry, asking, record, recording
from conclave.checking.asking.serialization import from_bytes, to_bytes
from conclave.language.data.variant import copy_model
from conclave.language.model import Model
from conclave.semantics.compiler.reuse import reusing_systems


class Task:
    """Brings back each value of ``work``, with its entries of the log. It begins paused, and without a runner.

    entry: its row in the log, if it is discarded before its end.
    model: a copy of it replays the runs in the values.
    """

    def __init__(self, entry: PlanEntry, work: Callable[[], Iterator[object]], model: Model) -> None:
        self._entry = entry
        self._work = work
        self._model = model
        self.runner: Worker | Coroutine | None = None
        self._received: list[bytes] = []
        self.values: list[Any] = []
        self.is_paused = True
        self.started: float | None = None
        """When it was first resumed."""

    @property
    def is_alive(self) -> bool:
        return self.runner is not None and not self.runner.is_finished

    def is_behind(self, share: float) -> bool:
        """Return whether it runs in this process, and has had less than this share of the time since its start."""
        if not isinstance(self.runner, Coroutine) or self.runner.is_finished or self.is_paused or self.started is None:
            return False
        return self.runner.seconds < share * (time.perf_counter() - self.started)

    def fork(self) -> None:
        """Give the work to another process. Raises like ``Worker``."""

        def serve(channel: Channel) -> None:
            # The deadlines and limits of a search that is under way are context variables.
            Context().run(self._serve, channel.send)

        self.runner = Worker(self._entry.question, serve, is_scheduled=True)

    def run_here(self) -> None:
        self.runner = Coroutine(self._entry.question, self._serve)

    def set_paused(self, is_paused: bool) -> None:
        if not is_paused and self.started is None:
            self.started = time.perf_counter()
        self.is_paused = is_paused
        if isinstance(self.runner, Worker):
            self.runner.set_paused(is_paused)

    def collect(self) -> list[Any]:
        """Return the values so far. Call it now and then, since a full channel stops a worker."""
        self._receive()
        # An ending may interrupt the replay of a value, which then waits for the next call.
        with suppress(GaveUp, ConclaveError):
            while (count := len(self.values)) < len(self._received):
                value = from_bytes(self._received[count], lambda: copy_model(self._model))
                if len(self.values) == count:  # else a poll during the replay has collected it
                    self.values.append(value)
        return self.values

    def _receive(self) -> None:
        if self.runner is None:
            return
        # Work that the check needs is repeated, and meets the same exception.
        with uninterrupted(), suppress(GaveUp, ConclaveError):
            for entries, data in self.runner.messages():
                self._received.append(data)
                for entry in entries:
                    record(replace(entry, is_in_background=True))

    def stop(self) -> None:
        if self.runner is not None:
            self.runner.stop()

    def discard(self) -> None:
        """Stop the work, and log the time that it has spent in vain."""
        runner = self.runner
        if runner is not None and not runner.is_finished and self.started is not None:
            measured = runner.seconds if isinstance(runner, Coroutine) else runner.processor_seconds
            seconds = measured or time.perf_counter() - self.started
            record(replace(self._entry, seconds=seconds, answer="not used", is_in_background=True))
        self.stop()

    def evict(self) -> None:
        """Free the memory of its runner. Another runner can take over."""
        self.discard()
        self.runner = None

    def _serve(self, send: Send) -> None:
        call_on_large_stack(partial(self._send_values, send))

    def _send_values(self, send: Send) -> None:
        with recording() as entries, reusing_systems(), asking(self._entry.question):
            # A second runner repeats the work of the first.
            for value in islice(self._work(), len(self._received), None):
                send((entries.copy(), to_bytes(value)))
                entries.clear()


def advance(tasks: Sequence[Task]) -> None:
    """Give each coroutine a turn, wait briefly for the workers, and collect. Raises like ``check_deadlines``."""
    for task in tasks:
        if isinstance(task.runner, Coroutine):
            task.runner.take_turn()
    if workers := [task.runner for task in tasks if isinstance(task.runner, Worker)]:
        wait_for_message(workers)
    for task in tasks:
        task.collect()

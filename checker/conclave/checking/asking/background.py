"""Answers a question in another process, ahead of its turn. Compiling and interpreting keep only one core busy.

An answer is used only for the same question. If the plan asks another one, or the process fails, the work is done in
this process. So no verdict depends on the background.

A fork imports and copies for itself, so a job pays only if this process has as much else to do. That is why the copy
without bounds is searched in the foreground. Threads would not help, since most of the work is Python.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Hashable, Iterator
from contextlib import suppress
from contextvars import Context
from dataclasses import replace
from functools import partial
from math import inf
from typing import TYPE_CHECKING, Any, Generic, NamedTuple, TypeVar

from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, OutOfTime, check_deadlines, interruptible
from conclave.base.errors import ConclaveError
from conclave.base.stack import call_on_large_stack
from conclave.checking.asking.follow_up import GRACE_SECONDS, Ask
from conclave.checking.asking.log import Entry, asking, new_entry, record, recording
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import Variant, copy_model, variant_of
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run

if TYPE_CHECKING:
    from conclave.base.channel import Channel

T = TypeVar("T")

_RETURN_SECONDS = GRACE_SECONDS
"""A job ends at the time limit, or with a sample after it. Without this wait, its violations would not arrive."""


class Key(NamedTuple):
    """All that an answer depends on."""

    engine: str
    parameters: frozenset[tuple[str, str]]
    sizes: frozenset[tuple[str, int]]
    variant: Variant
    inputs: tuple[Hashable, ...]


def key_of(engine: str, model: Model, *inputs: Hashable) -> Key:
    parameters = frozenset(shown_parameters(model).items())
    sizes = frozenset(size_overrides(model).items())
    return Key(engine, parameters, sizes, variant_of(model), inputs)


class Job(NamedTuple, Generic[T]):
    key: Key
    model: Model
    work: Callable[[], T]


class Process:
    """Sends each value of ``work`` from a worker, with the log. It begins paused. Raises like ``Worker``."""

    def __init__(self, entry: Entry, work: Callable[[], Iterator[object]], model: Model) -> None:
        from conclave.base.worker import Worker
        from conclave.checking.asking.serialization import to_bytes

        def serve(channel: Channel) -> None:
            with recording() as entries, reusing_systems(), asking(entry.question):
                for value in work():
                    channel.send((entries, to_bytes(value)))
                    entries.clear()

        def serve_alone(channel: Channel) -> None:
            # The deadlines and limits of a search that is under way are context variables.
            Context().run(call_on_large_stack, partial(serve, channel))

        self._entry = entry
        self._model = model
        self._started = time.perf_counter()
        self.has_begun = False
        self.values: list[Any] = []
        self.worker = Worker(entry.question, serve_alone, is_scheduled=True)

    def resume(self) -> None:
        self.has_begun = True
        self.worker.set_paused(False)

    def collect(self) -> None:
        """Add to ``values`` what has arrived."""
        from conclave.checking.asking.serialization import from_bytes

        with suppress(GaveUp, ConclaveError):  # the work is then repeated here, and meets the same exception
            for entries, data in self.worker.messages():
                self.values.append(from_bytes(data, lambda: copy_model(self._model)))
                for entry in entries:
                    record(replace(entry, is_in_background=True))

    def wait(self, count: float = inf) -> None:
        """Collect until there are so many values, or the work ends. Raises like ``check_deadlines``."""
        from conclave.base.worker import wait_for_message

        self.collect()
        while not self.worker.is_finished and len(self.values) < count:
            check_deadlines()
            wait_for_message([self.worker])
            self.collect()

    def discard(self) -> None:
        if self.has_begun and not self.worker.is_finished:
            seconds = self.worker.processor_seconds or time.perf_counter() - self._started
            record(replace(self._entry, seconds=seconds, answer="not used", is_in_background=True))
        self.worker.stop()


class Background:
    """The jobs of one check, which end with a ``with`` block. By default, no job starts."""

    def __init__(self, is_available: bool = False) -> None:
        self.is_available = is_available
        self._processes: dict[Key, Process] = {}
        self._searches: dict[Key, Request] = {}

    @classmethod
    def of(cls, request: Request) -> Background:
        return cls(request.may_fork and (request.threads or usable_cores()) > 1)

    def __enter__(self) -> Background:
        return self

    def __exit__(self, *problem: object) -> None:
        for process in self._processes.values():
            process.discard()

    def start(self, job: Job[Any]) -> None:
        def work() -> Iterator[object]:
            yield job.work()

        if job.key not in self._processes:
            self.start_process(job.key, job.model, work)

    def start_process(self, key: Key, model: Model, work: Callable[[], Iterator[object]]) -> Process | None:
        process = self.fork(key, model, work) if self.is_available else None
        if process is not None:
            process.resume()
        return process

    def fork(self, key: Key, model: Model, work: Callable[[], Iterator[object]]) -> Process | None:
        """Return a paused process, in place of any with this key; None if none can start."""
        if earlier := self._processes.pop(key, None):
            earlier.discard()
        with suppress(OSError, OutOfTime):
            self._processes[key] = Process(new_entry(key.engine, model), work, model)
        return self._processes.get(key)

    def has_answered(self, key: Key) -> bool:
        if process := self._processes.get(key):
            process.collect()
        return process is not None and bool(process.values)

    def answer(self, key: Key) -> Any:
        """Wait for a job. Return None if it was not started, or has failed. Raises like ``check_deadlines``."""
        process = self._processes.get(key)
        if process is None:
            return None
        process.wait()
        return process.values[0] if process.values else None

    def start_search(self, request: Request, ask: Ask) -> None:
        # A copy of the deadline does not attend to the other workers of this process.
        deadline = Deadline(request.deadline.seconds, request.deadline.started)
        job = _search_job(replace(request, deadline=deadline, on_progress=None), ask)
        self._searches.setdefault(job.key, request)
        self.start(job)

    def search(self, request: Request, ask: Ask) -> Run:
        """Return the explorer's answer. A search that was started for more properties has it, too."""
        job = _search_job(request, ask)
        started = self._searches.get(job.key)
        if started is None or not {*request.properties} <= {*started.properties}:
            return job.work()

        with suppress(OutOfTime), interruptible(request.deadline):
            self.answer(job.key)
        with interruptible(Deadline(_RETURN_SECONDS)):
            found: Run | None = self.answer(job.key)
        if found is None:
            return job.work()
        names = {NO_MODEL_ERROR.name, *request.properties}
        return replace(found, verdicts=tuple(verdict for verdict in found.verdicts if verdict.property in names))


def _search_job(request: Request, ask: Ask) -> Job[Run]:
    return Job(key_of(EXPLORER, request.model, request.max_states), request.model, partial(ask, request, EXPLORER))

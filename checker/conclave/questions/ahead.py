"""Answers a question in another process, ahead of its turn. Compiling and interpreting keep only one core busy.

An answer is used only for the same question. If the plan asks another one, or the process fails, the work is done in
this process. So no verdict depends on what has run ahead.

A fork imports and copies for itself, so a job pays only if this process has as much else to do. That is why the copy
without bounds is searched in its turn. Threads would not help, since most of the work is Python.
"""

from collections.abc import Callable, Hashable, Iterator
from contextlib import suppress
from dataclasses import replace
from math import inf
from typing import TYPE_CHECKING, Any, NamedTuple

from conclave.base.deadline import OutOfTime, interruptible
from conclave.language.data.sizes import size_overrides
from conclave.language.data.variant import Variant, variant_of
from conclave.language.model import Model
from conclave.language.parameter_text import shown_parameters
from conclave.language.properties import NO_MODEL_ERROR
from conclave.questions.follow_up import GRACE_SECONDS, Ask
from conclave.semantics.compiler.prepared import current, preparing
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run
from conclave.workers.runner import Runner, Work, detached

if TYPE_CHECKING:
    from conclave.workers.task import Task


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


class Job[T](NamedTuple):
    key: Key
    model: Model
    work: Callable[[], T]


class JobsAhead:
    """The jobs of one plan or search, which end with a ``with`` block. Without a runner, no job starts."""

    def __init__(self, runner: Runner | None = None) -> None:
        self._runner = runner
        self._tasks: dict[Key, Task] = {}
        self._searches: dict[Key, Request] = {}

    @classmethod
    def of(cls, request: Request) -> JobsAhead:
        runner = Runner.of(request)
        return cls(runner if request.tactics.may_fork and runner.cores > 1 else None)

    @property
    def is_available(self) -> bool:
        return self._runner is not None

    def __enter__(self) -> JobsAhead:
        return self

    def __exit__(self, *problem: object) -> None:
        if self._runner is not None:
            for task in self._tasks.values():
                self._runner.release(task)

    def start(self, job: Job[Any]) -> None:
        def work() -> Iterator[object]:
            yield job.work()

        if job.key not in self._tasks:
            self.start_task(job.key, job.model, work)

    def start_task(self, key: Key, model: Model, work: Work) -> Task | None:
        """Start work in place of any with this key. Return None if no core is idle."""
        if self._runner is None:
            return None
        if earlier := self._tasks.pop(key, None):
            self._runner.release(earlier)
        task = self._tasks[key] = self._runner.task(work, model, key.engine)
        self._runner.launch(task)
        task.set_paused(False)
        return task

    def wait(self, task: Task, count: float = inf) -> None:
        """Wait until a task has so many values, or has ended. Raises like ``check_deadlines``."""
        assert self._runner is not None
        self._runner.wait(task, until=lambda: len(task.values) >= count)

    def has_answered(self, key: Key) -> bool:
        return key in self._tasks and bool(self._tasks[key].collect())

    def answer(self, key: Key) -> Any:
        """Wait for a job. Return None if it was not started, or has failed. Raises like ``check_deadlines``."""
        task = self._tasks.get(key)
        if task is None:
            return None
        self.wait(task)
        return task.values[0] if task.values else None

    def start_search(self, request: Request, ask: Ask) -> None:
        job = _search_job(detached(request), ask)
        self._searches.setdefault(job.key, request)
        self.start(job)

    def search(self, request: Request, ask: Ask) -> Run:
        """Return the explorer's answer. A search that was started for more properties has it, too."""
        job = _search_job(request, ask)
        started = self._searches.get(job.key)
        if self._runner is None or started is None or not {*request.properties} <= {*started.properties}:
            return job.work()

        with suppress(OutOfTime), interruptible(request.deadline):
            self.answer(job.key)
        # A job ends at the time limit, or with a sample after it. Without this wait, its violations would not arrive.
        with interruptible(self._runner.after(GRACE_SECONDS)):
            found: Run | None = self.answer(job.key)
        if found is None:
            return job.work()
        names = {NO_MODEL_ERROR.name, *request.properties}
        return replace(found, verdicts=tuple(verdict for verdict in found.verdicts if verdict.property in names))


def _search_job(request: Request, ask: Ask) -> Job[Run]:
    key = key_of(EXPLORER, request.model, request.tactics.max_states)

    def search() -> Run:
        with preparing(current().copy()):  # a fork could not pass on what it prepares
            return ask(request, EXPLORER)

    return Job(key, request.model, search)

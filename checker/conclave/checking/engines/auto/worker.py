"""A portfolio worker: another engine in its own process, which the scheduler can pause.

The process is spawned, not forked, because by then the search has threads and a large heap. It reloads the model from
its source file, so a class defined in a notebook or in the main script gets no worker.
"""

from __future__ import annotations

import pickle
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from importlib import import_module
from operator import attrgetter
from pathlib import Path
from typing import cast

from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline
from conclave.base.errors import ConclaveError
from conclave.base.subprocess_worker import SubprocessWorker
from conclave.checking.loading.find_model import loaded_from, models_in_file
from conclave.checking.run_engine import run_engine
from conclave.language.model import Model
from conclave.runs.covering import covers
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Verdict

MIN_WORKER_BYTES = 256 << 20
"""Minimum memory for which a worker is worth starting."""


def has_spare_core() -> bool:
    return usable_cores() > 1


@dataclass(frozen=True)
class WorkerVerdict:
    """A verdict sent by the worker process; ``data`` is its serialized form."""

    property: str
    outcome: Outcome
    data: bytes


class PortfolioWorker:
    """Runs another engine on the same request in a child process.

    memory: the memory limit of the process, in bytes.
    on_verdict: called with each verdict, from a background thread.
    """

    def __init__(self, request: Request, engine: str, memory: int, on_verdict: Callable[[WorkerVerdict], None]) -> None:
        self.progress: Progress | None = None
        self._process: SubprocessWorker | None = None
        job = make_job(request, engine, memory)
        if job is not None:
            with suppress(OSError):  # no process can be started
                self._process = SubprocessWorker(WorkerProcess, memory, shares_session=True)

        # Without a process, the thread ends at once, and the worker counts as finished.
        self._thread = threading.Thread(target=self._listen, args=(job, on_verdict), daemon=True)
        self._thread.start()

    def _listen(self, job: WorkerJob | None, on_verdict: Callable[[WorkerVerdict], None]) -> None:
        if self._process is None:
            return

        for message in self._process.stream("answer", job):
            if isinstance(message, WorkerVerdict):
                on_verdict(message)
            else:
                self.progress = message

    @property
    def is_finished(self) -> bool:
        return not self._thread.is_alive()

    def set_paused(self, is_paused: bool) -> None:
        if self._process is not None:
            self._process.set_paused(is_paused)

    def stop(self) -> None:
        if self._process is not None:
            self._process.kill()
        self._thread.join()


def decode(message: WorkerVerdict, model: Model) -> Verdict | None:
    """Deserialize a verdict and replay its trace. Return None if the worker loaded a different model source."""
    from conclave.checking.serialization import from_bytes

    try:
        return cast(Verdict, from_bytes(message.data, lambda: model))
    except (ConclaveError, LookupError, TypeError, ValueError):
        return None


@dataclass(frozen=True)
class WorkerJob:
    """The part of a request that is sent to the worker process.

    model: the class's name, parameters and options, pickled. That needs ``sys_path`` and the loaded ``sources``.
    sources: the model's files; see ``loaded_from``.
    """

    model: bytes
    sys_path: Sequence[str]
    sources: Mapping[Path, bytes | None]
    engine: str
    name: str
    properties: Sequence[str]
    memory: int
    seconds: float | None


def make_job(request: Request, engine: str, memory: int) -> WorkerJob | None:
    """Return the job for a request, or None if another process could not load the model."""
    model_class = type(request.model)
    name = model_class.__module__, model_class.__qualname__
    try:
        if name[0] == "__main__" or _class_named(*name) is not model_class:  # it has been redefined
            return None
        model = pickle.dumps((name, request.model.parameters, dict(request.options)))
    except (pickle.PicklingError, AttributeError, ImportError):  # a local class
        return None

    properties = tuple(request.properties)
    seconds = request.deadline.remaining
    return WorkerJob(
        model=model,
        sys_path=sys.path,
        sources=loaded_from(model_class),
        engine=engine,
        name=request.name,
        properties=properties,
        memory=memory,
        seconds=seconds,
    )


def _class_named(module: str, qualified_name: str) -> type[Model]:
    """Find a class. Pickle would import its package, which fails for a file that was loaded by its path."""
    return cast("type[Model]", attrgetter(qualified_name)(sys.modules.get(module) or import_module(module)))


class WorkerProcess:
    """The half of a ``PortfolioWorker`` that lives in the child process."""

    def answer(self, send: Callable[[WorkerVerdict | Progress], None], job: WorkerJob) -> None:
        """Run the engine, and send its verdicts and progress to the parent."""
        from conclave.checking.serialization import to_bytes
        from conclave.smt.sat import CadicalSolver

        CadicalSolver.may_use_child = False
        sys.path[:] = job.sys_path  # the model's module may be in the working directory
        if job.sources:
            models_in_file(next(iter(job.sources)))

        name, parameters, options = pickle.loads(job.model)
        model_class = _class_named(*name)
        if loaded_from(model_class) != job.sources:  # the source was edited in the meantime
            return
        has_same_source = bool(job.sources) or model_class.__module__.startswith("conclave.")

        def on_verdict(verdict: Verdict) -> None:
            # The parent replays a counterexample, but it cannot detect a proof about a different source.
            if verdict.trace is not None or (has_same_source and covers(verdict)):
                send(WorkerVerdict(verdict.property, verdict.outcome, to_bytes(verdict)))

        def on_progress(progress: Progress) -> None:
            if progress.activity:
                send(progress)

        request = Request(
            model=model_class(**parameters),
            name=job.name,
            properties=job.properties,
            memory=job.memory,
            deadline=Deadline(job.seconds),
            is_beside_explorer=True,
        )
        run_engine(
            replace(request, options=options, on_verdict=on_verdict, on_progress=on_progress, finds_sizes=False),
            job.engine,
        )

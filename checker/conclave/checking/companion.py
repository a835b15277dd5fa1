"""A second engine at work beside the first, in a process of its own, once the first has worked for some seconds.

The process is a new one, not a copy: by then, a search has threads, and much memory. It loads the model from where this
process has it from. A class of a notebook or of the script that runs has no such place, and so no companion.
"""

from __future__ import annotations

import os
import pickle
import resource
import signal
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import cast

from conclave.base.apart import Apart
from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline
from conclave.base.errors import ConclaveError
from conclave.base.waiting import LOOK
from conclave.checking.ask import ask
from conclave.checking.find_model import loaded_from, models_in_file
from conclave.runs.progress import Progress
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Verdict

HEAD_START = 3.0
"""Seconds that the first engine has for itself: most questions are answered by then."""
EAGER = 15
"""Seconds of processor time after which the companion gives way to the first engine: most is found by then."""
LEAST_MEMORY = 256 << 20
"""Bytes: with less, it is not worth while to begin."""
_NICEST = 19


def has_room() -> bool:
    """Whether there is a core for a second engine."""
    return usable_cores() > 1


@dataclass(frozen=True)
class Found:
    """An answer of the companion; ``data`` is the verdict."""

    property: str
    outcome: Outcome
    data: bytes


class Companion:
    """Asks an engine what another one is being asked. ``hear`` is told of each answer, in a thread.

    memory: bytes that its process may take. is_eager: it begins at once, and never gives way. may_wait: whether
    to put off its start. progress: the last that it has told.
    """

    def __init__(
        self,
        request: Request,
        engine: str,
        memory: int,
        hear: Callable[[Found], None],
        is_eager: bool = False,
        may_wait: Callable[[], bool] = lambda: False,
    ) -> None:
        self._may_wait = may_wait
        self.progress: Progress | None = None
        self._is_eager = is_eager
        self._request = request
        self._engine = engine
        self._memory = memory
        self._hear = hear
        self._is_over = threading.Event()
        self._lock = threading.Lock()
        self._process: Apart | None = None
        self._thread = threading.Thread(target=self._listen, daemon=True)
        self._thread.start()

    def _listen(self) -> None:
        if self._is_over.wait(0 if self._is_eager else HEAD_START):
            return
        while self._may_wait():
            if self._is_over.wait(LOOK):
                return
        question = question_of(self._request, self._engine, self._memory)
        if question is None:
            return
        with suppress(OSError):  # no process can be started
            with self._lock:
                if self._is_over.is_set():
                    return
                self._process = Apart(partial(Worker, self._is_eager), self._memory, shares_session=True)
            for message in self._process.stream("answer", question):
                if isinstance(message, Found):
                    self._hear(message)
                else:
                    self.progress = message

    @property
    def has_ended(self) -> bool:
        """Whether it has nothing more to say."""
        return not self._thread.is_alive()

    def stop(self) -> None:
        """End its process."""
        self._is_over.set()
        with self._lock:
            if self._process is not None:
                self._process.kill()
        self._thread.join()

    def verdict(self, found: Found) -> Verdict | None:
        """The verdict, its run replayed here; None if the process has loaded another text than this one."""
        from conclave.checking.suites.worker_results import from_bytes

        try:
            return cast(Verdict, from_bytes(found.data, lambda: self._request.model))
        except (ConclaveError, LookupError, TypeError, ValueError):
            return None


@dataclass(frozen=True)
class Question:
    """A request, as far as another process is concerned.

    model: the class, its parameters and the options, pickled. Reading them needs ``sys_path`` and the loaded ``texts``.
    texts: see ``loaded_from``.
    """

    model: bytes
    sys_path: Sequence[str]
    texts: Mapping[Path, bytes | None]
    engine: str
    name: str
    properties: Sequence[str]
    memory: int
    seconds: float | None


def question_of(request: Request, engine: str, memory: int) -> Question | None:
    """The question for a ``Worker``; None if another process could not find the model."""
    kind = type(request.model)
    if kind.__module__ == "__main__":
        return None
    try:
        model = pickle.dumps((kind, request.model.parameters, dict(request.options)))
    except (pickle.PicklingError, AttributeError):  # a class within a function, or one that was defined anew since
        return None
    properties, seconds = tuple(request.properties), request.deadline.left
    return Question(model, sys.path, loaded_from(kind), engine, request.name, properties, memory, seconds)


class Worker:
    """The companion's side in the other process."""

    def __init__(self, is_eager: bool) -> None:
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the parent, which ends this process
        if not is_eager:
            _give_way_later()

    def answer(self, send: Callable[[Found | Progress], None], asked: Question) -> None:
        """Ask the engine, and send its verdicts and progress."""
        from conclave.checking.suites.worker_results import to_bytes
        from conclave.smt.sat import CadicalSolver

        CadicalSolver.may_move = False
        sys.path[:] = asked.sys_path  # the model's module may be in the working directory
        if asked.texts:
            models_in_file(next(iter(asked.texts)))
        kind, parameters, options = pickle.loads(asked.model)
        if loaded_from(kind) != asked.texts:  # edited since
            return
        has_same_text = bool(asked.texts) or kind.__module__.startswith("conclave.")

        def tell(verdict: Verdict) -> None:
            # A violation is replayed by the parent; a proof could be about another text than the parent has loaded.
            if verdict.trace is not None or has_same_text:
                send(Found(verdict.property, verdict.outcome, to_bytes(verdict)))

        def watch(progress: Progress) -> None:
            if progress.doing:
                send(progress)

        request = Request(kind(**parameters), asked.name, asked.properties, asked.memory, Deadline(asked.seconds))
        ask(replace(request, options=options, tell=tell, watcher=watch, finds_sizes=False), asked.engine)


def _give_way_later() -> None:
    """Have this process take only what others leave of the processor, once it has had its part."""
    _, most = resource.getrlimit(resource.RLIMIT_CPU)

    def give_way(number: int, frame: object) -> None:
        os.nice(_NICEST)
        for thread in threading.enumerate() if sys.platform == "linux" else ():  # there, each has its own priority
            with suppress(ProcessLookupError):
                os.setpriority(os.PRIO_PROCESS, thread.native_id or 0, _NICEST)
        resource.setrlimit(resource.RLIMIT_CPU, (most, most))

    signal.signal(signal.SIGXCPU, give_way)
    if most == resource.RLIM_INFINITY or most > EAGER:
        resource.setrlimit(resource.RLIMIT_CPU, (EAGER, most))

"""A second engine at work beside the first, in a process of its own, once the first has worked for some seconds.

The process is a new one, not a copy: by then, a search has threads, and much memory. It loads the model from where this
process has it from. A class of a notebook or of the script that runs has no such place, and so no companion.
"""

from __future__ import annotations

import os
import pickle
import resource
import signal
import subprocess
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, cast

from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline
from conclave.base.errors import ConclaveError
from conclave.base.parent import end_with_parent
from conclave.base.waiting import LOOK
from conclave.checking.engine import ask
from conclave.checking.find_model import loaded_from, models_in_file
from conclave.language.model import Model
from conclave.language.sizes import resized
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
        self._process: subprocess.Popen[bytes] | None = None
        self._thread = threading.Thread(target=self._listen, daemon=True)
        self._thread.start()

    def _listen(self) -> None:
        if self._is_over.wait(0 if self._is_eager else HEAD_START):
            return
        while self._may_wait():
            if self._is_over.wait(LOOK):
                return
        question = question_of(self._request, self._engine, self._memory, self._is_eager)
        if question is None:
            return
        with suppress(EOFError, OSError, pickle.UnpicklingError):  # it has ended, or was ended in the middle of a word
            with self._lock:
                if self._is_over.is_set():
                    return
                self._process = process = begin()
            assert process.stdin is not None and process.stdout is not None
            with process.stdin, process.stdout:
                process.stdin.write(question)
                process.stdin.flush()
                while True:
                    said = pickle.load(process.stdout)
                    if isinstance(said, Found):
                        self._hear(said)
                    else:
                        self.progress = said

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
                self._process.wait()
        self._thread.join()

    def verdict(self, found: Found) -> Verdict | None:
        """The verdict, its run replayed here; None if the process has loaded another text than this one."""
        from conclave.checking.suites.worker_results import from_bytes

        # Engines differ in whose counters they forget, which a model notes: the explorer's must not change.
        model = self._request.model
        try:
            return cast(Verdict, from_bytes(found.data, lambda: resized(model, {}) if model.counting else model))
        except (ConclaveError, LookupError, TypeError, ValueError):
            return None


def begin() -> subprocess.Popen[bytes]:
    """A process that waits for its question."""
    return subprocess.Popen(
        [sys.executable, "-c", f"import sys; sys.path[:] = {sys.path!r}; from {__name__} import work; work()"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
    )


def question_of(request: Request, engine: str, memory: int, is_eager: bool = False) -> bytes | None:
    """What such a process is told; None where it could not find the model."""
    kind = type(request.model)
    if kind.__module__ == "__main__":
        return None
    place = _Place(os.getpid(), memory, loaded_from(kind), is_eager)
    left = request.deadline.left
    try:
        parameters, properties = request.model.parameters, tuple(request.properties)
        question = _Question(kind, parameters, engine, request.name, properties, memory, left, dict(request.options))
        return pickle.dumps(place) + pickle.dumps(question)
    except (pickle.PicklingError, AttributeError):  # a class within a function, or one that was defined anew since
        return None


@dataclass(frozen=True)
class _Place:
    """What has to be known before the question can be read. texts: see ``loaded_from``."""

    parent: int
    memory: int
    texts: Mapping[Path, bytes | None]
    is_eager: bool


@dataclass(frozen=True)
class _Question:
    """A request, as far as another process is concerned."""

    kind: type[Model]
    parameters: Mapping[str, Any]
    engine: str
    name: str
    properties: Sequence[str]
    memory: int
    seconds: float | None
    options: Mapping[str, Any]


def work() -> None:
    """What the process does."""
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # Ctrl-C is for the parent, which ends this process
    answers = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())  # where what a model prints goes
    place: _Place = pickle.load(sys.stdin.buffer)
    if not place.is_eager:
        _give_way_later()
    end_with_parent(place.parent, place.memory)
    if place.texts:
        models_in_file(next(iter(place.texts)))
    asked: _Question = pickle.load(sys.stdin.buffer)
    if loaded_from(asked.kind) != place.texts:  # edited since
        return
    from conclave.checking.suites.worker_results import to_bytes
    from conclave.smt.sat import CadicalSolver

    CadicalSolver.may_move = False
    has_same_text = bool(place.texts) or asked.kind.__module__.startswith("conclave.")

    def say(what: Found | Progress) -> None:
        pickle.dump(what, answers)
        answers.flush()

    def tell(verdict: Verdict) -> None:
        # A violation is replayed by the parent; a proof could be about another text than the parent has loaded.
        if verdict.trace is not None or has_same_text:
            say(Found(verdict.property, verdict.outcome, to_bytes(verdict)))

    def watch(progress: Progress) -> None:
        if progress.doing:
            say(progress)

    model = asked.kind(**asked.parameters)
    request = Request(model, asked.name, asked.properties, asked.memory, Deadline(asked.seconds), options=asked.options)
    ask(replace(request, tell=tell, watcher=watch, finds_sizes=False), asked.engine)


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

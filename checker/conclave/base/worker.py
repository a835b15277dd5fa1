"""Work in another process, which can report, be paused and be ended. It never outlives this process.

A ``Worker`` is a fork, so it inherits the model and needs nothing pickled but its messages (``channel.py``). Its last
message is the exception that ended the work, if any, which the reader of the messages raises. Signals pause and end it,
so the work need not cooperate, and may be in native code. It also watches a socket whose other end only this process
holds: Linux kills it when that end closes, however this process ends. Other systems use ``parent.py``.

A ``FreshWorker`` starts a new interpreter instead. Only one that holds a lock may finish after a normal exit of the
command. The Python API leaves nothing behind: see ``contained``.
"""

import atexit
import fcntl
import gc
import os
import pickle
import selectors
import signal
import socket
import sys
import time
import traceback
import warnings
import weakref
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryFile
from typing import Any, NoReturn, Protocol

from conclave.base.channel import Channel
from conclave.base.deadline import POLL_SECONDS, Cause, GaveUp, OutOfMemory, check_deadlines, uninterrupted
from conclave.base.errors import InternalError, ModelMistake, UsageError
from conclave.base.parent import end_with_parent
from conclave.base.process_memory import resident_bytes
from conclave.base.waiting import finish_threads, threads_idle

Work = Callable[[Channel], object]

_IS_LINUX = sys.platform == "linux"


class WorkerFailed(InternalError):
    """The work has raised an exception that it should not. The message has the traceback."""


class WorkerKilled(GaveUp):
    """The process has ended before its work, mostly because the system was short of memory."""

    cause = Cause.MEMORY


@dataclass(frozen=True)
class _End:
    """The last message of a process."""

    problem: Exception | None


class Worker:
    """Calls ``work`` in a copy of this process, with a channel to this one. Raises ``OSError`` if it cannot fork.

    It first waits for the tasks of other threads, and meanwhile raises like ``check_deadlines``.

    name: what messages call it.
    memory: the bytes that it may use beyond those that it inherits.
    is_scheduled: it begins paused. Pausing it also pauses the workers that it starts without this.
    is_quiet: what it prints is discarded. Otherwise that goes to standard error.
    """

    def __init__(
        self, name: str, work: Work, *, memory: int | None = None, is_scheduled: bool = False, is_quiet: bool = True
    ) -> None:
        self.name = name
        self._memory = memory
        self._inherited_bytes = resident_bytes(os.getpid())
        self._has_begun = False
        self._is_paused = True
        self._last_reading: tuple[int, float | None] = -1, None

        ours, theirs = socket.socketpair()
        self._channel = Channel(ours)
        watched, self._lifeline = socket.socketpair()
        with theirs, watched, self._starting(), uninterrupted():
            self.pid = self._start(work, theirs, watched, is_quiet)
            self._end = weakref.finalize(self, _kill, self.pid)
            _workers.add(self)
            if is_scheduled:
                os.setpgid(self.pid, self.pid)
        if not is_scheduled:
            self.set_paused(False)

    def _starting(self) -> AbstractContextManager[None]:
        return threads_idle()

    def _start(self, work: Work, end: socket.socket, watched: socket.socket, is_quiet: bool) -> int:
        child = _fork()
        if child == 0:
            self._close()
            _serve(Channel(end), self.name, work, self._memory, is_quiet)
        _kill_on_close(watched, child)
        return child

    def __enter__(self) -> Worker:
        return self

    def __exit__(self, *problem: object) -> None:
        self.stop()

    @property
    def is_finished(self) -> bool:
        """Whether it has been stopped, or all its messages have been read."""
        return not self._end.alive

    @property
    def used_memory(self) -> int:
        """The bytes beyond those that it has inherited."""
        return max(0, resident_bytes(self.pid) - self._inherited_bytes)

    @property
    def processor_seconds(self) -> float | None:
        """The time of the process, without that of its own workers. It is known only on Linux, until the end."""
        # A scheduler asks many times in a row, and the system counts only in ticks.
        tick = int(time.monotonic() * os.sysconf("SC_CLK_TCK"))
        if tick != self._last_reading[0]:
            self._last_reading = tick, self._read_processor_seconds()
        return self._last_reading[1]

    def _read_processor_seconds(self) -> float | None:
        try:
            user, system = Path(f"/proc/{self.pid}/stat").read_text().rpartition(")")[2].split()[11:13]
        except OSError:
            return None
        return (int(user) + int(system)) / os.sysconf("SC_CLK_TCK")

    def fileno(self) -> int:
        return self._channel.fileno()

    def send(self, message: object) -> None:
        """Send a message to a worker that is not paused."""
        with suppress(ConnectionError):  # it has ended, which ``messages`` reports
            self._channel.send(message)

    def messages(self) -> Iterator[Any]:
        """Yield the messages that have arrived, without waiting. After the last one, raise what has ended the work.

        That is its own ``UsageError``, ``ModelMistake``, ``GaveUp`` or ``InternalError``, else ``WorkerFailed`` or
        ``WorkerKilled``.
        """
        while not self.is_finished and self._has_message():
            message = self._channel.receive()
            if not isinstance(message, _End):
                yield message
                continue

            self.stop()
            if message.problem is not None:
                raise message.problem
        self._enforce_memory_limit()

    def receive(self) -> Any:
        """Wait for the next message. Raises like ``messages`` and like ``check_deadlines``."""
        while not self.is_finished:
            wait_for_message([self])
            for message in self.messages():
                return message
            check_deadlines()
        raise WorkerFailed(f"{self.name} has ended without an answer")

    def ask(self, *question: object) -> Any:
        """Send a tuple and return the answer. Raises like ``receive``, and then stops the worker."""
        try:
            self.send(question)
            return self.receive()
        except BaseException:
            self.stop()
            raise

    def set_paused(self, is_paused: bool) -> None:
        if self.is_finished or is_paused == self._is_paused:
            return
        self._is_paused = is_paused
        # Also before it has begun: a pause of this process may have stopped it, just before it got its own group.
        with suppress(ProcessLookupError, PermissionError):  # it has just ended, or has no group
            os.killpg(self.pid, signal.SIGSTOP if is_paused else signal.SIGCONT)
        if not self._has_begun:
            self._has_begun = True
            self.send(None)

    def stop(self) -> int | None:
        """End the process. The first call returns its exit code, which is negative for a signal."""
        with uninterrupted():
            code = self._end()
            self._close()
        return code

    def _close(self) -> None:
        self._channel.close()
        self._lifeline.close()

    def _has_message(self) -> bool:
        try:
            return self._channel.has_message()
        except EOFError:
            code = self.stop() or 0

        if code == -signal.SIGKILL:
            raise WorkerKilled(f"the process of {self.name} was killed, by the system if memory was short")
        how = signal.strsignal(-code) if code < 0 else f"status {code}"
        raise WorkerKilled(f"the process of {self.name} ended early ({how})")

    def _enforce_memory_limit(self) -> None:
        if self._memory is None or self.is_finished:
            return
        if self.used_memory > self._memory:
            self.stop()
            raise OutOfMemory(f"out of memory: {self.name} needs more than {self._memory >> 20} MB")


class FreshWorker(Worker):
    """A worker in a new interpreter, which keeps none of this process's memory and waits for no thread.

    work: must be picklable.
    lock: the descriptor of a locked file. The worker holds it until the work is done, also after a normal exit of
        this process.
    """

    def __init__(self, name: str, work: Work, *, memory: int | None = None, lock: int | None = None) -> None:
        self._locks = [] if lock is None else [lock]
        super().__init__(name, work, memory=memory)
        self._inherited_bytes = 0
        self._end.atexit = lock is None

    def _starting(self) -> AbstractContextManager[None]:
        return nullcontext()

    def _start(self, work: Work, end: socket.socket, watched: socket.socket, is_quiet: bool) -> int:
        may_outlive = bool(self._locks) and not _is_contained
        with TemporaryFile() as job:  # a socket would block until the interpreter has started
            pickle.dump((self.name, work, self._memory, is_quiet, may_outlive), job)
            job.seek(0)
            child = _spawn([job.fileno(), end.fileno(), watched.fileno(), *self._locks], may_outlive)

        if may_outlive and _is_worker:  # a worker's normal end is a kill, too
            return child
        _kill_on_close(watched, child)
        if may_outlive:
            atexit.register(fcntl.fcntl, os.dup(watched.fileno()), fcntl.F_SETFL, 0)
        return child


def wait_for_message(workers: Iterable[Worker]) -> None:
    """Wait until one of the workers has sent something, or it is time to poll the deadlines."""
    with selectors.PollSelector() as selector:
        for worker in workers:
            if not worker.is_finished:
                selector.register(worker, selectors.EVENT_READ)
        selector.select(POLL_SECONDS)


def worker_processes() -> list[int]:
    """Return the ids of the workers of this process."""
    return [worker.pid for worker in _workers if not worker.is_finished]


def is_worker() -> bool:
    return _is_worker


def api_calls() -> int:
    """Return how many outermost blocks of ``contained`` have begun. Between two of them, the user may edit files."""
    return _api_calls


class _Closable(Protocol):
    def close(self) -> None: ...


def close_after_call(resource: _Closable) -> None:
    """Let the present block of ``contained``, if there is one, close a resource at its end."""
    _resources.add(resource)


@contextmanager
def contained() -> Iterator[Callable[[], None]]:
    """After the block, no worker or thread that it has started is at work.

    Yields a function that waits for the workers that hold a lock, whose work is otherwise lost.
    """
    global _is_contained, _api_calls
    was_contained = _is_contained
    if not was_contained:
        _api_calls += 1
    older = set(_workers)
    older_resources = set(_resources)

    def let_finish() -> None:
        for worker in set(_workers) - older:
            while isinstance(worker, FreshWorker) and worker._locks and not worker.is_finished:
                wait_for_message([worker])
                with suppress(GaveUp, WorkerFailed):  # its owner repeats the work, and meets the same exception
                    next(worker.messages(), None)

    _is_contained = True
    try:
        yield let_finish
    finally:
        _is_contained = was_contained
        try:
            finish_threads()  # first, since a thread may still start a worker
        finally:
            for worker in set(_workers) - older:
                worker.stop()
            for resource in set(_resources) - older_resources:
                resource.close()


# The process.

_workers: weakref.WeakSet[Worker] = weakref.WeakSet()
_resources: weakref.WeakSet[_Closable] = weakref.WeakSet()
_is_worker = False
_is_contained = False
_api_calls = 0


def _disown_workers() -> None:
    """A copy of this process must neither end its workers nor keep their lifelines open."""
    for worker in _workers:
        worker._end.detach()
        worker._close()


os.register_at_fork(after_in_child=_disown_workers)


def _fork() -> int:
    for stream in (sys.stdout, sys.stderr):
        stream.flush()
    # A thread of the caller may be in LLVM, as with Numba. llvmlite has no public way to wait for that.
    llvm = getattr(sys.modules.get("llvmlite.binding.ffi"), "lib", None)
    with getattr(llvm, "_lock", nullcontext()), warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # Python warns of any other thread, even one that is idle
        return os.fork()


def _spawn(descriptors: list[int], has_own_group: bool) -> int:
    """Start an interpreter that imports nothing from the working directory, which may have a user's ``random.py``."""
    cwd = os.path.realpath(os.curdir) if os.path.exists(os.curdir) else ""
    path = [entry for entry in sys.path if entry and os.path.realpath(entry) != cwd]
    path.append(str(Path(__file__).parents[2]))

    first = max(descriptors) + 1
    actions: list[tuple[Any, ...]] = [(os.POSIX_SPAWN_DUP2, old, new) for new, old in enumerate(descriptors, first)]
    actions += [(os.POSIX_SPAWN_OPEN, stream, os.devnull, os.O_RDWR, 0) for stream in range(3)]
    code = f"import sys; sys.path[:] = {path!r}; from {__name__} import _serve_job; _serve_job({first}, {first + 1})"
    group: dict[str, Any] = {"setpgroup": 0} if has_own_group else {}
    command = [sys.executable, "-c", code]
    return os.posix_spawn(
        sys.executable, command, os.environ, file_actions=actions, setsigmask=[signal.SIGINT], **group
    )


def _kill_on_close(watched: socket.socket, child: int) -> None:
    """Have Linux kill the child when the other end is closed, as it is when this process ends in any way.

    That also works if the child is paused, or in native code that holds the GIL. ``PR_SET_PDEATHSIG`` would end the
    child with the thread that has started it.
    """
    if _IS_LINUX:
        fcntl.fcntl(watched, fcntl.F_SETOWN, child)
        fcntl.fcntl(watched, fcntl.F_SETSIG, signal.SIGKILL)
        fcntl.fcntl(watched, fcntl.F_SETFL, os.O_ASYNC)


def _kill(child: int) -> int | None:
    with uninterrupted(), suppress(ProcessLookupError, ChildProcessError):  # the caller ignores SIGCHLD
        os.kill(child, signal.SIGKILL)
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    return None


def _serve_job(job: int, end: int) -> NoReturn:
    with open(job, "rb") as file:
        arguments = pickle.load(file)
    _serve(Channel(socket.socket(fileno=end)), *arguments)


def _serve(
    channel: Channel, name: str, work: Work, memory: int | None, is_quiet: bool, may_outlive: bool = False
) -> NoReturn:
    global _is_worker
    _is_worker = True
    try:
        gc.freeze()  # the finalizers of the parent's garbage are the parent's to run
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent handles Ctrl-C
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        if not _IS_LINUX and not may_outlive:
            end_with_parent(os.getppid(), memory)
        if is_quiet:
            os.dup2(os.open(os.devnull, os.O_WRONLY), 2)
        os.dup2(2, 1)

        channel.receive()  # the sign to begin
        channel.send(_End(problem_of(name, lambda: work(channel))))
    finally:
        os._exit(0)  # without the parent's handlers and buffers


def problem_of(name: str, work: Callable[[], object]) -> Exception | None:
    """Do the work, and return the exception that the parent is to raise."""
    try:
        work()
    except (UsageError, ModelMistake, GaveUp) as problem:
        return _portable(problem)
    except InternalError as bug:
        return bug
    except MemoryError:
        return OutOfMemory(f"{name} ran out of memory")
    except SystemExit:
        return ModelMistake("the model ends the process", "leave out what calls exit()")
    except BaseException:
        return WorkerFailed(f"{name} has failed:\n{traceback.format_exc().rstrip()}")
    return None


def _portable(problem: UsageError | ModelMistake | GaveUp) -> Exception:
    """Return the exception, as one of its base class if pickling would change it."""
    if isinstance(problem, ModelMistake):
        return ModelMistake(problem.problem, problem.remedy, problem.position)
    with suppress(Exception):
        if str(pickle.loads(pickle.dumps(problem))) == str(problem):
            return problem
    return UsageError(str(problem)) if isinstance(problem, UsageError) else GaveUp(str(problem))

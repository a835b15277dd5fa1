"""Runs actor code for the checker: output is captured, clocks, randomness and I/O are refused, and time is limited.

This tells the user about behavior that tables cannot represent. It is no defense against hostile code.
"""

import _random
import builtins
import ctypes
import gc
import io
import logging
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from itertools import takewhile
from traceback import walk_stack
from types import CodeType, FrameType, ModuleType
from typing import Any

from conclave.base.errors import ModelMistake, Position
from conclave.base.locks import FORK_LOCK
from conclave.base.waiting import PERIODIC_THREADS
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.language.diagnostics.mistakes import raise_all
from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.actors.shared_data import SharedData
from conclave.systems.actors.snapshot import LOCK, Snapshot

_CLOCK = "a clock", "count ticks with self.set_timer(name, ticks) or await self.sleep(ticks)"
_RANDOMNESS = "a source of random numbers", "write self.choose(options, at_random=True); as an id, use self.me"
_FILES = "input or output", "keep what has to survive in self.disk, and talk to others with self.send"
_THREADS = "threads or tasks", "use handlers, or async def run(self) with self.sleep, self.receive and self.request"

_FORBIDDEN_BUILTINS = {
    **{f"time.{name}{ns}": _CLOCK for name in ("time", "monotonic", "perf_counter") for ns in ("", "_ns")},
    **{f"time.{name}{ns}": _CLOCK for name in ("process_time", "thread_time", "clock_gettime") for ns in ("", "_ns")},
    **{f"time.{name}": _CLOCK for name in ("sleep", "localtime", "gmtime", "ctime", "asctime", "strftime")},
    **dict.fromkeys(("datetime.now", "datetime.utcnow", "datetime.today", "date.today"), _CLOCK),
    **dict.fromkeys(("posix.urandom", "posix.getrandom", "posix.getpid"), _RANDOMNESS),
    **dict.fromkeys(("posix", "io.open", "_io.open", "builtins.input", "_socket", "select", "_sqlite3"), _FILES),
    **dict.fromkeys(("_thread.start_new_thread", "_thread.start_joinable_thread", "_asyncio"), _THREADS),
    "atexit.register": ("the exit of Python", "an actor ends only by a crash: remove the handler"),
    **dict.fromkeys(("posix.fspath", "posix._path_normpath", "posix._path_splitroot_ex")),
}
"""The (effect, remedy) of C functions, by name or by module. None exempts a function."""

_FORBIDDEN_MODULES = {
    **dict.fromkeys(("random", "secrets", "numpy.random"), _RANDOMNESS),
    **dict.fromkeys(("socket", "ssl", "subprocess", "selectors", "tempfile", "shelve", "dbm"), _FILES),
    **dict.fromkeys(("asyncio", "multiprocessing", "concurrent"), _THREADS),
}
_WAITS = {threading.Thread.start.__code__, threading.Condition.wait.__code__}
_READING_MODULES = ("importlib", "_frozen_importlib", "linecache", "warnings")
_EXEMPT_MODULES = (*_READING_MODULES, "logging")
"""Modules that read files or the time without an effect on their caller. A handler of logging would write a file."""
_HARMLESS_OWNERS = {list, dict, set, frozenset, str, bytes, tuple, int}

STEP_TIMEOUT_SECONDS = 5.0
"""Limit on a step's processor time, on a machine that is not slow."""
_ITERATIONS_PER_SECOND = 20_000_000
"""A machine is slow if it runs fewer iterations of an empty loop."""
_ASLEEP_SAMPLES = 240
"""A step that is idle for this many samples in a row is taken to wait forever."""
_SAMPLES_PER_TIMEOUT = 20
_BLOCKED_SAMPLES = 6
"""If this many of the watchdog's samples in a row are idle, a step is blocked."""


class StepAborted(BaseException):
    """Aborts a step that cannot be checked. An actor's ``except Exception`` does not catch it."""


class Retuned(StepAborted):
    """Programs have shown a need, such as a finer tick, that invalidates the steps so far. The check begins again."""


def user_position(stack: Iterable[tuple[FrameType, int]]) -> Position | None:
    """Return the first line of a stack outside of the standard library and Conclave."""
    for frame, line in stack:
        if not is_stdlib(frame.f_globals.get("__name__")) and not is_checker_file(frame.f_code.co_filename):
            return Position(frame.f_code.co_filename, line, 1)
    return None


class CallMonitor:
    """A profile function that refuses forbidden calls under any alias, and reports new functions to ``shared``."""

    def __init__(self, shared: SharedData) -> None:
        self.shared = shared
        self._seen: dict[int, CodeType] = {}
        self.how_to_wait = "wait with a timer, or in run with await self.sleep(...)"
        self.sees_calls = True
        """If not, only the time of a step is limited."""
        self.refusal: ModelMistake | None = None
        """Stored here because a bare ``except`` may swallow ``StepAborted``."""

    def __call__(self, frame: FrameType, event: str, value: Any) -> None:
        if event == "call":
            if id(frame.f_code) not in self._seen:
                self._on_new_code(frame)
        elif event == "return":
            if root := self.shared.caches.get(id(frame.f_code)):
                is_constructor = frame.f_code.co_name == "__init__"
                result = frame.f_locals[frame.f_code.co_varnames[0]] if is_constructor else value
                self.shared.add_result(root, result)
        elif event == "c_call" and type(value.__self__) not in _HARMLESS_OWNERS:
            name, effect = _builtin_effect(value)
            if effect is not None:
                self._refuse(frame, name.replace("posix.", "os.").removeprefix("io.").removeprefix("_io."), effect)

    def _on_new_code(self, frame: FrameType) -> None:
        code = frame.f_code
        module = frame.f_globals.get("__name__") or ""
        package = module.partition(".")[0]
        if code in _WAITS:
            effect: tuple[str, str] | None = _THREADS
        else:
            effect = _FORBIDDEN_MODULES.get(package) or _FORBIDDEN_MODULES.get(module)

        if effect is not None and module != "asyncio.coroutines":  # that module only inspects objects
            self._refuse(frame, f"{package}.{code.co_qualname}", effect)
        elif is_stdlib(module) or is_checker_file(code.co_filename):
            self._seen[id(code)] = code
        elif not _is_exempt(frame):
            self._seen[id(code)] = code
            next(self._adding(frame))
            if name := self.shared.mapped_file:
                del self._seen[id(code)]
                problem = f"{name} holds a writable mmap: a check cannot depend on {_FILES[0]}"
                self.refusal = ModelMistake(problem, _FILES[1], self.shared.position_of_name(name))
                raise StepAborted

    def _adding(self, frame: FrameType) -> Iterator[None]:
        """A handled exception leaves a trace in the innermost generator, which must not be the actor's coroutine."""
        self.shared.add_function(frame)
        yield

    def _refuse(self, frame: FrameType, name: str, effect: tuple[str, str]) -> None:
        is_exempt = _is_exempt(frame, _READING_MODULES if effect is _FILES else _EXEMPT_MODULES)
        if not is_exempt and not is_checker_file(frame.f_code.co_filename):  # such as a handler of signals
            problem = f"the actor calls {name}: a check cannot depend on {effect[0]}"
            self.refusal = ModelMistake(problem, effect[1], user_position(walk_stack(frame)))
            raise StepAborted


def _builtin_effect(function: Any) -> tuple[str, tuple[str, str] | None]:
    """Return the name of a C function, and the (effect, remedy) of calling it."""
    owner = function.__self__
    if isinstance(owner, ModuleType | type):
        name = f"{owner.__name__}.{function.__name__}"
        return name, _FORBIDDEN_BUILTINS.get(name, _FORBIDDEN_BUILTINS.get(owner.__name__))
    if isinstance(owner, _random.Random):
        return function.__qualname__, _RANDOMNESS
    is_file = isinstance(owner, io.IOBase) and not isinstance(owner, io.StringIO | io.BytesIO)
    is_io = is_file or type(owner).__module__ in ("socket", "_socket", "sqlite3", "mmap")
    return function.__qualname__, _FILES if is_io else None


def _is_exempt(frame: FrameType, modules: tuple[str, ...] = _EXEMPT_MODULES) -> bool:
    """Return whether the call comes from an import, a warning or logging within the step."""
    stack = takewhile(lambda entry: entry[0].f_code is not call_sandboxed.__code__, walk_stack(frame))
    return any((caller.f_globals.get("__name__") or "").startswith(modules) for caller, _ in stack)


@contextmanager
def without_collector() -> Iterator[None]:
    """Switch the garbage collector off. It would decide when a program's finalizers run, and so close its sockets."""
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def call_sandboxed(monitor: CallMonitor, function: Any, *arguments: Any) -> Any:
    """Call actor code. Raise ``ModelMistake`` for a forbidden call, or if it does not return."""
    before = sys.getprofile()
    gc_was_enabled = gc.isenabled()
    monitor.refusal = None
    gc.disable()  # the finalizers and callbacks of a collection are not the actor's
    _WATCHDOG.begin(monitor)

    if monitor.sees_calls:
        sys.setprofile(monitor)
    try:
        return function(*arguments)
    finally:
        if sys.getprofile() is not before:
            sys.setprofile(before if callable(before) else None)  # cProfile's cannot be put back
        _WATCHDOG.step = None
        if gc_was_enabled:
            gc.enable()
        if monitor.refusal is not None:
            raise_all([monitor.refusal, *monitor.shared.obstacles()])


class _Watchdog:
    """A thread that lives while steps execute, and aborts a step that takes too long or waits for a lock."""

    def __init__(self) -> None:
        self.step: tuple[int, int, CallMonitor] | None = None
        self._steps = 0
        self._thread: threading.Thread | None = None
        self._is_over = threading.Event()
        PERIODIC_THREADS.append(self._stop)

    def begin(self, monitor: CallMonitor) -> None:
        self._steps += 1
        self.step = self._steps, threading.get_ident(), monitor
        if self._thread is None or not self._thread.is_alive():
            self._is_over = threading.Event()
            self._thread = threading.Thread(target=self._watch, name="watchdog", daemon=True)
            self._thread.start()

    def _stop(self) -> None:
        thread = self._thread
        if thread is not None and thread.is_alive() and self.step is None:
            self._is_over.set()
            thread.join()

    def _watch(self) -> None:
        interval = STEP_TIMEOUT_SECONDS / _SAMPLES_PER_TIMEOUT
        steps = -1
        idle_samples = 0
        samples = list[float]()
        while not self._is_over.wait(interval) and (self.step is not None or steps != self._steps):
            step = self.step
            if step is None or step[0] != steps:
                steps = self._steps
                samples = []

            samples.append(time.process_time() - time.thread_time())
            is_idle = len(samples) > _BLOCKED_SAMPLES and samples[-1] - samples[-1 - _BLOCKED_SAMPLES] < interval / 10
            idle_samples = idle_samples + 1 if is_idle else 0
            timeouts = (samples[-1] - samples[0]) / STEP_TIMEOUT_SECONDS
            is_overdue = idle_samples > _ASLEEP_SAMPLES or (timeouts > 1 and timeouts > _slowness())
            # Under a debugger, a step may stand at a breakpoint for any time.
            if step and (is_idle or is_overdue) and "pydevd" not in sys.modules:
                with FORK_LOCK.lock:
                    if step is self.step and _abort(*step[1:], is_overdue, is_idle):
                        samples = []
        self._thread = None


@cache
def _slowness() -> float:
    """Return the processor seconds that a second's work takes here. Counting a step's own lines would slow it down."""
    started = time.thread_time()
    for _ in range(_ITERATIONS_PER_SECOND // 10):
        pass
    return 10 * (time.thread_time() - started)


def _abort(thread: int, monitor: CallMonitor, is_overdue: bool, is_idle: bool) -> bool:
    """Abort a step that is overdue, or idle with a lock held. Return whether it was aborted."""
    frame = sys._current_frames()[thread]
    snapshot = Snapshot({}, id)
    if is_idle:  # a step that computes waits for no lock, and its data may take minutes to read
        with suppress(RuntimeError):  # it may wake up and change its data meanwhile
            snapshot.freeze(dict(frame.f_locals))
    reachable = [*(obj for _, obj in snapshot.seen.values()), *monitor.shared.objects]
    locks = {obj for obj in reachable if type(obj) is LOCK and obj.locked()}

    if is_overdue:
        problem = f"a step has not ended after {STEP_TIMEOUT_SECONDS:g} seconds"
        remedy = f"a step has to end: {monitor.how_to_wait}"
    elif locks:
        problem = "the actor waits for a lock that is held already, and no other thread can release it"
        remedy = "use threading.RLock(), or remove the lock: the steps of an actor never overlap"
    else:
        return False

    monitor.refusal = ModelMistake(problem, remedy, user_position(walk_stack(frame)))
    ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(thread), ctypes.py_object(StepAborted))
    for lock in locks:  # a thread receives the exception only after its wait has ended
        with suppress(RuntimeError):
            lock.release()
    return True


_WATCHDOG = _Watchdog()


def restart_watchdog() -> None:
    """Do not count the time so far against the present step."""
    step = _WATCHDOG.step
    if step is not None:
        _WATCHDOG.begin(step[2])


@contextmanager
def capture_output() -> Iterator[io.StringIO]:
    """Redirect everything printed or logged, at any level, to the yielded buffer."""
    text = io.StringIO()
    logger = logging.Logger
    module = vars(logging)

    def log(self: logging.Logger, level: int, message: object, arguments: Any, *rest: Any, **keywords: Any) -> None:
        try:
            line = logging.LogRecord(self.name, level, "", 0, message, arguments, None).getMessage()
        except TypeError, ValueError, KeyError:  # as in logging itself, a wrong format stops nothing
            line = f"{message} {arguments}"
        text.write(f"{logging.getLevelName(level)} {line}\n")

    def show(*values: Any, file: Any = None, **options: Any) -> None:
        """Stands for ``print``, whose writes to an open file neither guard sees."""
        is_kept_from_file = _is_real_file(file) and not is_checker_file(sys._getframe(1).f_code.co_filename)
        real_print(*values, file=text if is_kept_from_file else file, **options)

    real_print = print
    originals = sys.stdout, sys.stderr, sys.breakpointhook, logger._log, logger.isEnabledFor, module["basicConfig"]
    replacements = text, text, lambda *_, **__: None, log, lambda self, level: True, lambda **_: None
    try:
        _install(*replacements)
        vars(builtins)["print"] = show
        yield text
    finally:
        vars(builtins)["print"] = real_print
        _install(*originals)


def _is_real_file(file: Any) -> bool:
    buffer = getattr(file, "buffer", None)
    return type(getattr(buffer, "raw", buffer)) is io.FileIO and file not in (sys.__stdout__, sys.__stderr__)


def _install(out: Any, error: Any, breakpoint: Any, log: Any, is_enabled: Any, configure: Any) -> None:
    sys.stdout = out
    sys.stderr = error
    sys.breakpointhook = breakpoint
    logging.basicConfig = configure
    logging.Logger._log = log  # type: ignore[method-assign]
    logging.Logger.isEnabledFor = is_enabled  # type: ignore[method-assign]

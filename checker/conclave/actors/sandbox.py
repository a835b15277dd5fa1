"""Runs actor code for the checker: output is captured, clocks, randomness and I/O are refused, and time is limited.

This tells the user about behavior that tables cannot represent. It is no defense against hostile code.
"""

from __future__ import annotations

import _random
import ctypes
import gc
import io
import logging
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from types import CodeType, FrameType, ModuleType
from typing import Any

from conclave.actors.shared_data import SharedData, is_stdlib
from conclave.base.errors import ModelMistake, Position
from conclave.language.source_positions import is_checker_file

_CLOCK = "a clock", "count ticks with self.set_timer(name, ticks) or await self.sleep(ticks)"
_RANDOMNESS = "a source of random numbers", "write self.choose(options): the checker tries each"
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
    **dict.fromkeys(("posix.fspath", "posix._path_normpath")),
}
"""The (effect, remedy) of C functions, by name or by module. None exempts a function."""

_FORBIDDEN_MODULES = {
    **dict.fromkeys(("random", "secrets", "numpy.random"), _RANDOMNESS),
    **dict.fromkeys(("socket", "ssl", "subprocess", "selectors", "tempfile", "shelve", "dbm"), _FILES),
    **dict.fromkeys(("asyncio", "multiprocessing", "concurrent"), _THREADS),
}
_WAITS = {threading.Thread.start.__code__, threading.Condition.wait.__code__}
_EXEMPT_MODULES = ("importlib", "_frozen_importlib", "linecache", "warnings", "logging")
"""Modules that read files or the time without an effect on their caller."""
_HARMLESS_OWNERS = {list, dict, set, frozenset, str, bytes, tuple, int}

STEP_TIMEOUT_SECONDS = 5.0
"""Limit on a step's processor time. The limit on wall-clock time is twelve times as long."""


class ForbiddenCall(BaseException):
    """Aborts a step that cannot be checked. An actor's ``except Exception`` does not catch it."""


class StepTimeout(BaseException):
    """Aborts a step that takes too long."""


def user_position(frame: FrameType | None) -> Position | None:
    """Return the innermost line outside of the standard library and Conclave."""
    while frame and (is_stdlib(frame.f_globals.get("__name__")) or is_checker_file(frame.f_code.co_filename)):
        frame = frame.f_back
    return None if frame is None else Position(frame.f_code.co_filename, frame.f_lineno, 1)


class CallMonitor:
    """A profile function that refuses forbidden calls under any alias, and reports new functions to ``shared``."""

    def __init__(self, shared: SharedData) -> None:
        self._shared = shared
        self._seen: dict[int, CodeType] = {}
        self.refusal: ModelMistake | None = None
        """Stored here because a bare ``except`` may swallow ``ForbiddenCall``."""

    def __call__(self, frame: FrameType, event: str, function: Any) -> None:
        if event == "call":
            if id(frame.f_code) not in self._seen:
                self._on_new_code(frame)
        elif event == "c_call" and type(owner := function.__self__) not in _HARMLESS_OWNERS:
            if isinstance(owner, ModuleType):
                name = f"{owner.__name__}.{function.__name__}"
                effect = _FORBIDDEN_BUILTINS.get(name, _FORBIDDEN_BUILTINS.get(owner.__name__))
            elif isinstance(owner, type):
                name = f"{owner.__name__}.{function.__name__}"
                effect = _FORBIDDEN_BUILTINS.get(name)
            else:
                name, effect = function.__qualname__, _effect_of(owner)
            if effect is not None:
                self._refuse(frame, name.replace("posix.", "os.").removeprefix("io.").removeprefix("_io."), effect)

    def _on_new_code(self, frame: FrameType) -> None:
        code, module = frame.f_code, frame.f_globals.get("__name__") or ""
        package = module.partition(".")[0]
        effect = _THREADS if code in _WAITS else _FORBIDDEN_MODULES.get(package) or _FORBIDDEN_MODULES.get(module)
        if effect is not None and module != "asyncio.coroutines":  # that module only inspects objects
            self._refuse(frame, f"{package}.{code.co_qualname}", effect)
        elif is_stdlib(module) or is_checker_file(code.co_filename):
            self._seen[id(code)] = code
        elif not _is_exempt(frame):
            self._seen[id(code)] = code
            self._shared.add_function(frame)

    def _refuse(self, frame: FrameType, name: str, effect: tuple[str, str]) -> None:
        if not _is_exempt(frame) and not is_checker_file(frame.f_code.co_filename):  # such as a handler of signals
            problem = f"the actor calls {name}: a check cannot depend on {effect[0]}"
            self.refusal = ModelMistake(problem, effect[1], user_position(frame))
            raise ForbiddenCall


def _effect_of(owner: Any) -> tuple[str, str] | None:
    """Return the (effect, remedy) of calling a method of an object that was created before the check."""
    if isinstance(owner, _random.Random):
        return _RANDOMNESS
    is_file = isinstance(owner, io.IOBase) and not isinstance(owner, io.StringIO | io.BytesIO)
    return _FILES if is_file or type(owner).__module__ in ("socket", "_socket", "sqlite3", "mmap") else None


def _is_exempt(frame: FrameType | None) -> bool:
    """Return whether the call comes from an import, a warning or logging within the step."""
    while frame is not None and frame.f_code is not call_sandboxed.__code__:
        if (frame.f_globals.get("__name__") or "").startswith(_EXEMPT_MODULES):
            return True
        frame = frame.f_back
    return False


def call_sandboxed(monitor: CallMonitor, function: Any, *arguments: Any) -> Any:
    """Call actor code. Raise ``ModelMistake`` for a forbidden call, and ``StepTimeout`` if it does not return."""
    before, monitor.refusal = sys.getprofile(), None
    gc_was_enabled = gc.isenabled()
    gc.disable()  # the finalizers and callbacks of a collection are not the actor's
    _WATCHDOG.begin()
    sys.setprofile(monitor)
    try:
        return function(*arguments)
    finally:
        sys.setprofile(before if callable(before) else None)  # cProfile's cannot be put back
        _WATCHDOG.step = None
        if gc_was_enabled:
            gc.enable()
        if monitor.refusal is not None:
            raise monitor.refusal from None


class _Watchdog:
    """A thread that lives while steps execute, and raises ``StepTimeout`` in a step that takes too long."""

    def __init__(self) -> None:
        self.step: tuple[int, int] | None = None
        self._steps = 0
        self._thread: threading.Thread | None = None

    def begin(self) -> None:
        self._steps += 1
        self.step = self._steps, threading.get_ident()
        if self._thread is None or not self._thread.is_alive():
            self._thread = threading.Thread(target=self._watch, name="watchdog", daemon=True)
            self._thread.start()

    def _watch(self) -> None:
        pause, steps, since = threading.Event(), -1, (0.0, 0.0)
        while not pause.wait(STEP_TIMEOUT_SECONDS / 20) and (self.step is not None or steps != self._steps):
            step, now = self.step, (time.process_time(), time.monotonic())
            if step is None or step[0] != steps:
                steps, since = self._steps, now
            elif (
                now[0] - since[0] > STEP_TIMEOUT_SECONDS or now[1] - since[1] > 12 * STEP_TIMEOUT_SECONDS
            ) and "pydevd" not in sys.modules:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(step[1]), ctypes.py_object(StepTimeout))
                since = now
        self._thread = None


_WATCHDOG = _Watchdog()


@contextmanager
def capture_output() -> Iterator[io.StringIO]:
    """Redirect everything printed or logged, at any level, to the yielded buffer."""
    text, logger, module = io.StringIO(), logging.Logger, vars(logging)

    def log(self: logging.Logger, level: int, message: object, arguments: Any, *rest: Any, **keywords: Any) -> None:
        try:
            line = logging.LogRecord(self.name, level, "", 0, message, arguments, None).getMessage()
        except (TypeError, ValueError, KeyError):  # as in logging itself, a wrong format stops nothing
            line = f"{message} {arguments}"
        text.write(f"{logging.getLevelName(level)} {line}\n")

    originals = sys.stdout, sys.stderr, sys.breakpointhook, logger._log, logger.isEnabledFor, module["basicConfig"]
    replacements = text, text, _no_op, log, lambda self, level: True, _no_op
    try:
        _install(*replacements)
        yield text
    finally:
        _install(*originals)


def _install(out: Any, error: Any, breakpoint: Any, log: Any, is_enabled: Any, configure: Any) -> None:
    sys.stdout, sys.stderr, sys.breakpointhook, logging.basicConfig = out, error, breakpoint, configure
    logging.Logger._log, logging.Logger.isEnabledFor = log, is_enabled  # type: ignore[method-assign]


def _no_op(*arguments: Any, **keywords: Any) -> None:
    """Stands in for ``breakpoint`` and ``logging.basicConfig``."""

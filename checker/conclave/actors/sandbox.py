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

from conclave.actors.shared import SharedData, is_python
from conclave.base.errors import ModelMistake, Position
from conclave.language.source_places import is_tool

_CLOCK = "a clock", "count ticks with self.set_timer(name, ticks) or await self.sleep(ticks)"
_CHANCE = "a source of random numbers", "write self.choose(options): the checker tries each"
_FILES = "input or output", "keep what has to survive in self.disk, and talk to others with self.send"
_THREADS = "threads or tasks", "use handlers, or async def run(self) with self.sleep, self.receive and self.request"

_BUILT_IN = {
    **{f"time.{name}{ns}": _CLOCK for name in ("time", "monotonic", "perf_counter") for ns in ("", "_ns")},
    **{f"time.{name}{ns}": _CLOCK for name in ("process_time", "thread_time", "clock_gettime") for ns in ("", "_ns")},
    **{f"time.{name}": _CLOCK for name in ("sleep", "localtime", "gmtime", "ctime", "asctime", "strftime")},
    **dict.fromkeys(("datetime.now", "datetime.utcnow", "datetime.today", "date.today"), _CLOCK),
    **dict.fromkeys(("posix.urandom", "posix.getrandom", "posix.getpid"), _CHANCE),
    **dict.fromkeys(("posix", "io.open", "_io.open", "builtins.input", "_socket", "select", "_sqlite3"), _FILES),
    **dict.fromkeys(("_thread.start_new_thread", "_thread.start_joinable_thread", "_asyncio"), _THREADS),
    **dict.fromkeys(("posix.fspath", "posix._path_normpath")),
}
"""The (effect, remedy) of C functions, by name or by module. None exempts a function."""

_MODULES = {
    **dict.fromkeys(("random", "secrets", "numpy.random"), _CHANCE),
    **dict.fromkeys(("socket", "ssl", "subprocess", "selectors", "tempfile", "shelve", "dbm"), _FILES),
    **dict.fromkeys(("asyncio", "multiprocessing", "concurrent"), _THREADS),
}
_WAITS = {threading.Thread.start.__code__, threading.Condition.wait.__code__}
_EXCUSED = ("importlib", "_frozen_importlib", "linecache", "warnings", "logging")
"""Modules that read files or the time without an effect on their caller."""
_HARMLESS_OWNERS = {list, dict, set, frozenset, str, bytes, tuple, int}

SECONDS = 5.0
"""Limit on a step's processor time. The limit on wall-clock time is twelve times as long."""


class Refused(BaseException):
    """Aborts a step that cannot be checked. An actor's ``except Exception`` does not catch it."""


class Endless(BaseException):
    """Aborts a step that takes too long."""


def authors_place(frame: FrameType | None) -> Position | None:
    """Return the innermost line outside of the standard library and Conclave."""
    while frame is not None and (is_python(frame.f_globals.get("__name__")) or is_tool(frame.f_code.co_filename)):
        frame = frame.f_back
    return None if frame is None else Position(frame.f_code.co_filename, frame.f_lineno, 1)


class Watch:
    """A profile function that refuses forbidden calls under any alias, and reports new functions to ``shared``."""

    def __init__(self, shared: SharedData) -> None:
        self._shared = shared
        self._met: dict[int, CodeType] = {}
        self.refusal: ModelMistake | None = None
        """Stored here because a bare ``except`` may swallow ``ForbiddenCall``."""

    def __call__(self, frame: FrameType, event: str, function: Any) -> None:
        if event == "call":
            if id(frame.f_code) not in self._met:
                self._meet(frame)
        elif event == "c_call" and type(owner := function.__self__) not in _HARMLESS_OWNERS:
            if isinstance(owner, ModuleType):
                name = f"{owner.__name__}.{function.__name__}"
                effect = _BUILT_IN.get(name, _BUILT_IN.get(owner.__name__))
            elif isinstance(owner, type):
                name = f"{owner.__name__}.{function.__name__}"
                effect = _BUILT_IN.get(name)
            else:
                name, effect = function.__qualname__, _use_of(owner)
            if effect is not None:
                self._refuse(frame, name.replace("posix.", "os.").removeprefix("io.").removeprefix("_io."), effect)

    def _meet(self, frame: FrameType) -> None:
        code, module = frame.f_code, frame.f_globals.get("__name__") or ""
        effect = _THREADS if code in _WAITS else _MODULES.get(module.partition(".")[0]) or _MODULES.get(module)
        if effect is not None and module != "asyncio.coroutines":  # that module only inspects objects
            self._refuse(frame, f"{module.partition('.')[0]}.{code.co_qualname}", effect)
        elif is_python(module) or is_tool(code.co_filename):
            self._met[id(code)] = code
        elif not _is_excused(frame):
            self._met[id(code)] = code
            self._shared.meet(frame)

    def _refuse(self, frame: FrameType, name: str, effect: tuple[str, str]) -> None:
        if not _is_excused(frame) and not is_tool(frame.f_code.co_filename):  # such as a handler of signals
            problem = f"the actor calls {name}: a check cannot depend on {effect[0]}"
            self.refusal = ModelMistake(problem, effect[1], authors_place(frame))
            raise Refused


def _use_of(owner: Any) -> tuple[str, str] | None:
    """Return the (effect, remedy) of calling a method of an object that was created before the check."""
    if isinstance(owner, _random.Random):
        return _CHANCE
    is_file = isinstance(owner, io.IOBase) and not isinstance(owner, io.StringIO | io.BytesIO)
    return _FILES if is_file or type(owner).__module__ in ("socket", "_socket", "sqlite3", "mmap") else None


def _is_excused(frame: FrameType | None) -> bool:
    """Return whether the call comes from an import, a warning or logging within the step."""
    while frame is not None and frame.f_code is not watched.__code__:
        if (frame.f_globals.get("__name__") or "").startswith(_EXCUSED):
            return True
        frame = frame.f_back
    return False


def watched(monitor: Watch, function: Any, *arguments: Any) -> Any:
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
        while not pause.wait(SECONDS / 20) and (self.step is not None or steps != self._steps):
            step, now = self.step, (time.process_time(), time.monotonic())
            if step is None or step[0] != steps:
                steps, since = self._steps, now
            elif (now[0] - since[0] > SECONDS or now[1] - since[1] > 12 * SECONDS) and "pydevd" not in sys.modules:
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(step[1]), ctypes.py_object(Endless))
                since = now
        self._thread = None


_WATCHDOG = _Watchdog()


@contextmanager
def silenced() -> Iterator[io.StringIO]:
    """Redirect everything printed or logged, at any level, to the yielded buffer."""
    text, logger, module = io.StringIO(), logging.Logger, vars(logging)

    def log(self: logging.Logger, level: int, message: object, arguments: Any, *rest: Any, **keywords: Any) -> None:
        try:
            line = logging.LogRecord(self.name, level, "", 0, message, arguments, None).getMessage()
        except (TypeError, ValueError, KeyError):  # as in logging itself, a wrong format stops nothing
            line = f"{message} {arguments}"
        text.write(f"{logging.getLevelName(level)} {line}\n")

    originals = sys.stdout, sys.stderr, sys.breakpointhook, logger._log, logger.isEnabledFor, module["basicConfig"]
    replacements = text, text, _nothing, log, lambda self, level: True, _nothing
    try:
        _put(*replacements)
        yield text
    finally:
        _put(*originals)


def _put(out: Any, error: Any, breakpoint: Any, log: Any, is_enabled: Any, configure: Any) -> None:
    sys.stdout, sys.stderr, sys.breakpointhook, logging.basicConfig = out, error, breakpoint, configure
    logging.Logger._log, logging.Logger.isEnabledFor = log, is_enabled  # type: ignore[method-assign]


def _nothing(*arguments: Any, **keywords: Any) -> None:
    """Stands in for ``breakpoint`` and ``logging.basicConfig``."""

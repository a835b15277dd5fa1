"""Guards the checked code after its block has ended: in finalizers, in exit handlers, and when the checker calls it.

In the process of a test, the user may run the same code for real, and such a call is left alone. Only in a garbage
collection and at the exit of Python can nobody tell whose object is finalized, so there all checked code is guarded.
A finalizer ends silently at its first effect, and at the exit it does not run at all.
"""

import atexit
import ctypes
import gc
import os
import sys
import threading
import weakref
from functools import cache, partial, wraps
from traceback import walk_stack
from types import AsyncGeneratorType, CoroutineType, FrameType, GeneratorType
from typing import Any

from conclave.base import worker
from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors.checked_code import CHECKED_FILES
from conclave.systems.actors.open_files import OPEN_FILES
from conclave.systems.actors.real_effects import OUTSIDE_OF_BLOCKS, call_guarded, guarding_actor, is_guarded
from conclave.systems.actors.sandbox import StepAborted

_ACTORS = os.path.dirname(__file__) + os.sep
_HOST = f"{_ACTORS}host.py"
_REPLAY = f"{_ACTORS}replay.py"
_CODES = {GeneratorType: "gi_code", CoroutineType: "cr_code", AsyncGeneratorType: "ag_code"}
_keep_forever = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("Py_IncRef", ctypes.pythonapi))


class _Stopped(ModelMistake):
    """An effect outside of a guarded block."""


class _Collection(threading.local):
    depth = 0
    """During a garbage collection, the number of frames below its finalizers, plus 1."""


class _Leftovers:
    """Judges the events outside of guarded blocks."""

    def __init__(self) -> None:
        self._files = CHECKED_FILES
        self._collection = _Collection()
        self._finalizer: FrameType | None = None
        """The frame for which the open files are diverted."""

    def judge(self, event: str, arguments: tuple[Any, ...], frame: FrameType) -> None:
        files = []
        caller: FrameType | None = frame
        while caller is not None:  # no global is of use, since Python may have cleared it at its exit
            files.append(caller.f_code.co_filename)
            caller = caller.f_back

        if self._files.isdisjoint(files) or not self._is_left_over(files):
            return
        guard = guarding_actor()
        if guard.allows(event, arguments, frame):
            return

        _silence_finalizers()
        if self._collection.depth or sys.is_finalizing():
            raise StepAborted
        refusal = guard.refusal_of(event, arguments, frame)
        raise _Stopped(refusal.problem, refusal.remedy, refusal.position)

    def _is_left_over(self, files: list[str]) -> bool:
        """files: those of the stack, from the innermost frame on."""
        innermost = next(k for k, file in enumerate(files) if file in self._files)
        if self._collection.depth:
            return len(files) - innermost >= self._collection.depth
        if sys.is_finalizing():
            return True

        # The checker copies, shows and drops objects, and a fork calls handlers. ``replay`` calls the user's callback.
        caller = next(filter(is_checker_file, files[innermost:]), "")
        return caller.startswith((_ACTORS, worker.__file__)) and caller != _REPLAY and _HOST not in files

    def on_collection(self, phase: str, details: object) -> None:
        if phase == "start":
            self._collection.depth = sum(1 for _ in walk_stack(sys._getframe()))
            if OPEN_FILES and sys.getprofile() is None:
                sys.setprofile(self._on_call)
        else:
            self._collection.depth = 0
            if sys.getprofile() == self._on_call:
                sys.setprofile(None)

    def _on_call(self, frame: FrameType, event: str, value: object) -> None:
        """Divert the open files while a finalizer of the checked code runs."""
        if event == "call" and self._finalizer is None and frame.f_code.co_filename in self._files:
            self._finalizer = frame
            OPEN_FILES.divert()
        elif event == "return" and frame is self._finalizer:
            self._finalizer = None
            OPEN_FILES.restore()


class _AfterExitHandlers:
    """Python removes the audit hooks before its last collection, so objects with checked finalizers must outlive it."""

    def __del__(self) -> None:
        values = gc.get_objects()
        classes = {cls for cls in set(map(type, values)) if _is_checked(getattr(cls, "__del__", None))}
        for value in values:
            cls = type(value)
            if cls in classes or (cls in _CODES and getattr(value, _CODES[cls]).co_filename in CHECKED_FILES):
                _keep_forever(value)
            elif cls is weakref.ref and _is_checked(value.__callback__):
                _keep_forever(value())
        OPEN_FILES.flush()  # those objects may keep them open


def _is_checked(function: Any) -> bool:
    return getattr(getattr(function, "__code__", None), "co_filename", None) in CHECKED_FILES


@cache
def guard_leftovers() -> None:
    """Install the hooks, which stay forever. Call this before any checked code runs."""
    leftovers = _Leftovers()
    OUTSIDE_OF_BLOCKS.append(leftovers.judge)
    gc.callbacks.append(leftovers.on_collection)
    atexit.register(id, _AfterExitHandlers())  # Python drops the argument once all handlers have run
    _guard_exit_handlers()
    _guard_weak_finalizers()


def _guard_exit_handlers() -> None:
    """Drop the user's handlers, since no simulated process ends with the checker. A library's are guarded."""
    original: Any = atexit.register

    @wraps(original)
    def register(function: Any, /, *arguments: Any, **keywords: Any) -> Any:
        caller = sys._getframe(1)
        if not is_guarded(caller):
            original(function, *arguments, **keywords)
        elif caller.f_code.co_filename.startswith(LIBRARY_DIRS):
            original(call_guarded, function, *arguments, **keywords)
        return function

    atexit.register = register


def _guard_weak_finalizers() -> None:
    """A callback such as ``os.remove`` has no frame by which to recognize it later."""
    original = weakref.finalize.__init__

    @wraps(original)
    def initialize(self: Any, value: Any, function: Any, /, *arguments: Any, **keywords: Any) -> None:
        callback = partial(call_guarded, function) if is_guarded(sys._getframe(1)) else function
        original(self, value, callback, *arguments, **keywords)

    weakref.finalize.__init__ = initialize  # type: ignore[method-assign]


def _silence_finalizers() -> None:
    """Python would print the exception that stops a finalizer."""

    def hook(unraisable: Any) -> None:
        if unraisable.exc_type not in stops:
            before(unraisable)

    before = sys.unraisablehook
    stops = _Stopped, StepAborted
    if getattr(before, "__code__", None) is not hook.__code__:
        sys.unraisablehook = hook

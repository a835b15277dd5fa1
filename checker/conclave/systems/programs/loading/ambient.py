"""The state of a process that an import can read although it is in no module: contexts, the kernel, and the thread.

A shared import runs without that state. What it reads there is recorded, with the value that it has seen, so that a
process with another value imports the library for itself. An import that changes such state is never shared.
"""

import decimal
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import Context, copy_context
from operator import attrgetter
from types import FrameType
from typing import Any

from greenlet import getcurrent

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.programs.loading.at_import import ImportMachine, InstalledFiles
from conclave.systems.programs.machine import threads
from conclave.systems.programs.machine.scheduler import MAIN_THREAD, Impure, Machine

type Readings = dict[str, object]
"""The value of each setting that an import has read: a field of the machine or its files, or one of the following."""
_DECIMAL = "decimal context"
_THREAD = "thread"
_HOST = "name of the host"
"""``uname`` gives a shared import an empty one, so that it can ask for the platform."""

_NO_SETTINGS = frozenset(
    (
        *("process", "world", "installed", "error", "is_shut_down", "is_quiet", "caught", "has_hashed_text"),
        *("now", "is_early", "last_reading", "_preemption_points"),  # reading a clock or waiting needs a process
        *("descriptors", "running"),  # an import uses only its own descriptors; for threads, see ``note_call``
    )
)
"""The fields of a machine that tell an import nothing about its process. Each other one counts."""
_FILE_SETTINGS = ("directory", "umask")
_ASKING_FOR_THREAD = (threads.get_ident, threads.Local.__getattribute__, threads.Local.__setattr__)
_ASKING_CODES = frozenset(id(function.__code__) for function in _ASKING_FOR_THREAD)
_DECIMAL_FIELDS = ("prec", "rounding", "Emin", "Emax", "capitals", "clamp", "traps")
_decimal_fields = attrgetter(*_DECIMAL_FIELDS)


class DecimalDefaults:
    """Guards ``decimal.DefaultContext``, of which the checker's Python has one for all processes."""

    def __init__(self) -> None:
        self._first = decimal.DefaultContext.copy()
        """Its ``traps`` point into its memory, and must not be kept without it."""

    def require_unchanged(self) -> None:
        if _decimal_fields(decimal.DefaultContext) != _decimal_fields(self._first):
            for name in _DECIMAL_FIELDS:
                setattr(decimal.DefaultContext, name, getattr(self._first, name))
            problem = "the program changes decimal.DefaultContext, which all processes of a check would share"
            raise ModelMistake(problem, "change decimal.getcontext() instead", None)


class _Watched:
    """Tells ``_note`` of each read of a field in ``_first``, which has their values before the import."""

    _note: Callable[[str, object], None]
    _first: Readings

    def __getattribute__(self, name: str) -> Any:
        fields = object.__getattribute__(self, "__dict__")
        if name in fields.get("_first", ()):
            fields["_note"](name, fields["_first"][name])
        return object.__getattribute__(self, name)

    def has_changed(self) -> bool:
        return any(vars(self)[name] != value for name, value in self._first.items())


class _WatchedFiles(_Watched, InstalledFiles):
    def __init__(self, directories: list[str], note: Callable[[str, object], None]) -> None:
        super().__init__(directories)
        self._note = note
        self._first = {name: getattr(self, name) for name in _FILE_SETTINGS}


class WatchedMachine(_Watched, ImportMachine):
    """Tells ``note`` of each setting that is read."""

    def __init__(self, directories: list[str], note: Callable[[str, object], None]) -> None:
        super().__init__(directories)
        fresh = vars(Machine(None, self.world))
        self._note = note
        self._first = {name: value for name, value in fresh.items() if name not in _NO_SETTINGS}
        self.installed: _WatchedFiles = _WatchedFiles(directories, note)

    def has_changed(self) -> bool:
        return super().has_changed() or self.installed.has_changed()


@contextmanager
def empty_context(readings: Readings) -> Iterator[None]:
    """Run an import without context variables. ``decimal`` sets its own when it first needs it, and so shows a read."""
    thread = getcurrent()
    outer = thread.gr_context
    context = thread.gr_context = Context()
    try:
        yield
    finally:
        thread.gr_context = outer
        default = repr(decimal.Context(flags=[]))
        values = [repr(value) if type(value) is decimal.Context else None for value in context.values()]
        if any(values):
            readings[_DECIMAL] = default
    if values not in ([], [default]):
        raise Impure


def note_call(readings: Readings, frame: FrameType) -> None:
    """Note if a library may ask for its host or its thread. The standard library asks for the latter at each lock."""
    code = frame.f_code
    is_node = code.co_name == "node" and frame.f_globals.get("__name__") == "platform"
    if is_node or ("uname" in code.co_names and _is_library(frame)):
        readings[_HOST] = ""

    is_asking = id(code) in _ASKING_CODES or code.co_name == "current_thread"
    if is_asking and frame.f_back is not None and _is_library(frame.f_back):
        readings[_THREAD] = MAIN_THREAD


def _is_library(frame: FrameType) -> bool:
    module = str(frame.f_globals.get("__name__"))
    return not is_stdlib(module) and not module.startswith("conclave.")


def differs(readings: Readings, machine: Machine) -> bool:
    """Return whether the running thread of a machine has another value of some setting."""
    return any(_setting(name, machine) != value for name, value in readings.items())


def _setting(name: str, machine: Machine) -> object:
    if name == _DECIMAL:
        return repr(copy_context().run(decimal.getcontext))
    if name == _HOST:
        return machine.process.me
    if name == _THREAD:
        return MAIN_THREAD if machine.running is None else machine.running.ident
    return getattr(machine.process.files if name in _FILE_SETTINGS else machine, name)

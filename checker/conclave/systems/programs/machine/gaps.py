"""Tells a gap of the virtual machine from an exception that the program would get on a real one.

What a virtual function raises with ``raise`` is meant. Any other error of the usual kinds shows something that it
lacks, and so does a call that its signature rejects, or an attribute that only its real counterpart has.
"""

import dis
import importlib
import os
import sys
from collections.abc import Mapping
from contextlib import suppress
from traceback import walk_tb
from types import FunctionType, ModuleType, TracebackType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.programs.machine.scheduler import (
    Machine,
    caught,
    frames_of,
    is_alive,
    note_swallowed,
    position_in,
)

_ERRORS = (AttributeError, TypeError, RuntimeError, LookupError, NameError, AssertionError)
"""``NotImplementedError`` is a ``RuntimeError``."""
_MARK = "the virtual "
"""Begins the qualified name of each virtual function, which Python puts first in an error about arguments."""
_MACHINE = os.path.dirname(__file__)
_PACKAGES = ("conclave.systems.programs.machine.", "conclave.systems.programs.loading.")
_RAISES = {dis.opmap["RAISE_VARARGS"], dis.opmap["RERAISE"]}
_ORDINARY_METHODS = ("__init__", "__new__", "__enter__")
_REMEDY = "replace that in main, or make the call in another way"

_counterparts: dict[type, Any] = {}
"""For each virtual class, the real one."""


def register(tables: Mapping[str, Mapping[str, Any]]) -> None:
    """Learn the virtual functions and classes of modules, by the names of these."""
    for module, members in tables.items():
        for name, member in members.items():
            _mark(member, f"{'os' if module == 'posix' else module.lstrip('_')}.{name}")
            if isinstance(member, type) and member.__module__.startswith(_PACKAGES):
                with suppress(ImportError):
                    real = getattr(importlib.import_module(module), name, None)
                    if isinstance(real, type):
                        _counterparts.setdefault(member, real)


def _mark(member: Any, name: str) -> None:
    if not isinstance(member, FunctionType | type) or not member.__module__.startswith(_PACKAGES):
        return
    if isinstance(member, FunctionType) and not member.__qualname__.startswith(_MARK):
        member.__qualname__ = _MARK + name
    elif isinstance(member, type):
        for base in member.__mro__:
            for key, method in vars(base).items():
                if isinstance(method, FunctionType):
                    _mark(method, name if key == "__init__" else f"{name}.{key}")


def refusal_for(error: BaseException | None) -> ModelMistake | None:
    """Return the refusal that takes the place of an exception, if that is a gap."""
    if isinstance(error, BaseExceptionGroup):  # as ``except*`` makes one
        return next(filter(None, map(refusal_for, error.exceptions)), None)
    if not isinstance(error, _ERRORS) or isinstance(error, RecursionError) or error.__traceback__ is None:
        return None
    last = _innermost(error.__traceback__)

    problem = _rejected_call(error) or _missing_attribute(error, last) or _failure(error, last)
    if problem is None:
        return None
    # A traceback ends where the exception is caught, and has the lines at which it passed.
    frames = [frame for frame, _ in walk_tb(error.__traceback__)][::-1]
    place = position_in([*frames, *frames_of(frames[-1].f_back)])
    for frame, line in walk_tb(error.__traceback__):
        if place is not None and position_in([frame]) == place:
            place = type(place)(place.file, line, 1)
            break
    return ModelMistake(problem, _REMEDY, place)


def as_failure(error: BaseException) -> BaseException:
    """Return what the checker raises for an exception that has ended a step or a property of a program."""
    if not is_cancellation(error):
        return refusal_for(error) or error

    # Such as ``asyncio.CancelledError``, which would pass all handlers of the checker.
    names = {"__module__": type(error).__module__, "__qualname__": type(error).__qualname__}
    ordinary: Exception = type(type(error).__name__, (Exception,), names)(*error.args)
    return ordinary.with_traceback(error.__traceback__)


def is_cancellation(error: BaseException) -> bool:
    """Return whether a program has raised something that is neither an error nor an exit."""
    is_the_checkers = _is_interrupt(error) or type(error).__module__.startswith("conclave.")
    return not isinstance(error, Exception | SystemExit) and not is_the_checkers


def _is_interrupt(error: BaseException) -> bool:
    """Tell Ctrl-C from a ``raise KeyboardInterrupt`` of the program."""
    if not isinstance(error, KeyboardInterrupt) or error.__traceback__ is None:
        return isinstance(error, KeyboardInterrupt)
    last = _innermost(error.__traceback__)
    frame = last.tb_frame
    is_raised = frame.f_code.co_code[last.tb_lasti] in _RAISES
    is_virtual = f"{HIDDEN}rewritten" in frame.f_globals or frame.f_code.co_filename.startswith(_MACHINE)
    return not (is_raised and is_virtual)


def _innermost(traceback: TracebackType) -> TracebackType:
    while traceback.tb_next is not None:
        traceback = traceback.tb_next
    return traceback


def _rejected_call(error: BaseException) -> str | None:
    text = error.args[0] if type(error) is TypeError and error.args else None
    return text if isinstance(text, str) and text.startswith(_MARK) else None


def _missing_attribute(error: BaseException, last: TracebackType) -> str | None:
    if not isinstance(error, AttributeError) or error.name is None:
        return None
    if last is error.__traceback__ and is_stdlib(last.tb_frame.f_globals.get("__name__")):
        return None  # the standard library tries what some systems lack, and has a fallback

    owner = error.obj
    if issubclass(type(owner), ModuleType):
        title = vars(owner).get("__name__")
        real = getattr(sys.modules.get(title), "__dict__", {}) if isinstance(title, str) and is_stdlib(title) else {}
        # A module in a package is missing until it is imported, on any machine.
        is_real = error.name in real and not isinstance(real[error.name], ModuleType)
    else:
        cls: Any = owner if issubclass(type(owner), type) else type(owner)
        counterpart = next((_counterparts[base] for base in cls.__mro__ if base in _counterparts), None)
        title = (counterpart or cls).__name__
        if counterpart is not None:
            is_real = hasattr(counterpart, error.name)
        else:  # nothing says what the real object has
            is_real = cls.__module__.startswith(_PACKAGES) and not error.name.startswith("_")
    return f"the program uses {title}.{error.name}, which is not virtual" if is_real else None


def _failure(error: BaseException, last: TracebackType) -> str | None:
    code = last.tb_frame.f_code
    if not code.co_filename.startswith(_MACHINE):
        return None
    # Operators and lookups say with these errors that an operand or a name is wrong.
    if code.co_name.startswith("__") and code.co_name not in _ORDINARY_METHODS:
        return None
    if code.co_code[last.tb_lasti] in _RAISES and not isinstance(error, NotImplementedError | AssertionError):
        return None

    entry = next(frame for frame, _ in walk_tb(error.__traceback__) if frame.f_code.co_filename.startswith(_MACHINE))
    name = entry.f_code.co_qualname.lstrip("_").replace("<lambda>", "call")
    return f"the virtual machine cannot do this {name} ({type(error).__name__}: {error})"


def _shut_down_at_gap() -> None:
    error = sys.exception()
    if error is not None and Machine.current is not None and is_alive() and (refusal := refusal_for(error)):
        Machine.current.shut_down(refusal)


def _caught(held: list[Any], depth: int) -> None:
    _shut_down_at_gap()
    caught(held, depth)
    note_swallowed(sys.exception(), sys._getframe(1))


def _is_alive() -> bool:
    _shut_down_at_gap()
    return is_alive()


GUARDS: dict[str, Any] = {"caught": _caught, "is_alive": _is_alive}
"""Helpers of the rewritten code. It calls one of them as a handler, a ``finally`` block or an ``__exit__`` begins."""

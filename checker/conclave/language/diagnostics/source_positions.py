"""Source positions in a model's files, and the conversion of its exceptions to errors with a position."""

import inspect
import linecache
import os
import sys
import sysconfig
import traceback
from collections.abc import Callable
from itertools import islice
from pathlib import Path
from types import FrameType
from typing import Any

from conclave.base.errors import ConclaveError, ModelFault, ModelMistake, Position

LIBRARY_DIRS = tuple(
    {sysconfig.get_path(name) + os.sep for name in ("stdlib", "platstdlib", "purelib", "platlib")}
    | {os.path.abspath(entry) + os.sep for entry in sys.path if Path(entry).name in ("site-packages", "dist-packages")}
)
"""Directories of the standard library and of installed packages, also those of the user and of other environments."""

_PACKAGE = str(Path(__file__).parents[2]) + os.sep
SHIPPED_DIRS = tuple(f"{_PACKAGE}{name}{os.sep}" for name in ("models", "specs"))
"""Directories of the shipped models and of their specifications."""

_SPECS_DIR = f"{_PACKAGE}specs{os.sep}"
_PROOFS_DIR = f"{_SPECS_DIR}proofs{os.sep}"
_FAULT_MODULES = (
    "crashes",
    "clocks",
    "detector",
    "links",
    "named_links",
    "party_crashes",
    "party_cuts",
    "upgrades",
    "upgrade_steps",
)
_ENVIRONMENT_FILES = (
    *(f"{_PACKAGE}language{os.sep}{name}.py" for name in ("partitions", "election", "isolation")),
    *(f"{_PACKAGE}language{os.sep}faults{os.sep}{name}.py" for name in _FAULT_MODULES),
)


def is_checker_file(file: str) -> bool:
    """Return whether a file belongs to the checker rather than to a model. Environment classes count as models."""
    return file.startswith(_PACKAGE) and not file.startswith(SHIPPED_DIRS) and not is_environment_file(file)


def is_environment_file(file: str) -> bool:
    """Return whether a file holds code that all models share: fault models or standard properties."""
    return file.startswith(_ENVIRONMENT_FILES) or (file.startswith(_SPECS_DIR) and not file.startswith(_PROOFS_DIR))


def is_conclave_file(file: str) -> bool:
    """Return whether a file is the checker's or the environment's, and so of no use to the reader of a run."""
    return is_checker_file(file) or file.startswith(_ENVIRONMENT_FILES)


def is_author_file(file: str) -> bool:
    """Return whether a file belongs to one model, and so has lines that its author can change."""
    return not is_checker_file(file) and not is_environment_file(file)


def user_frame() -> FrameType | None:
    """Return the innermost stack frame outside the checker."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and is_checker_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame


def current_position() -> Position | None:
    return _frame_position(user_frame())


def position_of_draw() -> Position | None:
    """Return where the model has called Python's ``random``, if that module is the checker's caller."""
    caller = user_frame()
    frame = caller
    while frame is not None and frame.f_globals.get("__name__") in ("random", "secrets"):
        frame = frame.f_back
    return None if frame is caller else _frame_position(frame)


def _frame_position(frame: FrameType | None) -> Position | None:
    if frame is None or frame.f_code.co_filename.startswith("<frozen"):
        return None

    # f_lasti counts bytes, and co_positions has an entry for each code unit of two bytes.
    instruction = islice(frame.f_code.co_positions(), frame.f_lasti // 2, None)
    line, _, column, _ = next(instruction, (None, None, None, None))
    return Position(frame.f_code.co_filename, line or frame.f_lineno, (column or 0) + 1)


def local_name_of(value: object) -> str | None:
    """Return the name of ``value`` in the innermost stack frame outside the checker, or None."""
    frame = user_frame()
    if frame is None:
        return None
    return next((name for name, local in frame.f_locals.items() if local is value), None)


def calling_model() -> Any:
    """Return the bound model whose method or property is on the call stack, or None."""
    frame: FrameType | None = sys._getframe(1)
    while frame is not None and frame.f_code.co_flags & inspect.CO_OPTIMIZED:  # Stop at a class or module body.
        code = frame.f_code
        if code.co_argcount and not is_checker_file(code.co_filename):
            receiver = frame.f_locals.get(code.co_varnames[0])
            if hasattr(type(receiver), "declared_variables"):
                return receiver if "initial_values" in vars(receiver) else None
        frame = frame.f_back
    return None


def mistake_here(problem: str, remedy: str = "") -> ModelMistake:
    """Return a ``ModelMistake`` located at the declaration that is being executed."""
    return ModelMistake(problem, remedy, current_position())


def position_of(function: Callable[..., Any]) -> Position:
    """Return the position of a function's definition, which starts at its first decorator."""
    code = function.__code__
    line = linecache.getline(code.co_filename, code.co_firstlineno, function.__globals__)
    return Position(code.co_filename, code.co_firstlineno, len(line) - len(line.lstrip()) + 1)


def definition_of(function: object) -> Position | None:
    """Return the position of a function, if the model's author has written it."""
    if inspect.isfunction(function) and is_author_file(function.__code__.co_filename):
        return position_of(function)
    return None


def class_position(cls: type) -> Position | None:
    try:
        return Position(inspect.getfile(cls), inspect.getsourcelines(cls)[1], 1)
    except OSError, TypeError:
        return None


def exception_position(error: BaseException) -> Position | None:
    """Return the innermost position in the traceback that is in the model's own code.

    Shared environment code is only a fallback, since its caller is usually to blame, as by passing an invalid node.
    """
    in_model = in_environment = None
    for frame in traceback.extract_tb(error.__traceback__):
        if is_checker_file(frame.filename) or frame.filename.startswith(LIBRARY_DIRS):
            continue
        position = Position(frame.filename, frame.lineno or 1, (frame.colno or 0) + 1)
        if is_environment_file(frame.filename):
            in_environment = position
        else:
            in_model = position
    return in_model or in_environment


def as_mistake(error: Exception, subject: str, fallback: Position | None) -> ConclaveError:
    """Convert an exception that the model's code raised while ``subject`` was computed.

    Errors meant for the user are kept. A mistake without a position gets one from the traceback, or else ``fallback``.
    """
    if isinstance(error, ModelMistake):
        if error.position is not None:
            return error
        return ModelMistake(error.problem, error.remedy, fallback)
    if isinstance(error, ModelFault):
        return ModelMistake(f"{subject}: {error.problem}", "", exception_position(error) or fallback)
    if isinstance(error, ConclaveError):
        return error

    problem = f"{subject} raised {type(error).__name__}: {error}"
    remedy = "this is computed once the parameters are known: see that it can be"
    return ModelMistake(problem, remedy, exception_position(error) or fallback)


def is_shipped_model(cls: type) -> bool:
    """Return whether a model comes with Conclave, so that its reader knows no names of its rules."""
    return cls.__module__.startswith("conclave.models.")

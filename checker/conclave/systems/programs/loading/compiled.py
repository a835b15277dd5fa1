"""Compiled packages. One that a library can do without is withheld; the others run for real, guarded by the kernel.

Compiled code cannot run on the virtual machine. When a program imports some, ``CompiledPackages.admit`` looks up the
stack for a library that catches the ``ImportError``, and if there is one, lets it take its fallback in Python.
Otherwise the checker's own Python imports the whole package, and from then on each step runs under the guard of
``kernel.py``. A system call for real input or output fails, and the program is refused with the name of the package. On
a system without that guard, only the packages that the user calls ``harmless`` are imported.
"""

import ast
import importlib
import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import cache
from itertools import takewhile
from pathlib import Path
from types import BuiltinFunctionType, FrameType, ModuleType
from typing import Any, NamedTuple, NoReturn

import conclave
from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors.real_effects import lifted
from conclave.systems.actors.rewriting import HIDDEN
from conclave.systems.actors.sandbox import StepAborted, restart_watchdog
from conclave.systems.programs import departures
from conclave.systems.programs.drivers import hooks as drivers
from conclave.systems.programs.loading import kernel
from conclave.systems.programs.loading.code import is_installed
from conclave.systems.programs.machine.scheduler import Machine, caller, current, frames_of, using

_REMEDY = "use a library in Python, or replace the call in main"
_EVENT_LOOPS = ("uvloop.",)
"""They never only compute, so the user's own fallback is taken, too."""
_OWN_DEPENDENCIES = ("greenlet", "numpy")
"""Conclave imports these itself. NumPy starts threads as it is imported."""


class NotVirtual(ModuleNotFoundError):
    """A module in C is withheld. A library that has a fallback in Python takes that."""


class Admitted(StepAborted):
    """A package has turned out to need compiled code. Its import begins again, in the checker's own Python."""


class Unguarded(NamedTuple):
    """What guarding replaces, and its end restores. Guarding nests, since a property may look at other processes."""

    listener: Any
    dont_write_bytecode: bool


class CompiledPackages:
    """The packages that are imported by the checker's own Python, and so would reach the real machine."""

    def __init__(self, harmless: Sequence[str]) -> None:
        self._harmless = set(harmless)
        self.admitted: set[str] = set()
        self.imported: set[str] = set()
        self._withheld: dict[str, str] = {}
        """For each module, the one that has done without it."""
        self._is_wanted = False
        """Whether a program's code runs, so that the import of the first compiled package must switch the guard on."""

    def __contains__(self, name: str) -> bool:
        top = name.partition(".")[0]
        return top in self._harmless or top in self.admitted or name in self.admitted

    def admit(self, name: str, file: str) -> None:
        """Called when a compiled module is imported. Raise ``NotVirtual`` to withhold it."""
        with kernel.guarded(None):
            is_optional = _is_optional(frames_of(sys._getframe()), asks_user=name.startswith(_EVENT_LOOPS))
            if is_optional or kernel.guard() is None:
                self._withhold(name)
            if name.startswith("gevent."):  # it would patch the checker, and libev aborts if a system call fails
                problem = "the program imports gevent, whose event loop is compiled"
                remedy = 'use threads or asyncio; if gevent is imported but never used, write harmless = ("gevent",)'
                current().shut_down(ModelMistake(problem, remedy, caller()))

            # Compiled code imports the rest of its package from the checker's modules, so a package stays whole.
            # The user's own code is what is checked, and stays on the virtual machine.
            self.admitted.add(name.partition(".")[0] if is_installed(file) else name)

    def _withhold(self, name: str) -> NoReturn:
        catcher = _catcher(frames_of(sys._getframe()), asks_user=True)
        library = str(catcher.f_globals.get("__name__")) if catcher else "the program"
        # A package that does without its own compiled part has the same in Python.
        if library.partition(".")[0] != name.partition(".")[0]:
            self._withheld.setdefault(name, library)
        raise NotVirtual(f"No module named {name!r}", name=name)

    def notes(self) -> Iterator[str]:
        for name, library in self._withheld.items():
            top = name.partition(".")[0]
            note = f"{name} is compiled, so Conclave has withheld it from {library}, which catches the ImportError"
            if top in drivers.REFUSED or name.startswith((*_EVENT_LOOPS, "greenlet.", "gevent.")):
                yield note
            elif name not in self:
                yield f'{note}; if it is needed and only computes, write harmless = ("{top}",)'

    def load(self, name: str, path: Sequence[str]) -> ModuleType:
        """Import a module of one of these packages. An attempt at input or output fails, which it may tolerate."""
        top = name.partition(".")[0]
        is_trusted = top in self._harmless or top in _OWN_DEPENDENCIES
        deeds: list[str] = []
        _let_read(top, path)

        def deny(deed: str, only_reads: bool) -> bool:
            deeds.append(deed)
            return False

        own_path = sys.path[:]
        sys.path += [entry for entry in path if entry not in own_path]
        try:
            with using(None), lifted(), _without_bytecode(), kernel.guarded(None if is_trusted else deny):
                module = importlib.import_module(name)
        except Exception:
            if not deeds or Machine.current is None:
                raise
            remedy = f'use a library in Python; if that does no harm, write harmless = ("{top}",)'
            Machine.current.shut_down(
                ModelMistake(f"the compiled package {top} {deeds[-1]} at import", remedy, caller())
            )
        finally:
            sys.path[:] = own_path
            restart_watchdog()

        self.imported.add(top)
        self.switch_on()
        return module

    def begin_guarding(self) -> Unguarded:
        """Called before a step, or a property, of a process. Return what ``end_guarding`` has to restore."""
        before = Unguarded(kernel.Guard.listener, sys.dont_write_bytecode)
        # A debugger reads and writes on the program's thread.
        self._is_wanted = sys.gettrace() is None or not ("bdb" in sys.modules or "pydevd" in sys.modules)
        self.switch_on()
        return before

    def end_guarding(self, machine: Machine, before: Unguarded) -> None:
        self._is_wanted = before.listener is not None
        if self.imported:
            sys.dont_write_bytecode = before.dont_write_bytecode
            if guard := kernel.guard():
                guard.listen(before.listener)
            machine.world.assumptions.update(departures.COMPILED_PACKAGE.format(name=name) for name in self.imported)

    def switch_on(self) -> None:
        """Guard the rest of the step. Until a compiled package is imported, that is not needed, and costs nothing."""
        if self._is_wanted and self.imported and (guard := kernel.guard()):
            sys.dont_write_bytecode = True  # the package may import more of itself
            guard.listen(self._refuse)

    def _refuse(self, deed: str, only_reads: bool) -> bool:
        """Called in the midst of the system call, through which no exception can pass."""
        frames = [frame for frame in frames_of(sys._getframe(1)) if frame.f_globals is not vars(kernel)]
        real = list(takewhile(lambda frame: f"{HIDDEN}rewritten" not in frame.f_globals, frames))
        packages = (str(frame.f_globals.get("__name__")).partition(".")[0] for frame in real)
        package = next(filter(self.imported.__contains__, packages), None)
        if only_reads and real and package is None:
            return True  # Conclave reads a file for the program, or a shared module reads source for a traceback

        machine = Machine.current
        if machine is not None and not machine.is_shut_down:
            package = package or self._named_by(frames[0])
            remedy = drivers.REMEDY if package in drivers.REFUSED else _REMEDY
            machine.error = ModelMistake(f"the compiled package {package} {deed}", remedy, caller())
            machine.is_shut_down = True
        return False

    def _named_by(self, frame: FrameType) -> str:
        """Return the packages that a function may have called. A call of compiled code leaves no frame."""
        variables = {**frame.f_globals, **frame.f_locals}
        values = [variables.get(name) for name in (*frame.f_code.co_names, *frame.f_code.co_varnames)]
        homes = [one.__name__ if type(one) is ModuleType else _module_of(one) for one in values]
        named = self.imported.intersection(home.partition(".")[0] for home in homes)
        return " or ".join(sorted(named or self.imported))


def _module_of(value: object) -> str:
    return str(value.__module__ if isinstance(value, type | BuiltinFunctionType) else type(value).__module__)


def _let_read(package: str, path: Sequence[str]) -> None:
    """Allow what an import reads: installed code, the package, and the list of each directory on the path."""
    with kernel.guarded(None):
        if guard := kernel.guard():
            homes = [os.path.abspath(entry) for entry in (*path, *sys.path)]
            guard.let_read([*LIBRARY_DIRS, os.path.dirname(conclave.__file__) + os.sep])
            guard.let_read(home + os.sep for home in homes if "-packages" in home)
            for ending in ("\0", f"/{package}\0", f"/{package}/", f"/{package}.", f"/__pycache__/{package}."):
                guard.let_read(home + ending for home in homes)


@contextmanager
def _without_bytecode() -> Iterator[None]:
    before = sys.dont_write_bytecode
    sys.dont_write_bytecode = True
    try:
        yield
    finally:
        sys.dont_write_bytecode = before


def is_dispensable() -> bool:
    """Return whether the code that imports a compiled module of the standard library has a fallback."""
    frames = [frame for frame in frames_of(sys._getframe()) if not is_checker_file(frame.f_code.co_filename)]
    names = (frame.f_globals.get("__name__") or "" for frame in frames)
    importer = next(name for name in names if not name.startswith(("importlib", "_frozen_importlib")))
    with kernel.guarded(None):
        return is_stdlib(importer) or _is_optional(frames)


def _is_optional(frames: Sequence[FrameType], asks_user: bool = False) -> bool:
    return _catcher(frames, asks_user) is not None


def _catcher(frames: Sequence[FrameType], asks_user: bool) -> FrameType | None:
    """Return where a library, between the user's code and an import, is prepared for that import to fail."""
    for frame in frames:
        file = frame.f_code.co_filename
        if is_checker_file(file) or is_stdlib(frame.f_globals.get("__name__")) or not os.path.isfile(file):
            continue
        if not is_installed(file):
            return frame if asks_user and frame.f_lineno in _optional_lines(file) else None
        if frame.f_code.co_exceptiontable and frame.f_lineno in _optional_lines(file):
            return frame
    return None


@cache
def _optional_lines(file: str) -> set[int]:
    """Return the lines of a file at which an ``ImportError`` is caught, and not raised again."""
    lines: set[int] = set()
    for node in ast.walk(ast.parse(Path(file).read_bytes())):
        if isinstance(node, ast.Try):
            handlers = (one for one in node.handlers if not isinstance(one.body[-1], ast.Raise))
            caught = " ".join(ast.unparse(one.type) if one.type else "Exception" for one in handlers)
        elif isinstance(node, ast.With):
            caught = " ".join(text for text in map(ast.unparse, node.items) if "suppress(" in text)
        else:
            continue

        # A handler of all exceptions around a call, as in a server's loop, is not meant for imports.
        is_meant = "ImportError" in caught or "ModuleNotFoundError" in caught
        for statement in node.body:
            if is_meant or ("Exception" in caught and isinstance(statement, ast.Import | ast.ImportFrom)):
                lines.update(range(statement.lineno, (statement.end_lineno or 0) + 1))
    return lines

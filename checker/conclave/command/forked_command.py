"""Runs a command again and again for ``--watch``, each time in a fork that need not import Conclave.

Imports take half the time of a small check. Each fork leaves the list of Conclave's modules that it has used, and this
process imports them for the next. It never loads a model, so each fork reads the user's files for itself.
"""

import atexit
import gc
import importlib
import os
import signal
import sys
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

from conclave.command.common import EXIT_FAILED
from conclave.loading.dependencies import note_fresh_fork
from conclave.loading.sibling_modules import package_of

_EDITABLE = tuple(f"conclave.{package}." for package in ("models", "specs", "examples"))
"""Packages whose files ``--watch`` may watch."""


class Fork:
    """A running command. It has a session of its own, so that it can be killed together with its workers."""

    def __init__(self, pid: int) -> None:
        self._pid = pid
        self._status: int | None = None

    def poll(self) -> int | None:
        """Return the exit status, the negated number of the signal that has killed it, or None while it runs."""
        if self._status is None:
            pid, status = os.waitpid(self._pid, os.WNOHANG)
            if pid:
                self._status = os.waitstatus_to_exitcode(status)
        return self._status

    def kill(self) -> None:
        os.kill(self._pid, signal.SIGKILL)
        with suppress(ProcessLookupError):  # it had no session yet
            os.killpg(self._pid, signal.SIGKILL)
        os.waitpid(self._pid, 0)


class ForkedCommand:
    """The command ``conclave`` with ``arguments``, as ``main`` runs it. Its forks leave a file in ``folder``."""

    def __init__(self, main: Callable[[], object], arguments: Sequence[str], folder: Path) -> None:
        self._main = main
        self._arguments = arguments
        self._module_list = folder / "modules.txt"

        # ``python -m`` puts the working directory first, where a user's file could hide a module that Conclave needs.
        if not sys.flags.safe_path:
            del sys.path[0]

    def start(self, watched: Collection[Path], edited: Collection[Path]) -> Fork:
        """Start the command. ``edited`` are those ``watched`` files that have changed since this process began."""
        needs_interpreter = _hides_module(watched) or _has_loaded(edited)
        sys.stdout.flush()
        sys.stderr.flush()

        watcher = os.getpid()
        try:
            pid = os.fork()
            if pid == 0:
                self._run(needs_interpreter)
        finally:
            if os.getpid() != watcher:  # a fork must never return to the loop that has started it
                os._exit(EXIT_FAILED)
        return Fork(pid)

    def import_used_modules(self) -> None:
        """Import the modules of Conclave that the last complete run has used."""
        with suppress(FileNotFoundError):
            for name in self._module_list.read_text().split():
                with suppress(ImportError):  # a made-up name, such as that of a mutant
                    importlib.import_module(name)
        gc.freeze()  # or a collection in the fork would copy all their pages

    def _run(self, needs_interpreter: bool) -> NoReturn:
        os.setsid()
        os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
        if needs_interpreter:
            os.execv(sys.executable, [sys.executable, "-P", "-m", "conclave", *self._arguments])

        signal.signal(signal.SIGHUP, signal.SIG_DFL)
        importlib.invalidate_caches()
        note_fresh_fork()
        atexit.register(self._list_modules)
        sys.argv[1:] = self._arguments
        self._main()
        raise AssertionError("main ends the process")

    def _list_modules(self) -> None:
        names = [name for name in sys.modules if name.startswith("conclave.") and not name.startswith(_EDITABLE)]
        self._module_list.write_text("\n".join(names))


def _hides_module(files: Collection[Path]) -> bool:
    """Return whether a file or its package has the name of an imported module, which a fork would take in its place."""
    modules = (file for file in files if file.suffix == ".py")
    names = {package_of(file.resolve())[0].partition(".")[0] or file.stem for file in modules}
    return not (names - {"conclave"}).isdisjoint(sys.modules)


def _has_loaded(files: Collection[Path]) -> bool:
    """Return whether this process has imported one of the files."""
    names = {file.name for file in files}
    loaded = (Path(file) for module in list(sys.modules.values()) if (file := getattr(module, "__file__", None)))
    return any(file.resolve() in map(Path.resolve, files) for file in loaded if file.name in names)

"""Guards the import of a file with an actor or a program, which runs outside the sandbox and the virtual machine.

An import may do more than a step: read, change the checker's own process, and use temporary files.
"""

import logging
import os
import signal
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from functools import partial
from itertools import takewhile
from traceback import walk_stack
from types import FrameType
from typing import Any

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors.checked_code import CheckedCode, is_users
from conclave.systems.actors.leftovers import guard_leftovers
from conclave.systems.actors.real_effects import Guarded, is_stdlibs, lifted
from conclave.systems.actors.sandbox import without_collector
from conclave.systems.actors.secret_files import MAX_BYTES, note_secrets

_REMEDY = 'do this under if __name__ == "__main__":, or in a module that a program imports inside main'
_WITHIN_PROCESS = "ctypes.dlsym ctypes.dlsym/handle fcntl.fcntl fcntl.ioctl os.chdir resource.setrlimit"
_LOOKING_UP = "socket.getaddrinfo socket.gethostbyaddr socket.gethostbyname socket.getnameinfo"
_ALLOWED = frozenset(f"{_WITHIN_PROCESS} {_LOOKING_UP}".split())
_ASKING_MODULES = ("ctypes.util", "platform", "uuid")
"""They start programs only to learn about the system."""
_MAKING_TEMPORARY = ("tempfile.mkdtemp", "tempfile.mkstemp")
_ON_ONE_PATH = "open os.chmod os.mkdir os.remove os.rmdir os.truncate os.utime shutil.rmtree sqlite3.connect"
_UNANNOUNCED = [name for name in ("mkfifo", "mknod") if hasattr(os, name)]
"""The functions of ``os`` that make a file without an audit event."""
_PATH_COUNTS = {
    **dict.fromkeys((*_ON_ONE_PATH.split(), *_MAKING_TEMPORARY, "os.mkfifo", "os.mknod"), 1),
    **dict.fromkeys(("os.link", "os.rename", "os.symlink", "shutil.copyfile", "shutil.move"), 2),
}
"""The events that are allowed on temporary files, each with the number of its first arguments that are paths."""

_is_for_real = ContextVar("is_for_real", default=False)
_failures: list[BaseException] = []
"""They hold the objects of a failed import, whose finalizers must not run when the caller drops the error."""


class _ImportGuard(Guarded):
    def __init__(self) -> None:
        super().__init__("the import", _REMEDY)
        self._checked = CheckedCode()
        self._temporary_folder = os.path.realpath(tempfile.gettempdir())
        self._temporary: tuple[str, ...] = ()
        """The paths that the import has got from ``tempfile``, each with a slash at its end."""

    def allows(self, event: str, arguments: tuple[Any, ...], frame: FrameType) -> bool:
        if event == "exec":
            if is_users(getattr(arguments[0], "co_filename", None)):
                self._checked.add_code(arguments[0])
            return True

        frames = [one for one, _ in walk_stack(frame)]
        modules = {one.f_globals["__name__"] for one in takewhile(is_stdlibs, frames)}
        paths = [*map(_real_path, arguments[: _PATH_COUNTS.get(event, 0)])]
        if event in _MAKING_TEMPORARY and os.path.dirname(paths[0]) == self._temporary_folder:
            self._temporary += (paths[0] + os.sep,)
        if event in _ALLOWED or not modules.isdisjoint(_ASKING_MODULES) or self._is_harmless(event, paths, modules):
            return True

        reader = next((one.f_code.co_filename for one in frames if not is_stdlibs(one)), "")
        if event == "open" and not is_checker_file(reader):
            _note_secrets_in(paths[0])
        return super().allows(event, arguments, frame)

    def _is_harmless(self, event: str, paths: list[str], modules: set[str]) -> bool:
        """modules: those of the standard library through which the call comes."""
        if "tempfile" in modules and event not in _MAKING_TEMPORARY:  # it touches only the files that it has made
            return True
        if "shutil" in modules and event in ("os.remove", "os.rmdir"):  # it has announced the whole tree before
            return True
        if event == "os.mkdir" and os.path.isdir(paths[0]):
            return True
        return bool(paths) and all((path + os.sep).startswith(self._temporary) for path in paths)


def _real_path(file: Any) -> str:
    return os.path.realpath(f"/dev/fd/{file}" if isinstance(file, int) else os.fsdecode(file))


def _note_secrets_in(path: str) -> None:
    if os.path.isfile(path) and not path.startswith((*LIBRARY_DIRS, "/proc/", "/sys/")):
        with lifted(), suppress(OSError), open(path, "rb") as file:
            note_secrets(path, file.read(MAX_BYTES + 1))


@contextmanager
def guarding_import() -> Iterator[None]:
    """Raise ``ModelMistake`` for a real effect of the block."""
    if _is_for_real.get():
        yield
        return

    guard_leftovers()
    try:
        with without_collector(), _without_log_files(), _announcing(), _restoring_signal_handlers(), _ImportGuard():
            yield
    except BaseException as failure:
        _failures.append(failure)
        raise


@contextmanager
def _without_log_files() -> Iterator[None]:
    """Let new handlers of ``logging`` write to the null device. A check captures what its steps log."""

    def open_nothing(handler: logging.FileHandler) -> Any:
        return open(os.devnull, "w", encoding="utf-8", errors="replace")

    original = logging.FileHandler._open
    logging.FileHandler._open = open_nothing  # type: ignore[method-assign, assignment]
    try:
        yield
    finally:
        logging.FileHandler._open = original  # type: ignore[method-assign]


@contextmanager
def _announcing() -> Iterator[None]:
    def announce(function: Any, path: Any, *arguments: Any, **keywords: Any) -> None:
        sys.audit(f"os.{function.__name__}", path)
        function(path, *arguments, **keywords)

    originals = {name: getattr(os, name) for name in _UNANNOUNCED}
    vars(os).update({name: partial(announce, function) for name, function in originals.items()})
    try:
        yield
    finally:
        vars(os).update(originals)


@contextmanager
def _restoring_signal_handlers() -> Iterator[None]:
    handlers = {number: signal.getsignal(number) for number in signal.valid_signals()}
    try:
        yield
    finally:
        for number, handler in handlers.items():
            if handler is not None and signal.getsignal(number) is not handler:
                signal.signal(number, handler)


@contextmanager
def importing_for_real() -> Iterator[None]:
    """Leave imports unguarded, for an actor that is to run on a real network."""
    with _is_for_real.set(True):
        yield

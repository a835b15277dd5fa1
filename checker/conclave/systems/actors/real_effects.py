"""The second guard: ends a check before the code of an actor or a program changes anything real.

The sandbox of actors and the virtual machine of programs should let no such call through. If they do, Python announces
it to an audit hook first. Within ``Guarded``, the hook lets only the listed events happen. Python announces the opening
of a file or a connection, but not each write to one that is open, so ``open_files.py`` diverts those. Like the sandbox,
this guards against accidents.
"""

import importlib
import os
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from functools import cache
from itertools import takewhile
from traceback import walk_stack
from types import FrameType
from typing import Any

from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.import_draws import is_stdlib
from conclave.language.diagnostics.source_positions import LIBRARY_DIRS, is_checker_file
from conclave.systems.actors import sandbox
from conclave.systems.actors.checked_code import CHECKED_FILES
from conclave.systems.actors.open_files import OPEN_FILES

_COMPUTING = """
array.__new__ builtins.breakpoint builtins.id code.__new__ compile
function.__new__ gc.get_objects gc.get_referents gc.get_referrers marshal.dumps marshal.load marshal.loads
object.__delattr__ object.__getattr__ object.__setattr__ pickle.find_class
sys._current_exceptions sys._current_frames sys._getframe sys._getframemodulename sys.addaudithook sys.excepthook
sys.monitoring.register_callback sys.set_asyncgen_hook_finalizer sys.set_asyncgen_hook_firstiter sys.setprofile
sys.settrace sys.unraisablehook pdb.Pdb urllib.Request time.sleep os.putenv os.unsetenv socket.__new__
ctypes.addressof ctypes.call_function ctypes.cdata ctypes.cdata/buffer ctypes.create_string_buffer
ctypes.create_unicode_buffer ctypes.get_errno ctypes.memoryview_at ctypes.PyObj_FromPtr ctypes.set_errno
ctypes.string_at ctypes.wstring_at sqlite3.connect/handle
"""
_READING = """
import ctypes.dlopen glob.glob glob.glob/2 os.fwalk os.getxattr os.listdir os.listxattr os.scandir os.walk
pathlib.Path.glob pathlib.Path.rglob pathlib.Path.walk socket.gethostname socket.getservbyname socket.getservbyport
"""
_ALLOWED = frozenset((_COMPUTING + _READING).split())
"""Events that change nothing outside of the checker's memory."""

_CHANGES = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
_ALLOWED_IF: dict[str, Callable[..., bool]] = {
    "open": lambda path, mode, flags: not flags & _CHANGES or path in (1, 2, os.devnull),
    "exec": lambda code: True,  # the guard of imports notes the code
    "mmap.__new__": lambda descriptor, *options: descriptor == -1,
    "socket.bind": lambda socket, address: address == ("::1", 0),  # urllib3 tries at its import whether IPv6 works
    "sqlite3.connect": lambda database: database == ":memory:",
}
"""Events that are harmless with some arguments."""

_SYSTEMS = os.path.dirname(os.path.dirname(__file__)) + os.sep
_DEBUGGERS = ("bdb", "pydevd", "_pydev")
_IMPORT_SYSTEM = vars(importlib._bootstrap)


class _State(threading.local):
    """Greenlets share it. The other threads of the checker are not guarded."""

    guard: Guarded | None = None


_state = _State()

type _Judge = Callable[[str, tuple[Any, ...], FrameType], None]
OUTSIDE_OF_BLOCKS: list[_Judge] = []
"""Each gets the events that no block guards, and may raise an exception to stop them."""


class Guarded:
    """Guards a block, and raises ``ModelMistake`` at its end if it has stopped a call, whoever has caught that.

    subject: "the actor" or "the program".
    is_covered: tells whether a stricter guard is on, which then has the word.
    """

    def __init__(self, subject: str, remedy: str, is_covered: Callable[[], bool] = bool) -> None:
        self._subject = subject
        self._remedy = remedy
        self._is_covered = is_covered
        self._refusal: ModelMistake | None = None

    def __enter__(self) -> None:
        _install()
        self._outer = _state.guard
        OPEN_FILES.divert()
        _state.guard = self

    def __exit__(self, *exception: object) -> None:
        _state.guard = self._outer
        OPEN_FILES.restore()
        if self._refusal is not None:
            raise self._refusal from None

    def judge(self, event: str, arguments: tuple[Any, ...], frame: FrameType) -> None:
        if not self.allows(event, arguments, frame):
            self._refusal = self._refusal or self.refusal_of(event, arguments, frame)
            raise sandbox.StepAborted

    def allows(self, event: str, arguments: tuple[Any, ...], frame: FrameType) -> bool:
        if _is_harmless(event, arguments) or self._is_covered():
            return True
        frames = (one for one, _ in walk_stack(frame))
        return _is_checkers([*takewhile(lambda one: one.f_code is not call_guarded.__code__, frames)])

    def refusal_of(self, event: str, arguments: tuple[Any, ...], frame: FrameType) -> ModelMistake:
        stack = list(walk_stack(frame))
        own = [entry for entry in stack if not entry[0].f_code.co_filename.startswith((*LIBRARY_DIRS, "<"))]
        problem = f"{self._subject} would reach the real machine with {_call_text(event, arguments)}"
        return ModelMistake(problem, self._remedy, sandbox.user_position(own) or sandbox.user_position(stack))


def guarding_actor() -> Guarded:
    return Guarded("the actor", "keep what has to survive in self.disk, and talk to others with self.send")


def call_guarded(function: Callable[..., Any], /, *arguments: Any, **keywords: Any) -> Any:
    """Call a callback of the checked code. If its block is over, nobody is left to refuse it, so it only ends."""
    if _state.guard is not None:
        return function(*arguments, **keywords)
    with suppress(ModelMistake), guarding_actor():
        return function(*arguments, **keywords)


def is_guarded(caller: FrameType) -> bool:
    """Return whether a frame is of the user or of a library, and in a guarded block."""
    return _state.guard is not None and not is_stdlibs(caller) and not is_checker_file(caller.f_code.co_filename)


@contextmanager
def lifted() -> Iterator[None]:
    """Lift the guard, for what the checker itself does within a step."""
    guard = _state.guard
    _state.guard = None
    try:
        yield
    finally:
        _state.guard = guard


@cache
def _install() -> None:
    """A hook stays forever, and slows down each ``id()``. So only a check of actors or programs adds it."""
    sys.addaudithook(_audit)


def _audit(
    event: str,
    arguments: tuple[Any, ...],
    allowed: frozenset[str] = _ALLOWED,
    state: _State = _state,
    outside: list[_Judge] = OUTSIDE_OF_BLOCKS,
    own_frame: Callable[[], FrameType] = sys._getframe,
) -> None:
    """The defaults outlast the globals of this module, which Python clears at its exit while events still come."""
    if event not in allowed and (frame := own_frame().f_back) is not None:
        for judge in outside if state.guard is None else [state.guard.judge]:
            judge(event, arguments, frame)


def _is_harmless(event: str, arguments: tuple[Any, ...]) -> bool:
    if event in _ALLOWED_IF:
        return _ALLOWED_IF[event](*arguments)
    # A library may announce events of its own. If it then does something real, Python announces that, too.
    return "." in event and not is_stdlib(event) and not event.startswith("cpython.")


def _is_checkers(frames: list[FrameType]) -> bool:
    """Return whether a call is the checker's own, or a debugger's, and not made on behalf of the guarded code."""
    if any(str(frame.f_globals.get("__name__")).startswith(_DEBUGGERS) for frame in frames):
        return True

    foreign = [frame for frame in frames if frame.f_globals is _IMPORT_SYSTEM or not is_stdlibs(frame)]
    for frame in foreign:
        if frame.f_globals is _IMPORT_SYSTEM:  # it writes bytecode
            return True
        file = frame.f_code.co_filename
        if file in CHECKED_FILES or (frame.f_code.co_name == "<module>" and not is_checker_file(file)):
            break

    # The layers below write caches and handle signals. Of this layer, only the watchdog acts for itself.
    file = foreign[0].f_code.co_filename if foreign else ""
    return file == sandbox.__file__ or (is_checker_file(file) and not file.startswith(_SYSTEMS))


def is_stdlibs(frame: FrameType) -> bool:
    return is_stdlib(frame.f_globals.get("__name__")) and frame.f_code.co_filename.startswith((*LIBRARY_DIRS, "<"))


def _call_text(event: str, arguments: tuple[Any, ...]) -> str:
    """Show only a path. Other arguments, such as a command or a URL, may hold a secret."""
    is_of_file = event.startswith(("open", "os.", "shutil.")) and event != "os.system"
    path = arguments[0] if is_of_file and arguments else None
    return f"{event}({os.fsdecode(path)!r})" if isinstance(path, str | bytes | os.PathLike) else event

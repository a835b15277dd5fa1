"""What a library may ask of the machine while it is imported for all processes at once.

Anything else makes each process import it for itself, which is right, but takes time at each start.
"""

import os
import posixpath
import random
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from conclave.systems.programs.machine.clock import WALL
from conclave.systems.programs.machine.file_system import FileSystem, Place
from conclave.systems.programs.machine.real_files import INSTALLED, RealFiles, is_below
from conclave.systems.programs.machine.scheduler import Impure, Machine, current, frames_of
from conclave.systems.programs.machine.volume import Caller, Volume
from conclave.systems.programs.world import World

_ANSWERS: dict[str, Callable[..., Any]] = {
    **dict.fromkeys(("time.clock_gettime", "time.monotonic"), lambda *_: 0.0),
    "time.localtime": lambda: time.gmtime(WALL),
    "time.time": lambda: WALL,
    "time.time_ns": lambda: WALL * 10**9,
    "os.getcwd": lambda: "/",
    "os.getpid": lambda: 0,
    "os.urandom": bytes,
    "random.getrandbits": lambda bits: 0,
    "random.SystemRandom": lambda: random.Random(0),
}
_INDIFFERENT = {
    "billiard.process": ("os.getcwd", "os.urandom"),  # for subprocesses
    "bson.objectid": ("os.getpid", "os.urandom", "random.SystemRandom"),  # draws again under another process id
    "dateutil.parser._parser": ("time.localtime",),  # for the century of years with two digits
    "logging": ("time.time", "time.time_ns"),  # its start, for the output only
    "multiprocessing.process": ("os.getcwd", "os.urandom"),  # for subprocesses
    "opentelemetry.context": ("os.urandom",),  # for the names of keys in a context
    "pysyncobj.monotonic": ("time.clock_gettime", "time.monotonic"),  # tries whether the clock works
    "rich": ("os.getcwd",),  # for paths in its tracebacks
    "rich.style": ("random.getrandbits",),  # for the ids of links in a terminal
    "subprocess": ("os.getpid",),  # tries whether pidfd_open works
}
"""Modules, with the calls at their import whose results need not differ between processes."""

_READS = {"close", "listdir", "open", "path_of", "read", "readlink", "stat"}
_CHANGES = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC


class ImportMachine(Machine):
    """The machine on which a library is imported. It belongs to no process."""

    def __init__(self, directories: list[str]) -> None:
        super().__init__(None, World({"last_tick": 0, "tick_ms": 0, "fresh_values": 1}))
        self.installed = InstalledFiles(directories)


class InstalledFiles(FileSystem):
    """Installed files, which are the same for all processes. Libraries read their data and their versions there."""

    def __init__(self, directories: list[str]) -> None:
        self.home = directories[0]
        self.mount = None
        self.given = {}
        self.volume = Volume(RealFiles([*directories, *INSTALLED], []), None)
        self._power_on()

    def call(self, place: Place, name: str, *arguments: Any, waits: bool = True) -> Any:
        target = place[1]
        is_read = name in _READS and not (name == "open" and arguments[0] & _CHANGES)
        if not is_read or (isinstance(target, str) and not _is_constant(posixpath.normpath(target))):
            raise Impure
        return self.volume.call(Caller(0), name, target, *arguments)


def _is_constant(path: str) -> bool:
    if any(is_below(path, directory) or is_below(directory, path) for directory in INSTALLED):
        return True
    # The search for installed distributions goes through all of sys.path.
    names = (frame.f_globals.get("__name__") for frame in frames_of(sys._getframe()))
    return any(name in ("importlib.metadata", "importlib_metadata") for name in names)


@contextmanager
def answering(name: str, import_module: Callable[[str], Any]) -> Iterator[None]:
    """While a module is imported, answer the calls to whose results it is indifferent."""
    calls = _INDIFFERENT.get(name, ())
    replaced = []
    for call in calls:
        module, _, function = call.partition(".")
        members = vars(import_module(module))
        replaced.append((members, function, members[function]))
        members[function] = _answer(name, members[function], _ANSWERS[call])
    try:
        yield
    finally:
        for members, function, original in replaced:
            members[function] = original


def _answer(importer: str, original: Callable[..., Any], answer: Callable[..., Any]) -> Callable[..., Any]:
    """A module may keep this function, so it is the original for all other callers."""

    def call(*arguments: Any) -> Any:
        if current().process is None:
            innermost = next(frame for frame in frames_of(sys._getframe()) if frame.f_code.co_name == "<module>")
            if innermost.f_globals["__name__"] == importer:
                return answer(*arguments)
        return original(*arguments)

    return call

"""What the calls on files have in common: how arguments name a file, and what a descriptor stands for."""

import errno
import operator
import os
import posixpath
import sys
from contextlib import suppress
from dataclasses import dataclass
from types import FrameType
from typing import Any

from conclave.language.diagnostics.source_positions import is_checker_file
from conclave.systems.programs.machine.file_system import FileSystem, Place
from conclave.systems.programs.machine.scheduler import current, may_preempt, of_process, refuse
from conclave.systems.programs.machine.volume import O_PATH, Offset, Unread, os_error

STANDARD_STREAMS = range(3)


@dataclass(eq=False)
class OpenFile:
    """What ``open`` makes, and ``dup`` shares.

    kind: the type of the file, as in ``st_mode``.
    path: by which a private file was opened.
    log: what becomes of the file if it grows, and is open only for writing.
    """

    place: Place
    flags: int
    kind: int
    path: str
    log: Unread | None
    offset: Offset = 0
    has_locked: bool = False
    waiters: int = 0
    """The threads that wait for a lock on it. They keep it open."""

    @property
    def is_readable(self) -> bool:
        return self.flags & os.O_ACCMODE != os.O_WRONLY and not self.flags & O_PATH

    @property
    def is_writable(self) -> bool:
        return self.flags & os.O_ACCMODE != os.O_RDONLY


def system() -> FileSystem:
    # While a library is imported for all processes, it has the installed files.
    files: FileSystem = getattr(current(), "installed", None) or of_process().process.files
    return files


def integer(value: Any) -> int:
    if not hasattr(type(value), "__index__"):
        raise TypeError(f"'{type(value).__name__}' object cannot be interpreted as an integer")
    number = operator.index(value)
    if not -(1 << 63) <= number < 1 << 63:
        raise OverflowError("Python int too large to convert to C long")
    return number


def descriptor_of(file: Any) -> int:
    """Return the number of a descriptor, or of an object with ``fileno``."""
    if not isinstance(file, int) and not hasattr(file, "fileno"):
        raise TypeError("argument must be an int, or have a fileno() method.")
    number = integer(file if isinstance(file, int) else file.fileno())
    if number < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({number})")
    return number


def resource_of(descriptor: Any) -> Any:
    """Return the file or the socket of a descriptor; None for a standard stream."""
    resource = current().descriptors.get(integer(descriptor))
    if resource is None and descriptor not in STANDARD_STREAMS:
        raise os_error(errno.EBADF)
    return resource


def opened(descriptor: Any) -> OpenFile:
    resource = resource_of(descriptor)
    if not isinstance(resource, OpenFile):
        kind = "a standard stream" if resource is None else "a socket"
        refuse(f"the program treats {kind} as a file, which is not virtual", "use its own methods")
    return resource


def usable(descriptor: Any) -> OpenFile:
    """Return an open file, unless that only stands for a place."""
    file = opened(descriptor)
    if file.flags & O_PATH:
        raise os_error(errno.EBADF)
    return file


def as_bytes(buffer: Any) -> bytes:
    with suppress(TypeError):
        return bytes(memoryview(buffer))
    # The first exception must not be its context, or its frames would keep the caller's socket open.
    raise TypeError(f"a bytes-like object is required, not '{type(buffer).__name__}'")


def as_path(path: Any) -> Any:
    if not isinstance(path, str | bytes) and not hasattr(type(path), "__fspath__"):
        raise TypeError(f"path should be string, bytes or os.PathLike, not {type(path).__name__}")
    return os.fspath(path)


def place_of(path: Any, dir_fd: int | None = None, follows: bool = True) -> Place:
    text = os.fsdecode(as_path(path))
    if "\0" in text:
        raise ValueError("embedded null byte")
    if not text:
        raise os_error(errno.ENOENT)

    if not text.startswith("/"):
        start = system().directory if dir_fd is None else system().call(opened(dir_fd).place, "path_of")
        text = posixpath.join(start, text)
    return system().locate(text, follows)


class Naming:
    """A block whose errors name the paths that the program has given."""

    def __init__(self, *paths: Any) -> None:
        self.paths = [path if isinstance(path, int) else as_path(path) for path in paths]

    def __enter__(self) -> None:
        may_preempt()

    def __exit__(self, kind: object, error: object, traceback: object) -> None:
        if isinstance(error, OSError):
            for name, path in zip(("filename", "filename2"), self.paths, strict=False):
                setattr(error, name, path)


def call_on(path: Any, name: str, *arguments: Any, dir_fd: int | None = None, follows: bool = True) -> Any:
    """Call a method of a volume on a path, or on the file of a descriptor."""
    with Naming(path):
        place = opened(path).place if isinstance(path, int) else place_of(path, dir_fd, follows)
        return system().call(place, name, *arguments)


def known(value: Any) -> Any:
    """Return a content, a size or an offset. If it is that of a log, the check begins again, and keeps the log."""
    if isinstance(value, Unread):
        of_process().world.use(value)
    return value


def claim(place: Place) -> None:
    """Note that this process creates or locks a path, as it might to exclude others."""
    is_shared, path = place
    if not is_shared:
        machine = of_process()
        shown = posixpath.normpath(path).removeprefix(f"{system().home}/")
        machine.world.private_paths[shown].add(machine.process.me)


def is_opening_stream() -> bool:
    """Return whether ``open()`` itself asks. It needs only the type of a file, and whether it is empty."""
    frame: FrameType | None = sys._getframe()
    while frame and is_checker_file(frame.f_code.co_filename):
        frame = frame.f_back
    while frame and frame.f_globals.get("__name__") == "_pyio":
        if frame.f_code.co_name in ("__init__", "open"):
            return True
        frame = frame.f_back
    return False

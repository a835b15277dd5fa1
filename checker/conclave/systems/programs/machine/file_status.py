"""The results of ``os.stat`` and ``os.scandir``.

Times and inode numbers would make equal states differ, so a volume keeps them only if a program reads them. Their
fields in ``StatResult`` are therefore properties: the first read notes a feature of the world, and the check begins
again with it. The order of a listing is not promised, so it is a choice: at each listing of the shared directory, and
once in the life of a process for the private directories that its own code lists.
"""

import posixpath
import stat
import sys
from collections.abc import Iterator, Sequence
from typing import Any

from conclave.systems.actors.checked_code import is_users
from conclave.systems.programs import departures
from conclave.systems.programs.machine.descriptors import (
    Naming,
    OpenFile,
    as_path,
    is_opening_stream,
    known,
    opened,
    place_of,
    resource_of,
    system,
)
from conclave.systems.programs.machine.file_system import INODES, TIMES
from conclave.systems.programs.machine.orders import choose_order
from conclave.systems.programs.machine.scheduler import Phrase, caller, current, frames_of
from conclave.systems.programs.machine.volume import Status

USER = 1
"""The number of the user of all processes, and of its group."""
_FIELDS = ("mode", "ino", "dev", "nlink", "uid", "gid", "size", "atime", "mtime", "ctime")
_BLOCK = 4096


class StatResult:
    """An ``os.stat_result``. The first look at a time or at a number makes the world keep these."""

    st_uid = st_gid = USER
    st_rdev = 0
    st_blksize = _BLOCK

    def __init__(self, status: Status, is_shared: bool = False) -> None:
        self._status = status
        self.st_mode = status.mode
        self.st_nlink = status.links
        self.st_dev = 1 + is_shared

    @property
    def st_ino(self) -> int:
        current().world.use(INODES)
        return self._status.inode

    @property
    def st_size(self) -> int:
        return int(known(self._status.size))

    @property
    def st_blocks(self) -> int:
        return -(-self.st_size // _BLOCK) * (_BLOCK // 512)

    def _time(self, which: int) -> int:
        world = current().world
        world.assumptions.add(departures.FILE_TIMES)
        world.use(TIMES)
        if not world.is_absolute:  # the time outlives its process, and others read it
            world.make_absolute(caller())
        return self._status.times[which]

    st_atime_ns = property(lambda self: self._time(0))
    st_mtime_ns = property(lambda self: self._time(1))
    st_ctime_ns = property(lambda self: self._time(2))
    st_atime = property(lambda self: self._time(0) / 10**9)
    st_mtime = property(lambda self: self._time(1) / 10**9)
    st_ctime = property(lambda self: self._time(2) / 10**9)

    def __len__(self) -> int:
        return len(_FIELDS)

    def __getitem__(self, index: Any) -> Any:
        if isinstance(index, slice):
            return tuple(int(getattr(self, f"st_{name}")) for name in _FIELDS[index])
        return int(getattr(self, f"st_{_FIELDS[index]}"))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, StatResult | tuple) and self[:] == other[:]

    def __hash__(self) -> int:
        return hash(self[:])

    def __repr__(self) -> str:
        return f"os.stat_result(st_mode={self.st_mode}, ...)"


def status_of(path: Any, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> StatResult:
    if isinstance(path, int):
        return status_of_open(path)
    with Naming(path):
        place = place_of(path, dir_fd, follow_symlinks)
        status = system().call(place, "stat", follow_symlinks)
    return StatResult(status, place[0])


def status_of_open(fd: int) -> StatResult:
    resource = resource_of(fd)
    if not isinstance(resource, OpenFile):
        return StatResult(Status(stat.S_IFIFO | 0o600 if resource is None else stat.S_IFSOCK | 0o777))
    if is_opening_stream():  # a call on the shared directory would multiply the states
        return StatResult(Status(resource.kind))
    status = system().call(resource.place, "stat")
    return StatResult(status, resource.place[0])


class DirEntry:
    """As the real one, it knows the type and the number from the listing, and asks for the rest once."""

    def __init__(self, directory: Any, name: Any, kind: int, inode: int) -> None:
        is_open = isinstance(directory, int)
        self.name = name
        self.path = name if is_open else posixpath.join(directory, name)
        self._dir_fd = directory if is_open else None
        self._kind = kind
        self._inode = inode
        self._results: dict[bool, StatResult] = {}

    def stat(self, *, follow_symlinks: bool = True) -> StatResult:
        follows = follow_symlinks and self.is_symlink()
        if follows not in self._results:
            self._results[follows] = status_of(self.path, dir_fd=self._dir_fd, follow_symlinks=follows)
        return self._results[follows]

    def _is(self, kind: int, follows: bool) -> bool:
        if not (follows and self.is_symlink()):
            return self._kind == kind
        try:
            return stat.S_IFMT(self.stat().st_mode) == kind
        except FileNotFoundError:
            return False

    def is_file(self, *, follow_symlinks: bool = True) -> bool:
        return self._is(stat.S_IFREG, follow_symlinks)

    def is_dir(self, *, follow_symlinks: bool = True) -> bool:
        return self._is(stat.S_IFDIR, follow_symlinks)

    def is_symlink(self) -> bool:
        return self._kind == stat.S_IFLNK

    def is_junction(self) -> bool:
        return False

    def inode(self) -> int:
        current().world.use(INODES)
        return self._inode

    def __fspath__(self) -> Any:
        return self.path

    def __repr__(self) -> str:
        return f"<DirEntry {self.name!r}>"


def _in_some_order(listing: Sequence[Any], is_shared: bool) -> Sequence[Any]:
    machine = current()
    if is_shared:
        return choose_order(machine.process, listing, "entries of the shared directory")
    if machine.running is None or not _is_listed_by_user():
        machine.world.assumptions.add(departures.SORTED_LISTINGS)
        return listing

    # One choice serves a whole life: a walk through a tree would otherwise double the steps with each directory.
    machine.world.assumptions.add(departures.TWO_LISTINGS)
    if "lists backwards" not in machine.traits:
        options = [Phrase("directories in ascending order"), Phrase("directories in descending order")]
        machine.traits["lists backwards"] = machine.process.choose(options, False)
    return listing[::-1] if machine.traits["lists backwards"] else listing


def _is_listed_by_user() -> bool:
    for frame in frames_of(sys._getframe()):
        if frame.f_globals.get("__name__", "").partition(".")[0] not in ("conclave", "glob", "os", "pathlib"):
            return is_users(frame.f_code.co_filename)
    return False


class Scan:
    def __init__(self, path: Any = None) -> None:
        directory = "." if path is None else path
        if not isinstance(directory, int):
            directory = as_path(directory)
        with Naming(directory):
            place = opened(directory).place if isinstance(directory, int) else place_of(directory)
            listing = system().call(place, "listdir")

        if len(listing) > 1:
            listing = _in_some_order(listing, is_shared=place[0])
        self._entries = []
        for name, kind, inode in listing:
            spelled = name.encode(errors="surrogateescape") if isinstance(directory, bytes) else name
            self._entries.append(DirEntry(directory, spelled, kind, inode))

    def __next__(self) -> DirEntry:
        if not self._entries:
            raise StopIteration
        return self._entries.pop(0)

    def close(self, *details: object) -> None:
        self._entries = []

    def __iter__(self) -> Iterator[DirEntry]:
        return self

    __enter__ = __iter__
    __exit__ = close

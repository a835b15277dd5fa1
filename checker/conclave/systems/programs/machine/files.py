"""The calls on files of the module ``posix``, on which the real ``os`` and ``io`` stand.

A call on the shared directory waits. So no expression here holds a value of its own while it makes one.
"""

import errno
import os
import posixpath
import stat
import sys
from functools import cache
from typing import Any, NoReturn

from conclave.base.errors import Position
from conclave.systems.actors.checked_code import is_users
from conclave.systems.programs import departures
from conclave.systems.programs.machine.descriptors import (
    STANDARD_STREAMS,
    Naming,
    OpenFile,
    as_bytes,
    as_path,
    call_on,
    claim,
    descriptor_of,
    integer,
    is_opening_stream,
    known,
    opened,
    place_of,
    resource_of,
    system,
    usable,
)
from conclave.systems.programs.machine.file_status import USER, DirEntry, Scan, StatResult, status_of, status_of_open
from conclave.systems.programs.machine.file_system import TIMES
from conclave.systems.programs.machine.scheduler import caller, current, may_preempt, of_process, refuse
from conclave.systems.programs.machine.signals import run_handlers
from conclave.systems.programs.machine.volume import O_PATH, Unread
from conclave.systems.programs.machine.volume import os_error as os_error

_VARIANTS = """
FACCESSAT FCHDIR FCHMOD FCHMODAT FCHOWN FCHOWNAT FSTATAT FTRUNCATE FUTIMENS LINKAT MKDIRAT OPENAT READLINKAT RENAMEAT
SYMLINKAT UNLINKAT UTIMENSAT
"""
"""From these, ``os`` tells which calls take descriptors. Without ``FDOPENDIR``, ``rmtree`` makes fewer calls."""
_LOG_BUFFER = 128
"""A stream that has buffered so many bytes at once is taken for a log. One that appends is from the beginning."""

# Open files


def _open(path: Any, flags: int, mode: int = 0o777, *, dir_fd: int | None = None) -> int:
    flags = integer(flags)
    if flags & O_PATH:
        flags &= O_PATH | os.O_DIRECTORY | os.O_NOFOLLOW
    is_exclusive = flags & os.O_CREAT and flags & os.O_EXCL
    with Naming(as_path(path)):
        place = place_of(path, dir_fd, follows=not (is_exclusive or flags & os.O_NOFOLLOW))
        handle, kind, source = system().call(place, "open", flags, _masked(mode))

    if source and kind == stat.S_IFREG and is_users(source) and source not in system().given:
        name = source.removeprefix(f"{system().home}/")
        current().world.assumptions.add(departures.REAL_FILE.format(name=name))
    if flags & os.O_CREAT and not flags & os.O_APPEND and kind == stat.S_IFREG:
        claim(place)

    is_log = flags & os.O_ACCMODE == os.O_WRONLY and kind == stat.S_IFREG
    log = _log_at(caller()) if is_log else None
    descriptor = current().open(OpenFile((place[0], handle), flags, kind, place[1], log))
    system().inheritable.pop(descriptor, None)
    if sys._getframe(1).f_globals.get("__name__") != "_pyio":  # an exception would leak the descriptor of its file
        run_handlers()
    return descriptor


@cache
def _log_at(position: Position | None) -> Unread:
    return f"the log of {position}"


def _masked(mode: int) -> int:
    return stat.S_IMODE(integer(mode) & 0o7777) & ~system().umask


def _close(fd: int) -> None:
    resource = resource_of(fd)
    machine = current()
    machine.descriptors.pop(fd, None)
    system().inheritable.pop(fd, None)
    remaining = [other for other in machine.descriptors.values() if isinstance(other, OpenFile)]

    if isinstance(resource, OpenFile):
        # Only through a lock can others tell when a file is closed.
        has_locks = any(file.has_locked for file in (resource, *remaining))
        is_last = resource not in remaining and not resource.waiters
        del machine, remaining
        system().call(resource.place, "close", is_last, bool(resource.flags & O_PATH), waits=has_locks)
    elif resource is not None:
        machine.process.network.release(resource)


def _close_range(fd_low: int, fd_high: int, /) -> None:
    for descriptor in [number for number in of_process().descriptors if fd_low <= number < fd_high]:
        _close(descriptor)


def _duplicate(fd: int, /) -> int:
    return current().open(opened(fd))


def _duplicate_to(fd: int, fd2: int, inheritable: bool = True) -> int:
    file = opened(fd)
    if integer(fd2) < 0:
        raise os_error(errno.EBADF)
    if fd2 in STANDARD_STREAMS:
        refuse("the program redirects a standard stream with os.dup2", "assign to sys.stdout, or leave that out")
    if fd != fd2:
        if fd2 in current().descriptors:
            _close(fd2)
        current().descriptors = dict(sorted((current().descriptors | {fd2: file}).items()))
        set_inheritable(fd2, inheritable)
    return fd2


def _read_at(fd: int, length: int, offset: int, /) -> bytes:
    if integer(length) < 0 or integer(offset) < 0:
        raise os_error(errno.EINVAL)
    file = opened(fd)
    if not file.is_readable:
        raise os_error(errno.EBADF)
    data: bytes = known(system().call(file.place, "read", offset, length))
    return data


def _read(fd: int, length: int, /) -> bytes:
    may_preempt()
    file = opened(fd)
    offset = known(file.offset) if file.is_readable else 0
    data = _read_at(fd, length, offset)
    if data:
        file.offset = offset + len(data)
    return data


def _read_into(fd: int, buffer: Any, /) -> int:
    data = _read(fd, memoryview(buffer).nbytes)
    memoryview(buffer).cast("B")[: len(data)] = data
    return len(data)


def _put(file: OpenFile, data: bytes, offset: Any) -> Any:
    """Write, and return the offset after that."""
    if not file.is_writable:
        raise os_error(errno.EBADF)
    if not data or file.kind == stat.S_IFCHR:
        return offset

    log = None if file.log in current().world.features else file.log
    start = None if file.flags & os.O_APPEND else offset
    end = system().call(file.place, "write", start, data, log, bool(file.flags & os.O_DSYNC))
    if end is None:  # a finalizer does not wait for the result
        return offset if isinstance(offset, Unread) else offset + len(data)
    return end


def _write(fd: int, data: Any, /) -> int:
    data = as_bytes(data)
    if fd in (1, 2):  # standard output and error
        print(data.decode(errors="replace"), end="")
    else:
        may_preempt()
        file = opened(fd)
        file.offset = _put(file, data, file.offset)
    return len(data)


def _write_at(fd: int, data: Any, offset: int, /) -> int:
    data = as_bytes(data)
    if integer(offset) < 0:
        raise os_error(errno.EINVAL)
    _put(opened(fd), data, offset)
    return len(data)


def _seek(fd: int, position: int, whence: int, /) -> int:
    position = integer(position)
    if not isinstance(resource_of(fd), OpenFile):
        raise os_error(errno.ESPIPE)
    file = usable(fd)
    if whence in (getattr(os, name, None) for name in ("SEEK_DATA", "SEEK_HOLE")):
        refuse("the program looks for holes in a file, which is not virtual", "read the file")
    if whence not in (os.SEEK_SET, os.SEEK_CUR, os.SEEK_END):
        raise os_error(errno.EINVAL)
    if file.kind == stat.S_IFCHR:
        return 0

    origin = file.offset if whence == os.SEEK_CUR else 0
    if whence == os.SEEK_END:
        origin = system().call(file.place, "stat").size
    if isinstance(origin, Unread) and is_opening_stream():
        file.offset = origin
        return 1

    offset: int = known(origin) + position
    if offset < 0:
        raise os_error(errno.EINVAL)
    file.offset = offset
    return offset


def _truncate(path: Any, length: int) -> None:
    if integer(length) < 0 or (isinstance(path, int) and not usable(path).is_writable):
        raise os_error(errno.EINVAL)
    known(call_on(path, "truncate", length))


def _sync(fd: Any) -> None:
    file = resource_of(descriptor_of(fd))
    if not isinstance(file, OpenFile) or file.kind == stat.S_IFCHR:
        raise os_error(errno.EINVAL)
    if not usable(descriptor_of(fd)).place[0]:  # no crash loses anything of the shared directory
        system().call(file.place, "sync")


def is_inheritable(fd: int, /) -> bool:
    resource = resource_of(fd)
    return resource is None or system().inheritable.get(fd) is resource


def set_inheritable(fd: int, inheritable: bool, /) -> None:
    """It means nothing without ``exec``, but can be read back."""
    resource = resource_of(fd)
    system().inheritable.pop(fd, None)
    if inheritable and resource is not None:
        system().inheritable[fd] = resource


def _set_blocking(fd: int, blocking: bool, /) -> None:
    file = usable(fd)
    file.flags = file.flags & ~os.O_NONBLOCK | (0 if blocking else os.O_NONBLOCK)


def adjust_streams(streams: Any) -> None:
    """Keep the buffer of a log that nobody reads empty. It would be different after each line."""
    buffered = streams.BufferedWriter.write

    def write(self: Any, data: Any) -> Any:
        has_lines = bool(self._write_buf)
        count = buffered(self, data)
        file = current().descriptors.get(self.raw._fd) if type(self.raw) is streams.FileIO else None
        if not isinstance(file, OpenFile) or not file.log or {file.log, TIMES} & current().world.features:
            return count

        is_growing = has_lines and (file.flags & os.O_APPEND or len(self._write_buf) > _LOG_BUFFER)
        if is_growing and not isinstance(file.offset, Unread):
            file.offset = file.log
            system().call(file.place, "write", file.log, b"", file.log, True)
        if file.offset == file.log:
            self._write_buf.clear()
        return count

    def check_readable(self: Any, message: Any = None) -> None:
        self._checkClosed()  # as ``io`` does, and its twin does not
        readable(self, message)

    readable = streams.IOBase._checkReadable
    streams.IOBase._checkReadable = check_readable
    streams.BufferedWriter.write = write


def adjust_shutil(shutil: Any) -> None:
    """``rmtree`` goes by names here. On Linux it opens the directory, which fails earlier for a broken link."""
    by_names = shutil.rmtree

    def rmtree(*arguments: Any, **keywords: Any) -> None:
        try:
            by_names(*arguments, **keywords)
        except OSError as error:
            if error.errno is None:
                current().world.assumptions.add(departures.REMOVED_LINKS)
            raise

    vars(rmtree).update(vars(by_names))
    shutil.rmtree = rmtree


def adjust_copying(copying: Any) -> None:
    """``Path.copy`` reads and writes, as on a system that has no calls for copying."""
    copying._ficlone = copying._fcopyfile = copying._copy_file_range = copying._sendfile = None


# Names


def _create(path: Any, name: str, argument: Any, dir_fd: int | None) -> None:
    place = place_of(path, dir_fd, follows=False)
    if place == (True, system().mount):  # filelock asks at each attempt, and the answer never changes
        raise os_error(errno.EEXIST)
    system().call(place, name, argument)
    claim(place)


def _make_directory(path: Any, mode: int = 0o777, *, dir_fd: int | None = None) -> None:
    with Naming(as_path(path)):
        _create(path, "mkdir", _masked(mode), dir_fd)


def _symlink(src: Any, dst: Any, target_is_directory: bool = False, *, dir_fd: int | None = None) -> None:
    with Naming(as_path(src), as_path(dst)):
        _create(dst, "symlink", os.fsencode(as_path(src)), dir_fd)


def _read_link(path: Any, *, dir_fd: int | None = None) -> Any:
    path = as_path(path)
    target = call_on(path, "readlink", dir_fd=dir_fd, follows=False)
    return target if isinstance(path, bytes) else os.fsdecode(target)


def _link(
    src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None, follow_symlinks: Any = None
) -> None:
    with Naming(as_path(src), as_path(dst)):
        source = place_of(src, src_dir_fd, follows=False)
        if stat.S_ISLNK(_private_mode(source)) and follow_symlinks is not False:
            refuse("the program links to a symbolic link, which versions of Python do differently", "name its target")
        target = place_of(dst, dst_dir_fd, follows=False)
        if source[0] != target[0]:
            raise os_error(errno.EXDEV)
        system().call(source, "link", target[1], False)
    claim(target)


def _private_mode(place: Any) -> int:
    return 0 if place[0] else int(system().call(place, "stat", False).mode)


def _rename(src: Any, dst: Any, *, src_dir_fd: int | None = None, dst_dir_fd: int | None = None) -> None:
    with Naming(as_path(src), as_path(dst)):
        source = place_of(src, src_dir_fd, follows=False)
        target = place_of(dst, dst_dir_fd, follows=False)
        if source[0] != target[0]:
            raise os_error(errno.EXDEV)
        if f"{system().directory}/".startswith(f"{posixpath.normpath(source[1])}/"):
            refuse("the program renames its working directory, which is not virtual", "leave the directory first")
        system().call(source, "rename", target[1])
    claim(target)


def _unlink(path: Any, *, dir_fd: int | None = None) -> None:
    call_on(as_path(path), "unlink", dir_fd=dir_fd, follows=False)


def _remove_directory(path: Any, *, dir_fd: int | None = None) -> None:
    call_on(as_path(path), "rmdir", dir_fd=dir_fd, follows=False)


def _change_directory(path: Any) -> None:
    directory = call_on(path, "path_of")
    system().directory = directory


def _access(
    path: Any, mode: int, *, dir_fd: int | None = None, effective_ids: bool = False, follow_symlinks: bool = True
) -> bool:
    try:
        status = status_of(as_path(path), dir_fd=dir_fd, follow_symlinks=follow_symlinks)
    except OSError:
        return False
    return status.st_mode >> 6 & mode == mode  # the owner's bits


def _require_usable(path: Any) -> None:
    """A descriptor that only stands for a place does not let a call change the file."""
    if isinstance(path, int):
        usable(path)


def _chmod(path: Any, mode: int, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> None:
    _require_usable(path)
    if not follow_symlinks and stat.S_ISLNK(status_of(path, dir_fd=dir_fd, follow_symlinks=False).st_mode):
        raise os_error(errno.EOPNOTSUPP, as_path(path))
    call_on(path, "chmod", integer(mode) & 0o7777, dir_fd=dir_fd)


def _chown(path: Any, uid: int, gid: int, *, dir_fd: int | None = None, follow_symlinks: bool = True) -> None:
    _require_usable(path)
    status_of(path, dir_fd=dir_fd, follow_symlinks=follow_symlinks)
    if not {integer(uid), integer(gid)} <= {-1, USER}:
        refuse("the program gives a file to another user, who is not virtual", "leave the call out")


def _set_times(
    path: Any, times: Any = None, *, ns: Any = None, dir_fd: int | None = None, follow_symlinks: bool = True
) -> None:
    if times is not None and ns is not None:
        raise ValueError("utime: you may specify either 'times' or 'ns' but not both")
    if any(pair is not None and (type(pair) is not tuple or len(pair) != 2) for pair in (times, ns)):
        raise TypeError("utime: 'times' must be either a tuple of two ints or None")

    _require_usable(path)
    world = of_process().world
    if TIMES not in world.features or not world.is_absolute:
        ns = None
    elif times is not None:
        ns = tuple(round(float(seconds) * 1e6) * 1000 for seconds in times)
    del world
    call_on(path, "utime", follow_symlinks, ns, dir_fd=dir_fd, follows=follow_symlinks)


def _list_attributes(path: Any = None, *, follow_symlinks: bool = True) -> list[str]:
    """No file has extended attributes, since setting one is refused."""
    status_of("." if path is None else path, follow_symlinks=follow_symlinks)
    return []


def _terminal_size(fd: int = 1, /) -> NoReturn:
    if isinstance(resource_of(fd), OpenFile):
        usable(fd)
    raise os_error(errno.ENOTTY)


def _umask(mask: int, /) -> int:
    before = system().umask
    system().umask = integer(mask) & 0o777
    return before


FILES: dict[str, Any] = {
    **dict.fromkeys(("fsync", "fdatasync"), _sync),
    **dict.fromkeys(("truncate", "ftruncate"), _truncate),
    **dict.fromkeys(("unlink", "remove"), _unlink),
    **dict.fromkeys(("rename", "replace"), _rename),
    **dict.fromkeys(("chmod", "fchmod"), _chmod),
    **dict.fromkeys(("chown", "fchown"), _chown),
    **dict.fromkeys(("chdir", "fchdir"), _change_directory),
    "DirEntry": DirEntry,
    "_have_functions": [f"HAVE_{name}" for name in _VARIANTS.split()],
    "access": _access,
    "close": _close,
    "closerange": _close_range,
    "device_encoding": lambda fd: None,
    "dup": _duplicate,
    "dup2": _duplicate_to,
    "fstat": status_of_open,
    "get_blocking": lambda fd: not opened(fd).flags & os.O_NONBLOCK,
    "get_inheritable": is_inheritable,
    "get_terminal_size": _terminal_size,
    "getcwd": lambda: system().directory,
    "getcwdb": lambda: os.fsencode(system().directory),
    "isatty": lambda fd: False,
    "link": _link,
    "listdir": lambda path=None: [entry.name for entry in Scan(path)],
    "listxattr": _list_attributes,
    "lseek": _seek,
    "lstat": lambda path, *, dir_fd=None: status_of(as_path(path), dir_fd=dir_fd, follow_symlinks=False),
    "mkdir": _make_directory,
    "open": _open,
    "pread": _read_at,
    "pwrite": _write_at,
    "read": _read,
    "readinto": _read_into,
    "readlink": _read_link,
    "rmdir": _remove_directory,
    "scandir": Scan,
    "set_blocking": _set_blocking,
    "set_inheritable": set_inheritable,
    "stat": status_of,
    "stat_result": StatResult,
    "symlink": _symlink,
    "sync": lambda: system().call((False, None), "sync"),
    "umask": _umask,
    "utime": _set_times,
    "write": _write,
}

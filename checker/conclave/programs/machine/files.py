"""The private files of a process, and the module ``posix`` on which the real ``os`` and ``io`` stand.

A change of a directory is durable at once. The content of a file is durable once it is synced.
"""

from __future__ import annotations

import errno
import os
import posixpath
import stat
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from conclave.programs.machine.scheduler import current, of_process


def os_error(number: int, *path: Any) -> OSError:
    return OSError(number, os.strerror(number), *path)


@dataclass(eq=False)
class File:
    """``older`` has the other contents that a crash may leave: the synced one, and the one after a truncation."""

    content: bytes = b""
    older: tuple[bytes, ...] = ()


@dataclass(eq=False)
class OpenFile:
    file: File | None
    flags: int
    offset: int = 0


class FileSystem:
    """Maps absolute paths to files, and to None for directories."""

    def __init__(self, home: str) -> None:
        self.home = home
        self.entries = dict[str, File | None]({"/": None, "/tmp": None})
        while home not in self.entries:
            self.entries[home] = None
            home = posixpath.dirname(home)

    def contents(self) -> dict[str, bytes]:
        return {path.removeprefix(f"{self.home}/"): file.content for path, file in self.entries.items() if file}

    def frozen(self) -> tuple[Any, ...]:
        return tuple((path, file and (file.content, file.older)) for path, file in self.entries.items())

    def thaw(self, frozen: tuple[Any, ...]) -> None:
        self.entries = {path: file and File(*file) for path, file in frozen}

    def recover(self, choose: Callable[[list[str]], int]) -> None:
        """Choose what a crash has left of each file that was not synced."""
        for path, file in self.entries.items():
            if file and file.older:
                versions = list(dict.fromkeys((file.content, *file.older)))
                options = [f"that the crash has left {data!r} in {posixpath.basename(path)}" for data in versions]
                file.content = versions[choose(options)]
                file.older = ()


def _system() -> FileSystem:
    system: FileSystem = of_process().process.files
    return system


def _resolve(path: Any) -> str:
    return posixpath.normpath(posixpath.join(_system().home, os.fsdecode(path)))


def _look_up(path: Any) -> File | None:
    if isinstance(path, int):
        return _opened(path).file
    if _resolve(path) not in _system().entries:
        raise os_error(errno.ENOENT, path)
    return _system().entries[_resolve(path)]


def _opened(descriptor: int) -> OpenFile:
    opened = of_process().descriptors.get(descriptor)
    if not isinstance(opened, OpenFile):
        raise os_error(errno.EBADF)
    return opened


def _regular(file: File | None, *path: Any) -> File:
    if file is None:
        raise os_error(errno.EISDIR, *path)
    return file


def _link(path: Any, entry: File | None, may_exist: bool = False, instead_of: Any = None) -> None:
    system = _system()
    target = _resolve(path)
    if target in system.entries and not may_exist:
        raise os_error(errno.EEXIST, path)
    # The parent must be a directory. The default makes a missing one count as a file.
    if system.entries.get(posixpath.dirname(target), File()) is not None:
        raise os_error(errno.ENOENT, path)
    current().process.may_crash_here()

    entries = system.entries
    if instead_of is not None:
        old = _resolve(instead_of)
        # What is below a renamed directory moves with it.
        entries = {target + p[len(old) :] if f"{p}/".startswith(f"{old}/") else p: e for p, e in entries.items()}
    # Sorted, so that the order in which files were made is no part of the state.
    system.entries = dict(sorted((entries | {target: entry}).items()))


def _change(file: File, content: bytes, is_synced: bool = False) -> None:
    if content == file.content:
        return
    current().process.may_crash_here()

    if is_synced:
        file.older = ()
    else:
        synced = file.older[0] if file.older else file.content
        truncated = (content,) if len(content) < len(file.content) else file.older[1:]
        file.older = (synced, *truncated)
    file.content = content


def _open(path: Any, flags: int, mode: int = 0o777, *, dir_fd: None = None) -> int:
    if flags & os.O_CREAT and (flags & os.O_EXCL or _resolve(path) not in _system().entries):
        _link(path, File())
    file = _look_up(path)
    if flags & (os.O_WRONLY | os.O_RDWR):
        regular = _regular(file, path)
        if flags & os.O_TRUNC:
            _change(regular, b"")
    return current().open(OpenFile(file, flags))


def _close(descriptor: int) -> None:
    _opened(descriptor)
    del current().descriptors[descriptor]


def _read(descriptor: int, size: int) -> bytes:
    opened = _opened(descriptor)
    data = _regular(opened.file).content[opened.offset : opened.offset + size]
    opened.offset += len(data)
    return data


def _read_into(descriptor: int, buffer: Any) -> int:
    data = _read(descriptor, len(buffer))
    buffer[: len(data)] = data
    return len(data)


def _write(descriptor: int, buffer: Any) -> int:
    data = bytes(buffer)
    if descriptor in (1, 2):  # standard output and error
        print(data.decode(errors="replace"), end="")
        return len(data)

    opened = _opened(descriptor)
    if not opened.flags & (os.O_WRONLY | os.O_RDWR):
        raise os_error(errno.EBADF)

    file = _regular(opened.file)
    start = len(file.content) if opened.flags & os.O_APPEND else opened.offset
    opened.offset = start + len(data)
    content = file.content[:start].ljust(start, b"\0") + data + file.content[opened.offset :]
    _change(file, content, is_synced=bool(opened.flags & os.O_DSYNC))
    return len(data)


def _seek(descriptor: int, offset: int, whence: int) -> int:
    opened = _opened(descriptor)
    size = len(opened.file.content) if opened.file else 0
    origins = (0, opened.offset, size)  # for SEEK_SET, SEEK_CUR and SEEK_END
    opened.offset = origins[whence] + offset
    return opened.offset


def _truncate(path: Any, size: int) -> None:
    file = _regular(_look_up(path), path)
    _change(file, file.content[:size].ljust(size, b"\0"))


def _sync(descriptor: Any) -> None:
    file = _opened(descriptor if isinstance(descriptor, int) else descriptor.fileno()).file
    if file and file.older:
        current().process.may_crash_here()
        file.older = ()


def _stat(path: Any, **options: Any) -> os.stat_result:
    file = _look_up(path)
    mode, size = (stat.S_IFREG | 0o644, len(file.content)) if file else (stat.S_IFDIR | 0o755, 0)
    return os.stat_result((mode, 0, 0, 1, 0, 0, size, 0, 0, 0), {"st_blksize": 4096})


def _list(path: Any = ".") -> list[str]:
    if _look_up(path) is not None:
        raise os_error(errno.ENOTDIR, path)
    return [posixpath.basename(p) for p in _system().entries if posixpath.dirname(p) == _resolve(path) and p != "/"]


class _Entry:
    """An ``os.DirEntry``."""

    def __init__(self, directory: Any, name: str) -> None:
        self.name = name
        self.path = posixpath.join(directory, name)

    def is_file(self, **options: Any) -> bool:
        return _look_up(self.path) is not None

    def is_dir(self, **options: Any) -> bool:
        return not self.is_file()

    def stat(self, **options: Any) -> os.stat_result:
        return _stat(self.path)

    def __fspath__(self) -> str:
        return str(self.path)

    is_symlink = is_junction = staticmethod(bool)


class _Scan:
    def __init__(self, path: Any = ".") -> None:
        self._entries = [_Entry(path, name) for name in _list(path)]

    def __next__(self) -> _Entry:
        if not self._entries:
            raise StopIteration
        return self._entries.pop(0)

    def close(self, *details: object) -> None:
        pass

    def __iter__(self) -> _Scan:
        return self

    __enter__ = __iter__
    __exit__ = close


def _unlink(path: Any, *, dir_fd: None = None, is_directory: bool = False) -> None:
    if not is_directory:
        _regular(_look_up(path), path)
    elif _list(path):
        raise os_error(errno.ENOTEMPTY, path)
    current().process.may_crash_here()
    del _system().entries[_resolve(path)]


def _readlink(path: Any) -> str:
    _look_up(path)
    raise os_error(errno.EINVAL, path)


FILES: dict[str, Any] = {
    **dict.fromkeys(("stat", "lstat", "fstat"), _stat),
    **dict.fromkeys(("fsync", "fdatasync"), _sync),
    **dict.fromkeys(("truncate", "ftruncate"), _truncate),
    **dict.fromkeys(("unlink", "remove"), _unlink),
    **dict.fromkeys(("rename", "replace"), lambda old, new: _link(new, _look_up(old), True, old)),
    **dict.fromkeys(("chmod", "fchmod", "utime"), lambda path, *_, **__: _stat(path) and None),
    **dict.fromkeys(("isatty", "get_inheritable", "set_inheritable", "device_encoding", "umask"), lambda *_: False),
    "open": _open,
    "close": _close,
    "read": _read,
    "readinto": _read_into,
    "write": _write,
    "lseek": _seek,
    "access": lambda path, *_, **__: _resolve(path) in _system().entries,
    "getcwd": lambda: _system().home,
    "link": lambda old, new: _link(new, _regular(_look_up(old), old)),
    "listdir": _list,
    "mkdir": lambda path, mode=0o777: _link(path, None),
    "scandir": _Scan,
    "DirEntry": _Entry,
    "readlink": _readlink,
    "rmdir": lambda path: _unlink(path, is_directory=True),
}

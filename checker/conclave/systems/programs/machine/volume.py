"""A file system as Linux has it: names, contents, open files and locks. It knows nothing of threads or of messages.

Each process has one for itself, and the shared directory is another. Arguments and results are plain data, so that a
call can travel. Paths are absolute. The user is no root, and owns every file.
"""

import errno
import os
import posixpath
import stat
import zlib
from dataclasses import dataclass
from functools import lru_cache
from typing import Any, NamedTuple

from conclave.systems.programs.machine.locks import OF_PROCESS, WHOLE, Lock, Locks, with_lock, without
from conclave.systems.programs.machine.real_files import RealFiles, is_below
from conclave.systems.programs.machine.scheduler import lowest_free

LONG_AGO = 1_600_000_000 * 10**9
"""The times of what no process has touched, in nanoseconds."""
_MAX_LINKS = 40
_MAX_NAME = 255
_MAX_SIZE = 1 << 26
O_PATH = getattr(os, "O_PATH", 0)
_O_TMPFILE = getattr(os, "O_TMPFILE", 0) & ~os.O_DIRECTORY
_REAL_INODES = 1 << 20
"""The numbers of real files begin here."""

Unread = str
"""Stands for the content of a log, and for its size, as long as no program reads it. It names the line that writes."""
Content = bytes | Unread
Offset = int | Unread


def os_error(number: int, *path: Any) -> OSError:
    return OSError(number, os.strerror(number), *path)


class Unsupported(Exception):
    """A volume cannot tell what Linux would do. The arguments are the problem and the remedy."""


class Crossing(Exception):
    """A path leads into the shared directory. The argument is the path from there on."""


class Caller(NamedTuple):
    """Who calls. Times and numbers of files would multiply the states, and are kept only if a program reads them."""

    process: int = 0
    now: int | None = None
    reads_inodes: bool = False


class Status(NamedTuple):
    """``times`` are those of the last access, modification and change, in nanoseconds."""

    mode: int
    inode: int = 0
    links: int = 1
    size: Offset = 0
    times: tuple[int, int, int] = (LONG_AGO,) * 3


class Opened(NamedTuple):
    """``kind`` is the type of the file, and ``source`` its path if it is a real one."""

    handle: int
    kind: int
    source: str | None


@dataclass(eq=False)
class Node:
    """A file, a directory, or a symbolic link, whose content is its target.

    older: the other contents that a crash may leave: the synced one, and the one after a truncation.
    source: the path of the real file, until a process changes this copy.
    """

    mode: int
    content: Content = b""
    older: tuple[Content, ...] = ()
    inode: int = 0
    times: tuple[int, int, int] = (LONG_AGO,) * 3
    source: str | None = None
    locks: Locks = ()

    @property
    def is_directory(self) -> bool:
        return stat.S_ISDIR(self.mode)

    def require(self, permission: int) -> None:
        if self.mode & permission != permission:
            raise os_error(errno.EACCES)


class Volume:
    """One file system, as changes on top of the real files.

    ``entries`` has what differs from the real files, with None for one that is deleted.

    mount: the shared directory. A private volume ends there, and the shared one begins.
    """

    def __init__(self, real: RealFiles, mount: str | None = None, is_shared: bool = False) -> None:
        self._real = real
        self._mount = mount
        self._is_shared = is_shared
        self._caller = Caller()
        self.entries: dict[str, Node | None] = {}
        self.handles: dict[tuple[int, int], Node] = {}
        """The open files, by their process and its number for them."""

    def call(self, caller: Caller, name: str, *arguments: Any) -> Any:
        self._caller = caller
        try:
            return getattr(self, name)(*arguments)
        finally:
            self._caller = Caller()

    def _before_change(self) -> None:
        """Called at each point at which a crash makes a difference."""

    # The state

    def frozen(self, is_running: bool = True) -> tuple[Any, ...]:
        """Return the state as plain data, whatever the order of its making. Without processes, no file is open."""
        if not self.entries and not self.handles:
            return (), (), (), ()
        paths = sorted(path for path, node in self.entries.items() if node is None or node.source is None or is_running)
        handles = sorted(self.handles) if is_running else []
        numbers: dict[Node | None, int] = {None: -1}
        names = tuple((path, numbers.setdefault(self.entries[path], len(numbers) - 1)) for path in paths)
        opened = tuple((key, numbers.setdefault(self.handles[key], len(numbers) - 1)) for key in handles)

        nodes = [node for node in numbers if node is not None]
        fields = tuple((node.mode, node.content, node.older, node.inode, node.times, node.source) for node in nodes)
        return names, fields, opened, tuple(tuple(map(tuple, node.locks)) for node in nodes if is_running)

    def thaw(self, frozen: tuple[Any, ...]) -> None:
        names, fields, _, _ = frozen
        nodes = [*(Node(*values) for values in fields), None]
        self.entries = {path: nodes[number] for path, number in names}

    def written_files(self) -> dict[str, Node]:
        nodes = ((path, self.entries[path]) for path in sorted(self.entries))
        return {path: node for path, node in nodes if node and stat.S_ISREG(node.mode) and node.source is None}

    # Paths

    def _at(self, path: str) -> Node | None:
        if path in self.entries:
            return self.entries[path]
        mode = self._real.mode_of(path)
        if mode is None:
            return None
        return Node(mode, inode=_REAL_INODES + zlib.crc32(os.fsencode(path)), source=path)

    def resolve(self, path: str, follows: bool = True) -> str:
        """Return a path without dots and symbolic links. Only its last part may be missing, or be a link."""
        place = "/"
        names = [name for name in path.split("/") if name]
        links = 0
        while True:
            if place == self._mount and not self._is_shared:
                onward = posixpath.join(place, *names)
                if is_below(posixpath.normpath(onward), place):
                    raise Crossing(onward + "/" * path.endswith("/"))
            if not names:
                break

            self._directory(place).require(stat.S_IXUSR)
            name = names.pop(0)
            parent = place
            place = _path_in(place, name)

            node = self.entries.get(place)
            if node and stat.S_ISLNK(node.mode) and (names or follows):
                links += 1
                if links > _MAX_LINKS:
                    raise os_error(errno.ELOOP)
                target = os.fsdecode(node.content)
                names[:0] = filter(None, target.split("/"))
                place = "/" if target.startswith("/") else parent

        if self._is_shared and self._mount and not is_below(place, self._mount):
            raise Unsupported("follows a link out of the shared directory", "share a directory that has both ends")
        return place

    def _directory(self, place: str) -> Node:
        node = self._at(place)
        if node is None:
            raise os_error(errno.ENOENT)
        if not node.is_directory:
            raise os_error(errno.ENOTDIR)
        return node

    def _find(self, path: str | int, follows: bool = True) -> Node:
        """Return the node of a path or of a handle."""
        if isinstance(path, int):
            if (self._caller.process, path) not in self.handles:  # another thread has closed it meanwhile
                raise os_error(errno.EBADF)
            return self.handles[self._caller.process, path]
        if path.endswith("/"):
            return self._directory(self.resolve(path))

        node = self._at(self.resolve(path, follows))
        if node is None:
            raise os_error(errno.ENOENT)
        return node

    def _own(self, node: Node) -> None:
        """Call before a node changes. A real file becomes a copy."""
        self._before_change()
        if node.source is not None:
            self.entries.setdefault(node.source, node)
            node.content = self._content(node)
            node.source = None

    def _content(self, node: Node) -> Content:
        return self._real.read(node.source) if node.source and stat.S_ISREG(node.mode) else node.content

    def _size(self, node: Node) -> Offset:
        if node.source and stat.S_ISREG(node.mode):
            return self._real.size_of(node.source)
        return node.content if isinstance(node.content, Unread) else len(node.content)

    def _stamp(self, node: Node, is_modified: bool = True) -> None:
        now = self._caller.now
        if now is not None:
            node.times = node.times[0], now if is_modified else node.times[1], now

    def _enter(self, changes: dict[str, Node | None]) -> None:
        """Change names, all at once."""
        for place in changes:
            self._directory(posixpath.dirname(place)).require(stat.S_IWUSR)
        self._before_change()

        for place, node in changes.items():
            for changed in filter(None, (self.entries.get(place), node)):
                self._stamp(changed, is_modified=False)
            self._put(place, node)
            if self._caller.now is not None:
                parent = self.entries[posixpath.dirname(place)] = self._directory(posixpath.dirname(place))
                parent.source = None
                self._stamp(parent)

    def _put(self, place: str, node: Node | None) -> None:
        self.entries[place] = node
        if node is None and self._real.mode_of(place) is None:
            del self.entries[place]

    def _vacancy(self, path: str, is_directory: bool = False) -> str:
        place = self.resolve(path, follows=False)
        if self._at(place) is not None:
            raise os_error(errno.EEXIST)
        if path.endswith("/") and not is_directory:
            raise os_error(errno.ENOENT)
        return place

    def _create(self, place: str | None, mode: int, content: bytes = b"") -> Node:
        node = Node(mode, content)
        if self._caller.reads_inodes:  # as ext4 does, the number of a file that is gone is used again
            node.inode = lowest_free((one.inode for one in (*self.entries.values(), *self.handles.values()) if one), 2)
        if self._caller.now is not None:
            node.times = (self._caller.now,) * 3
        if place is not None:
            self._enter({place: node})
        return node

    # Calls on names

    def stat(self, path: str | int, follows: bool = True) -> Status:
        node = self._find(path, follows)
        links = 1 if node.source and node.source not in self.entries else [*self.entries.values()].count(node)
        if node.is_directory:
            return Status(node.mode, node.inode, 2 * links, 4096, node.times)
        return Status(node.mode, node.inode, links, self._size(node), node.times)

    def path_of(self, path: str | int) -> str:
        """Return where a directory is."""
        node = self._find(path)
        if not node.is_directory:
            raise os_error(errno.ENOTDIR)
        place = node.source or next((place for place, other in self.entries.items() if other is node), None)
        if place is None:
            raise Unsupported("uses an open directory that is removed", "name the directory by its path")
        return place

    def listdir(self, path: str | int) -> tuple[tuple[str, int, int], ...]:
        """Return the names in a directory, each with its type and its number."""
        place = self.path_of(path)
        self._directory(place).require(stat.S_IRUSR)
        return self._children(place)

    def _children(self, place: str) -> tuple[tuple[str, int, int], ...]:
        own = {posixpath.basename(entry) for entry in self.entries if posixpath.dirname(entry) == place != entry}
        nodes = ((name, self._at(posixpath.join(place, name))) for name in sorted(own | self._real.names_in(place)))
        return tuple((name, stat.S_IFMT(node.mode), node.inode) for name, node in nodes if node)

    def mkdir(self, path: str, mode: int) -> None:
        self._create(self._vacancy(path, is_directory=True), stat.S_IFDIR | mode)

    def symlink(self, path: str, target: bytes) -> None:
        if not target:
            raise os_error(errno.ENOENT)
        self._create(self._vacancy(path), stat.S_IFLNK | 0o777, target)

    def readlink(self, path: str) -> Content:
        node = self._find(path, follows=False)
        if not stat.S_ISLNK(node.mode):
            raise os_error(errno.EINVAL)
        return node.content

    def link(self, path: str, new: str, follows: bool) -> None:
        node = self._find(path, follows)
        place = self._vacancy(new)
        if node.is_directory:
            raise os_error(errno.EPERM)
        if node.source is not None:
            self._own(node)
        self._enter({place: node})

    def unlink(self, path: str) -> None:
        place = self.resolve(path, follows=False)
        node = self._directory(place) if path.endswith("/") else self._find(path, follows=False)
        if node.is_directory:
            raise os_error(errno.EISDIR)
        self._enter({place: None})

    def rmdir(self, path: str) -> None:
        place = self.resolve(path, follows=False)
        self._directory(place)
        if _last_name(path) == ".":
            raise os_error(errno.EINVAL)
        if place in (self._mount, "/"):
            raise os_error(errno.EBUSY)
        if self._children(place):
            raise os_error(errno.ENOTEMPTY)
        self._enter({place: None})

    def rename(self, path: str, new: str) -> None:
        source = self.resolve(path, follows=False)
        target = self.resolve(new, follows=False)
        if {_last_name(path), _last_name(new)} & {".", ".."} or self._mount in (source, target):
            raise os_error(errno.EBUSY)
        node = self._find(source, follows=False)
        replaced = self._at(target)
        if not node.is_directory and (path.endswith("/") or new.endswith("/")):
            raise os_error(errno.ENOTDIR)
        if source == target or node is replaced:
            return

        if is_below(target, source):
            raise os_error(errno.EINVAL)
        if is_below(source, target):
            raise os_error(errno.ENOTEMPTY)
        if replaced is not None and replaced.is_directory != node.is_directory:
            raise os_error(errno.ENOTDIR if node.is_directory else errno.EISDIR)
        if replaced is not None and replaced.is_directory and self._children(target):
            raise os_error(errno.ENOTEMPTY)
        if node.is_directory and stat.S_ISDIR(self._real.mode_of(source) or 0):
            raise Unsupported(f"renames the real directory {source}", "let it work in a directory that it creates")

        if node.source is not None:
            self._own(node)
        self._enter({source: None, target: node})
        for place in [place for place in self.entries if place.startswith(f"{source}/")]:
            self._put(target + place.removeprefix(source), self.entries.pop(place))

    def chmod(self, path: str | int, mode: int) -> None:
        node = self._find(path)
        self._own(node)
        node.mode = stat.S_IFMT(node.mode) | stat.S_IMODE(mode)
        self._stamp(node, is_modified=False)

    def utime(self, path: str | int, follows: bool, times: tuple[int, int] | None) -> None:
        node = self._find(path, follows)
        now = self._caller.now
        if now is not None:
            self._own(node)
            node.times = (*(times or (now, now)), now)

    # Calls on open files

    def open(self, path: str, flags: int, mode: int) -> Opened:
        is_exclusive = flags & os.O_CREAT and flags & os.O_EXCL
        follows = not (is_exclusive or flags & os.O_NOFOLLOW)
        place = self.resolve(path, follows=follows and not (flags & os.O_CREAT and path.endswith("/")))
        if flags & os.O_CREAT and path.endswith("/"):
            raise os_error(errno.EISDIR)

        if flags & _O_TMPFILE:
            if flags & os.O_ACCMODE == os.O_RDONLY:
                raise os_error(errno.EINVAL)
            self._directory(place).require(stat.S_IWUSR | stat.S_IXUSR)
            node = self._create(None, stat.S_IFREG | mode)
        elif flags & os.O_CREAT and self._at(place) is None:
            node = self._create(place, stat.S_IFREG | mode)
        elif is_exclusive:
            raise os_error(errno.EEXIST)
        else:
            node = self._find(path, follows)
            self._open_existing(node, flags)

        if node.source is not None:  # so that all who open it have the same
            self.entries[node.source] = node
        process = self._caller.process
        handle = lowest_free((number for owner, number in self.handles if owner == process), 0)
        self.handles[process, handle] = node
        return Opened(handle, stat.S_IFMT(node.mode), node.source)

    def _open_existing(self, node: Node, flags: int) -> None:
        access = flags & os.O_ACCMODE
        if flags & os.O_DIRECTORY and not node.is_directory:
            raise os_error(errno.ENOTDIR)
        if flags & O_PATH:
            return
        if stat.S_ISLNK(node.mode):
            raise os_error(errno.ELOOP)
        if node.is_directory and (access != os.O_RDONLY or flags & (os.O_CREAT | os.O_TRUNC)):
            raise os_error(errno.EISDIR)

        if access != os.O_WRONLY:
            node.require(stat.S_IRUSR)
        if access != os.O_RDONLY or flags & os.O_TRUNC:
            node.require(stat.S_IWUSR)
        if flags & os.O_TRUNC:
            self._change(node, b"")

    def close(self, handle: int, is_last: bool = True, is_path: bool = False) -> None:
        """Any descriptor takes the process's locks on the file with it, and the last one that of the open file."""
        process = self._caller.process
        node = self._find(handle)
        if not is_path:
            node.locks = without(node.locks, Lock(process, OF_PROCESS, *WHOLE, False))
        if not is_last:
            return

        node.locks = without(node.locks, Lock(process, handle, *WHOLE, False))
        del self.handles[process, handle]
        if node.source and self.entries.get(node.source) is node and node not in self.handles.values():
            del self.entries[node.source]

    def exit(self) -> None:
        for process, handle in list(self.handles):
            if process == self._caller.process:
                self.close(handle)

    def read(self, handle: int, offset: int, size: int) -> Content:
        node = self._find(handle)
        if node.is_directory:
            raise os_error(errno.EISDIR)
        content = self._content(node)
        return content if isinstance(content, Unread) else content[offset : offset + size]

    def write(self, handle: int, offset: Offset | None, data: bytes, log: Unread | None, is_synced: bool) -> Offset:
        """Write at an offset, or with None at the end, and return the next. A ``log`` is forgotten when it grows."""
        node = self._find(handle)
        content = self._content(node)
        start = self._size(node) if offset is None else offset
        if isinstance(content, bytes) and isinstance(start, int) and not (log and start == len(content) > 0):
            _require_small(start)
            self._change(node, content[:start].ljust(start, b"\0") + data + content[start + len(data) :], is_synced)
            return start + len(data)

        unread = next(one for one in (content, start, log) if isinstance(one, Unread))
        self._change(node, unread, is_synced=True)
        return unread

    def truncate(self, path: str | int, size: int) -> Unread | None:
        """Return the log whose content is needed, if it is one."""
        node = self._find(path)
        if node.is_directory:
            raise os_error(errno.EISDIR)
        if isinstance(path, str):
            node.require(stat.S_IWUSR)
        content = self._content(node) if size else b""
        if isinstance(content, Unread):
            return content

        _require_small(size)
        self._change(node, content[:size].ljust(size, b"\0"))
        return None

    def _change(self, node: Node, content: Content, is_synced: bool = False) -> None:
        if stat.S_ISCHR(node.mode) or (content == self._content(node) and self._caller.now is None):
            return
        self._own(node)
        self._stamp(node)

        if is_synced or self._is_shared:
            node.older = ()
        elif content != node.content:
            synced = node.older[0] if node.older else node.content
            is_truncated = isinstance(node.content, Unread) or len(content) < len(node.content)
            node.older = (synced, content) if is_truncated else (synced, *node.older[1:])
        node.content = content

    def sync(self, handle: int | None) -> None:
        for node in self.written_files().values() if handle is None else [self._find(handle)]:
            if node.older:
                self._before_change()
                node.older = ()

    # Locks. A request is a ``Lock`` without its process

    def blockers(self, handle: int, request: tuple[Any, ...]) -> set[int]:
        """Return the processes whose locks are in the way."""
        wanted = Lock(self._caller.process, *request)
        node = self.handles.get((wanted.process, handle))
        return {lock.process for lock in (node.locks if node else ()) if lock.excludes(wanted)}

    def lock(self, handle: int, request: tuple[Any, ...]) -> bool:
        """Take a lock if nothing is in the way, and return whether that was so."""
        wanted = Lock(self._caller.process, *request)
        node = self._find(handle)
        if wanted.handle != OF_PROCESS and wanted not in node.locks:
            self.unlock(handle, request)  # flock gives up the old lock first, even if it does not get the new one
        if self.blockers(handle, request):
            return False
        node.locks = with_lock(node.locks, wanted)
        return True

    def unlock(self, handle: int, request: tuple[Any, ...]) -> None:
        node = self._find(handle)
        node.locks = without(node.locks, Lock(self._caller.process, *request))


@lru_cache(maxsize=4096)
def _path_in(directory: str, name: str) -> str:
    if len(os.fsencode(name)) > _MAX_NAME:
        raise os_error(errno.ENAMETOOLONG)
    return posixpath.normpath(posixpath.join(directory, name))


def _last_name(path: str) -> str:
    return posixpath.basename(path.rstrip("/"))


def _require_small(size: int) -> None:
    if size > _MAX_SIZE:
        raise Unsupported(f"makes a file of {size} bytes", "let it use a smaller one")

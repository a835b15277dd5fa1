"""The file in which a served actor keeps its disk. It belongs to one node of one cluster.

The file holds only the actor's data. Beside it, ``FILE.owner`` describes that node, and is locked while the node runs.
"""

import fcntl
import json
import os
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, TextIO

from conclave.base.errors import UsageError
from conclave.base.replace_file import write_and_rename
from conclave.systems.actors.wire import Codec, Malformed, Unencodable

_OWNER = "The disk beside this file belongs to "
_ANOTHER_DISK = "give this node its own file with --disk"


class DiskFile:
    """A locked disk. ``saved`` is the content of its file, or None before the first start."""

    def __init__(self, path: Path, owner: str, owner_file: TextIO) -> None:
        self._path = path
        self._owner = f"{_OWNER}{owner}\n"
        self._owner_file = owner_file
        self._earlier_owner = owner_file.read()
        self.saved = path.read_bytes() if path.exists() else None

        if not self._earlier_owner.startswith(_OWNER) and self._earlier_owner:
            raise UsageError(f"{owner_file.name} is not from Conclave, which needs that name: {_ANOTHER_DISK}")
        if self.saved is not None and self._earlier_owner not in ("", self._owner):
            other = self._earlier_owner.removeprefix(_OWNER).strip()
            remedy = f"{_ANOTHER_DISK}, or remove {owner_file.name} if it is the same node with new settings"
            raise UsageError(f"the disk {path} belongs to {other}, not to {owner}: {remedy}")

    def load(self, codec: Codec) -> dict[Any, Any]:
        if self.saved is None:
            return {}
        try:
            disk = codec.decode(self.saved)
        except Malformed as error:
            raise UsageError(f"the disk {self._path} cannot be read: {error}") from None
        if not isinstance(disk, dict) or not (self._earlier_owner or _has_layout_of_disk(self.saved)):
            raise UsageError(f"{self._path} is not the disk of an actor: {_ANOTHER_DISK}")
        return disk

    def claim(self) -> None:
        """Record the owner, once it is certain that the node starts."""
        if self._earlier_owner != self._owner:
            self._owner_file.truncate(0)
            self._owner_file.write(self._owner)
            self._owner_file.flush()
            os.fsync(self._owner_file.fileno())

    def save(self, codec: Codec, disk: dict[Any, Any]) -> None:
        """Store the disk durably. A crash leaves either the old file or the new one."""
        try:
            data = codec.encode(disk)
        except Unencodable as error:
            raise UsageError(f"the disk cannot store {error}: keep plain data there") from None
        if data != self.saved:
            write_and_rename(self._path.resolve(), data, is_durable=True)
            self.saved = data


@contextmanager
def locked_disk(path: Path, owner: str) -> Iterator[DiskFile]:
    """Hold the disk for the node that ``owner`` describes. Raise ``UsageError`` if it is another node's."""
    real = os.path.realpath(path) if path.is_symlink() else path
    with ExitStack() as stack:
        try:
            owner_file = stack.enter_context(open(f"{real}.owner", "a+", encoding="utf-8", errors="replace"))
            fcntl.flock(owner_file, fcntl.LOCK_EX | fcntl.LOCK_NB)  # the system releases it when the process dies
            if not os.fstat(owner_file.fileno()).st_nlink:  # the node that held the lock has just removed the file
                raise BlockingIOError
            stack.callback(_remove_if_empty, Path(owner_file.name))
            owner_file.seek(0)
            disk = DiskFile(path, owner, owner_file)
        except BlockingIOError:
            raise UsageError(f"the disk {path} is in use by a running node: stop that, or {_ANOTHER_DISK}") from None
        except OSError as error:
            remedy = "name a file in a folder that exists, and that you can write to"
            raise UsageError(f"{path} cannot be the disk of an actor: {error.strerror}; {remedy}") from None
        yield disk


def _remove_if_empty(path: Path) -> None:
    with suppress(OSError):
        if not path.stat().st_size:
            path.unlink()


def _has_layout_of_disk(data: bytes) -> bool:
    """Earlier releases recorded no owner. Their disks differ from a user's JSON only in having no spaces."""
    return json.dumps(json.loads(data), separators=(",", ":")).encode() == data.strip()

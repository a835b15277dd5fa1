"""Writes files whole or not at all. ``outputs.py`` decides whether a file may be replaced."""

import contextlib
import errno
import os
import stat
import sys
from pathlib import Path


def replace_file(path: Path, content: str | bytes) -> None:
    """Replace the contents of a file atomically, or append to them if the file is shared."""
    data = content.encode() if isinstance(content, str) else content
    if (descriptor := _own_stream(path)) is not None:
        sys.stdout.flush()
        sys.stderr.flush()
        with contextlib.suppress(BrokenPipeError), open(descriptor, "wb", closefd=False) as stream:
            stream.write(data)
    elif _is_step_summary(path):
        with path.open("ab") as file:
            file.write(b"\n\n" + data if file.tell() else data)  # a Markdown block must follow an empty line
    elif path.exists() and not os.access(path, os.W_OK):  # a renaming needs only the permission of the folder
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
    elif is_shared(path):
        path.write_bytes(data)
    else:
        write_and_rename(Path(os.path.realpath(path)), data)  # this preserves symbolic links


def is_shared(path: Path) -> bool:
    """Return whether this is a device, a pipe, an output stream of this process, or GitHub's step summary."""
    return (path.exists() and not path.is_file()) or _own_stream(path) is not None or _is_step_summary(path)


def write_and_rename(path: Path, data: bytes, *, is_private: bool = False, is_durable: bool = False) -> None:
    """Put a new file at ``path``, with the permissions of the old one, or else with those that the umask leaves.

    is_private: only the user gets access.
    is_durable: return only when the file would survive a loss of power.
    """
    original = path.stat() if path.exists() and not is_private else None
    mode = 0o600 if is_private or original else 0o666
    temporary = path.with_name(f".conclave-{os.urandom(8).hex()}")  # a renaming is atomic within one file system
    try:
        with open(temporary, "xb", opener=lambda name, flags: os.open(name, flags, mode)) as new:
            if original:
                _copy_permissions(original, new.fileno())
            new.write(data)
            if is_durable:
                new.flush()
                os.fsync(new.fileno())
        os.replace(temporary, path)
    except BaseException:
        temporary.unlink(missing_ok=True)  # it may already have been renamed
        raise

    if is_durable:
        folder = os.open(path.parent, os.O_RDONLY)
        try:
            os.fsync(folder)
        finally:
            os.close(folder)


def _own_stream(path: Path) -> int | None:
    """Return 1 or 2 if that stream of this process leads to ``path``."""
    for descriptor in (1, 2):
        with contextlib.suppress(OSError):
            if os.path.samestat(path.stat(), os.fstat(descriptor)):
                return descriptor
    return None


def _is_step_summary(path: Path) -> bool:
    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    return summary is not None and os.path.realpath(path) == os.path.realpath(summary)


def _copy_permissions(original: os.stat_result, descriptor: int) -> None:
    """The owner stays if possible: root may write another user's file, such as one mounted in a container."""
    for owner, group in ((-1, original.st_gid), (original.st_uid, -1)):
        with contextlib.suppress(OSError):
            os.fchown(descriptor, owner, group)
    mode = original.st_mode & 0o777
    if os.fstat(descriptor).st_gid != original.st_gid:  # the members of the new group were among the others
        mode &= ~stat.S_IRWXG | (mode & stat.S_IRWXO) << 3
    os.fchmod(descriptor, mode)

"""Atomic replacement of files."""

import contextlib
import errno
import os
import sys
import tempfile
from pathlib import Path

_MAX_SYMLINKS = 40
"""The operating system's limit for one path."""


def replace_file(path: Path, content: str | bytes) -> None:
    """Replace the contents of a file atomically.

    Shared outputs are appended to instead: devices, pipes, streams of this process such as ``/dev/stdout`` wherever
    they lead, and GitHub's step summary.
    """
    data = content.encode() if isinstance(content, str) else content
    descriptor = _descriptor_of(path)
    if descriptor is not None:
        sys.stdout.flush()
        sys.stderr.flush()
        with contextlib.suppress(BrokenPipeError), open(descriptor, "wb", closefd=False) as stream:
            stream.write(data)
        return

    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    if summary and path.resolve() == Path(summary).resolve():
        with path.open("ab") as file:
            file.write(b"\n\n" + data if file.tell() else data)  # a Markdown block must follow an empty line
        return

    # A renaming would replace a read-only file, since it needs only the permission of the folder.
    if path.exists() and not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
    if path.exists() and not path.is_file():
        path.write_bytes(data)
        return
    write_and_rename(path.resolve(), data)  # resolving preserves symbolic links


def write_and_rename(path: Path, data: bytes) -> None:
    """Put a new file at ``path``. A symbolic link there is replaced, not followed."""
    # A renaming is atomic only within one file system, so the temporary file is in the same folder.
    handle, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(handle, "wb") as new:
            new.write(data)
        if path.exists():
            _copy_owner(path.stat(), temporary)
            os.chmod(temporary, path.stat().st_mode & 0o777)
        else:
            os.chmod(temporary, 0o644)
        os.replace(temporary, path)
    except BaseException:
        Path(temporary).unlink(missing_ok=True)  # it may already have been renamed
        raise


def _descriptor_of(path: Path) -> int | None:
    """Return the file descriptor that ``path`` names, or 1 or 2 if that stream is redirected to it."""
    fd_directories = {Path("/dev/fd").resolve(), Path("/proc/self/fd").resolve()}
    link = path
    for _ in range(_MAX_SYMLINKS):
        if link.name.isdecimal() and link.parent.resolve() in fd_directories:
            return int(link.name)
        if not link.is_symlink():
            break
        link = link.parent / link.readlink()

    for descriptor in (1, 2):
        with contextlib.suppress(OSError):
            if os.path.samestat(path.stat(), os.fstat(descriptor)):
                return descriptor
    return None


def _copy_owner(original: os.stat_result, path: str) -> None:
    """Preserve the owner if permitted: root may write another user's file, such as one mounted in a container."""
    with contextlib.suppress(OSError):
        os.chown(path, original.st_uid, original.st_gid)

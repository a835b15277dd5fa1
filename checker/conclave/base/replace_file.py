"""Files are written whole or not at all, whatever happens meanwhile."""

from __future__ import annotations

import contextlib
import errno
import os
import sys
import tempfile
from pathlib import Path

_MOST_LINKS = 40
"""Symbolic links that the system follows in one path."""


def replace_file(path: Path, content: str | bytes) -> None:
    """Give a file new contents, all or nothing.

    What others write to as well is added to, and never replaced: a device, a pipe, a stream of this process such as
    ``/dev/stdout`` wherever it leads, and the summary of a step on GitHub.
    """
    data = content.encode() if isinstance(content, str) else content
    descriptor = _stream_of(path)
    if descriptor is not None:
        sys.stdout.flush()
        sys.stderr.flush()
        with contextlib.suppress(BrokenPipeError), open(descriptor, "wb", closefd=False) as stream:
            stream.write(data)
        return
    summary = os.environ.get("GITHUB_STEP_SUMMARY")
    if summary and path.resolve() == Path(summary).resolve():
        with path.open("ab") as file:
            file.write(b"\n\n" + data if file.tell() else data)  # Markdown begins a block after an empty line
        return
    if path.exists() and not os.access(path, os.W_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(path))
    if path.exists() and not path.is_file():
        path.write_bytes(data)
        return
    path = path.resolve()  # a link stays one
    handle, temporary = tempfile.mkstemp(dir=path.parent, prefix=f".{path.name}.")
    try:
        with os.fdopen(handle, "wb") as new:
            new.write(data)
        if path.exists():
            _keep_owner(path.stat(), temporary)
            os.chmod(temporary, path.stat().st_mode & 0o777)
        else:
            os.chmod(temporary, 0o644)
        os.replace(temporary, path)
    except BaseException:
        Path(temporary).unlink(missing_ok=True)  # it may be in its place already
        raise


def _stream_of(path: Path) -> int | None:
    """The descriptor of this process that a path names, or of its output if that goes to this file."""
    own = {Path("/dev/fd").resolve(), Path("/proc/self/fd").resolve()}
    link = path
    for _ in range(_MOST_LINKS):
        if link.name.isdecimal() and link.parent.resolve() in own:
            return int(link.name)
        if not link.is_symlink():
            break
        link = link.parent / link.readlink()
    for descriptor in (1, 2):
        with contextlib.suppress(OSError):
            if os.path.samestat(path.stat(), os.fstat(descriptor)):
                return descriptor
    return None


def _keep_owner(before: os.stat_result, path: str) -> None:
    """As far as that is allowed: root may write a file of somebody else, such as one that a container has mounted."""
    with contextlib.suppress(OSError):
        os.chown(path, before.st_uid, before.st_gid)

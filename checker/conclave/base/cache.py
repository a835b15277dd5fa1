"""Conclave's cache directory. Entries are written atomically and verified by a checksum."""

import contextlib
import hashlib
import os
import re
import stat
from pathlib import Path

_DIGEST_BYTES = hashlib.sha256().digest_size


def cache_directory() -> Path:
    """Return ``CONCLAVE_CACHE_DIR``, or else a directory in the user's cache."""
    configured = os.environ.get("CONCLAVE_CACHE_DIR")
    if configured:
        return Path(configured)
    base = os.environ.get("XDG_CACHE_HOME")
    with contextlib.suppress(RuntimeError):  # a user without a home
        return (Path(base) if base else Path.home() / ".cache") / "conclave"
    return Path(os.devnull, "conclave")  # nothing can be stored there


def last_run_path(model: str = "") -> Path:
    """Return the file for the last counterexample in the working directory: that of a model, or else of any."""
    name = os.fsencode(Path.cwd()) + (b"\0" + os.fsencode(model) if model else b"")
    return cache_directory() / "last-runs" / hashlib.sha256(name).hexdigest()[:32]


def read_cached(path: Path) -> bytes | None:
    """Return the cached content, or None unless it is intact and owned by this user."""
    if has_link(path):
        return None
    try:
        with path.open("rb") as file:
            if os.fstat(file.fileno()).st_uid != os.getuid():  # the cache holds code
                return None
            content = file.read()
    except OSError:
        return None

    digest = content[:_DIGEST_BYTES]
    payload = content[_DIGEST_BYTES:]
    if not payload or hashlib.sha256(payload).digest() != digest:
        return None
    return payload


def write_cached(path: Path, content: bytes) -> bool:
    """Cache ``content`` atomically, and return whether that succeeded."""
    from conclave.base.replace_file import write_and_rename

    if has_link(path):
        return False
    try:
        for folder in reversed(path.relative_to(cache_directory()).parents):
            (cache_directory() / folder).mkdir(mode=0o700, parents=True, exist_ok=True)
        write_and_rename(path, hashlib.sha256(content).digest() + content, is_private=True)
    except OSError:
        return False
    return True


def has_link(path: Path) -> bool:
    """Return whether a link within the cache is on the way to ``path``. The cache's own directory may be a link."""
    root = cache_directory()
    relative = path.relative_to(root)
    return any(os.path.islink(root / part) for part in (relative, *relative.parents[:-1]))


def evict(directory: Path, names: re.Pattern[str], max_bytes: int) -> None:
    """Delete the oldest entries in a folder of the cache, until at most ``max_bytes`` are left.

    An entry is a plain file of this user with one of the ``names``, and with the checksum that ``write_cached`` adds.
    """
    with contextlib.suppress(OSError):
        named = [(path.lstat(), path) for path in directory.iterdir() if names.fullmatch(path.name)]
        files = [(status, path) for status, path in named if stat.S_ISREG(status.st_mode)]
        size = 0
        for status, path in sorted(files, key=lambda file: -file[0].st_mtime):
            size += status.st_size
            if size > max_bytes and read_cached(path) is not None:
                path.unlink(missing_ok=True)

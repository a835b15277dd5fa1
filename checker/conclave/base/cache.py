"""Conclave's cache directory. Entries are written atomically and verified by a checksum."""

import contextlib
import hashlib
import os
import re
import stat
import tempfile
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
    return _fallback_directory()


def _fallback_directory() -> Path:
    return Path(tempfile.gettempdir()) / f"conclave-{os.getuid()}"


def cache_locations(path: Path) -> list[Path]:
    """Return a path in the cache, followed by its fallback for when the cache is not writable.

    A place is left out if a link or another user's folder is on the way to it.
    """
    roots = [cache_directory()]
    with contextlib.suppress(OSError):  # there is no directory for temporary files
        roots.append(_fallback_directory())

    relative = path.relative_to(roots[0])
    safe = []
    for root in dict.fromkeys(roots):
        # The user chooses the usual directory, which may be a link. Anybody can prepare the fallback.
        is_fallback = root in roots[1:]
        has_link = any(os.path.islink(root / part) for part in (relative, *relative.parents[:-1]))
        if not has_link and not (is_fallback and _is_foreign(root)):
            safe.append(root / relative)
    return safe


def _is_foreign(directory: Path) -> bool:
    """Return whether something is there that is not a folder of this user, or to which everybody can write."""
    try:
        status = directory.lstat()
    except OSError:
        return False
    return not stat.S_ISDIR(status.st_mode) or status.st_uid != os.getuid() or bool(status.st_mode & stat.S_IWOTH)


def read_cached(path: Path) -> bytes | None:
    """Return the cached content, or None unless it is intact and owned by this user."""
    return next((content for content in map(_read, cache_locations(path)) if content is not None), None)


def write_cached(path: Path, content: bytes) -> bool:
    """Cache ``content`` atomically, and return whether that succeeded."""
    return any(_write(path, location, content) for location in cache_locations(path))


def evict(directory: Path, names: re.Pattern[str], max_bytes: int) -> None:
    """Delete the oldest entries in a folder of the cache, until at most ``max_bytes`` are left.

    An entry is a plain file of this user with one of the ``names``, and with the checksum that ``write_cached`` adds.
    """
    for location in cache_locations(directory):
        with contextlib.suppress(OSError):
            named = [(path.lstat(), path) for path in location.iterdir() if names.fullmatch(path.name)]
            files = [(status, path) for status, path in named if stat.S_ISREG(status.st_mode)]
            size = 0
            for status, path in sorted(files, key=lambda file: -file[0].st_mtime):
                size += status.st_size
                if size > max_bytes and _read(path) is not None:
                    path.unlink(missing_ok=True)


def _read(path: Path) -> bytes | None:
    try:
        with path.open("rb") as file:
            # The cache holds code, and the fallback is in a folder to which everybody can write.
            if os.fstat(file.fileno()).st_uid != os.getuid():
                return None
            content = file.read()
    except OSError:
        return None

    digest = content[:_DIGEST_BYTES]
    payload = content[_DIGEST_BYTES:]
    if not payload or hashlib.sha256(payload).digest() != digest:
        return None
    return payload


def _write(path: Path, location: Path, content: bytes) -> bool:
    depth = len(path.relative_to(cache_directory()).parts)
    from conclave.base.replace_file import write_and_rename

    try:
        for folder in reversed(location.parents[:depth]):
            folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        if location not in cache_locations(path):  # another user has made the folder meanwhile
            return False
        write_and_rename(location, hashlib.sha256(content).digest() + content, is_private=True)
    except OSError:
        return False
    return True

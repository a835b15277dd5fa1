"""Conclave's cache directory. Entries are written atomically and verified by a checksum."""

import contextlib
import hashlib
import os
import tempfile
from pathlib import Path

from conclave.base.replace_file import replace_file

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
    """Return a path in the cache, followed by its fallback for when the cache is not writable."""
    try:
        return list(dict.fromkeys([path, _fallback_directory() / path.relative_to(cache_directory())]))
    except OSError:  # there is no directory for temporary files
        return [path]


def read_cached(path: Path) -> bytes | None:
    """Return the cached content, or None unless it is intact and owned by this user."""
    return next((content for content in map(_read, cache_locations(path)) if content is not None), None)


def write_cached(path: Path, content: bytes) -> bool:
    """Cache ``content`` atomically, and return whether that succeeded."""
    return any(_write(location, content) for location in cache_locations(path))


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


def _write(path: Path, content: bytes) -> bool:
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        replace_file(path, hashlib.sha256(content).digest() + content)
    except OSError:
        return False
    return True

"""What a volume has before any process writes: the usual directories, and real files, which are only ever read."""

import os
import posixpath
import stat
import sys
from collections.abc import Iterable, Mapping
from functools import cache
from pathlib import Path
from zoneinfo import TZPATH

from conclave.language.diagnostics.source_positions import LIBRARY_DIRS
from conclave.systems.actors.secret_files import note_secrets

_TARGETS = [path for path in sys.path if os.path.isabs(path) and any(Path(path).glob("*.dist-info"))]
"""Packages may be installed anywhere, as by ``pip install --target``."""
INSTALLED = (*LIBRARY_DIRS, *_TARGETS, *filter(os.path.isdir, dict.fromkeys([*TZPATH, "/usr/share/zoneinfo"])))
"""The real directories that every process sees: the libraries and the time zones."""
NULL = "/dev/null"
USUAL = ("/dev", "/run/lock", "/tmp", "/var/lib", "/var/lock", "/var/log", "/var/run", "/var/tmp")
_DIRECTORY = stat.S_IFDIR | 0o755


def is_below(path: str, directory: str) -> bool:
    """Return whether a normalized path is a directory, or lies in it."""
    return path == directory or path.startswith(directory.rstrip("/") + "/")


def _real_mode(path: str) -> int | None:
    if os.path.isdir(path):
        return _DIRECTORY
    return stat.S_IFREG | 0o644 if os.path.isfile(path) and os.access(path, os.R_OK) else None


def _real_names(directory: str) -> list[str]:
    return os.listdir(directory) if os.access(directory, os.R_OK) and os.path.isdir(directory) else []


# A search for plugins looks at each installed package, at each start of a process.
_installed_mode = cache(_real_mode)
_installed_names = cache(_real_names)


class RealFiles:
    """Shows what is below ``roots``. ``empty`` directories exist, like the parents of all, whatever is on the disk."""

    def __init__(self, roots: Iterable[str], empty: Iterable[str], given: Mapping[str, bytes] | None = None) -> None:
        self._given = given or {}
        """Files that exist with this content, whatever is on the disk."""
        self._roots = tuple(root.rstrip("/") + "/" for root in roots)
        self._directories = {"/"}
        for path in (*map(posixpath.normpath, self._roots), *empty, *map(posixpath.dirname, self._given)):
            while path not in self._directories:
                self._directories.add(path)
                path = posixpath.dirname(path)

    def mode_of(self, path: str) -> int | None:
        """Return the type and the permissions of a path; None if there is neither a file nor a directory."""
        if path in self._directories:
            return _DIRECTORY
        if path == NULL:
            return stat.S_IFCHR | 0o666
        if path in self._given:
            return stat.S_IFREG | 0o644
        if not path.startswith(self._roots):
            return None
        return _installed_mode(path) if path.startswith(LIBRARY_DIRS) else _real_mode(path)

    def names_in(self, directory: str) -> set[str]:
        known = (path for path in (*self._directories, *self._given, NULL) if path != "/")
        names = {posixpath.basename(path) for path in known if posixpath.dirname(path) == directory}
        if f"{directory}/".startswith(self._roots):
            names.update(_installed_names(directory) if directory.startswith(LIBRARY_DIRS) else _real_names(directory))
        return names

    def size_of(self, path: str) -> int:
        return len(self._given[path]) if path in self._given else os.path.getsize(path)

    def read(self, path: str) -> bytes:
        if path in self._given:
            return self._given[path]
        with open(path, "rb") as file:
            content = file.read()
        if not path.startswith(INSTALLED):
            note_secrets(path, content)
        return content

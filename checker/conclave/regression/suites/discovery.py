"""Finds the suites of a project: those that a pattern such as ``**/*.toml`` matches, among any other TOML files."""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase
from functools import reduce
from operator import getitem
from pathlib import Path, PurePosixPath

from conclave.base.errors import UsageError
from conclave.base.is_file import is_file
from conclave.regression.suites.suite import is_suite
from conclave.regression.suites.toml_values import read_toml

ALL_SUITES = "**/*.toml"

_ANY_FOLDERS = "**"
_GENERATED = ("__pycache__", "build", "dist", "node_modules", "site-packages")
_ENVIRONMENT_MARKS = ("pyvenv.cfg", "conda-meta")


def is_pattern(entry: str) -> bool:
    return any(sign in entry for sign in "*?[")


def suites_matching(folder: Path, pattern: str, with_projects: bool = False) -> list[Path]:
    """Return the suites among the ``matches``."""
    return [file for file in matches(folder, pattern, with_projects) if is_file(file) and is_suite(file)]


def matches(folder: Path, pattern: str, with_projects: bool = False) -> list[Path]:
    """Return the paths in order. No wildcard stands for a hidden or generated folder, or a checkout of Conclave.

    ``with_projects``: whether one stands for a project that lists its own suites.
    """
    return sorted(set(_matches(folder, PurePosixPath(pattern).parts, with_projects)))


def _matches(place: Path, parts: Sequence[str], with_projects: bool) -> Iterator[Path]:
    if not parts:
        yield place
        return

    first, *rest = parts
    if first == _ANY_FOLDERS:
        yield from _matches(place, rest, with_projects)
        for entry in _entries(place):
            if _is_own_folder(entry, with_projects):
                yield from _matches(place / entry.name, parts, with_projects)
    elif not is_pattern(first):
        yield from _matches(place / first, rest, with_projects)
    else:
        for entry in _entries(place):
            name = re.sub(r"(?i)\.toml$", ".toml", entry.name)
            if fnmatchcase(name, first) and (not rest or _is_own_folder(entry, with_projects)):
                yield from _matches(place / entry.name, rest, with_projects)


def _entries(folder: Path) -> list[os.DirEntry[str]]:
    with suppress(OSError), os.scandir(folder) as entries:
        return list(entries)
    return []


def _is_own_folder(entry: os.DirEntry[str], with_projects: bool) -> bool:
    if not entry.is_dir(follow_symlinks=False) or entry.name.startswith(".") or entry.name in _GENERATED:
        return False
    if any(os.path.exists(os.path.join(entry.path, mark)) for mark in _ENVIRONMENT_MARKS):
        return False
    project = Path(entry.path, "pyproject.toml")
    return not is_conclave(project) and (with_projects or _setting(project, "tool", "conclave", "suites") is None)


def is_conclave(project: Path) -> bool:
    """Return whether a ``pyproject.toml`` is that of Conclave itself."""
    return _setting(project, "project", "name") == "conclave"


def _setting(file: Path, *keys: str) -> object:
    with suppress(UsageError, KeyError, TypeError):  # any key may have a value that is no table
        return reduce(getitem, keys, read_toml(file))
    return None

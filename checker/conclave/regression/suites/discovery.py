"""Finds the suites of a project: those that a pattern such as ``**/*.toml`` matches, among any other TOML files."""

import os
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase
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


def suites_matching(folder: Path, pattern: str) -> list[Path]:
    """Return the suites in order. No wildcard stands for a hidden or generated folder, or for another project."""
    return sorted(filter(is_own_suite, set(_matches(folder, PurePosixPath(pattern).parts))))


def is_own_suite(file: Path) -> bool:
    """Return whether a file that nobody has named is a suite. Other tools, too, have a ``model`` in a Python file."""
    with suppress(OSError):
        if not is_file(file) or not is_suite(file):
            return False
        text = file.read_bytes().replace(b"\0", b"").decode("ascii", "ignore")
        lines = [line for line in text.splitlines() if line.partition("#")[0].strip()]
        return len(lines) == 1 or re.search(r"(?im)^\s*(\[\[|[\[\s\"']*configurations?\b)", text) is not None
    return False


def _matches(place: Path, parts: Sequence[str]) -> Iterator[Path]:
    if not parts:
        yield place
        return

    first, *rest = parts
    if first == _ANY_FOLDERS:
        yield from _matches(place, rest)
        for entry in filter(_is_own_folder, _entries(place)):
            yield from _matches(place / entry.name, parts)
    elif not is_pattern(first):
        yield from _matches(place / first, rest)
    else:
        for entry in _entries(place):
            name = re.sub(r"(?i)\.toml$", ".toml", entry.name)
            if fnmatchcase(name, first) and (not rest or _is_own_folder(entry)):
                yield from _matches(place / entry.name, rest)


def _entries(folder: Path) -> list[os.DirEntry[str]]:
    with suppress(OSError), os.scandir(folder) as entries:
        return [entry for entry in entries if not entry.name.startswith(".")]
    return []


def _is_own_folder(entry: os.DirEntry[str]) -> bool:
    if not entry.is_dir(follow_symlinks=False) or entry.name in _GENERATED:
        return False
    is_environment = any(os.path.exists(os.path.join(entry.path, mark)) for mark in _ENVIRONMENT_MARKS)
    return not is_environment and not _is_other_project(Path(entry.path, "pyproject.toml"))


def _is_other_project(file: Path) -> bool:
    """Return whether a project lists its own suites, or is a checkout of Conclave."""
    with suppress(OSError, UsageError, AttributeError, TypeError):  # any key may have a value that is no table
        if b"conclave" in file.read_bytes():
            values = read_toml(file)
            is_conclave = values.get("project", {}).get("name") == "conclave"
            return is_conclave or "suites" in values.get("tool", {}).get("conclave", {})
    return False

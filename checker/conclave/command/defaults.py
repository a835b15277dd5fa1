"""Project-wide defaults for all commands, from ``pyproject.toml``::

    [tool.conclave]
    seconds = 60                    # as --seconds
    memory = "4G"                   # as --memory
    threads = 2                     # as --threads
    suites = ["specs/mine.toml"]    # for conclave check; paths and patterns are relative to this file
    skipped = ["drafts"]            # the suites of the project that it leaves out

The file is looked up in the working directory and its parents. The command line takes precedence.
"""

import argparse
from pathlib import Path
from typing import Any

from conclave.base.errors import UsageError

PROJECT_FILE = "pyproject.toml"

_KEYS: dict[str, tuple[tuple[type, ...], str]] = {
    "seconds": ((int, float), "a number, such as 60"),
    "memory": ((str,), 'a text, such as "4G"'),
    "threads": ((int,), "a whole number, such as 2"),
    "suites": ((list,), 'a list of suites, such as ["bully", "specs/mine.toml"]'),
    "skipped": ((list,), 'a list of files or folders, such as ["drafts", "specs/old-*.toml"]'),
}
_OF_SUITES = {"suites", "skipped"}
"""The keys that ``project_suites.py`` reads."""


def with_defaults(args: argparse.Namespace) -> argparse.Namespace:
    """Fill unset arguments from ``pyproject.toml``. Raise ``UsageError`` if its table is invalid."""
    _, table = find_defaults(Path.cwd())
    for key in table.keys() - _OF_SUITES:
        if getattr(args, key, "") is None:
            setattr(args, key, table[key])
    return args


def find_defaults(folder: Path) -> tuple[Path, dict[str, Any]]:
    """Return the file whose table applies in ``folder``, and that table. Without one, the path is ``Path()``."""
    for path in (place / PROJECT_FILE for place in (folder, *folder.parents)):
        # Most projects do not mention Conclave, and then no parser of TOML has to be imported.
        if path.is_file() and b"conclave" in path.read_bytes():
            from conclave.regression.suites.toml_values import read_toml

            table = read_toml(path).get("tool", {}).get("conclave")
            if table is not None:
                _validate(table, path)
                return path, table
    return Path(), {}


def _validate(table: Any, path: Path) -> None:
    if not isinstance(table, dict):
        raise UsageError(f"{path}: conclave is a table: [tool.conclave]")

    for key, value in table.items():
        if key not in _KEYS:
            raise UsageError(f"{path}: [tool.conclave] knows no {key}; it knows {', '.join(_KEYS)}")
        types, expected = _KEYS[key]
        has_type = isinstance(value, types) and not isinstance(value, bool)  # to Python, a bool is an int
        has_bad_entry = isinstance(value, list) and not all(isinstance(part, str) for part in value)
        if not has_type or has_bad_entry:
            raise UsageError(f"{path}: [tool.conclave] {key} = {value!r}; it is {expected}")

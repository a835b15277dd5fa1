"""Adds a suite to ``[tool.conclave]`` in ``pyproject.toml``, so that ``conclave check`` finds it without arguments.

A second ``pyproject.toml`` within a project would hide the first from other tools, so the project's own file is
extended. An edit counts only if the file reads back with the same values, apart from the new entry.
"""

import os
import tomllib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

import tomlkit

from conclave.base.errors import UsageError
from conclave.base.replace_file import replace_file
from conclave.command.defaults import PROJECT_FILE, find_defaults
from conclave.regression.suites.discovery import ALL_SUITES, is_conclave, is_pattern, suites_matching
from conclave.regression.suites.toml_values import read_toml

_BYTE_ORDER_MARK = "\ufeff"


def project_file(folder: Path) -> Path:
    """Return the file that is to list the suites of ``folder``. It may not exist yet."""
    files = list(_files_of_project(folder))
    with_defaults, _ = find_defaults(folder)
    if with_defaults in files:
        return with_defaults
    return files[0] if files else folder / PROJECT_FILE


def _files_of_project(folder: Path) -> Iterator[Path]:
    """Look upwards within the repository. Neither the home folder nor Conclave's checkout owns what lies below it."""
    home = Path(os.path.expanduser("~")).resolve()
    for place in (folder, *folder.parents):
        path = place / PROJECT_FILE
        if place != folder and (place == home or is_conclave(path)):
            return
        if path.is_file():
            yield path
        if (place / ".git").exists():
            return


def add_suite(path: Path, suite: Path) -> None:
    """List a suite in the project file ``path``. Raise ``UsageError``, and change nothing, if that is impossible.

    A new list gets a pattern, so that later suites need no entry.
    """
    entry = suite.relative_to(path.parent).as_posix()
    source, table = find_defaults(path.parent)
    values = read_toml(path) if path.exists() else {}
    if source != path:  # the new table hides the one above, so it takes over the limits
        table = {key: value for key, value in table.items() if key not in ("suites", "skipped")}
    listed = table.get("suites", [])
    if any(_covers(path, name, suite) for name in listed):
        return
    if not listed and _covers(path, ALL_SUITES, suite):
        entry = ALL_SUITES

    try:
        original = path.read_bytes().decode() if path.exists() else ""
        text = _with_table(original, values, {**table, "suites": [*listed, entry]})
        if text is None:
            raise UsageError(f"{path} has a layout that Conclave cannot extend")
        replace_file(path, text)
    except OSError as problem:
        raise UsageError(f"{path} cannot be written: {problem.strerror}") from None


def _covers(project: Path, entry: str, suite: Path) -> bool:
    return project.parent / entry == suite or (is_pattern(entry) and suite in suites_matching(project.parent, entry))


def _with_table(original: str, values: dict[str, Any], table: dict[str, Any]) -> str | None:
    """Return the text with ``table`` as ``[tool.conclave]``, or None. ``values`` are those of the text."""
    mark = _BYTE_ORDER_MARK if original.startswith(_BYTE_ORDER_MARK) else ""
    line_end = "\r\n" if "\r\n" in original else "\n"
    text = original.removeprefix(mark).replace("\r\n", "\n")

    with suppress(Exception):  # tomlkit also fails with errors of Python, such as KeyError
        tools = values.get("tool", {})
        if "conclave" in tools:
            document: Any = tomlkit.parse(text)
            document["tool"]["conclave"].setdefault("suites", [])
            document["tool"]["conclave"]["suites"].append(table["suites"][-1])
            text = tomlkit.dumps(document)
        else:
            above = [text.removesuffix("\n"), ""] if text else []
            text = "\n".join([*above, "[tool.conclave]", tomlkit.dumps(table)])
        if tomllib.loads(text) == {**values, "tool": {**tools, "conclave": table}}:
            return mark + text.replace("\n", line_end)
    return None

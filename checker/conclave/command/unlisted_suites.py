"""The suites of a project that ``conclave check`` without arguments does not run."""

import os
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path

from conclave.base.errors import UsageError
from conclave.command.defaults import PROJECT_FILE, find_defaults, listed_suites
from conclave.regression.suites.discovery import ALL_SUITES, suites_matching
from conclave.regression.suites.suite import select_suites, suite_files
from conclave.semantics.traces.trace_text import join_with_and, printable

REMEDY = f"conclave check runs only the suites in [tool.conclave] of {PROJECT_FILE}"


def suites_beside(checked: Sequence[Path]) -> list[str]:
    """Return the other suites of the project, and those in the folders of the ``checked`` ones."""
    project, _ = find_defaults(Path.cwd())
    found = suites_matching(project.parent, ALL_SUITES) if project.name else suites_matching(Path(), "*.toml")
    for folder in dict.fromkeys(file.parent for file in _without(checked, suite_files())):
        found += suites_matching(folder, "*.toml")
    return [os.path.relpath(file) for file in _without(found, [*checked, *suite_files()])]


def unlisted_among(files: Sequence[Path]) -> list[str]:
    """Return the files that the project's list leaves out. Without a list, there are none."""
    project, table = find_defaults(Path.cwd())
    if not table.get("suites"):
        return []
    listed = []
    for entry in table["suites"]:
        with suppress(UsageError):  # a wrong entry must not keep a named suite from being recorded
            listed += select_suites(listed_suites(project, entry))
    return [os.path.relpath(file) for file in _without(files, [*listed, *suite_files()])]


def describe_unlisted(names: Sequence[str], is_checked: bool) -> str:
    if not names:
        return ""
    label = "not listed" if is_checked else "not run"
    return f"{label}: {printable(join_with_and(names))} ({REMEDY})"


def _without(files: Iterable[Path], others: Iterable[Path]) -> list[Path]:
    """Return each file once, however its path is spelled."""
    known = {file.resolve() for file in others}
    return [file for target, file in {file.resolve(): file for file in files}.items() if target not in known]

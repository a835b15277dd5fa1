"""Annotations of a failing suite, in the form that GitHub's workflows read: each points at a line of the model."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from pathlib import Path

from conclave.base.errors import Position
from conclave.language.source_places import place_of_class
from conclave.reports.output import Output
from conclave.reports.suite_rows import SuiteRow, position_of, warnings_in
from conclave.runs.words import printable

_WORKSPACE = "GITHUB_WORKSPACE"
_MOST = 10
"""GitHub shows so many errors of a step, and drops all others."""


def annotation_lines(rows: Sequence[SuiteRow]) -> list[str]:
    """A line ``::error file=…,line=…,title=…::…`` for each difference, and a ``::warning`` for each warning.

    If there are too many, each configuration has its first one before any has a second.
    """
    by_row = [list(_of_row(row)) for row in rows]
    found = [one for of_row in by_row for one in of_row]
    if len(found) > _MOST:
        found = [one for turn in zip_longest(*by_row) for one in turn if one is not None]
        found[_MOST - 1 :] = [_error(None, "more", f"{len(found) - _MOST + 1} further differences")]
    return [*found, *(_error(one.position, one.kind, one.words, "warning") for one in warnings_in(rows))]


def _of_row(row: SuiteRow) -> Iterator[str]:
    if row.mistake:
        yield _error(_shown(row.mistake_at, row), row.title, row.mistake)
    if row.run is None:
        return
    for verdict in row.verdicts:
        for words in row.differences_of(verdict.property):
            reason = f". {verdict.reason}" if verdict.reason else ""
            title = f"{row.title}: {verdict.property}"
            yield _error(_shown(position_of(verdict, row.run), row), title, f"{words}{reason} ({row.run.title})")
    for words in row.other_differences():
        yield _error(_shown(place_of_class(type(row.run.model)), row), row.title, f"{words} ({row.run.title})")


def _shown(position: Position | None, row: SuiteRow) -> Position | None:
    """A place that GitHub can show: the configuration's, if the model has none or is not in the workspace."""
    is_outside = position is None or (bool(os.environ.get(_WORKSPACE)) and not _in_workspace(position))
    return (row.position or position) if is_outside else position


def _in_workspace(position: Position) -> str:
    """The name of a file from the workspace of a workflow; empty if there is none, or the file is not in it."""
    file, workspace = Path(position.file).resolve(), os.environ.get(_WORKSPACE)
    top = Path(workspace).resolve() if workspace else None
    return file.relative_to(top).as_posix() if top is not None and file.is_relative_to(top) else ""


def _error(position: Position | None, title: str, words: str, level: str = "error") -> str:
    parts = [f"title={_escaped(printable(title), True)}"]
    if position is not None:
        parts = [
            f"file={_escaped(_in_workspace(position) or position.short_file, True)}",
            f"line={position.line}",
            *parts,
        ]
    return f"::{level} {','.join(parts)}::{_escaped(printable(words))}"


def _escaped(text: str, in_property: bool = False) -> str:
    """The text with what would end it spelled as GitHub expects."""
    text = text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")
    return text.replace(":", "%3A").replace(",", "%2C") if in_property else text


OUTPUT = Output(
    "annotations",
    "print annotations that point at the lines of the rules",
    of_suites=lambda rows: "\n".join(annotation_lines(rows)),
)

"""Annotations of a failing suite, in the form that GitHub's workflows read: each points at a line of the model."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import zip_longest

from conclave.base.errors import Position
from conclave.language.source_places import place_of_class
from conclave.reports.output import Output
from conclave.reports.suite_rows import SuiteRow, position_of, warnings_in
from conclave.runs.words import printable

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
        yield _error(None, row.title, row.mistake)
    if row.run is None:
        return
    for verdict in row.verdicts:
        for words in row.differences_of(verdict.property):
            reason = f". {verdict.reason}" if verdict.reason else ""
            title = f"{row.title}: {verdict.property}"
            yield _error(position_of(verdict, row.run), title, f"{words}{reason} ({row.run.title})")
    for words in row.other_differences():
        yield _error(place_of_class(type(row.run.model)), row.title, f"{words} ({row.run.title})")


def _error(position: Position | None, title: str, words: str, level: str = "error") -> str:
    parts = [f"title={_escaped(printable(title), True)}"]
    if position is not None:
        parts = [f"file={_escaped(position.short_file, True)}", f"line={position.line}", *parts]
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

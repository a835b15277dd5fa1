"""GitHub Actions annotations for a failing suite, each pointing to a line of the model."""

import os
from collections.abc import Iterator, Sequence
from itertools import zip_longest
from pathlib import Path

from conclave.base.errors import Position
from conclave.base.numerals import plural
from conclave.command.reports.output import OutputFormat, SuiteRow, blame_position, suite_warnings
from conclave.language.diagnostics.source_positions import class_position
from conclave.semantics.traces.trace_text import printable

_WORKSPACE = "GITHUB_WORKSPACE"
_MAX_ERRORS = 10
"""GitHub drops further errors of a workflow step."""


def annotation_lines(rows: Sequence[SuiteRow]) -> list[str]:
    """Return an ``::error`` command for each difference and a ``::warning`` command for each warning.

    If there are too many errors, they are taken from the configurations round-robin.
    """
    by_row = [list(_row_errors(row)) for row in rows]
    errors = [error for batch in by_row for error in batch]
    if len(errors) > _MAX_ERRORS:
        errors = [error for batch in zip_longest(*by_row) for error in batch if error is not None]
        shown = errors[: _MAX_ERRORS - 1]  # the last place is for the number of the others
        errors = [*shown, _annotation(None, "more", plural(len(errors) - len(shown), "further difference"))]

    warnings = [_annotation(w.position, w.kind, w.words, level="warning") for w in suite_warnings(rows)]
    return [*errors, *warnings]


def _row_errors(row: SuiteRow) -> Iterator[str]:
    if row.mistake:
        yield _annotation(_visible_position(row.mistake_at, row), row.title, row.mistake)
    if row.run is None:
        return

    for verdict in row.verdicts:
        for difference in row.differences_of(verdict.property):
            reason = f". {verdict.reason}" if verdict.reason else ""
            title = f"{row.title}: {verdict.property}"
            position = _visible_position(blame_position(verdict, row.run), row)
            yield _annotation(position, title, f"{difference}{reason} ({row.run.title})")

    for difference in row.other_differences():
        position = _visible_position(class_position(type(row.run.model)), row)
        yield _annotation(position, row.title, f"{difference} ({row.run.title})")


def _visible_position(position: Position | None, row: SuiteRow) -> Position | None:
    """Return ``position``, or the configuration's position if that is missing or outside the workspace."""
    is_outside = position is None or (bool(os.environ.get(_WORKSPACE)) and not _workspace_path(position))
    if is_outside and row.position:
        return row.position
    return position


def _workspace_path(position: Position) -> str:
    """Return the file's path relative to the workflow's workspace, or "" if it is not in one."""
    workspace = os.environ.get(_WORKSPACE)
    if not workspace:
        return ""

    file = Path(position.file).resolve()
    root = Path(workspace).resolve()
    return file.relative_to(root).as_posix() if file.is_relative_to(root) else ""


def _annotation(position: Position | None, title: str, message: str, level: str = "error") -> str:
    parts = [f"title={_escape(printable(title), in_property=True)}"]
    if position is not None:
        file = _escape(_workspace_path(position) or position.short_file, in_property=True)
        parts = [f"file={file}", f"line={position.line}", *parts]
    return f"::{level} {','.join(parts)}::{_escape(printable(message))}"


def _escape(text: str, in_property: bool = False) -> str:
    text = text.replace("%", "%25").replace("\r", "%0D").replace("\n", "%0A")
    if in_property:  # these two separate the parts of a command
        text = text.replace(":", "%3A").replace(",", "%2C")
    return text


OUTPUT = OutputFormat(
    "annotations",
    "print annotations that point at the lines of the rules",
    of_suites=lambda rows, _: "\n".join(annotation_lines(rows)),
)

"""Lays out findings as rows of text. Reports print these rows, and the choice of brief output counts them."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from textwrap import wrap

from conclave.semantics.results.deciding_lines import DecidingLine, Finding
from conclave.semantics.traces.trace_text import printable, short_place

_MIN_CODE_WIDTH = 50
"""With less room beside the file name, values are not aligned with the code."""
_MIN_TEXT_WIDTH = 20
_GAP = "   "


def without_details(findings: Sequence[Finding]) -> tuple[Finding, ...]:
    return tuple(replace(one, lines=tuple(_brief_lines(one))) for one in findings if not one.is_detail)


def _brief_lines(finding: Finding) -> Iterator[DecidingLine]:
    for line in finding.lines:
        if not line.is_detail:
            yield replace(line, readings=tuple(reading for reading in line.readings if not reading.is_detail))


def result_text(line: DecidingLine) -> str:
    return "" if line.result is None else f"→ {str(line.result).lower()}"


def facts_of(line: DecidingLine) -> list[str]:
    return [*map(str, line.readings), *filter(None, [line.note])]


def finding_rows(findings: Sequence[Finding], width: int) -> list[str]:
    place_width = max((len(short_place(line.position)) for one in findings for line in one.lines), default=0)
    rows = []
    for finding in findings:
        rows += wrapped(finding.text + (":" if finding.lines else ""), "", 4, width)
        for line in finding.lines:
            rows += _line_rows(line, place_width, width)
    return rows


def _line_rows(line: DecidingLine, place_width: int, width: int) -> list[str]:
    """Put the values beside the code if they all fit, else on as few rows as possible below it."""
    margin = printable(f"  {short_place(line.position).ljust(place_width)}  ")
    indent = len(margin) if width - len(margin) >= _MIN_CODE_WIDTH else 4
    rows = wrapped(line.source, margin, indent + 4, width)
    if line.result is not None:
        _extend(rows, "  ", result_text(line), indent + 4, width)

    facts = list(map(printable, facts_of(line)))
    beside = rows[-1] + _GAP + "; ".join(facts)
    if not facts or len(beside) <= width:
        return [*rows[:-1], beside.rstrip()]
    rows += wrapped(facts[0], " " * indent, indent + 2, width)
    for fact in facts[1:]:
        _extend(rows, "; ", fact, indent, width)
    return rows


def _extend(rows: list[str], separator: str, text: str, indent: int, width: int) -> None:
    """Add text to the last row if all of it fits there, else start a row."""
    if len(rows[-1] + separator + text) <= width:
        rows[-1] += separator + text
    else:
        rows += wrapped(text, " " * indent, indent + 2, width)


def wrapped(text: str, start: str, hang: int, width: int) -> list[str]:
    width = max(width, hang + _MIN_TEXT_WIDTH)
    return wrap(
        start + printable(text), width, subsequent_indent=" " * hang, break_long_words=False, break_on_hyphens=False
    )

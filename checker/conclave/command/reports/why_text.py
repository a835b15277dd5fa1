"""Lays out the *Why* of a verdict as text: its sentences, then the deciding lines with their values."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from textwrap import wrap

from conclave.base.errors import Position
from conclave.semantics.results.deciding_lines import DecidingLine, Finding
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace_text import printable

_MIN_CODE_WIDTH = 50
"""With less room beside the file name, values are not aligned with the code."""
_MIN_TEXT_WIDTH = 20
_GAP = "   "


def sentences_of(verdict: Verdict) -> str:
    """Return what *Why* says beyond the deciding lines."""
    return verdict.why if verdict.brief_why is None or not verdict.deciding_lines else verdict.brief_why


def without_details(findings: Sequence[Finding]) -> tuple[Finding, ...]:
    return tuple(
        replace(finding, lines=tuple(line for line in finding.lines if not line.is_detail))
        for finding in findings
        if not finding.is_detail
    )


def short_place(position: Position) -> str:
    return f"{Path(position.file).name}:{position.line}"


def result_text(line: DecidingLine) -> str:
    return "" if line.result is None else f"→ {str(line.result).lower()}"


def facts_of(line: DecidingLine) -> list[str]:
    return [*map(str, line.readings), *filter(None, [line.note])]


class SliceLayout:
    """Lays out the deciding lines of several verdicts. What it has shown of a run, it does not repeat."""

    def __init__(self, width: int, verbose: bool = False) -> None:
        self._width = width
        self._verbose = verbose
        self._shown_for: dict[tuple[str, Finding], str] = {}

    def rows(self, verdict: Verdict, run_name: str = "") -> list[str]:
        """Return the rows for a verdict. Verdicts that share a trace have the same ``run_name``."""
        findings = verdict.deciding_lines if self._verbose else without_details(verdict.deciding_lines)
        owners = {finding: self._shown_for.setdefault((run_name, finding), verdict.property) for finding in findings}
        fresh = [finding for finding, owner in owners.items() if owner == verdict.property]
        earlier = dict.fromkeys(owner for owner in owners.values() if owner != verdict.property)

        place_width = max((len(short_place(line.position)) for f in fresh for line in f.lines), default=0)
        rows = []
        for finding in fresh:
            rows += self._wrapped(finding.text + (":" if finding.lines else ""), "", 4)
            for line in finding.lines:
                rows += self._line_rows(line, place_width)
        if earlier:
            rows += self._wrapped(f"(see {'also ' if fresh else ''}the lines for {', '.join(earlier)})", "", 4)
        return rows

    def _line_rows(self, line: DecidingLine, place_width: int) -> Iterator[str]:
        """Put the values beside the code if they fit, else together below it, else each on its own row."""
        margin = printable(f"  {short_place(line.position).ljust(place_width)}  ")
        indent = len(margin) if self._width - len(margin) >= _MIN_CODE_WIDTH else 4
        code = f"{line.source}  {result_text(line)}".rstrip()
        facts = facts_of(line)
        joined = "; ".join(facts)
        if len(margin + code + _GAP + joined) <= self._width:
            yield from self._wrapped(code + _GAP + joined, margin, indent)
            return

        yield from self._wrapped(code, margin, indent + 4)
        for text in [joined] if indent + len(joined) <= self._width else facts:
            yield from self._wrapped(text, " " * indent, indent + 2)

    def _wrapped(self, text: str, start: str, hang: int) -> list[str]:
        width = max(self._width, hang + _MIN_TEXT_WIDTH)
        return wrap(
            start + printable(text), width, subsequent_indent=" " * hang, break_long_words=False, break_on_hyphens=False
        )

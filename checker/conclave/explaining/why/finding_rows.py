"""Lays out findings as rows of text. A property's own lines and the table of rules each have a form of their own."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby
from textwrap import wrap

from conclave.semantics.results.deciding_lines import DecidingFact, DecidingLine
from conclave.semantics.traces.trace_text import printable, short_place

_MIN_CODE_WIDTH = 50
"""With less room beside the file name, values are not aligned with the code."""
_MIN_TEXT_WIDTH = 20
_MAX_COLUMN_WIDTH = 20
"""A longer name shifts only its own row."""
_GAP = "   "


def without_details(findings: Sequence[DecidingFact]) -> tuple[DecidingFact, ...]:
    return tuple(replace(one, lines=tuple(_brief_lines(one))) for one in findings if not one.is_detail)


def _brief_lines(finding: DecidingFact) -> Iterator[DecidingLine]:
    for line in finding.lines:
        if not line.is_detail:
            yield replace(line, readings=tuple(reading for reading in line.readings if not reading.is_detail))


def result_text(line: DecidingLine) -> str:
    if line.false_part:
        return f"→ false (the false part: {line.false_part})"
    return "" if line.result is None else f"→ {str(line.result).lower()}"


def facts_of(line: DecidingLine) -> list[str]:
    return [*map(str, line.readings), *filter(None, [line.note])]


def finding_rows(findings: Sequence[DecidingFact], width: int, verbose: bool = False) -> list[str]:
    """With ``verbose``, the rows in the table of rules get their lines and values."""
    rows = []
    for (is_labeled, is_table), group in groupby(findings, lambda one: (one.label is not None, bool(one.columns))):
        if is_table:
            rows += _table_rows(list(group), width, verbose)
        else:
            rows += (_value_rows if is_labeled else _fact_rows)(list(group), width)
    return rows


def _value_rows(findings: Sequence[DecidingFact], width: int) -> list[str]:
    """Print each line once, and below it what it has read for each label. Labels with equal values share a row."""
    labels: dict[str, dict[tuple[str, ...], list[str]]] = {}
    for finding in findings:
        for line in finding.lines:
            code = f"{short_place(line.position)}  {line.source}  {result_text(line)}".rstrip()
            labels_by_facts = labels.setdefault(code, {})
            if facts := tuple(map(printable, facts_of(line))):
                labels_by_facts.setdefault(facts, []).append(finding.label or "")

    rows: list[str] = []
    for code, labels_by_facts in labels.items():
        rows += (row.replace("→_", "→ ") for row in wrapped(code.replace("→ ", "→_"), "", 6, width))
        names = {facts: join_labels(same) for facts, same in labels_by_facts.items()}
        name_width = max(map(len, names.values()), default=0)
        for (first, *others), name in names.items():
            margin = f"  {name.ljust(name_width)}  " if name_width else "  "
            rows += wrapped(first, margin, len(margin) + 2, width)
            for fact in others:
                _extend(rows, "; ", fact, len(margin), width)
    return rows


def join_labels(labels: Sequence[str]) -> str:
    """Return text such as "nodes 0, 1, store"."""
    distinct = [label for label in dict.fromkeys(labels) if label]
    noun = "id" if any(label.startswith("id ") for label in distinct) else "node"
    nodes = [label.removeprefix(f"{noun} ") for label in distinct if label.startswith(f"{noun} ")]
    others = [label for label in distinct if not label.startswith(f"{noun} ")]
    return ", ".join(distinct) if len(nodes) < 2 else f"{noun}s " + ", ".join([*nodes, *others])


def _table_rows(findings: Sequence[DecidingFact], width: int, verbose: bool) -> list[str]:
    table = [finding.columns for finding in findings if finding.columns]
    rule_width = max((len(rule) for rule, _, _ in table if len(rule) <= _MAX_COLUMN_WIDTH), default=0)
    nodes_width = max((len(nodes) for _, nodes, _ in table if len(nodes) <= _MAX_COLUMN_WIDTH), default=0)
    margin_width = len(f"  {'':{rule_width}}  {'':{nodes_width}}  ")
    hang = margin_width if width - margin_width >= _MIN_CODE_WIDTH else 6
    rows = []
    for finding, (rule, nodes, status) in zip(findings, table, strict=True):
        cells = [rule.ljust(rule_width), nodes.ljust(nodes_width), status]
        rows += wrapped("  ".join(filter(None, cells)), "  ", hang, width)
        if verbose:
            for line in finding.lines:
                rows += ("  " + row for row in _line_rows(line, 0, width - 2))
    return rows


def _fact_rows(findings: Sequence[DecidingFact], width: int) -> list[str]:
    place_width = max((len(short_place(line.position)) for one in findings for line in one.lines), default=0)
    rows = []
    for finding in findings:
        rows += wrapped(finding.text + (":" if finding.lines or finding.is_heading else ""), "", 4, width)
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

"""``--summary FILE``: suite results in Markdown, for display next to a failed CI check."""

import re
from collections.abc import Sequence

from conclave.base.numerals import plural
from conclave.base.outputs import FileKind
from conclave.base.text import join_clauses
from conclave.command.reports.output import (
    OutputFormat,
    SuiteRow,
    blame_position,
    group_by_model,
    property_names,
    suite_summary,
    suite_warnings,
)
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import printable

_MAX_TRACES = 20
_MAX_TRACE_LINES = 400


def summary_markdown(rows: Sequence[SuiteRow], unchecked: str = "") -> str:
    """Return the summary: first the differences, each with a collapsed trace, then a table per model."""
    icon = "✅" if all(row.as_expected for row in rows) else "❌"
    warnings = [f"⚠️ **Warning:** {_escape(str(warning))}" for warning in suite_warnings(rows)]
    heading = join_clauses(suite_summary(rows), unchecked)
    parts = [f"## {icon} {heading}", *warnings, *_differences(rows), *_verdict_tables(rows)]
    return "\n\n".join(parts) + "\n"


def _differences(rows: Sequence[SuiteRow]) -> list[str]:
    parts: list[str] = []
    trace_count = 0
    for row in rows:
        if row.as_expected:
            continue

        lines = [f"### {_escape(row.title)}"]
        if row.mistake:
            lines.append(code_block(row.mistake))
        lines.extend(f"- {_escape(difference)}" for difference in row.other_differences())
        parts.append("\n\n".join(lines))

        for verdict in row.verdicts:
            differences = row.differences_of(verdict.property)
            if row.run is None or not differences:
                continue

            reason = f": {_escape(verdict.reason)}" if verdict.reason else ""
            if position := blame_position(verdict, row.run):
                reason += f" (`{str(position).replace('`', '')}`)"
            parts += [f"**{_escape(difference)}**{reason}" for difference in differences]

            if verdict.trace is not None and trace_count < _MAX_TRACES:
                trace_count += 1
                parts += [*_deciding_lines(row.run, verdict), _collapsed_trace(verdict.trace)]
    return parts


def _deciding_lines(run: Run, verdict: Verdict) -> list[str]:
    from conclave.command.reports.assertion import deciding_text  # deferred, because every start loads this module

    text = deciding_text(run, verdict)
    return [code_block(text)] if text else []


def _collapsed_trace(trace: Trace) -> str:
    from conclave.command.reports.text import trace_text  # deferred, because every start loads this module

    lines = trace_text(trace).splitlines()
    if len(lines) > _MAX_TRACE_LINES:
        lines[_MAX_TRACE_LINES:] = ["…"]
    fence = code_block("\n".join(lines))
    return f"<details><summary>The run, {plural(len(trace), 'step')}</summary>\n\n{fence}\n\n</details>"


def _verdict_tables(rows: Sequence[SuiteRow]) -> list[str]:
    parts = []
    for model, model_rows in group_by_model(rows):
        properties = property_names(model_rows)
        table = [["configuration", *map(_escape, properties)], ["---"] * (len(properties) + 1)]
        for row in model_rows:
            by_property = {verdict.property: verdict for verdict in row.verdicts}
            cells = [_cell(row, by_property.get(name)) for name in properties]
            environment = f" ({_escape(row.environment)})" if row.environment else ""
            table.append([_escape(row.name) + environment, *cells])

        parts.append(f"### {_escape(model)}\n\n" + "\n".join(f"| {' | '.join(cells)} |" for cells in table))
    return parts


def _cell(row: SuiteRow, verdict: Verdict | None) -> str:
    if verdict is None:
        return "–"

    text = f"{verdict.sign} {verdict.outcome.value}{verdict.qualifier}"
    if verdict.outcome is Outcome.VIOLATED and verdict.trace is not None:
        text += f" in {len(verdict.trace)}" if len(verdict.trace) else " from the start"

    differs = bool(row.differences_of(verdict.property))
    return f"**≠ {text}**" if differs else text


def _escape(text: str) -> str:
    import html

    safe = html.escape(" ".join(printable(text).split()), quote=False)
    return re.sub(r"([\\`*_\[\]|~#!])", r"\\\1", safe)


def code_block(text: str) -> str:
    """Wrap text in a fence longer than any sequence of backticks that it contains."""
    longest = max((len(ticks) for ticks in re.findall("`+", text)), default=0)
    fence = "`" * max(3, longest + 1)
    return f"{fence}text\n{printable(text)}\n{fence}"


OUTPUT = OutputFormat(
    "summary", "write a summary in Markdown", "FILE.md", of_suites=summary_markdown, kind=FileKind.SUMMARY
)

"""``--report FILE``: a self-contained HTML page with verdicts and diagrams."""

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from conclave.base.outputs import FileKind
from conclave.command.reports.output import OutputFormat, SuiteRow
from conclave.semantics.results.verdict import Run

if TYPE_CHECKING:
    from conclave.command.reports.run_head import RunHead


def _render_run(run: Run, head: RunHead | None = None) -> str:
    # Every start loads this module, so the slow imports wait until they are needed.
    from conclave.command.reports.run_page import run_report

    return run_report(run, head)


def _render_suites(rows: Sequence[SuiteRow], unchecked: str) -> str:
    from conclave.command.reports.run_page import suite_report
    from conclave.explaining.shrinking.simplification import simplify_traces

    simplified = [replace(row, run=simplify_traces(row.run)) if row.run is not None else row for row in rows]
    return suite_report(simplified, unchecked)


OUTPUT = OutputFormat(
    "report",
    "write a page with verdicts and diagrams, for any browser",
    "FILE.html",
    _render_run,
    _render_suites,
    kind=FileKind.PAGE,
    with_head=_render_run,
)

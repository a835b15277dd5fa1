"""Puts the rows and the stricter rollouts of ``conclave upgrade`` above its report, in the terminal's words."""

from conclave.command.reports.run_head import Overview, OverviewRow
from conclave.command.show_upgrade import rollouts_text, row_text
from conclave.command.terminal import without_colors
from conclave.regression.comparing.upgrading import UpgradeResult, UpgradeRow
from conclave.semantics.results.verdict import Run


def overview_of(result: UpgradeResult, shown: Run) -> Overview:
    """``shown`` is the result of the row whose verdicts the page has."""
    detailed = next((row for row in result.rows if row.result.model is shown.model), result.rows[-1])
    return Overview([*map(_check, result.rows)], [*map(_remedy, result.rollouts)], detailed.title)


def _check(row: UpgradeRow) -> OverviewRow:
    sign, _, words = _one_line(row_text(row)).partition(f" {row.title} ")
    return OverviewRow(sign, row.title, words)


def _remedy(row: UpgradeRow) -> OverviewRow:
    label, sign, words = _one_line(rollouts_text([row])).split(" ", 2)
    return OverviewRow(sign, label, words)


def _one_line(text: str) -> str:
    return " ".join(without_colors(text).split())

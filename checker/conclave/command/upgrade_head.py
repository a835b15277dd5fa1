"""Puts the rows and the stricter rollouts of ``conclave upgrade`` above its report, in the terminal's words."""

from conclave.command.reports.run_head import Overview, OverviewRow
from conclave.command.show_upgrade import Finding, finding_of_rollout, finding_of_row
from conclave.regression.comparing.upgrading import UpgradeResult
from conclave.semantics.results.verdict import Outcome, Run


def overview_of(result: UpgradeResult, shown: Run) -> Overview:
    """``shown`` is the result of the row whose verdicts the page has."""
    detailed = next((row for row in result.rows if row.result.model is shown.model), result.rows[-1])
    checks = [_titled(row.title, finding_of_row(row)) for row in result.rows]
    skipped = [OverviewRow(Outcome.UNKNOWN.sign, "skipped", faults) for faults in result.not_tried]
    remedies = [_titled("tried", finding_of_rollout(row)) for row in result.rollouts]
    return Overview([*checks, *skipped], remedies, detailed.title)


def _titled(title: str, finding: Finding) -> OverviewRow:
    sign, _, words = finding
    return OverviewRow(sign, title, words)

"""Fills the head of a report with the verdicts that the terminal shows, in its words, and their common scope once."""

from collections.abc import Collection, Iterator, Sequence

from conclave.command.reports.run_head import HeadRow, RunHead
from conclave.command.show_scope import brief_scope
from conclave.command.show_unknown import further_unknowns_text
from conclave.command.show_verdicts import VerdictGroups, shown_verdicts, status_text, verdict_groups
from conclave.command.terminal import without_colors
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.verdict import BOUNDED_SIGN, Run, Verdict


def head_of(result: Run, asked: Collection[str] = (), verbose: bool = False) -> RunHead:
    """``asked`` has the properties that the user has named."""
    shown = shown_verdicts(result, asked, verbose)
    limit = _common_limit(shown)
    rows = _rows(result, verdict_groups(result, asked, verbose), has_limits=not limit)
    scope = [("limit", limit)] if limit else []
    return RunHead([row._replace(words=without_colors(row.words)) for row in rows], scope + brief_scope(result, shown))


def _common_limit(shown: Sequence[Verdict]) -> str:
    """Return the limits of the proofs that have any, if these are several and their limits are the same."""
    bounded = [verdict for verdict in shown if verdict.is_proof and verdict.bounded_by]
    limits = {describe_cutoffs(verdict.bounded_by) for verdict in bounded}
    if len(bounded) < 2 or len(limits) > 1:
        return ""
    if any(verdict.vacuous for verdict in bounded):  # its sign does not tell that it has the limit
        return f"{', '.join(verdict.property for verdict in bounded)}: only {limits.pop()}"
    return f"each {BOUNDED_SIGN} holds only {limits.pop()}"


def _rows(result: Run, groups: VerdictGroups, has_limits: bool) -> Iterator[HeadRow]:
    for place, verdict in enumerate(groups.listed):
        yield HeadRow([verdict], status_text(result, verdict, groups.listed[:place], has_limits=has_limits))
    if groups.followers:
        yield HeadRow(groups.followers, "violated, too")
    for name in result.unchecked:
        yield HeadRow([name], f"not checked: {result.left_out[name]}")
    if groups.undecided:
        yield HeadRow(groups.undecided, further_unknowns_text(result, groups.undecided, groups.listed))

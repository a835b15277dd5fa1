"""The words of ``conclave upgrade``: a row for each check, the first counterexample, and the stricter rollouts."""

from collections.abc import Collection, Sequence
from typing import Any

from conclave.base.commands import command_line
from conclave.command.as_json import run_as_dict
from conclave.command.show import PARAGRAPH, counterexample_text
from conclave.command.show_scope import notes_text, scope_text
from conclave.command.show_verdicts import shown_verdicts
from conclave.command.terminal import colorize, labeled, wrap_text
from conclave.command.verdict_meanings import meaning_of_proof, meaning_of_violation
from conclave.explaining.node_versions import release_of
from conclave.language.faults.rollouts import NO_STUCK_ROLLOUT, NO_UPGRADE
from conclave.language.faults.upgrades import Rollout, Upgrades
from conclave.regression.comparing.upgrading import UpgradeResult, UpgradeRow
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.outage import WITHOUT_TIES
from conclave.semantics.results.scope_text import describe_faults
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome, Run, Verdict
from conclave.semantics.traces.trace_text import join_with_and

_WIDTH = len("second alone, with restarts")

type Finding = tuple[str, Outcome, str]
"""A mark, the outcome that gives it its color, and the words beside it."""


def row_text(row: UpgradeRow) -> str:
    sign, outcome, words = finding_of_row(row)
    return wrap_text(words, f"  {colorize(sign, outcome)} {row.title:<{_WIDTH}}  ", _WIDTH + 6)


def finding_of_row(row: UpgradeRow) -> Finding:
    sign, outcome, words = _summary(row)
    words = "the same run" if row.is_repeated else words
    return sign, outcome, f"{words} ({' '.join(row.declared)})" if row.declared else words


def _summary(row: UpgradeRow) -> Finding:
    """Return the mark of the worst verdict, and its words."""
    result = row.result
    verdicts = shown_verdicts(result)
    for outcome in (Outcome.MODEL_ERROR, Outcome.VIOLATED):
        if found := [verdict for verdict in verdicts if verdict.outcome is outcome]:
            meaning = meaning_of_violation(found[0]) if outcome is Outcome.VIOLATED else found[0].reason
            return outcome.sign, outcome, f"{found[0].property}: {meaning or outcome.value}{_releases(found[0])}"
    if row.lacks_upgrades and all(verdict.is_proof for verdict in verdicts):
        return VACUOUS_SIGN, Outcome.UNKNOWN, f"holds, but vacuously: {NO_UPGRADE}"
    if names := [*(verdict.property for verdict in verdicts if not verdict.is_proof), *result.unchecked]:
        reason = next((f": {verdict.reason}" for verdict in verdicts if not verdict.is_proof), "")
        return Outcome.UNKNOWN.sign, Outcome.UNKNOWN, f"{join_with_and(names[:3])} unknown{reason}"
    if result.empty_uniqueness:
        return Outcome.UNKNOWN.sign, Outcome.UNKNOWN, f"nothing puts uniqueness to the test: {result.empty_uniqueness}"

    limits = [*dict.fromkeys(cutoff for verdict in verdicts for cutoff in verdict.bounded_by)]
    words = f"with {describe_faults(result.model)}" + (f", {describe_cutoffs(limits)}" if limits else "")
    for recovery in (one for one in verdicts if one.property == "recovery" and one.failover and not one.vacuous):
        words += f": {meaning_of_proof(recovery, result.model)}{WITHOUT_TIES if recovery.excludes_ties else ''}"
    return BOUNDED_SIGN if limits else Outcome.HOLDS.sign, Outcome.HOLDS, words


def _releases(violation: Verdict) -> str:
    """Return what the nodes run at the end of a counterexample, such as "; node 0 is new, node 1 old"."""
    trace = violation.trace
    if trace is None or not isinstance(trace.model, Upgrades):
        return ""
    releases = (release_of(trace.model, trace.states[-1], i) for i in trace.model.Node)
    return "; " + ", ".join(f"node {i} {'' if i else 'is '}{release}" for i, release in enumerate(releases))


def ending_text(
    title: str,
    result: Run,
    shown: Verdict | None,
    is_kept: bool,
    properties: Collection[str],
    further: str = "",
    verbose: bool = False,
) -> str:
    """Return the counterexample of a row if it has one, what its proofs cover, its own command, and a further one."""
    parts = [""]
    if shown is not None and shown.trace is not None:
        parts.append(counterexample_text(shown, opening=f'This run violates {shown.property} in the row "{title}".'))
    if properties and shown is not None and shown.property == NO_STUCK_ROLLOUT:
        properties = [NO_STUCK_ROLLOUT.replace(" ", "_")]
    options = [word for name in properties for word in ("--property", name)]
    options += ["--wider", str(shown.widening)] if shown is not None and shown.widening > 1 else []
    commands = ["conclave replay --all"] * is_kept + [command_line("run", result.name, result.parameters, *options)]
    scope = scope_text(result, shown_verdicts(result, properties, verbose), verbose)
    lines = [
        scope,
        notes_text(result, verbose) if verbose else "",
        labeled("next", *filter(None, [further, *commands])),
    ]
    return PARAGRAPH.join([*parts, "\n".join(filter(None, lines))])[1:]


def rollouts_text(rows: Sequence[UpgradeRow]) -> str:
    findings = map(finding_of_rollout, rows)
    return labeled("tried", *(f"{colorize(sign, outcome)} {words}" for sign, outcome, words in findings))


def finding_of_rollout(row: UpgradeRow) -> Finding:
    sign, outcome, _ = _summary(row)
    answer = {Outcome.HOLDS: "holds", Outcome.UNKNOWN: "is unknown"}.get(outcome, "still fails")
    finding = f"it {answer}{f' for {join_with_and(row.only)}' if row.only and row.holds else ''}"
    if sign == VACUOUS_SIGN:
        finding = NO_UPGRADE
    elif [*row.result.violated] == [NO_STUCK_ROLLOUT]:
        finding = "the rollout can get stuck"
    parameters = " ".join([f"rollout={Rollout(row.title).name.lower()}", *(() if row.holds else row.declared)])
    place = f', in the row "{row.deciding_row}"' if row.deciding_row and not row.holds else ""
    return sign, outcome, f"{finding} {row.title} ({parameters}){place}"


def upgrade_as_dict(result: UpgradeResult) -> dict[str, Any]:
    def listed(rows: Sequence[UpgradeRow]) -> list[dict[str, Any]]:
        return [{"title": row.title, "mark": _summary(row)[0], "result": run_as_dict(row.result)} for row in rows]

    rows = {"rows": listed(result.rows), "rollouts": listed(result.rollouts)}
    return {"holds": result.holds, **rows, "not_tried": result.not_tried}

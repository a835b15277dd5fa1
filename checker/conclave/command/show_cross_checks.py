"""Prints the results of cross-checking: each engine's verdict, depth and time for each property."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from conclave.checking.engine import EXPLORER
from conclave.checking.suites.compare import SuiteResult
from conclave.command.as_json import verdict_as_dict
from conclave.command.show import mark
from conclave.runs.verdict import Outcome, Verdict


def show_cross_checks(checked: SuiteResult) -> None:
    """Print one line per property, if other engines were run."""
    if not checked.cross_checks or checked.run is None:
        return
    by_property: dict[str, list[Verdict]] = {verdict.property: [] for verdict in checked.run.verdicts}
    for check in checked.cross_checks:
        by_property[check.property].append(check)
    stats = checked.run.figures
    depth = None if stats is None else stats.depth
    width = max(map(len, by_property))
    for verdict in checked.run.verdicts:
        cells = [_format_verdict(replace(verdict, depth=depth), with_time=False)]
        cells += map(_format_verdict, by_property[verdict.property])
        print(f"       {verdict.property:<{width}}  {'   '.join(cells)}", flush=True)


def _format_verdict(verdict: Verdict, with_time: bool = True) -> str:
    if verdict.trace is not None:
        extent = f" in {len(verdict.trace)}"
    else:
        extent = "" if verdict.depth is None else f" to depth {verdict.depth}"
    time = f" {verdict.seconds:.1f} s" if with_time else ""
    return f"{mark(verdict.outcome)} {verdict.engine}{extent}{time}"


def show_engine_totals(results: Sequence[SuiteResult]) -> None:
    """Print a table of totals per engine, if other engines were run."""
    checks = [verdict for r in results for verdict in r.cross_checks]
    if not checks:
        return
    runs = [r.run for r in results if r.cross_checks and r.run is not None]
    explored = [verdict for run in runs for verdict in run.verdicts]
    rows = [(EXPLORER, explored), *_by_engine(checks).items()]
    print(f"\n{'engine':<10}  {'asked':>6}  {'proved':>6}  {'refuted':>7}  {'unknown':>7}  {'seconds':>8}")
    for name, verdicts in rows:
        outcomes = Counter(verdict.outcome for verdict in verdicts)
        refuted = outcomes[Outcome.VIOLATED] + outcomes[Outcome.MODEL_ERROR]
        seconds = sum(verdict.seconds for verdict in verdicts)
        if name == EXPLORER:
            seconds = sum(run.figures.total for run in runs if run.figures)
        print(
            f"{name:<10}  {len(verdicts):>6}  {outcomes[Outcome.HOLDS]:>6}  {refuted:>7}  "
            f"{outcomes[Outcome.UNKNOWN]:>7}  {seconds:>8.1f}"
        )


def _by_engine(verdicts: Sequence[Verdict]) -> dict[str, list[Verdict]]:
    groups: dict[str, list[Verdict]] = {}
    for verdict in verdicts:
        groups.setdefault(verdict.engine, []).append(verdict)
    return groups


def cross_check_as_dict(verdict: Verdict) -> dict[str, Any]:
    extra = {"property": verdict.property, "depth": verdict.depth, "seconds": round(verdict.seconds, 3)}
    return extra | verdict_as_dict(verdict)

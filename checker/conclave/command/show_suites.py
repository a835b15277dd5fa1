"""The output of ``conclave check``: one line per configuration and per comparison, with any differences.

``SuiteTable.print_row`` prints each ``SuiteResult`` as it arrives, and ``print_summary`` the totals, with a command
that repeats each failure. Nothing is judged here: whether a result is as expected comes from its ledger
(``regression/suites/ledger.py``). The outcome is followed by all that was skipped (``describe_unchecked``),
so that "all as expected" claims no more than was checked. ``result_as_dict`` has the same for ``--json``.
"""

from collections import Counter
from collections.abc import Sequence
from dataclasses import asdict, replace
from itertools import groupby
from pathlib import Path
from textwrap import indent
from typing import Any, NamedTuple

from conclave.base.commands import command_line
from conclave.base.numerals import format_count, plural
from conclave.base.text import join_clauses
from conclave.command.as_json import run_as_dict, verdict_as_dict
from conclave.command.show import violations_text
from conclave.command.show_verdicts import mark, warning_text
from conclave.command.terminal import colorize, wrap_text
from conclave.explaining.shrinking.simplification import simplify_traces, sliced
from conclave.language.diagnostics.warnings import ModelWarning, sorted_warnings
from conclave.language.parameter_text import title_of
from conclave.language.properties import NO_MODEL_ERROR
from conclave.refuting.saved.saved_run import has_counterexample
from conclave.regression.suites.comparison_files import ComparisonResult
from conclave.regression.suites.evidence import is_unrefuted
from conclave.regression.suites.ledger import LedgerEntry, Topic
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.suite import NO_VIOLATION_FOUND, Configuration, read_suite, suite_files
from conclave.regression.suites.unrun_code import unrun_code
from conclave.semantics.results.coverage import describe_lines
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.engine_names import AUTO, EXPLORER, REPLAY
from conclave.semantics.results.passing import Status
from conclave.semantics.results.verdict import BOUNDED_SIGN, VACUOUS_SIGN, Outcome, Run, Verdict

_SIGNS = {"less": "<", "equal": "=", "more": ">", "unknown": "?"}


class LeftOut(NamedTuple):
    """The numbers of configurations that are not checked: large ones, and those that the options do not choose."""

    large: int
    unchosen: int


class SuiteTable:
    """Prints results as they arrive, under a heading for each suite. ``is_recording`` reflects ``--record``."""

    def __init__(self, configurations: Sequence[Configuration], is_recording: bool = False) -> None:
        self._is_recording = is_recording
        self._width = max(len(config.name) for config in configurations)
        self._suite: Path | None = None
        self._warned: set[ModelWarning] = set()

    def print_row(self, checked: SuiteResult) -> None:
        config = checked.configuration
        if config.suite != self._suite:
            self._suite = config.suite
            print(f"\n{config.suite.stem}")

        is_new = not checked.as_expected and not self._fails(checked)
        if checked.as_expected:
            sign = colorize("ok  ", Outcome.HOLDS)
        elif checked.is_stopped:
            sign = colorize("stop", Outcome.UNKNOWN)
        elif is_new:
            sign = colorize("new ", Outcome.UNKNOWN)
        else:
            sign = colorize("FAIL", Outcome.VIOLATED)
        print(wrap_text(_result_text(checked), f"  {sign} {config.name:<{self._width}}  ", 9), flush=True)

        if checked.is_stopped:
            print("       note: the check was interrupted; run it again")
        elif not is_new:  # recorded changes are listed at the end
            for difference in _difference_lines(checked):
                print(wrap_text(difference, f"       {colorize('differs', Outcome.VIOLATED)}: ", 9))
            _show_new_counterexample(checked)
        stronger = () if self._is_recording else checked.ledger.having(Status.STRONGER)
        for note in (*(f"{entry}; that is stronger, and --record guards it" for entry in stronger), *checked.remarks):
            print(wrap_text(note, "       note: ", 9))

        for warning in checked.warnings:
            shown = warning
            if warning.position and warning in self._warned:
                shown = ModelWarning(warning.kind, "as above", "", warning.position)
            print(warning_text(shown, indent=7))
            self._warned.add(warning)

        if checked.mistake:
            print(indent(checked.mistake, " " * 7))
        _show_cross_checks(checked)

    def _fails(self, checked: SuiteResult) -> bool:
        if self._is_recording:
            from conclave.regression.suites.record import is_recordable

            return not is_recordable(checked)
        return not checked.as_expected

    def print_summary(
        self, results: Sequence[SuiteResult], comparisons: Sequence[ComparisonResult], left_out: LeftOut, seconds: float
    ) -> None:
        """Print the comparisons, the totals, the failures, and what to do about them."""
        _show_unrun_code(results)
        _show_comparisons(comparisons)
        _show_engine_totals(results)
        failed = [result for result in results if self._fails(result) and not result.is_stopped]
        _show_totals(results, seconds)
        self._print_warnings(results)

        rest = describe_unchecked(results, left_out)
        if failed:
            self._print_failures(failed, rest)
        elif wrong := sum(not comparison.as_expected for comparison in comparisons):
            print(join_clauses(colorize(f"{plural(wrong, 'comparison')} not as expected", Outcome.VIOLATED), rest))
        elif all(r.as_expected for r in results):
            print(join_clauses(colorize("all as expected", Outcome.HOLDS), rest))
        elif rest:
            print(rest)

    def _print_warnings(self, results: Sequence[SuiteResult]) -> None:
        warnings = sorted_warnings(warning for r in results for warning in r.warnings)
        if warnings:
            print(colorize(plural(len(warnings), "warning"), Outcome.UNKNOWN))
        for warning in warnings:
            if warning not in self._warned:  # --watch leaves out the rows that have not changed
                print(warning_text(warning))

    def _print_failures(self, failed: Sequence[SuiteResult], rest: str) -> None:
        print(join_clauses(colorize(f"{len(failed)} not as expected", Outcome.VIOLATED), rest))
        for result in failed:
            print(f"  {result.configuration.suite.stem}: {result.configuration.name}")
            if result.run is not None:
                options = _run_options(result.configuration)
                print(f"      {command_line('run', result.run.name, result.run.parameters, *options)}")

        if any(r.as_checked.engine != EXPLORER and _has_new_unknown(r) for r in failed):
            print("To leave out a property that stays unknown, name the others in the suite: only = [...]")
        for correction in dict.fromkeys(fix for r in failed for fix in r.corrections):
            print(wrap_text(f"{correction}. A suite that was recorded before that has to be recorded again.", "note: "))

        # Recording is suggested only for the user's own suites, not for the shipped ones.
        recordable = {r.configuration.suite for r in failed if _can_be_recorded(r)}
        paths = sorted(recordable - {*suite_files()})
        if paths and not self._is_recording:
            large = ["--large"] * any(r.configuration.large for r in failed)
            command = command_line("check", *paths, "--record", *large)
            print(f"If the new results are right, record them: {command}")


def _show_unrun_code(results: Sequence[SuiteResult]) -> None:
    """A configuration that is left out may run any line."""
    for suite, group in groupby(results, lambda result: result.configuration.suite):
        checked = list(group)
        if (lines := unrun_code(checked)) and len(checked) == len(read_suite(suite).configurations):
            note = f"no configuration of {suite.name} runs {describe_lines(lines)}; add one that does"
            print(f"\n{wrap_text(note, 'note: ')}")


def _difference_lines(checked: SuiteResult) -> list[str]:
    """Sizes come last. If the number of states differs, the figures that count its steps share that line."""
    sizes = [entry for entry in checked.differences if entry.topic is Topic.SIZE]
    lines = [str(entry) for entry in checked.differences if entry not in sizes]
    states = next((entry for entry in sizes if entry.subject == "states"), None)
    if states is None or states.status is not Status.DIFFERS:
        return [*lines, *map(str, sizes)]

    following = [entry for entry in sizes if _counts_steps(checked, entry)]
    lines += [str(entry) for entry in sizes if entry is not states and entry not in following]
    verb = "differs" if len(following) == 1 else "differ"
    others = f"; {plural(len(following), 'other size')} {verb}, too" if following else ""
    return [*lines, f"{states}{others}"]


def _counts_steps(checked: SuiteResult, size: LedgerEntry) -> bool:
    """The recorded length of a counterexample with waits counts ticks, so any other duration may change it."""
    if size.subject in ("transitions", "depth"):
        return True
    verdicts = () if checked.run is None else checked.run.verdicts
    traces = (v.trace for v in verdicts if v.property == size.about and not v.needs_wider_limits)
    return any(trace is not None and trace.depth != len(trace) for trace in traces)


def _show_new_counterexample(checked: SuiteResult) -> None:
    """Show the first one, unless the explorer has found it: ``conclave run`` repeats that."""
    config = checked.configuration
    result = checked.run
    if result is None:
        return
    outcomes = {entry.about for entry in checked.differences if entry.topic is Topic.OUTCOME}
    for verdict in filter(has_counterexample, result.verdicts):
        is_repeated = config.engine == EXPLORER and verdict.engine != REPLAY
        if verdict.property in outcomes and not is_repeated:
            assert verdict.trace is not None
            model = result.model if verdict.beyond else verdict.trace.model
            shown = simplify_traces(replace(result, model=model, verdicts=(verdict,)), explain=())
            print(f"\n{title_of(result.name, model)}\n{violations_text([sliced(shown, shown.verdicts[0])])}\n")
            return


def _has_new_unknown(checked: SuiteResult) -> bool:
    verdicts = () if checked.run is None or checked.interrupted else checked.run.verdicts
    return not checked.configuration.only and any(not v.is_final and not is_unrefuted(v) for v in verdicts)


def _run_options(config: Configuration) -> list[str]:
    words = []
    if config.engine not in (EXPLORER, AUTO):
        words += ["--engine", config.engine]
        for name, value in config.options.items():
            if value is not False:
                words += [f"--{name.replace('_', '-')}", *(() if value is True else [str(value)])]
    words += ["--wider", str(config.wider)] * (config.wider > 1)
    words += ["--races", str(config.races)] * (config.races is not None)
    words += ["--settled"] * config.settled
    words += ["--require-proof"] * config.require_proof
    words += [word for name in config.only for word in ("--property", name)]
    return words


def _show_totals(results: Sequence[SuiteResult], seconds: float) -> None:
    runs = [r.run for r in results if r.run is not None]
    sizes = Counter[str]()
    for figures in (run.figures for run in runs if run.figures):
        sizes[figures.unit] += figures.states
    searched = ", ".join(plural(count, unit) for unit, count in sorted(sizes.items())) or "0 states"
    verdicts = [verdict for run in runs for verdict in _counted_verdicts(run)]
    violated = sum(verdict.outcome is Outcome.VIOLATED for verdict in verdicts)
    cached = sum(r.is_cached for r in results)

    suffix = f" ({cached} as before)" if cached else ""
    violations = f" ({plural(violated, 'violation')})" if violated else ""
    print(
        f"\n{plural(len(results), 'configuration')}{suffix}, {plural(len(verdicts), 'verdict')}{violations}, "
        f"{searched}, {seconds:.1f} s"
    )


def _counted_verdicts(result: Run) -> Sequence[Verdict]:
    """Nobody has asked that there is no model error. That it holds counts only if it is alone, or alone has a ◐."""
    asked = [v for v in result.verdicts if v.property != NO_MODEL_ERROR.name or v.outcome is not Outcome.HOLDS]
    is_only_bounded = result.bounded.keys() == {NO_MODEL_ERROR.name}
    return result.verdicts if is_only_bounded or not asked else asked


def describe_unchecked(results: Sequence[SuiteResult], left_out: LeftOut) -> str:
    """Count all that the outcome is not about: "skipped: 2 large configurations (add --large); stronger: ..."."""
    entries = [entry for result in results for entry in result.ledger]
    statuses = Counter(entry.status for entry in entries)
    runs = sum(entry.topic is Topic.REPLAY for entry in entries)
    skipped = [
        (left_out.large, f"{plural(left_out.large, 'large configuration')} (add --large)"),
        (left_out.unchosen, plural(left_out.unchosen, "other configuration")),
        (statuses[Status.SKIPPED] - runs, plural(statuses[Status.SKIPPED] - runs, "verdict")),
        (runs, plural(runs, "saved run")),
    ]

    stopped = sum(result.is_stopped for result in results)
    parts = [f"interrupted: {plural(stopped, 'configuration')}"] if stopped else []
    if texts := [text for count, text in skipped if count]:
        parts.append(f"skipped: {', '.join(texts)}")
    if statuses[Status.STRONGER]:
        parts.append(f"stronger than recorded: {plural(statuses[Status.STRONGER], 'result')}")
    if assumptions := {entry.actual for entry in entries if entry.status is Status.UNRECORDED and not entry.guess}:
        parts.append(f"not recorded: {plural(len(assumptions), 'assumption')}")
    return join_clauses(*parts)


def _can_be_recorded(checked: SuiteResult) -> bool:
    """Return whether ``--record`` would change an expectation. It cannot supply the reason for a violation."""
    is_new = any(one.topic is not Topic.REASON and not one.is_permanent for one in checked.differences)
    if checked.run is not None and checked.run.figures is None:
        return is_new and not any(difference.is_permanent for difference in checked.differences)
    return is_new and checked.run is not None


def _result_text(checked: SuiteResult) -> str:
    result = checked.run
    if result is None:
        return "not checked"
    size = ""
    took = "as before" if checked.is_cached else f"{checked.seconds:.2f} s"
    if result.figures is not None:
        noun = result.figures.unit + ("" if result.figures.states == 1 else "s")
        size = f"{format_count(result.figures.states):>11} {noun:<6} {took:>9}  "
    elif result.verdicts:
        names = ", ".join(dict.fromkeys(verdict.engine for verdict in result.verdicts))
        size = f"{names:>18} {took:>9}  "
    return size + _verdict_summary(checked, result)


def _verdict_summary(checked: SuiteResult, result: Run) -> str:
    """Count the properties that hold, list expected violations with their lengths, and name all others."""
    holding = [v for v in _counted_verdicts(result) if v.outcome is Outcome.HOLDS and not v.vacuous]
    failing = [v for v in result.verdicts if v.outcome is not Outcome.HOLDS and not is_unrefuted(v)]
    expected = [v for v in failing if checked.configuration.expected(v.property) is v.outcome]

    parts = []
    for sign in (Outcome.HOLDS.sign, BOUNDED_SIGN):
        if group := [verdict for verdict in holding if verdict.sign == sign]:
            verb = "holds" if len(group) == 1 else "hold"
            parts.append(f"{colorize(sign, Outcome.HOLDS)} {len(group)} {verb}{_qualifiers(group)}")
    if vacuous := sum(bool(verdict.vacuous) for verdict in result.verdicts):
        parts.append(f"{VACUOUS_SIGN} {vacuous} vacuous")
    if unrefuted := sum(map(is_unrefuted, result.verdicts)):
        parts.append(f"{mark(Outcome.UNKNOWN)} {unrefuted} ({NO_VIOLATION_FOUND})")
    if expected:
        names = ", ".join(map(_name_and_length, expected))
        parts.append(f"{colorize(expected[0].outcome.sign, expected[0].outcome)} as expected: {names}")

    for v in failing:
        if v not in expected:
            parts.append(colorize(f"{v.outcome.sign} {v.property} {v.outcome.value}", v.outcome))
    return "  ".join(parts)


def _qualifiers(holding: Sequence[Verdict]) -> str:
    """Name the limits that the properties share, and count the others: " up to term 3 (2 with probability 1)"."""
    cutoffs = shared_cutoffs(holding)
    scope = f" {describe_cutoffs(cutoffs)}" if cutoffs else ""
    counts = Counter[str]()
    for proof in (verdict for verdict in holding if verdict.is_proof):
        counts[" with probability 1"] += proof.is_almost_sure
        counts.update(f" in {runs}" for runs in proof.restrictions)
        counts[f" {proof.proviso}"] += bool(proof.proviso)
    text = ", ".join(f"{count}{qualifier}" for qualifier, count in counts.items() if count)
    return f"{scope} ({text})" if text else scope


def _name_and_length(verdict: Verdict) -> str:
    if verdict.trace is None:
        return verdict.property
    return f"{verdict.property} in {plural(len(verdict.trace), 'step')}"


def _show_comparisons(results: Sequence[ComparisonResult]) -> None:
    if not results:
        return

    print("\ncomparisons")
    width = max(len(result.comparison.name) for result in results)
    for result in results:
        comparison = result.comparison
        if result.as_expected:
            sign = colorize("ok ", Outcome.HOLDS)
        else:
            sign = colorize("NO ", Outcome.VIOLATED)
        sides = f"{_format_value(result.left)} {_SIGNS[result.relation]} {_format_value(result.right)}"
        print(f"  {sign} {comparison.name:<{width}}  {sides} ({comparison.of} of {comparison.what})")
        if not result.as_expected:
            differs = colorize("differs", Outcome.VIOLATED)
            print(f"       {differs}: expected {comparison.expect}, found {result.relation}")
            print(f"       {comparison.left}\n       {comparison.right}")


def _format_value(value: int | str | None) -> str:
    return "not counted" if value is None else str(value)


def comparison_as_dict(pair: ComparisonResult) -> dict[str, Any]:
    comparison = pair.comparison
    return {
        "comparison": comparison.name,
        "left": asdict(comparison.left) | {"value": pair.left},
        "right": asdict(comparison.right) | {"value": pair.right},
        "what": comparison.what,
        "of": comparison.of,
        "expect": comparison.expect,
        "found": pair.relation,
        "as_expected": pair.as_expected,
    }


def _show_cross_checks(checked: SuiteResult) -> None:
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
        cells = [_format_verdict(verdict.revise_search(depth=depth), with_time=False)]
        cells += map(_format_verdict, by_property[verdict.property])
        print(f"       {verdict.property:<{width}}  {'   '.join(cells)}", flush=True)


def _format_verdict(verdict: Verdict, with_time: bool = True) -> str:
    if verdict.trace is not None:
        extent = f" in {len(verdict.trace)}"
    elif verdict.depth is not None:
        extent = f" to depth {verdict.depth}"
    else:
        extent = ""
    time = f" {verdict.seconds:.1f} s" if with_time else ""
    return f"{colorize(verdict.sign, verdict.outcome)} {verdict.engine}{extent}{time}"


def _show_engine_totals(results: Sequence[SuiteResult]) -> None:
    """Print a table of totals per engine, if other engines were run."""
    runs = [r.run for r in results if r.cross_checks and r.run is not None]
    if not runs:
        return
    by_engine = {EXPLORER: [verdict for run in runs for verdict in run.verdicts]}
    for verdict in (verdict for r in results for verdict in r.cross_checks):
        by_engine.setdefault(verdict.engine, []).append(verdict)

    print(f"\n{'engine':<10}  {'asked':>6}  {'proved':>6}  {'refuted':>7}  {'unknown':>7}  {'seconds':>8}")
    for name, verdicts in by_engine.items():
        outcomes = Counter(verdict.outcome for verdict in verdicts)
        refuted = outcomes[Outcome.VIOLATED] + outcomes[Outcome.MODEL_ERROR]
        seconds = sum(verdict.seconds for verdict in verdicts)
        if name == EXPLORER:  # one search decides all properties, so the time is that of the run
            seconds = sum(run.figures.total for run in runs if run.figures)
        print(
            f"{name:<10}  {len(verdicts):>6}  {outcomes[Outcome.HOLDS]:>6}  {refuted:>7}  "
            f"{outcomes[Outcome.UNKNOWN]:>7}  {seconds:>8.1f}"
        )


def _cross_check_as_dict(verdict: Verdict) -> dict[str, Any]:
    extra = {"property": verdict.property, "depth": verdict.depth, "seconds": round(verdict.seconds, 3)}
    return extra | verdict_as_dict(verdict)


def _entry_as_dict(entry: LedgerEntry) -> dict[str, str]:
    return {"subject": entry.subject, "expected": entry.expected, "found": entry.actual, "status": entry.status.value}


def result_as_dict(checked: SuiteResult) -> dict[str, Any]:
    data: dict[str, Any] = {
        "suite": checked.configuration.suite.stem,
        "configuration": checked.configuration.name,
        "as_expected": checked.as_expected,
        "as_before": checked.is_cached,
        "differences": [str(difference) for difference in checked.differences],
        "expect": {name: outcome.value for name, outcome in checked.configuration.expect.items()},
    }
    data["expect"] |= dict.fromkeys(checked.configuration.unrefuted, NO_VIOLATION_FOUND)
    data["ledger"] = [_entry_as_dict(entry) for entry in checked.ledger]
    if checked.remarks:
        data["remarks"] = list(checked.remarks)
    if checked.mistake:
        data["mistake"] = checked.mistake
    if checked.cross_checks:
        data["opinions"] = [_cross_check_as_dict(verdict) for verdict in checked.cross_checks]
    if checked.run is not None:
        data |= run_as_dict(simplify_traces(replace(checked.run, warnings=checked.warnings)))
    return data

"""Compares the result of a configuration with the expectations in its suite."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from conclave.base.errors import Position, UsageError
from conclave.base.numerals import plural
from conclave.checking.loading.corrections import Correction, corrections_of
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.properties import NO_MODEL_ERROR
from conclave.runs.contradictions import contradictions
from conclave.runs.election_properties import normalize_property_name, unclaimed_properties
from conclave.runs.engine_names import EXPLORER, REPLAY
from conclave.runs.subject import subject_class
from conclave.runs.verdict import Bound, Outcome, Run, Verdict
from conclave.suites.dead_rules import dead_rules, expects_live_rules
from conclave.suites.evidence import gained_limits, is_unrefuted, skipped_properties
from conclave.suites.false_alarms import false_alarm_warning, recorded_false_alarms
from conclave.suites.suite import NO_VIOLATION_FOUND, SIZES, UNTIL, Configuration, suite_files

_LAST_MACHINE_WITHOUT_VACUITY = 3
A_REASON = "a reason"
"""The expectation that a recorded violation comes with an explanation."""


@dataclass(frozen=True)
class Mismatch:
    """A result that differs from the expectation. ``is_permanent``: recording would not resolve it.

    is_size: whether it is about the number of states or steps, and not about what can happen.
    refuted: the property whose counterexample is the subject, if any.
    """

    subject: str
    expected: str
    actual: str
    is_permanent: bool = False
    is_size: bool = False
    refuted: str = ""

    def __str__(self) -> str:
        return f"{self.subject}: expected {self.expected}, found {self.actual}"


@dataclass(frozen=True)
class SuiteResult:
    """The result of one configuration of a suite. ``run`` is None if the model is invalid."""

    configuration: Configuration
    run: Run | None
    differences: tuple[Mismatch, ...]
    mistake: str = ""
    cross_checks: tuple[Verdict, ...] = ()
    """The verdicts of other engines, if they were run."""
    was_cut_short: bool = False
    """Whether the other engines were interrupted."""
    is_cached: bool = False
    """Whether the result comes from the result cache."""
    position: Position | None = None
    note: str = ""
    """Why differences were excused."""
    remarks: tuple[str, ...] = ()
    """What became of saved runs and recorded engines, if that is not as usual."""
    new_runs: Mapping[str, str] = field(default_factory=dict)
    """The files of counterexamples that recording adds, by their paths from the suite's folder."""
    seconds: float = 0.0

    @property
    def as_expected(self) -> bool:
        return not self.differences and not self.mistake

    @property
    def warnings(self) -> tuple[ModelWarning, ...]:
        """Warnings about the model. They do not count as differences."""
        return () if self.run is None else self.run.warnings

    @property
    def corrections(self) -> list[Correction]:
        """Corrections to shipped models that may explain the differences."""
        if self.run is None or not self.differences or self.configuration.suite in suite_files():
            return []
        is_recent = bool(self.configuration.properties)  # the two releases below did not record properties
        fixes = corrections_of(type(self.run.model))
        return [fix for fix in fixes if not (is_recent and fix.after in ("2360ba6", "8c74324"))]

    @property
    def interrupted(self) -> bool:
        return self.was_cut_short or (self.run is not None and self.run.interrupted)


def compare(configuration: Configuration, result: Run, selected: Sequence[str] = ()) -> SuiteResult:
    """Compare a result with the expectations. ``selected`` names the checked properties; empty means all.

    Raise ``UsageError`` if the suite mentions a property or rule that the model does not have.
    """
    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    is_unsearched = configuration.engine == EXPLORER and {v.engine for v in result.verdicts} == {REPLAY}
    is_partial = bool(selected) or is_unsearched or result.interrupted
    differences = [] if is_partial else [*_dropped_properties(configuration, result)]

    vacuous = {*configuration.vacuous} - {*result.left_out}  # a skipped property counts as vacuous
    named = {*configuration.expect, *configuration.because, *configuration.counterexamples, *vacuous}
    if configuration.only:
        named &= {*configuration.only}
    if not is_partial:
        _require_known(configuration, kind="property", named=named, existing=verdicts, left_out=result.left_out)
    _require_known(
        configuration,
        kind="rule",
        named=() if is_unsearched else configuration.never,
        existing=[rule.name for rule in result.rules or result.model.rules],
        left_out={},
    )

    unclaimed = unclaimed_properties(type(result.model))
    for name, verdict in verdicts.items():
        if name in unclaimed and name not in (*configuration.expect, *configuration.only):
            continue  # checked only because it was named
        differences.extend(_verdict_mismatches(configuration, result, verdict))

    if result.figures is not None and result.figures.complete:
        differences.extend(_size_mismatches(configuration, result))
    differences.extend(_rule_mismatches(configuration, result))
    if not is_unsearched:
        differences.extend(_cost_mismatches(configuration, result))

    expects_error = configuration.expected(NO_MODEL_ERROR.name) is Outcome.MODEL_ERROR
    if expects_error and not is_partial and NO_MODEL_ERROR.name not in verdicts:
        differences.append(Mismatch(NO_MODEL_ERROR.name, Outcome.MODEL_ERROR.value, "none"))
    if result.interrupted and not differences and configuration.engine != EXPLORER:
        differences.append(Mismatch("the check", "to end", "that it was interrupted", is_permanent=True))

    alarms = recorded_false_alarms(configuration, result) if differences else {}
    if alarms and all(difference.is_size or difference.subject in alarms for difference in differences):
        warnings = *result.warnings, false_alarm_warning(configuration, alarms)
        return SuiteResult(configuration, replace(result, warnings=warnings), ())

    are_sizes = bool(differences) and all(difference.is_size for difference in differences)
    if are_sizes and _is_of_earlier_machine(configuration, result):
        note = f"an earlier version recorded other sizes ({'; '.join(map(str, differences))}); --record renews them"
        return SuiteResult(configuration, result, (), note=note)
    return SuiteResult(configuration, result, tuple(differences))


def depends_on_horizon(configuration: Configuration, result: Run) -> bool:
    """Return whether the result may differ from that of a version which stopped at the horizon."""
    if configuration.suite in suite_files():  # these are always of the present version
        return False
    is_program = subject_class(type(result.model)).machine_version is not None  # its last tick is Conclave's choice
    return is_program or any(verdict.horizon or verdict.beyond for verdict in result.verdicts)


def _is_of_earlier_machine(configuration: Configuration, result: Run) -> bool:
    present = subject_class(type(result.model)).machine_version
    return present is not None and (configuration.machine or 1) < present


def _verdict_mismatches(configuration: Configuration, result: Run, verdict: Verdict) -> Iterator[Mismatch]:
    """Compare the outcome of one property and, if that is as expected, its details."""
    name = verdict.property
    expected = configuration.expected(name)
    wanted = NO_VIOLATION_FOUND if name in configuration.unrefuted else expected.value
    if is_unrefuted(verdict):
        if expected is not Outcome.UNKNOWN:
            actual = f"neither a proof nor a counterexample ({verdict.reason})"
            yield Mismatch(name, wanted, actual)
        return
    if verdict.outcome.value != wanted:
        if verdict.outcome is Outcome.UNKNOWN:
            yield Mismatch(name, wanted, f"{verdict.outcome.value} ({verdict.reason})", is_permanent=True)
        else:
            yield Mismatch(name, wanted, verdict.outcome.value)
        return

    if gained := gained_limits(configuration, result, verdict):
        yield Mismatch(name, "the recorded proof", f"a weaker one, which is limited to: {'; '.join(gained)}")

    # Recording leaves an empty reason for the user to fill in.
    if expected is not Outcome.HOLDS and configuration.because.get(name) == "":
        place = f"{configuration.suite}:{configuration.line_of('because')}"
        remedy = f'none: say why in because, between the quotes of {name.replace(" ", "_")} = "" ({place})'
        yield Mismatch(name, A_REASON, remedy)

    length = configuration.counterexamples.get(name)
    if length is not None and verdict.trace is not None and len(verdict.trace) != length:
        actual = plural(len(verdict.trace), "step")
        yield Mismatch(f"counterexample to {name}", plural(length, "step"), actual, is_size=True, refuted=name)

    is_vacuity_expected = name in configuration.vacuous or _predates_vacuity_check(configuration, result, verdict)
    if verdict.vacuous and not is_vacuity_expected:
        remedy = f'if that is fine, write vacuous = ["{name}"]'
        yield Mismatch(name, "holds", f"that it holds only vacuously: {verdict.vacuous}; {remedy}")
    if not verdict.vacuous and name in configuration.vacuous and verdict.outcome is Outcome.HOLDS:
        yield Mismatch(name, "holds vacuously", "that it is not vacuous; remove it from vacuous")


def checked_properties(result: Run) -> list[str]:
    return [normalize_property_name(v.property) for v in result.verdicts if v.property != NO_MODEL_ERROR.name]


def _dropped_properties(configuration: Configuration, result: Run) -> Iterator[Mismatch]:
    """Yield a mismatch for each recorded property that is no longer checked, and for each new one that is skipped."""
    checked = {normalize_property_name(verdict.property) for verdict in result.verdicts}
    only = configuration.only
    for name in dict.fromkeys([*configuration.properties, *only]):
        if name not in checked:
            reason = result.left_out.get(name, "only does not name it" if only else "the model has no such property")
            yield Mismatch(name, "to be checked", f"that it is not: {reason}", is_permanent=name in only)

    for name in skipped_properties(configuration, result) if configuration.properties else ():
        if name not in (*configuration.skipped, *configuration.properties):
            remedy = "check it with another engine, and use --record"
            yield Mismatch(name, "to be checked", f"that {configuration.engine} cannot decide it; {remedy}")


def _predates_vacuity_check(configuration: Configuration, result: Run, verdict: Verdict) -> bool:
    """Return whether the suite was recorded, with the same sizes, by a release that missed this kind of vacuity."""
    if verdict.is_leaderless and subject_class(type(result.model)).machine_version is not None:
        # The sizes of a program differ between versions of the machine.
        return bool(configuration.sizes) and (configuration.machine or 1) <= _LAST_MACHINE_WITHOUT_VACUITY
    if not (verdict.is_met_initially or verdict.is_leaderless) or result.figures is None or not result.figures.complete:
        return False
    return all(configuration.sizes.get(size) == getattr(result.figures, size) for size in SIZES)


def _require_known(
    configuration: Configuration, kind: str, named: Iterable[str], existing: Iterable[str], left_out: Mapping[str, str]
) -> None:
    unknown = set(named) - set(existing)
    if unknown:
        place = f"{configuration.suite}: {configuration.name}"
        names = ", ".join(sorted(unknown))
        reasons = "".join(f"; {name} is not checked: {left_out[name]}" for name in sorted(unknown & {*left_out}))
        raise UsageError(f"{place}: there is no {kind} {names}; there are {', '.join(existing)}{reasons}")


def add_cross_checks(checked: SuiteResult, verdicts: Sequence[Verdict], interrupted: bool) -> SuiteResult:
    """Add the verdicts of other engines. A contradiction or an interruption counts as a mismatch."""
    assert checked.run is not None
    mismatches = [
        Mismatch(name, "engines that agree", f"{_summarize(first)}, and {_summarize(second)}", is_permanent=True)
        for name, first, second in contradictions(checked.run, verdicts)
    ]
    if interrupted:
        mismatches.append(Mismatch("further engines", "to be asked", "interrupted", is_permanent=True))
    differences = (*checked.differences, *mismatches)
    return replace(checked, differences=differences, cross_checks=tuple(verdicts), was_cut_short=interrupted)


def _summarize(verdict: Verdict) -> str:
    text = f"{verdict.engine}: {verdict.outcome.value}"
    if verdict.trace is not None:
        text += f" in {plural(len(verdict.trace), 'step')}"
    return text


def _size_mismatches(configuration: Configuration, result: Run) -> Iterator[Mismatch]:
    for size, actual in sizes_entry(result).items():
        if configuration.sizes.get(size, actual) != actual:
            yield Mismatch(size, str(configuration.sizes[size]), str(actual), is_size=True)


def _rule_mismatches(configuration: Configuration, result: Run) -> Iterator[Mismatch]:
    names = dead_rules(configuration, result) if expects_live_rules(configuration) else None
    if names is None:
        return

    dead = set(names)
    expected = set(configuration.never)
    # The rules of a program are Conclave's own, and change with the virtual machine as the sizes do.
    for name in sorted(dead - expected):
        yield Mismatch(f"rule {name}", "to be enabled", "never enabled", is_size=True)
    for name in sorted(expected - dead):
        yield Mismatch(f"rule {name}", "never enabled", "enabled", is_size=True)


def _cost_mismatches(configuration: Configuration, result: Run) -> Iterator[Mismatch]:
    bounds = bounds_entry(result)
    chances = chances_entry(configuration, result)
    for key, ends in (configuration.bounds or {}).items():
        if bounds.get(key) != ends:
            actual = _range(bounds[key]) if key in bounds else "nothing counted"
            yield Mismatch(key, _range(ends), actual)
    for key, recorded in (configuration.chances or {}).items():
        if chances.get(key) != recorded:
            yield Mismatch(key, recorded, chances.get(key, "nothing found"))


def chances_entry(configuration: Configuration, result: Run) -> dict[str, str]:
    """Return the table ``chances`` to record: the goal, its probability and the expected costs."""
    goal = {key: value for key, value in (configuration.chances or {}).items() if key == UNTIL}
    if result.chances is None:
        return goal
    return goal | result.chances.summary


def _range(ends: Sequence[int | str]) -> str:
    return " to ".join(str(end) for end in ends)


def bounds_entry(result: Run) -> dict[str, list[int | str]]:
    """Return the table ``bounds`` to record: the minimum and maximum of messages and steps."""
    return {cost.what: [_end(cost.fewest), _end(cost.most)] for cost in result.costs}


def _end(bound: Bound) -> int | str:
    return str(bound) if bound.value is None else bound.value


def sizes_entry(result: Run) -> dict[str, int]:
    if result.figures is None:
        return {}
    return {size: getattr(result.figures, size) for size in SIZES}


def counterexample_lengths(result: Run) -> dict[str, int]:
    return {
        verdict.property: len(verdict.trace)
        for verdict in result.verdicts
        if verdict.trace is not None and verdict.trace.loop_start is None and verdict.outcome is not Outcome.UNKNOWN
    }

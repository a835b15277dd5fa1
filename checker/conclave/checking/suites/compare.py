"""Compares the result of a configuration with the expectations in its suite."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, replace

from conclave.base.errors import Position, UsageError
from conclave.checking.corrections import Correction, corrections_of
from conclave.checking.suites.cross_check import Contradiction, contradictions
from conclave.checking.suites.suite import SIZES, UNTIL, Configuration, suite_files
from conclave.language.properties import NO_MODEL_ERROR
from conclave.language.warnings import ModelWarning
from conclave.runs.claims import not_claimed, plain
from conclave.runs.verdict import AT_FIRST, Bound, Outcome, Run, Verdict

A_REASON = "a reason"
"""The expectation that a recorded violation comes with an explanation."""


@dataclass(frozen=True)
class Difference:
    """A result that differs from the expectation. ``is_permanent``: recording would not resolve it."""

    what: str
    expected: str
    found: str
    stays: bool = False

    def __str__(self) -> str:
        return f"{self.what}: expected {self.expected}, found {self.found}"


@dataclass(frozen=True)
class Checked:
    """The result of one configuration of a suite. ``run`` is None if the model is invalid."""

    configuration: Configuration
    run: Run | None
    differences: tuple[Difference, ...]
    mistake: str = ""
    opinions: tuple[Verdict, ...] = ()
    """The verdicts of other engines, if they were run."""
    were_stopped: bool = False
    """Whether the other engines were interrupted."""
    is_as_before: bool = False
    """Whether the result comes from the result cache."""
    position: Position | None = None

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
        return self.were_stopped or (self.run is not None and self.run.interrupted)


def compare(configuration: Configuration, result: Run, selected: Sequence[str] = ()) -> Checked:
    """Compare a result with the expectations. ``selected`` names the checked properties; empty means all.

    Raise ``UsageError`` if the suite mentions a property or rule that the model does not have.
    """
    verdicts = {verdict.property: verdict for verdict in result.verdicts}
    differences = []
    vacuous = {*configuration.vacuous} - {*result.left_out}  # a skipped property counts as vacuous
    named = {*configuration.expect, *configuration.because, *configuration.counterexamples, *vacuous}
    if not selected:
        _demand_known(configuration, "property", named, verdicts, result.left_out)
    _demand_known(configuration, "rule", configuration.never, [rule.name for rule in result.rules], {})
    if not selected:
        differences.extend(_lost(configuration, result))
    unclaimed = not_claimed(type(result.model))
    for name, verdict in verdicts.items():
        if name in unclaimed and name not in configuration.expect:
            continue  # checked only because it was named
        expected = configuration.expected(name)
        if verdict.outcome is not expected:
            actual = verdict.outcome.value + (f" ({verdict.reason})" if verdict.outcome is Outcome.UNKNOWN else "")
            differences.append(Difference(name, expected.value, actual, verdict.outcome is Outcome.UNKNOWN))
            continue
        if expected is not Outcome.HOLDS and configuration.because.get(name) == "":
            remedy = f'none: say why in because = {{ {name.replace(" ", "_")} = "..." }}'
            differences.append(Difference(name, A_REASON, remedy))
        length = configuration.counterexamples.get(name)
        if length is not None and verdict.trace is not None and len(verdict.trace) != length:
            differences.append(
                Difference(f"counterexample to {name}", f"{length} steps", f"{len(verdict.trace)} steps")
            )
        if verdict.vacuous and name not in configuration.vacuous and not _was_recorded(configuration, result, verdict):
            remedy = f'if that is fine, write vacuous = ["{name}"]'
            differences.append(Difference(name, "holds", f"that it holds only vacuously: {verdict.vacuous}; {remedy}"))
        if not verdict.vacuous and name in configuration.vacuous and verdict.outcome is Outcome.HOLDS:
            differences.append(Difference(name, "holds vacuously", "that it is not vacuous; remove it from vacuous"))
    if result.figures is not None and result.figures.complete:
        for size in SIZES:
            recorded = configuration.sizes.get(size)
            if recorded is not None and recorded != getattr(result.figures, size):
                differences.append(Difference(size, str(recorded), str(getattr(result.figures, size))))
    differences.extend(_rules(configuration, result))
    differences.extend(_bounds(configuration, result))
    differences.extend(_chances(configuration, result))
    return Checked(configuration, result, tuple(differences))


def properties_of(result: Run) -> list[str]:
    return [plain(v.property) for v in result.verdicts if v.property != NO_MODEL_ERROR.name]


def _lost(configuration: Configuration, res: Run) -> list[Difference]:
    """Return a mismatch for each recorded property that is no longer checked."""
    checked = {plain(v.property) for v in res.verdicts}
    return [
        Difference(name, "to be checked", f"that it is not: {res.left_out.get(name, 'the model has no such property')}")
        for name in configuration.properties
        if name not in checked
    ]


def _was_recorded(configuration: Configuration, result: Run, verdict: Verdict) -> bool:
    """Return whether the suite was recorded, with the same sizes, by a release that missed this kind of vacuity."""
    if not (verdict.vacuous or "").endswith(AT_FIRST) or result.figures is None or not result.figures.complete:
        return False
    return all(configuration.sizes.get(size) == getattr(result.figures, size) for size in SIZES)


def _demand_known(
    configuration: Configuration,
    kind: str,
    named: Iterable[str],
    existing: Iterable[str],
    left_out: Mapping[str, str],
) -> None:
    unknown = set(named) - set(existing)
    if unknown:
        place, names = f"{configuration.suite}: {configuration.name}", ", ".join(sorted(unknown))
        reasons = "".join(f"; {name} is not checked: {left_out[name]}" for name in sorted(unknown & {*left_out}))
        raise UsageError(f"{place}: there is no {kind} {names}; there are {', '.join(existing)}{reasons}")


def compare_opinions(checked: Checked, verdicts: Sequence[Verdict], interrupted: bool) -> Checked:
    """Add the verdicts of other engines. A contradiction or an interruption counts as a mismatch."""
    assert checked.run is not None
    mismatches = list(map(_contradiction, contradictions(checked.run, verdicts)))
    if interrupted:
        mismatches.append(Difference("further engines", "to be asked", "interrupted", stays=True))
    differences = (*checked.differences, *mismatches)
    return replace(checked, differences=differences, opinions=tuple(verdicts), were_stopped=interrupted)


def _contradiction(clash: Contradiction) -> Difference:
    actual = f"{_said(clash.one)}, and {_said(clash.other)}"
    return Difference(clash.property, "engines that agree", actual, stays=True)


def _said(verdict: Verdict) -> str:
    length = "" if verdict.trace is None else f" in {len(verdict.trace)} steps"
    return f"{verdict.engine}: {verdict.outcome.value}{length}"


def _rules(configuration: Configuration, result: Run) -> list[Difference]:
    if result.figures is None or not result.figures.complete:
        return []
    dead, expected = set(dead_rules(result)), set(configuration.never)
    return [
        *(Difference(f"rule {name}", "to be enabled", "never enabled") for name in sorted(dead - expected)),
        *(Difference(f"rule {name}", "never enabled", "enabled") for name in sorted(expected - dead)),
    ]


def dead_rules(result: Run) -> list[str]:
    return [rule.name for rule in result.rules if rule.enabled == 0]


def _bounds(configuration: Configuration, result: Run) -> list[Difference]:
    actual = bounds_of(result)
    return [
        Difference(key, _range(recorded), _range(actual[key]) if key in actual else "nothing counted")
        for key, recorded in (configuration.bounds or {}).items()
        if actual.get(key) != recorded
    ]


def _chances(configuration: Configuration, result: Run) -> list[Difference]:
    actual = chances_of(configuration, result)
    return [
        Difference(key, recorded, actual.get(key, "nothing found"))
        for key, recorded in (configuration.chances or {}).items()
        if actual.get(key) != recorded
    ]


def chances_of(configuration: Configuration, result: Run) -> dict[str, str]:
    """Return the table ``chances`` to record: the goal, its probability and the expected costs."""
    goal = {key: value for key, value in (configuration.chances or {}).items() if key == UNTIL}
    return goal | (result.chances.summary if result.chances is not None else {})


def _range(ends: Sequence[int | str]) -> str:
    return " to ".join(str(end) for end in ends)


def bounds_of(result: Run) -> dict[str, list[int | str]]:
    """Return the table ``bounds`` to record: the minimum and maximum of messages and steps."""
    return {cost.what: [_end(cost.fewest), _end(cost.most)] for cost in result.costs}


def _end(bound: Bound) -> int | str:
    return str(bound) if bound.value is None else bound.value


def sizes_of(result: Run) -> dict[str, int]:
    return {} if result.figures is None else {size: getattr(result.figures, size) for size in SIZES}


def lengths_of(result: Run) -> dict[str, int]:
    return {
        verdict.property: len(verdict.trace)
        for verdict in result.verdicts
        if verdict.trace is not None and verdict.trace.loop_start is None and verdict.outcome is not Outcome.UNKNOWN
    }

"""What was expected of a configuration beside what was found: any difference is named."""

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
"""What is expected of a recorded violation besides."""


@dataclass(frozen=True)
class Difference:
    """Something found that is not what was expected, in words. stays: whether recording does not end it."""

    what: str
    expected: str
    found: str
    stays: bool = False

    def __str__(self) -> str:
        return f"{self.what}: expected {self.expected}, found {self.found}"


@dataclass(frozen=True)
class Checked:
    """A configuration with what was found about it. ``run`` is None where a mistake in the model stopped everything."""

    configuration: Configuration
    run: Run | None
    differences: tuple[Difference, ...]
    mistake: str = ""
    opinions: tuple[Verdict, ...] = ()
    """What further engines say, where they were asked."""
    were_stopped: bool = False
    """Whether somebody has stopped these."""
    is_as_before: bool = False
    """Whether an earlier check has found it, and nothing has changed since."""
    position: Position | None = None
    """Where the mistake is, if it is one in the model."""

    @property
    def as_expected(self) -> bool:
        """Whether there is no difference."""
        return not self.differences and not self.mistake

    @property
    def warnings(self) -> tuple[ModelWarning, ...]:
        """The warnings about the model; they are no difference."""
        return () if self.run is None else self.run.warnings

    @property
    def corrections(self) -> list[Correction]:
        """The corrections of shipped models that may be why it is not as expected."""
        if self.run is None or not self.differences or self.configuration.suite in suite_files():
            return []
        is_later = bool(self.configuration.properties)  # which those releases did not record
        found = corrections_of(type(self.run.model))
        return [one for one in found if not (is_later and one.after in ("2360ba6", "8c74324"))]

    @property
    def interrupted(self) -> bool:
        """Whether somebody has stopped an engine."""
        return self.were_stopped or (self.run is not None and self.run.interrupted)


def compare(configuration: Configuration, run: Run, selected: Sequence[str] = ()) -> Checked:
    """What was expected beside what was found. ``selected``: the properties that were checked, or none for all.

    Raises ``UsageError`` where the suite expects something of a property that the model does not have.
    """
    found = {verdict.property: verdict for verdict in run.verdicts}
    differences = []
    vacuous = {*configuration.vacuous} - {*run.left_out}  # what is not checked says nothing, as expected
    named = {*configuration.expect, *configuration.because, *configuration.counterexamples, *vacuous}
    if not selected:
        _demand_known(configuration, "property", named, found, run.left_out)
    _demand_known(configuration, "rule", configuration.never, [rule.name for rule in run.rules], {})
    if not selected:
        differences.extend(_lost(configuration, run))
    unclaimed = not_claimed(type(run.model))
    for name, verdict in found.items():
        if name in unclaimed and name not in configuration.expect:
            continue  # asked by its name
        expected = configuration.expected(name)
        if verdict.outcome is not expected:
            words = verdict.outcome.value + (f" ({verdict.reason})" if verdict.outcome is Outcome.UNKNOWN else "")
            differences.append(Difference(name, expected.value, words, verdict.outcome is Outcome.UNKNOWN))
            continue
        if expected is not Outcome.HOLDS and configuration.because.get(name) == "":
            remedy = f'none: say why in because = {{ {name.replace(" ", "_")} = "..." }}'
            differences.append(Difference(name, A_REASON, remedy))
        length = configuration.counterexamples.get(name)
        if length is not None and verdict.trace is not None and len(verdict.trace) != length:
            differences.append(
                Difference(f"counterexample to {name}", f"{length} steps", f"{len(verdict.trace)} steps")
            )
        if verdict.vacuous and name not in configuration.vacuous and not _was_recorded(configuration, run, verdict):
            remedy = f'if that is fine, write vacuous = ["{name}"]'
            differences.append(Difference(name, "holds", f"that it holds only vacuously: {verdict.vacuous}; {remedy}"))
        if not verdict.vacuous and name in configuration.vacuous and verdict.outcome is Outcome.HOLDS:
            differences.append(Difference(name, "holds vacuously", "that it is not vacuous; remove it from vacuous"))
    if run.figures is not None and run.figures.complete:
        for size in SIZES:
            recorded = configuration.sizes.get(size)
            if recorded is not None and recorded != getattr(run.figures, size):
                differences.append(Difference(size, str(recorded), str(getattr(run.figures, size))))
    differences.extend(_rules(configuration, run))
    differences.extend(_bounds(configuration, run))
    differences.extend(_chances(configuration, run))
    return Checked(configuration, run, tuple(differences))


def properties_of(run: Run) -> list[str]:
    """The properties to be recorded as checked."""
    return [plain(one.property) for one in run.verdicts if one.property != NO_MODEL_ERROR.name]


def _lost(configuration: Configuration, run: Run) -> list[Difference]:
    """Properties that were checked when it was recorded, and are not."""
    checked = {plain(one.property) for one in run.verdicts}
    return [
        Difference(name, "to be checked", f"that it is not: {run.left_out.get(name, 'the model has no such property')}")
        for name in configuration.properties
        if name not in checked
    ]


def _was_recorded(configuration: Configuration, run: Run, verdict: Verdict) -> bool:
    """Whether the suite is of a version that did not call this vacuous: all sizes are still as it recorded them."""
    if not (verdict.vacuous or "").endswith(AT_FIRST) or run.figures is None or not run.figures.complete:
        return False
    return all(configuration.sizes.get(size) == getattr(run.figures, size) for size in SIZES)


def _demand_known(
    configuration: Configuration,
    what: str,
    named: Iterable[str],
    known: Iterable[str],
    left_out: Mapping[str, str],
) -> None:
    unknown = set(named) - set(known)
    if unknown:
        place, names = f"{configuration.suite}: {configuration.name}", ", ".join(sorted(unknown))
        reasons = "".join(f"; {name} is not checked: {left_out[name]}" for name in sorted(unknown & {*left_out}))
        raise UsageError(f"{place}: there is no {what} {names}; there are {', '.join(known)}{reasons}")


def compare_opinions(checked: Checked, opinions: Sequence[Verdict], interrupted: bool) -> Checked:
    """The same with the verdicts of further engines.

    Where two contradict each other, that is a difference; that somebody has stopped them is one, too.
    """
    assert checked.run is not None
    found = list(map(_contradiction, contradictions(checked.run, opinions)))
    if interrupted:
        found.append(Difference("further engines", "to be asked", "interrupted", stays=True))
    differences = (*checked.differences, *found)
    return replace(checked, differences=differences, opinions=tuple(opinions), were_stopped=interrupted)


def _contradiction(between: Contradiction) -> Difference:
    words = f"{_said(between.one)}, and {_said(between.other)}"
    return Difference(between.property, "engines that agree", words, stays=True)


def _said(verdict: Verdict) -> str:
    length = "" if verdict.trace is None else f" in {len(verdict.trace)} steps"
    return f"{verdict.engine}: {verdict.outcome.value}{length}"


def _rules(configuration: Configuration, run: Run) -> list[Difference]:
    """Rules that were never enabled, or were against expectation."""
    if run.figures is None or not run.figures.complete:
        return []
    dead, expected = set(dead_rules(run)), set(configuration.never)
    return [
        *(Difference(f"rule {name}", "to be enabled", "never enabled") for name in sorted(dead - expected)),
        *(Difference(f"rule {name}", "never enabled", "enabled") for name in sorted(expected - dead)),
    ]


def dead_rules(run: Run) -> list[str]:
    """The rules that were never enabled, by name."""
    return [rule.name for rule in run.rules if rule.enabled == 0]


def _bounds(configuration: Configuration, run: Run) -> list[Difference]:
    """Recorded bounds on messages and steps that are not those found."""
    found = bounds_of(run)
    return [
        Difference(what, _range(recorded), _range(found[what]) if what in found else "nothing counted")
        for what, recorded in (configuration.bounds or {}).items()
        if found.get(what) != recorded
    ]


def _chances(configuration: Configuration, run: Run) -> list[Difference]:
    """Recorded probabilities and averages that are not those found."""
    found = chances_of(configuration, run)
    return [
        Difference(what, recorded, found.get(what, "nothing found"))
        for what, recorded in (configuration.chances or {}).items()
        if found.get(what) != recorded
    ]


def chances_of(configuration: Configuration, run: Run) -> dict[str, str]:
    """The probability and the averages to be recorded, and what they are about."""
    asked = {what: value for what, value in (configuration.chances or {}).items() if what == UNTIL}
    return asked | (run.chances.summary if run.chances is not None else {})


def _range(ends: Sequence[int | str]) -> str:
    return " to ".join(str(end) for end in ends)


def bounds_of(run: Run) -> dict[str, list[int | str]]:
    """The fewest and the most messages and steps to be recorded."""
    return {cost.what: [_end(cost.fewest), _end(cost.most)] for cost in run.costs}


def _end(bound: Bound) -> int | str:
    return str(bound) if bound.value is None else bound.value


def sizes_of(run: Run) -> dict[str, int]:
    """The sizes to be recorded of a run that is complete."""
    return {} if run.figures is None else {size: getattr(run.figures, size) for size in SIZES}


def lengths_of(run: Run) -> dict[str, int]:
    """The lengths of the counterexamples to be recorded."""
    return {
        verdict.property: len(verdict.trace)
        for verdict in run.verdicts
        if verdict.trace is not None and verdict.trace.loop_start is None and verdict.outcome is not Outcome.UNKNOWN
    }

"""What ``conclave check`` prints: a line for each configuration and each comparison, expected beside found."""

from __future__ import annotations

import shlex
from collections.abc import Sequence
from pathlib import Path
from textwrap import fill, indent
from typing import Any

from conclave.base.numerals import grouped, plural
from conclave.checking.suites.compare import A_REASON, Checked
from conclave.checking.suites.comparison_files import Compared
from conclave.checking.suites.suite import Configuration, suite_files
from conclave.command.show import warning_text
from conclave.command.terminal import paint
from conclave.language.warnings import ModelWarning, distinct
from conclave.runs.verdict import Outcome, Run

_SIGNS = {"less": "<", "equal": "=", "more": ">", "unknown": "?"}


class Table:
    """Prints rows as they come, under a heading for each suite. records: whether what is found is recorded."""

    def __init__(self, configurations: Sequence[Configuration], records: bool = False) -> None:
        self._records = records
        self._width = max(len(one.name) for one in configurations)
        self._suite: Path | None = None
        self._warned: set[ModelWarning] = set()

    def row(self, checked: Checked) -> None:
        """Print one configuration."""
        one = checked.configuration
        if one.suite != self._suite:
            self._suite = one.suite
            print(f"\n{one.suite.stem}")
        sign = paint("ok  ", Outcome.HOLDS) if checked.as_expected else paint("FAIL", Outcome.VIOLATED)
        is_new = not checked.as_expected and not self._fails(checked)
        sign = paint("new ", Outcome.UNKNOWN) if is_new else sign
        print(f"  {sign} {one.name:<{self._width}}  {_found(checked)}", flush=True)
        for difference in () if is_new else checked.differences:  # what is recorded is listed at the end
            print(f"       {paint('differs', Outcome.VIOLATED)}: {difference}")
        for warning in checked.warnings:
            again = ModelWarning(warning.kind, "as above", "", warning.position)
            print(warning_text(again if warning.position and warning in self._warned else warning, 7))
            self._warned.add(warning)
        if checked.mistake:
            print(indent(checked.mistake, " " * 7))

    def _fails(self, checked: Checked) -> bool:
        if self._records:
            from conclave.checking.suites.record import is_recorded

            return not is_recorded(checked)
        return not checked.as_expected

    def end(self, found: Sequence[Checked], left_out: int, seconds: float) -> None:
        """Print what it came to, and what to do about it."""
        different = list(filter(self._fails, found))
        states = sum(one.run.figures.states for one in found if one.run is not None and one.run.figures)
        verdicts = [verdict for one in found if one.run is not None for verdict in one.run.verdicts]
        refuted = sum(verdict.outcome is Outcome.VIOLATED for verdict in verdicts)
        before = sum(one.is_as_before for one in found)
        known = f" ({before} as before)" if before else ""
        print(
            f"\n{plural(len(found), 'configuration')}{known}, "
            f"{len(verdicts)} verdicts ({refuted} refutations), {grouped(states)} states, {seconds:.1f} s"
        )
        if left_out:
            print(f"large configurations skipped: {left_out}; add --large to check them")
        warnings = distinct(warning for one in found for warning in one.warnings)
        if warnings:
            print(paint(plural(len(warnings), "warning"), Outcome.UNKNOWN))
            for warning in warnings:
                if warning not in self._warned:  # --watch leaves out the rows that have not changed
                    print(warning_text(warning))
        if different:
            print(paint(f"{len(different)} not as expected", Outcome.VIOLATED))
            for one in different:
                print(f"  {one.configuration.suite.stem}: {one.configuration.name}")
                if one.run is not None:
                    print(f"      conclave run {one.run.title}")
            complete = {one.configuration.suite for one in different if _can_be_recorded(one)}
            own = [shlex.quote(str(suite)) for suite in sorted(complete - {*suite_files()})]
            for correction in dict.fromkeys(each for one in different for each in one.corrections):
                print(fill(f"note: {correction}", 120, subsequent_indent="  "))
            if own and not self._records:
                print(f"If the new results are right, record them: conclave check {' '.join(own)} --record")
        elif all(one.as_expected for one in found):
            print(paint("all as expected", Outcome.HOLDS))


def _can_be_recorded(checked: Checked) -> bool:
    """Whether ``--record`` changes what is expected; a reason for a violation is up to the author."""
    is_new = any(difference.expected != A_REASON for difference in checked.differences)
    return is_new and checked.run is not None and checked.run.figures is not None


def _found(checked: Checked) -> str:
    run = checked.run
    if run is None:
        return "not checked"
    size = ""
    if run.figures is not None:
        noun = "state " if run.figures.states == 1 else "states"
        took = "as before" if checked.is_as_before else f"{run.figures.total:.2f} s"
        size = f"{grouped(run.figures.states):>11} {noun} {took:>9}  "
    return size + _verdicts(checked, run)


def _verdicts(checked: Checked, run: Run) -> str:
    """How many properties hold, the refuted ones that were expected with their lengths, and all else by name."""
    holding = [verdict for verdict in run.verdicts if verdict.outcome is Outcome.HOLDS]
    others = [verdict for verdict in run.verdicts if verdict.outcome is not Outcome.HOLDS]
    expected = [one for one in others if checked.configuration.expected(one.property) is one.outcome]
    words = [f"{paint(Outcome.HOLDS.sign, Outcome.HOLDS)} {len(holding)}"] if holding else []
    if expected:
        names = ", ".join(f"{one.property}{'' if one.trace is None else f' {len(one.trace)}'}" for one in expected)
        words.append(f"{paint(expected[0].outcome.sign, expected[0].outcome)} as expected: {names}")
    for one in others:
        if one not in expected:
            words.append(f"{paint(f'{one.outcome.sign} {one.property} {one.outcome.value}', one.outcome)}")
    return "  ".join(words)


def show_comparisons(found: Sequence[Compared]) -> None:
    """Print a line for each comparison: what stands on either side, and whether that was expected."""
    if not found:
        return
    print("\ncomparisons")
    width = max(len(one.comparison.name) for one in found)
    for one in found:
        comparison = one.comparison
        sign = paint("ok ", Outcome.HOLDS) if one.as_expected else paint("NO ", Outcome.VIOLATED)
        sides = f"{_shown(one.left)} {_SIGNS[one.found]} {_shown(one.right)}"
        print(f"  {sign} {comparison.name:<{width}}  {sides} ({comparison.of} of {comparison.what})")
        if not one.as_expected:
            print(f"       {paint('differs', Outcome.VIOLATED)}: expected {comparison.expect}, found {one.found}")
            print(f"       {comparison.left}\n       {comparison.right}")


def _shown(value: int | str | None) -> str:
    return "not counted" if value is None else str(value)


def comparison_as_dict(one: Compared) -> dict[str, Any]:
    """A comparison for machines."""
    comparison = one.comparison
    return {
        "comparison": comparison.name,
        "left": {"suite": comparison.left.suite, "configuration": comparison.left.configuration, "value": one.left},
        "right": {"suite": comparison.right.suite, "configuration": comparison.right.configuration, "value": one.right},
        "what": comparison.what,
        "of": comparison.of,
        "expect": comparison.expect,
        "found": one.found,
        "as_expected": one.as_expected,
    }

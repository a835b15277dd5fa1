"""``conclave diff`` as if there were too many states, with two settings, and on one screen."""

from __future__ import annotations

from collections.abc import Callable
from itertools import combinations
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from tests.editing import edited
from tests.random_cases import middle

MODEL = """
from conclave import *


class Climb(Model):
    x = Var(Range(50))
    has_moved = Var(bool)

    @rule
    def climb(self):
        when(self.x < 40)
        self.x += 1
        self.has_moved = True

    def is_high(self):
        return self.x > 30

    @invariant
    def small(self):
        return self.x < 45

    @temporal
    def arrives(self):
        return eventually(self.is_high)
"""

Diff = Callable[[str, str], tuple[int, str]]


@pytest.fixture
def diff(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Diff:
    """Compare two texts without state graphs, and without the first random runs, which could hide a wrong proof."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("conclave.semantics.results.verdict.Run.is_complete", False)
    monkeypatch.setattr("conclave.regression.comparing.by_rules.RuleComparison.run_in_lockstep", lambda *_: None)
    monkeypatch.setattr("conclave.regression.comparing.aimed_runs._MAX_RUNS", 3)

    def compare(old: str, new: str) -> tuple[int, str]:
        assert old != new
        Path("old.py").write_text(old)
        Path("new.py").write_text(new)
        return main(["diff", "old.py", "new.py"]), capsys.readouterr().out

    return compare


@pytest.mark.parametrize(
    ("before", "after", "how"),
    [
        ("self.x < 40", "self.x <= 39", "(by Z3, rules and properties agree in all states)"),
        middle("has_moved", "has_begun", "compile to the same expressions"),
        middle("    x = Var", "    y = Var(bool)\n    x = Var", "apart from y, which only one version has"),
        ("def climb", "def ascend", "compile to the same expressions"),
        ("x = Var(Range(50))\n    has_moved = Var(bool)", "has_moved = Var(bool)\n    x = Var(Range(50))", "rules and"),
    ],
)
def test_a_proof_says_how_it_is_known(diff: Diff, before: str, after: str, how: str) -> None:
    status, out = diff(MODEL, edited(MODEL, before, after))
    assert status == EXIT_OK and how in out


@pytest.mark.parametrize(
    ("before", "after", "shown"),
    [
        ("@rule", "@rule(fair=None)", "arrives: holds → violated"),
        ("self.x < 40", "self.x < 46", "small: holds → violated"),
        ("has_moved = True", "has_moved = self.x != 7", "the versions differ in the rule climb"),
        middle("@rule", "@rule(fair='strong')", "may differ in the fairness or parameters of climb"),
        middle("self.x < 45", "self.x < 35", "small: holds → violated"),
        middle("self.x > 30", "self.x > 41", "arrives: holds → violated"),
        middle("eventually(", "always(", "arrives: holds → violated"),
        middle("Range(50))", "Range(50), initial=46)", "small: holds → violated"),
        middle("when(", "within(", "CHANGED"),
        middle("self.x += 1", "self.x += 1; assert self.x != 33", "there is a model error"),
        middle("Range(50)", "Range(51)", "these variables differ: x"),
    ],
)
def test_no_other_change_is_proved_the_same(diff: Diff, before: str, after: str, shown: str) -> None:
    status, out = diff(MODEL, edited(MODEL, before, after))
    assert status == EXIT_FAILED and shown in out


@pytest.mark.middle
@pytest.mark.parametrize(("limit", "expected"), [(40, EXIT_OK), (39, EXIT_FAILED)])
def test_a_lemma_counts_only_if_it_is_true(diff: Diff, limit: int, expected: int) -> None:
    lemma = f"\n    @lemma\n    def stays_low(self):\n        return self.x <= {limit}\n"
    assert diff(MODEL, edited(MODEL, "self.x < 40", f"self.x < 40 or self.x > {limit}") + lemma)[0] == expected


@pytest.mark.middle
@pytest.mark.parametrize(("guard", "expected"), [middle("self.x <= 39", EXIT_OK), ("self.x < 46", EXIT_FAILED)])
def test_an_open_size_hides_no_difference(diff: Diff, guard: str, expected: int) -> None:
    old = edited(MODEL, "Range(50)", "int")
    assert diff(old, edited(old, "self.x < 40", guard))[0] == expected


def test_a_proof_names_its_horizon(diff: Diff) -> None:
    old = edited(MODEL, "when(", "within(")
    status, out = diff(old, edited(old, "self.x < 40", "self.x <= 39"))
    assert status == EXIT_OK and "up to the horizon: x < 40" in out


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ("self.x += 1", "self.x += 1 if self.x < 7 else 40"),
        middle("self.x += 1", "self.x += 1; assert self.x < 9"),
        middle("self.x < 40", "self.x < 46"),
    ],
)
@pytest.mark.parametrize("direction", [1, middle(-1)])
def test_a_verdict_that_changes_beyond_the_horizon(diff: Diff, before: str, after: str, direction: int) -> None:
    old = edited(MODEL, "when(self.x < 40)", "when(self.x < 40); within(self.x < 5)")
    old += "\n    @lemma\n    def stays_low(self):\n        return self.x <= 5\n"
    status, out = diff(*(old, edited(old, before, after))[::direction])
    assert status == EXIT_FAILED and "a run beyond it fails in only one version" in out


ERRORS = ["assert self.x != 33", "self.x += 30 * (self.x == 33)", "self.has_moved = 1 // (self.x - 33) > 0"]


@pytest.mark.parametrize("errors", list(combinations(ERRORS, 2)))
@pytest.mark.middle
def test_other_model_errors_in_the_same_step(diff: Diff, errors: tuple[str, str]) -> None:
    assert diff(*(edited(MODEL, "self.x += 1", f"self.x += 1; {error}") for error in errors))[0] == EXIT_FAILED


@pytest.mark.middle
def test_two_settings_fit_on_a_screen(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["diff", "lamport", "n=2", "wrong_suspicions=1", "--old", "wrong_suspicions=0"]) == EXIT_FAILED
    lines = capsys.readouterr().out.splitlines()
    assert lines[1].startswith("    uniqueness: holds → violated")
    assert len(lines) <= 30


def test_one_version_may_turn_off_a_fault_of_time_that_it_lacks() -> None:
    assert main(["diff", "chang-roberts", "n=2", "--old", "slow_links=0"]) == EXIT_OK


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["bully", "--new", "crashs=1"], "no parameter crashs"),
        (["bully", "--new", "crashes"], "not of the form name=value"),
        (["bully", "n=2"], "or one model with --new NAME=VALUE"),
        (["--new", "n=2"], "or one model with --new NAME=VALUE"),
        (["--since", "main", "--new", "n=2"], "do not work with --since"),
    ],
)
def test_mistakes_in_settings(words: list[str], message: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["diff", *words]) == EXIT_USAGE
    assert message in capsys.readouterr().err

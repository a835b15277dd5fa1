"""The script draws from all trusted files, breaks one condition at a time, and counts only true catches."""

import runpy
import shutil
import sys
from contextlib import contextmanager
from types import SimpleNamespace

import pytest
from pytest import ExitCode

from tests.mutation.checkout import PACKAGE, ROOT
from tests.mutation.mutants import broken, drawn, mutants_in, trusted_files, with_probes
from tests.mutation.recording import Recording
from tests.mutation.trials import Trials
from tests.trusted_core import TOOLS, TRUSTED_CORE, UNTRUSTED

SOURCE = "def is_due(age, runs):\n    return runs and age >= 3"
MUTANTS = [*mutants_in(SOURCE, "base/due.py")]


@pytest.mark.quick
def test_each_trusted_path_is_drawn_from() -> None:
    files = trusted_files(ROOT / PACKAGE)
    paths = [*TRUSTED_CORE, *(path for paths in TOOLS.values() for path in paths)]
    assert [path for path in paths if not any(file.startswith(path) for file in files)] == []
    assert [file for file in files if file.startswith(UNTRUSTED)] == []


def test_each_mutant_breaks_one_condition() -> None:
    results = {broken(SOURCE, mutant).partition("return ")[2] for mutant in MUTANTS}
    assert results == {"(True) and age >= 3", "runs and (True)", "runs and (age > 3)"}


def test_a_mutant_keeps_all_other_text_on_its_line() -> None:
    source = "def sign(a):\n    return '✓' if any(\n        a\n    ) else '✗'  # why\n"
    results = {broken(source, mutant) for mutant in mutants_in(source, "base/sign.py")}
    assert "def sign(a):\n    return '✓' if (all(a)\n\n) else '✗'  # why\n" in results


def test_a_draw_has_each_condition_once_and_ignores_other_lines() -> None:
    moved = mutants_in(f"LIMIT = 3\n{SOURCE}", "base/due.py")
    assert sorted(mutant.old for mutant in drawn(MUTANTS, 1)) == ["age >= 3", "runs"]
    assert [mutant.name for mutant in drawn(moved, 1)] == [mutant.name for mutant in drawn(MUTANTS, 1)]


@pytest.mark.parametrize(("age", "runs"), [(2, True), (3, True), (4, True), (3, False)])
def test_a_probe_flags_the_mutants_that_would_differ(monkeypatch, tmp_path, age, runs) -> None:
    def is_due(code):
        exec(code, namespace := {})
        return namespace["is_due"](age, runs)

    flags = tmp_path / "flags"
    flags.write_bytes(bytes(len(MUTANTS)))
    probe = runpy.run_path(shutil.copy(ROOT / "tests/mutation/probe.py", tmp_path))
    monkeypatch.setitem(sys.modules, "mutation_probe", SimpleNamespace(**probe))
    for number, mutant in enumerate(MUTANTS):
        assert is_due(compile(with_probes(SOURCE, {number: mutant}), "due.py", "exec")) is is_due(SOURCE)
    assert [*flags.read_bytes()] == [is_due(broken(SOURCE, mutant)) is not is_due(SOURCE) for mutant in MUTANTS]


class Scripted:
    """A checkout in which the test ``flaky`` always fails, and ``sharp`` with a mutant."""

    is_mutated = False

    def source(self, file):
        return SOURCE

    @contextmanager
    def with_source(self, file, source):
        self.is_mutated = True
        yield
        self.is_mutated = False

    def run_pytest(self, arguments, seconds):
        self.failed = [test for test in arguments if test == "flaky" or (test == "sharp" and self.is_mutated)]
        return ExitCode.TESTS_FAILED if self.failed else ExitCode.OK

    def records(self, kind):
        return [[self.failed[0], ""]]


@pytest.mark.parametrize(
    ("budget", "outcome"), [(6, (True, "by sharp")), (4, (False, "1 of the 2 tests that it may affect"))]
)
def test_a_catch_needs_a_test_within_the_budget_that_passes_without_the_mutant(budget, outcome) -> None:
    recording = Recording(MUTANTS, {"sharp": 3, "blunt": 2, "flaky": 1}, [], {})
    assert Trials(Scripted(), recording, budget).outcome(MUTANTS[0]) == outcome

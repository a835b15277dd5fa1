"""What earlier checks have found: taken only where nothing has changed, and only if it was a whole answer."""

from __future__ import annotations

import json
import os
import subprocess
import sys
import time
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from conclave.base.deadline import Cause, OutOfTime
from conclave.checking import run_engine
from conclave.language.timeouts.budget import has_unstated_budget
from conclave.loading import dependencies
from conclave.questions.unknown import all_unknown
from conclave.regression.suites import result_cache as earlier
from conclave.regression.suites.check_suites import SuiteOptions
from conclave.regression.suites.result import SuiteResult
from conclave.regression.suites.result_cache import check_changed
from conclave.regression.suites.suite import read_suite
from conclave.semantics.native.kernels.load_kernels import kernel_cache_path, load_kernels
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Stop
from tests.editing import edited
from tests.random_cases import middle

PLAN = SuiteOptions(memory=256 << 20)

SUITE = """
model = "chang-roberts"
[[configuration]]
name = "two"
parameters = { n = 2 }
[[configuration]]
name = "a crash"
parameters = { n = 2, crashes = 1 }
"""


@pytest.fixture(autouse=True)
def kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Where it is kept, beside the search as it is; for a process that has loaded nothing too early."""
    load_kernels()
    (tmp_path / "cache").mkdir()
    (tmp_path / "cache" / kernel_cache_path().name).symlink_to(kernel_cache_path())
    monkeypatch.setenv("CONCLAVE_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(dependencies, "_STARTED_NS", time.time_ns() + 10**12)
    return tmp_path / "cache" / "found"


def check(folder: Path, text: str = SUITE, plan: SuiteOptions = PLAN) -> list[SuiteResult]:
    path = folder / "suite.toml"
    path.write_text(text)
    return list(check_changed(read_suite(path).configurations, plan, 1))


def are_as_before(found: list[SuiteResult]) -> list[bool]:
    return [one.is_cached for one in found]


def test_a_cached_result_equals_the_original(tmp_path: Path) -> None:
    first, second = check(tmp_path), check(tmp_path)
    assert (are_as_before(first), are_as_before(second)) == ([False, False], [True, True])
    for one, other in zip(first, second, strict=True):
        assert one.run is not None and other.run is not None
        assert one.differences == other.differences
        assert (one.run.figures, one.run.rules, one.run.notes) == (other.run.figures, other.run.rules, other.run.notes)
        for verdict, again in zip(one.run.verdicts, other.run.verdicts, strict=True):
            assert replace(verdict, trace=None) == replace(again, trace=None)
            assert str(verdict.trace and [*verdict.trace]) == str(again.trace and [*again.trace])


def test_expectations_are_compared_again(tmp_path: Path) -> None:
    check(tmp_path)
    found = check(tmp_path, edited(SUITE, "n = 2 }", "n = 2 }\nstates = 15"))
    assert are_as_before(found) == [True, True]
    assert [str(one) for one in found[0].differences] == ["states: expected 15, found 16"]
    misnamed = check(tmp_path, edited(SUITE, "n = 2 }", 'n = 2 }\nnever = ["sleep"]'))
    assert "there is no rule sleep" in misnamed[0].mistake


def test_a_different_request_misses(tmp_path: Path) -> None:
    check(tmp_path)
    assert are_as_before(check(tmp_path, edited(SUITE, "crashes = 1", "losses = 1"))) == [True, False]
    assert are_as_before(check(tmp_path, edited(SUITE, "n = 2 }", "n = 2 }\nbounds = {}"))) == [False, True]
    assert are_as_before(check(tmp_path, plan=replace(PLAN, properties=("uniqueness",)))) == [False, False]


def test_a_different_checker_misses(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    check(tmp_path)
    monkeypatch.setattr(earlier, "_checker_id", lambda: "another")
    assert are_as_before(check(tmp_path)) == [False, False]


def test_an_incomplete_result_is_not_cached(tmp_path: Path, kept: Path) -> None:
    large = edited(SUITE, "n = 2 }", "n = 9, identities = [1, 4, 7, 2, 5, 8, 3, 6, 9] }")
    found = check(tmp_path, large, replace(PLAN, memory=1 << 20))
    assert found[0].run is not None and not (found[0].run.figures and found[0].run.figures.complete)
    assert len(list(kept.iterdir())) == 1


def test_a_damaged_entry_is_ignored(tmp_path: Path, kept: Path) -> None:
    check(tmp_path)
    for path in kept.iterdir():
        path.write_bytes(path.read_bytes()[:-1])
    assert are_as_before(check(tmp_path)) == [False, False]
    assert are_as_before(check(tmp_path)) == [True, True]


def test_the_cache_size_is_limited(tmp_path: Path, kept: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    check(tmp_path)
    size = sum(path.stat().st_size for path in kept.iterdir())
    monkeypatch.setattr(earlier, "MAX_CACHE_BYTES", size + 10)
    for path in kept.iterdir():
        os.utime(path, (0, 0))
    check(tmp_path, edited(SUITE, "crashes = 1", "losses = 1"))  # asks for the first one of both again
    assert are_as_before(check(tmp_path, edited(SUITE, "crashes = 1", "losses = 1"))) == [True, True]
    assert are_as_before(check(tmp_path)) == [True, False]


MODEL = """
from conclave import Model, Range, Var, rule
from sizes import SIZE


class Counter(Model):
    x = Var(Range(9))

    @rule
    def go(self) -> None:
        self.x = (self.x + 1) % SIZE
"""


def test_editing_a_sibling_module_invalidates_the_entry(tmp_path: Path) -> None:
    """By the command itself, as each of its processes loads a model once."""
    (tmp_path / "counter.py").write_text(MODEL)
    (tmp_path / "suite.toml").write_text('model = "counter.py"\n[[configuration]]\nname = "one"\n')

    def checked(size: int) -> tuple[bool, int]:
        if not (tmp_path / "sizes.py").exists() or f"{size}" not in (tmp_path / "sizes.py").read_text():
            (tmp_path / "sizes.py").write_text(f"SIZE = {size}\n")
        command = [sys.executable, "-m", "conclave", "check", str(tmp_path / "suite.toml"), "--json"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        (result,) = json.loads(done.stdout)
        found: dict[str, Any] = result
        return found["as_before"], found["states"]

    assert [checked(size) for size in (3, 3, 5)] == [(False, 3), (True, 3), (False, 5)]


@pytest.mark.parametrize("lack", ["nothing", "time", "memory"])
@pytest.mark.parametrize("engine", ["explorer", middle("auto")])
def test_a_proof_that_covers_less_for_a_lack_is_not_kept(
    lack: str, engine: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The searches with more early timeouts end early, and the property holds with fewer."""
    dispatch = run_engine.dispatch

    def short_of(request: Request, name: str) -> Run:
        if lack == "nothing" or name != "explorer" or has_unstated_budget(request.model):
            return dispatch(request, name)
        if lack == "time":
            raise OutOfTime("out of time")
        return all_unknown(request, name, Stop(Cause.MEMORY, "out of memory"))

    monkeypatch.setattr(run_engine, "dispatch", short_of)
    model = Path(__file__).parents[2] / "released" / "15886f8" / "ties.py"
    keys = f'parameters = {{ n = 2 }}\nengine = "{engine}"\nonly = ["uniqueness"]'
    suite = f'model = "{model}:Tie"\n[[configuration]]\n{keys}'
    assert check(tmp_path, suite)[0].as_expected
    assert are_as_before(check(tmp_path, suite)) == [lack == "nothing"]

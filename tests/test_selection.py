"""The selections lose no case, and ``--fit`` keeps its budget."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.selection import choose, entries, read_slow, write_slow

TOP = Path(__file__).parent.parent

CASES = """
import pytest
from tests.random_cases import large, middle

@pytest.mark.parametrize("case", [*"abc", middle("d"), large("e"), large("f")])
def test_it(case):
    pass

@pytest.mark.parametrize("case", "gh")
def test_slow(case):
    pass

@pytest.mark.full
@pytest.mark.parametrize("case", "ij")
def test_long(case):
    pass

@pytest.mark.soundness
@pytest.mark.middle
@pytest.mark.parametrize("case", "xy")
def test_verdicts(case):
    pass
"""
SLOW = [f"tests/test_cases.py::{name}" for name in ("test_it[b]", "test_slow", "test_verdicts")]


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "pytest.ini").write_text("[pytest]\ntestpaths = tests\n")
    (tmp_path / "tests").mkdir()
    (tmp_path / "tests" / "test_cases.py").write_text(CASES)
    write_slow(tmp_path / "tests" / "slow.txt", SLOW)
    return tmp_path


def run(project: Path, options: str) -> str:
    command = [sys.executable, "-P", "-m", "pytest", "-p", "tests.conftest", "-v", *options.split()]
    environment = {**os.environ, "PYTHONPATH": str(TOP), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    done = subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True, timeout=120)
    return done.stdout + done.stderr


def passed(output: str) -> str:
    return "".join(re.findall(r"\[(\w)\] PASSED", output))


@pytest.mark.parametrize(
    ("options", "expected"),
    [
        ("", "acx"),
        ("--middle -m middle", "bdghy"),
        ("--full", "abcdefghijxy"),
        ("-m soundness", "xy"),
        ("-k test_it", "abcd"),
        ("tests/test_cases.py", "abcghxy"),
        ("tests/test_cases.py::test_it", "abcd"),
        ("tests/test_cases.py::test_it[f] tests/test_cases.py::test_long", "fij"),
    ],
)
def test_the_selections_lose_and_repeat_no_case(options: str, expected: str, project: Path) -> None:
    output = run(project, options)
    assert passed(output) == expected, output
    assert "skipped" not in output
    assert "deselected" not in output or "-m " in options or "-k " in options


def test_fit_lists_what_is_skipped_and_forgets_only_what_it_has_measured(project: Path) -> None:
    (project / "tests" / "test_tool.py").write_text("import pytest\ndef test_tool():\n    pytest.skip('no tool')\n")
    path = project / "tests" / "slow.txt"
    read = read_slow.__wrapped__
    written = path.read_text()
    assert "whole suite" in run(project, "--fit -k test_it")
    assert path.read_text() == written

    run(project, "--fit")
    assert "tests/test_tool.py::test_tool" in read(path)
    assert {"tests/test_cases.py::test_it[b]", "tests/test_cases.py::test_slow"} <= read(path)
    run(project, "--fit --middle")
    assert read(path) == {"tests/test_tool.py::test_tool"}


IDS = st.builds("{}/{}.py::{}[{}]".format, *map(st.sampled_from, ("ab", "cd", "efg", ("0", "1", "x::y [z]"))))


@settings(derandomize=True, max_examples=50)
@given(st.dictionaries(IDS, st.integers(0, 20), min_size=1), st.integers(0, 100))
def test_the_choice_exceeds_the_budget_only_for_what_must_run(seconds: dict[str, float], budget: int) -> None:
    soundness = {case for case in seconds if "::e[" in case}
    chosen = choose(seconds, soundness, budget)
    required = choose(seconds, soundness, -1)
    groups = {case[:2] for case in seconds} | {case[:10] for case in soundness}
    assert all(any(case.startswith(group) for case in required) for group in groups)
    assert len(required) <= len(groups)
    assert required <= chosen

    spent = sum(seconds[case] for case in chosen)
    assert spent <= budget or chosen == required
    assert all(spent + seconds[case] > budget for case in seconds.keys() - chosen)

    listed = entries(seconds.keys() - chosen, chosen)
    assert {case for case in seconds if case not in listed and case[:9] not in listed} == chosen

"""The selections lose no test, and the summary counts the tests that were left out."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.editing import edited
from tests.selection import COSTLY, DEFAULT, NEVER_SAMPLED

TOP = Path(__file__).parent.parent

LAWS = """
import pytest
from tests.random_cases import large, middle

@pytest.mark.parametrize("case", [*"abc", middle("d"), large("e"), large("f")])
def test_law(case):
    pass
"""
OTHERS = """
import pytest
from tests.random_cases import middle

@pytest.mark.parametrize("case", "gh")
def test_detail(case):
    pass

@pytest.mark.full
@pytest.mark.parametrize("case", "ijk")
def test_long(case):
    pass

@pytest.mark.soundness
@pytest.mark.parametrize("case", ["x", middle("y")])
def test_verdicts(case):
    pass
"""
SOUNDNESS = """
import pytest
from tests.random_cases import large, middle

@pytest.mark.quick
@pytest.mark.parametrize("case", "gh")
def test_basics(case):
    pass

@pytest.mark.soundness
@pytest.mark.parametrize("case", [*"ij", middle("k"), large("l")])
def test_cheap(case):
    pass

@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("case", [middle("m"), *"op"])
def test_costly(case):
    pass
"""


@pytest.fixture
def project(tmp_path: Path) -> Path:
    (tmp_path / "pytest.ini").write_text("[pytest]\ntestpaths = tests\n")
    (tmp_path / "tests" / "laws").mkdir(parents=True)
    (tmp_path / "tests" / "laws" / "test_laws.py").write_text(LAWS)
    (tmp_path / "tests" / "test_others.py").write_text(OTHERS)
    return tmp_path


def run(project: Path, options: str, **variables: str) -> str:
    command = [sys.executable, "-P", "-m", "pytest", "-p", "tests.selection", "-rp", *options.split()]
    environment = {**os.environ, "PYTHONPATH": str(TOP), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", **variables}
    done = subprocess.run(command, cwd=project, env=environment, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def passed_in(output: str) -> str:
    return "".join(sorted(re.findall(r"^PASSED .*\[(\w)\]", output, re.M)))


def option_to_repeat(output: str) -> str:
    (option,) = set(re.findall(r"To repeat it, add (\S+)\.", output))
    return option


@pytest.mark.parametrize(
    ("options", "passed", "needs_middle", "needs_full"),
    [
        ("", "ax", "bcdghy", "efijk"),
        ("tests", "ax", "bcdghy", "efijk"),
        ("-p xdist.plugin -n 2", "ax", "bcdghy", "efijk"),
        ("--middle -m middle", "bcdghy", "", "efijk"),
        ("--middle", "abcdghxy", "", "efijk"),
        ("--sample --sample-offset=0", "abcdgx", "hy", "efijk"),
        ("--sample-offset=1 -m middle", "bcdh", "gy", "efijk"),
        ("--sample --middle", "abcdghxy", "", "efijk"),
        ("--full", "abcdefghijkxy", "", ""),
        ("-m soundness", "xy", "", ""),
        ("-k test_law", "abcd", "", "ef"),
        ("tests/test_others.py", "ghxy", "", "ijk"),
        ("tests/laws/test_laws.py::test_law", "abcd", "", "ef"),
        ("tests/laws/test_laws.py::test_law[f] tests/test_others.py::test_long", "fijk", "", ""),
    ],
)
def test_a_case_runs_or_is_counted(
    options: str, passed: str, needs_middle: str, needs_full: str, project: Path
) -> None:
    output = run(project, options)
    assert passed_in(output) == passed
    left_out = {"--middle": needs_middle, "--full": needs_full}
    expected = [(str(len(cases)), option) for option, cases in left_out.items() if cases]
    assert re.findall(r"left out: (?:at least )?(\d+)\. Add (--\w+)", output) == expected


@pytest.mark.quick
def test_all_cheap_cases_of_soundness_run_by_default(project: Path) -> None:
    (project / "tests" / "laws" / "test_laws.py").write_text(f"{LAWS}\npytestmark = pytest.mark.soundness\n")
    (project / "tests" / "test_others.py").write_text(SOUNDNESS)
    assert passed_in(run(project, "")) == "agijo"


def test_nine_samples_share_the_middle_cases_and_each_has_all_laws(project: Path) -> None:
    others = edited(edited(OTHERS, '"gh"', '"0123456789"'), 'middle("y")', '*map(middle, "yz")')
    (project / "tests" / "test_others.py").write_text(others)
    samples = [passed_in(run(project, f"--sample-offset={offset} -m middle")) for offset in range(9)]
    assert samples == ["09bcd", "1bcdy", "2bcdz", "3bcd", "4bcd", "5bcd", "6bcd", "7bcd", "8bcd"]


def test_the_printed_option_repeats_a_sample_of_workers_without_git(project: Path) -> None:
    (project / "tests" / "test_others.py").write_text(edited(OTHERS, '"gh"', '"12345"'))
    output = run(project, "--sample -p xdist.plugin -n 2", PATH="")
    assert passed_in(run(project, option_to_repeat(output))) == passed_in(output)


@pytest.mark.skipif(shutil.which("git") is None, reason="needs git")
def test_the_commit_chooses_the_sample_in_a_shallow_clone(project: Path) -> None:
    def git(*arguments: str) -> bytes:
        identity = ["-c", "user.name=Test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false"]
        return subprocess.check_output(["git", *identity, *arguments], cwd=project)

    git("init")
    git("add", ".")
    git("commit", "--message=First")
    for offset in (2, 3):
        while int(git("rev-parse", "HEAD"), 16) % 9 != offset:
            git("commit", "--allow-empty", "--message=Next")
        clone = project / f"clone_{offset}"
        git("clone", "--depth=1", project.as_uri(), str(clone))
        assert option_to_repeat(run(clone, "--sample")) == f"--sample-offset={offset}"


@pytest.mark.quick
@pytest.mark.parametrize("entry", sorted({*DEFAULT, *COSTLY, *NEVER_SAMPLED}))
def test_each_entry_of_the_tables_exists(entry: str, pytestconfig: pytest.Config) -> None:
    """Otherwise, renaming a file would silently take its tests out of a selection."""
    path, _, case = entry.partition("::")
    markers = [line.partition(":")[0] for line in pytestconfig.getini("markers")]
    assert entry in markers or (TOP / path).exists()
    if case:
        assert f"def {case.partition('[')[0]}(" in (TOP / path).read_text()


@pytest.mark.quick
def test_the_guide_for_contributors_lists_the_default_tests() -> None:
    section = (TOP / "CONTRIBUTING.md").read_text().partition("## The default tests")[2]
    table = next(paragraph for paragraph in section.split("\n\n") if paragraph.startswith("|"))
    listed = re.findall(r"^\|[^|`]*`([^`]+)`", table, re.M)
    assert listed == [entry.partition("::")[0] for entry in DEFAULT]

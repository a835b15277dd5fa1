"""No suite of a project is passed over, unless the user says so."""

import json
from collections.abc import Sequence
from pathlib import Path

import pytest

from conclave.command.main import main

pytest_plugins = ["pytester"]

SUITE = 'model = "chang-roberts"\n[[configuration]]\nname = "two"\nparameters = { n = 2 }\n'
FILES = {
    "listed.toml": SUITE,
    "mine.toml": SUITE,
    "specs/deep/more.toml": 'model = "chang-roberts"\nconfiguration = [{ parameters = { n = 2 } }]\n',
    "training.toml": 'model = "net.py"\nepochs = 3\n',
    "cloud.toml": '[[configuration]]\nregion = "north"\n',
    ".tox/copy.toml": SUITE,
    "env/pyvenv.cfg": "",
    "env/lib/copy.toml": SUITE,
    "other/pyproject.toml": '[tool.conclave]\nsuites = ["theirs.toml"]\n',
    "other/theirs.toml": SUITE,
}
UNLISTED = ["mine.toml", "specs/deep/more.toml"]


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GITHUB_WORKSPACE", str(tmp_path))
    for name, text in FILES.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)
    list_suites("listed.toml")


def list_suites(*entries: str, skipped: Sequence[str] = ()) -> None:
    table = f"suites = {json.dumps(entries)}\nskipped = {json.dumps(skipped)}"
    Path("pyproject.toml").write_text(f"[tool.conclave]\n{table}\n")


def check(capsys: pytest.CaptureFixture[str], *arguments: str) -> str:
    assert main(["check", *arguments, "--processes", "1"]) == 0
    return capsys.readouterr().out


def checked(capsys: pytest.CaptureFixture[str], *arguments: str) -> list[str]:
    return [result["suite"] for result in json.loads(check(capsys, *arguments, "--json"))]


def test_a_bare_check_runs_the_unlisted_too(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir("specs")
    assert checked(capsys) == ["listed", "mine", "more"]


def test_a_bare_check_needs_no_list(capsys: pytest.CaptureFixture[str]) -> None:
    Path("pyproject.toml").unlink()
    assert checked(capsys) == ["listed", "mine", "more"]


def test_a_folder_stands_for_all_that_is_below_it(capsys: pytest.CaptureFixture[str]) -> None:
    assert checked(capsys, ".") == ["listed", "mine", "theirs", "more"]


def test_only_the_user_leaves_a_suite_out(capsys: pytest.CaptureFixture[str]) -> None:
    list_suites("**/*.toml", skipped=["specs", "m*.toml"])
    assert checked(capsys) == ["listed"]
    assert checked(capsys, ".") == ["listed", "theirs"]
    assert checked(capsys, "specs", "mine.toml") == ["more", "mine"]
    list_suites(skipped=["*"])
    assert main(["check"]) == 2


def test_a_suite_of_the_project_hides_a_shipped_one(capsys: pytest.CaptureFixture[str]) -> None:
    Path("specs/lock.toml").write_text(SUITE)
    assert [result["configuration"] for result in json.loads(check(capsys, "lock", "--json"))] == ["two"]


def test_a_file_that_does_not_parse_is_an_error(capsys: pytest.CaptureFixture[str]) -> None:
    Path("specs/broken.toml").write_text("model = bully")
    assert main(["check"]) == 2
    message = capsys.readouterr().err
    assert "specs/broken.toml: Invalid value (at line 1" in message and "skipped = [" in message


def test_a_pattern_runs_the_suites_and_nothing_else(capsys: pytest.CaptureFixture[str]) -> None:
    list_suites("**/*.toml", "listed.toml")
    results = json.loads(check(capsys, "--json"))
    assert [result["suite"] for result in results] == ["listed", "mine", "more"]

    list_suites("specs/*.toml")
    assert main(["check"]) == 2
    assert "there is no suite file specs/*.toml" in capsys.readouterr().err


def test_pytest_collects_what_it_meets_and_names_the_rest(pytester: pytest.Pytester, tmp_path: Path) -> None:
    def collect(*arguments: str) -> str:
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(tmp_path)
            return pytester.runpytest_subprocess("--collect-only", "-q", *arguments).stdout.str()

    outside = collect("-o", "testpaths=listed.toml")
    assert [name for name in FILES if f"conclave: {name} is not checked" in outside] == UNLISTED

    (tmp_path / "pyproject.toml").write_text('[tool.conclave]\nskipped = ["mine.toml", "other"]\n')
    collected = collect()
    assert [name for name in FILES if f"{name}::" in collected] == ["listed.toml", "specs/deep/more.toml"]

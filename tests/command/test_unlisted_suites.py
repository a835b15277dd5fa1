"""No suite of a project is passed over in silence."""

import json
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


def list_suites(*entries: str) -> None:
    Path("pyproject.toml").write_text(f"[tool.conclave]\nsuites = {json.dumps(entries)}\n")


def check(capsys: pytest.CaptureFixture[str], *arguments: str) -> str:
    assert main(["check", *arguments, "--processes", "1"]) == 0
    return capsys.readouterr().out


def test_a_bare_check_names_the_others(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    lines = check(capsys, "--annotations", "--summary", "summary.md").splitlines()
    assert "not run: mine.toml and specs/deep/more.toml (" in lines[-1]
    assert "not run: mine.toml and" in Path("summary.md").read_text()
    warnings = [line.partition(",")[0] for line in lines if "title=unlisted suite" in line]
    assert warnings == [f"::warning file={name}" for name in UNLISTED]

    monkeypatch.chdir("specs")
    (result,) = json.loads(check(capsys, "--json"))
    assert result["unlisted_suites"] == ["../mine.toml", "deep/more.toml"]


def test_only_recording_a_named_suite_says_that_it_is_unlisted(capsys: pytest.CaptureFixture[str]) -> None:
    assert "pyproject.toml" not in check(capsys, "mine.toml")
    assert "pyproject.toml" not in check(capsys, "./listed.toml", "--record")
    assert "not listed: mine.toml (" in check(capsys, "mine.toml", "--record")


def test_a_pattern_runs_the_suites_and_nothing_else(capsys: pytest.CaptureFixture[str]) -> None:
    list_suites("**/*.toml", "listed.toml")
    results = json.loads(check(capsys, "--json"))
    assert [result["suite"] for result in results] == ["listed", "mine", "more"]
    assert "unlisted_suites" not in results[0]

    list_suites("specs/*.toml")
    assert main(["check"]) == 2
    assert "there is no suite file specs/*.toml" in capsys.readouterr().err


def test_pytest_collects_a_pattern_and_names_the_rest(pytester: pytest.Pytester, tmp_path: Path) -> None:
    def collect(*arguments: str) -> str:
        with pytest.MonkeyPatch.context() as patch:
            patch.chdir(tmp_path)
            return pytester.runpytest_subprocess("--collect-only", "-q", *arguments).stdout.str()

    outside = collect("-o", "testpaths=listed.toml")
    assert [name for name in FILES if f"conclave: {name} is not checked" in outside] == UNLISTED

    (tmp_path / "pyproject.toml").write_text('[tool.conclave]\nsuites = ["**/*.toml"]\n')
    collected = collect()
    assert [name for name in FILES if f"{name}::" in collected] == ["listed.toml", *UNLISTED]

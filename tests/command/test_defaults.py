"""What a project says once for all commands."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from conclave.command.main import main


@pytest.fixture(autouse=True)
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project; the working directory is below it."""
    (tmp_path / "below").mkdir()
    monkeypatch.chdir(tmp_path / "below")
    return tmp_path


def say(folder: Path, text: str) -> None:
    (folder / "pyproject.toml").write_text(f"[tool.conclave]\n{text}\n")


def test_suites_are_found_from_anywhere(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (project / "mine.toml").write_text('model = "chang-roberts"\n[[configuration]]\nparameters = { n = 2 }\n')
    say(project, 'suites = ["mine.toml"]')
    (project / "below" / "pyproject.toml").write_text("[tool.other]\n")  # says nothing of Conclave
    assert main(["check", "--json"]) == 0
    (result,) = json.loads(capsys.readouterr().out)
    assert result["suite"] == "mine"


def test_the_default_suites_are_announced(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["check", "--only", "bully two nodes, no faults"]) == 0
    assert capsys.readouterr().out.startswith("Checking 1 shipped configuration.")
    assert main(["check", "bully", "--only", "two nodes, no faults"]) == 0
    assert "the shipped suites" not in capsys.readouterr().out


def test_the_command_line_counts(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    say(project, "threads = 0")
    assert main(["run", "chang-roberts", "n=2"]) == 2
    assert "--threads takes a number of at least 1, not 0" in capsys.readouterr().err
    assert main(["run", "chang-roberts", "n=2", "--threads", "1"]) == 0


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("second = 3", "knows no second; it knows seconds, memory, threads, suites"),
        ('seconds = "3"', "seconds = '3'; it is a number, such as 60"),
        ("threads = true", "threads = True; it is a whole number"),
        ("memory = 3", 'memory = 3; it is a text, such as "4G"'),
        ("suites = [3]", "suites = [3]; it is a list of suites"),
        ('suites = "bully"', "suites = 'bully'; it is a list of suites"),
        ("seconds =", "Invalid value"),
        ("[[tool.conclave.suites]]", "suites = [{}]; it is a list of suites"),
    ],
)
def test_errors_are_reported_with_their_location(
    project: Path, capsys: pytest.CaptureFixture[str], text: str, message: str
) -> None:
    say(project, text)
    assert main(["run", "chang-roberts", "n=2"]) == 2
    error = capsys.readouterr().err
    assert f"{project}/pyproject.toml: " in error and message in error

"""A model, a suite and a test to begin with: all three pass as they are written."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from conclave.command.main import main


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """An empty working directory."""
    monkeypatch.chdir(tmp_path)
    return tmp_path


def test_all_that_is_written_passes(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["new", "Loudest Voice"]) == 0
    names = {"loudest_voice.py", "loudest_voice.toml", "test_loudest_voice.py"}
    assert {path.name for path in folder.iterdir()} == names
    assert "class LoudestVoice(Election):" in (folder / "loudest_voice.py").read_text()
    assert main(["check", "loudest_voice.toml", "--processes", "1"]) == 0
    done = subprocess.run([sys.executable, "-m", "pytest", "-q"], capture_output=True, text=True, timeout=120)
    assert done.returncode == 0 and "3 passed" in done.stdout, done.stdout
    checked = subprocess.run([sys.executable, "-m", "ruff", "check", "--isolated", "--select=I,F", "--line-length=120"])
    assert checked.returncode == 0


def test_the_name_that_is_shown_everywhere(folder: Path) -> None:
    assert main(["new", "my_election"]) == 0
    assert "class MyElection(Election):" in (folder / "my_election.py").read_text()


@pytest.mark.parametrize("name", ["MyRing", "my-ring", "my ring!", "my_ring.py"])
def test_odd_names_are_made_valid(folder: Path, name: str) -> None:
    assert main(["new", name]) == 0
    assert "class MyRing(Election):" in (folder / "my_ring.py").read_text()


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("3nodes", "begin with a letter"),
        ("", "begin with a letter"),
        ("class", "begin with a letter"),
        ("a/b", "a name alone"),
        ("random", "try my_random"),
        ("election", "try my_election"),
        ("network", "try my_network"),
        ("none", "try my_none"),
    ],
)
def test_other_names_are_refused(folder: Path, capsys: pytest.CaptureFixture[str], name: str, message: str) -> None:
    assert main(["new", name]) == 2
    assert message in capsys.readouterr().err
    assert list(folder.iterdir()) == []


def test_nothing_is_overwritten(folder: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (folder / "my_ring.toml").write_text("mine")
    assert main(["new", "my_ring"]) == 2
    assert "my_ring.toml is there already" in capsys.readouterr().err
    assert [path.name for path in folder.iterdir()] == ["my_ring.toml"]
    assert (folder / "my_ring.toml").read_text() == "mine"

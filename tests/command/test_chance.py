"""``conclave chance``: what is printed, what is written, and how it ends."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main


def test_numbers_for_machines(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["chance", "randomized", "n=2", "--json"]) == EXIT_OK
    found = json.loads(capsys.readouterr().out)["chances"]
    assert found["probability"] == ["1", "1"]
    assert found["averages"]["rounds"] == {"least": "2", "most": "2", "at_random": None}
    assert found["within"]["worst"][:3] == pytest.approx([0, 0.5, 0.75])


def test_files_for_people_and_for_other_tools(tmp_path: Path) -> None:
    page, archive = tmp_path / "page.html", tmp_path / "process.umb"
    assert main(["chance", "randomized", "n=2", "--report", str(page), "--umb", str(archive)]) == EXIT_OK
    assert "over after so many rounds" in page.read_text()
    assert b"branch-to-probability.bin" in archive.read_bytes()


def test_where_a_leader_need_not_come(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["chance", "randomized", "n=2", "numbers=1"]) == EXIT_FAILED
    assert "with probability 0" in capsys.readouterr().out


def test_what_belongs_together(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["run", "randomized", "n=2", "--until", "is_over"]) == EXIT_USAGE
    assert "--chances" in capsys.readouterr().err


def test_too_little_memory_is_reported(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["chance", "randomized", "n=3", "--memory", "2M"]) == EXIT_FAILED
    assert "nothing is known of probabilities: out of memory" in capsys.readouterr().out

"""A suite in which version 0.13.0 recorded a wrong verdict about the inside of a wait fails."""

from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED
from conclave.command.main import main

MODELS = """
from tests.laws.test_waits import ByInstant, Rounds, late_grant

class Subject({}):
    pass
"""
RACES = 'races = 0\nonly = ["uniqueness"]'
LUCK = 'only = ["termination"]\nexpect = { termination = "violated" }\nbecause = { termination = "a loop" }'


@pytest.mark.parametrize(
    ("model", "keys", "words"),
    [
        ("late_grant(ByInstant)", RACES, "uniqueness: expected holds, found violated"),
        ("Rounds", LUCK, "termination: expected violated, found"),
    ],
    ids=["races", "luck"],
)
def test_the_difference_is_named(model: str, keys: str, words: str, tmp_path: Path, capsys) -> None:
    (tmp_path / "subject.py").write_text(MODELS.format(model))
    suite = tmp_path / "suite.toml"
    suite.write_text(f'model = "subject.py"\n[[configuration]]\nname = "a"\n{keys}\nrecorded_with = "0.13.0"\n')
    assert main(["check", str(suite), "--processes", "1"]) == EXIT_FAILED
    assert words in " ".join(capsys.readouterr().out.split())

"""A suite in which version 0.13.0 recorded a wrong verdict about the inside of a wait fails, and says why."""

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
    [("late_grant(ByInstant)", RACES, "counted as a race"), ("Rounds", LUCK, "a timer that time stops")],
    ids=["races", "luck"],
)
def test_only_an_earlier_suite_gets_the_correction(model: str, keys: str, words: str, tmp_path: Path, capsys) -> None:
    (tmp_path / "subject.py").write_text(MODELS.format(model))
    suite = tmp_path / "suite.toml"
    for version, is_explained in (("0.13.0", True), ("0.14.0", False)):
        suite.write_text(f'model = "subject.py"\n[[configuration]]\nname = "a"\n{keys}\nrecorded_with = "{version}"\n')
        assert main(["check", str(suite), "--processes", "1"]) == EXIT_FAILED
        assert (words in " ".join(capsys.readouterr().out.split())) == is_explained

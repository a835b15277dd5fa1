"""``conclave mutate``: which mistakes a suite would not notice."""

from __future__ import annotations

from pathlib import Path

import pytest

from conclave.command.common import EXIT_FAILED, EXIT_OK, EXIT_USAGE
from conclave.command.main import main
from conclave.command.reports.mutants_text import mutants_text
from conclave.loading.find_model import find_model
from conclave.regression.comparing.mutants import mutants_of
from conclave.regression.comparing.mutation_testing import MutantResult, MutantStatus
from tests.command.counter_suite import MODEL, SUITE
from tests.editing import edited


@pytest.fixture(autouse=True)
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.chdir(tmp_path)
    found = tmp_path / "counter.py"
    found.write_text(MODEL)
    return found


def test_surviving_mutants(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file.with_suffix(".toml").write_text(SUITE)
    assert main(["mutate", "counter.py"]) == EXIT_FAILED
    out = capsys.readouterr().out
    assert "13 mutants, one at a time, checked with counter.toml" in out
    assert (
        """
  counter.py:19:9  a variable is not set
    - self.rested = True
    + pass
    behaves differently in 'to three', so a property could catch it: only in the original, in step 4: no step is enabled
"""
        in out
    )
    # caught: a guard dropped and off by one; recorded: rules that are never enabled; not: whoever rests again and again
    assert "50 %: 4 of 8 mutants are caught" in out
    assert "not counted: equivalent to the original: 5" in out


@pytest.mark.middle
def test_all_is_noticed(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    suite = file.with_name("ends.toml")
    suite.write_text(f"{SUITE}terminal = 1\n")
    assert main(["mutate", "counter.py", "--suite", "ends.toml"]) == EXIT_OK
    out = capsys.readouterr().out
    assert "100 %: 8 of 8 mutants are caught, but only " in out and "could catch" not in out


def test_no_time(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["mutate", "counter.py", "most=2", "--seconds", "0"]) == EXIT_FAILED
    out = capsys.readouterr().out
    assert "checked with most=2" in out
    assert "not tried: out of time or interrupted: 13" in out


@pytest.mark.parametrize("tried", range(13))
def test_no_score_before_all_are_tried(tried: int) -> None:
    statuses = [MutantStatus.CAUGHT] * tried + [MutantStatus.LEFT_OUT] * (13 - tried)
    text = mutants_text([*map(MutantResult, mutants_of(find_model("counter.py")), statuses)])
    assert f"{tried} of 13 mutants tried" in text
    assert "%" not in text


def test_mistakes(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["mutate", "counter.py", "least=2"]) == EXIT_USAGE
    assert "Counter has no parameter least" in capsys.readouterr().err
    file.with_suffix(".toml").write_text(edited(SUITE, "three", "five") + "parameters = { most = 5 }")
    assert main(["mutate", "counter.py"]) == EXIT_USAGE
    assert "counter.toml: to five: small: expected holds, found violated; fix this first" in capsys.readouterr().err


def test_a_mutant_that_nothing_runs_survives(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file.write_text(edited(MODEL, "self.x += 1", "self.x += 1\n        if self.most == 7:\n            self.x = 0"))
    assert main(["mutate", "counter.py"]) == EXIT_FAILED
    assert "- self.x = 0\n    + pass\n    no configuration runs this line" in capsys.readouterr().out


def test_the_faults_that_a_model_survives_stand_in_for_a_suite(file: Path, capsys: pytest.CaptureFixture[str]) -> None:
    guarded = edited(MODEL, "self.x += 1", "self.x += 1\n        if self.most == 7:\n            self.x = 0")
    file.write_text(edited(guarded, "(Model)", '(Model, survives="most=7")'))
    main(["mutate", "counter.py"])
    out = capsys.readouterr().out
    assert "checked with its defaults and with most=7" in out and "- self.x = 0" not in out

"""Two versions that differ only after the second early timeout are never plainly the same."""

from pathlib import Path

import pytest

from conclave.command.main import main
from conclave.regression.comparing import timing, versions

SOURCE = """\
from conclave import *
class Misses(Election):
    claims = ("uniqueness",)
    leads = Map(Election.Node, bool)
    busy = Var(bool)
    missed = Var(Range(3))
    @rule()
    def begin(self):
        when(not self.busy and not any(self.leads.values()))
        self.busy = True
    @rule()
    def win(self):
        when(self.busy)
        self.busy = False
        self.leads[0] = True
    @timeout()
    def miss(self):
        when(self.busy and self.missed < 2)
        self.missed += 1
        {effect}
    def is_leader(self, i):
        return self.leads[i]
"""
WITH_LEMMA = """\
    @rule()
    def join(self):  # never enabled, but uniqueness is no constant with it
        when(self.busy and self.leads[0])
        self.leads[1] = True
    @lemma
    def budget(self):
        return self.missed + self.early_timeouts_left <= 1
"""
SECOND_LEADER = "self.leads[1] = self.leads[1] or self.missed == 2"
OTHER_LEADER = f"{SECOND_LEADER}; self.busy = self.missed < 2"


def diff(folder: Path, effect: str, *options: str, source: str = SOURCE) -> int:
    (folder / "old.py").write_text(source.format(effect="pass"))
    (folder / "new.py").write_text(source.format(effect=effect))
    return main(["diff", str(folder / "old.py"), str(folder / "new.py"), "n=2", *options])


def test_a_run_with_two_early_timeouts_is_a_change(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert diff(tmp_path, OTHER_LEADER) == 1
    assert "Possible only in the new version" in capsys.readouterr().out


def test_the_same_states_name_their_budget(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(timing, "_if_it_fits", lambda *_: None)  # as in a large model
    assert diff(tmp_path, OTHER_LEADER) == 0
    assert "more than 1 early timeout, only the verdicts" in " ".join(capsys.readouterr().out.split())
    assert diff(tmp_path, OTHER_LEADER, "early_timeouts=2") == 1


def test_no_invariant_of_one_early_timeout_hides_a_violation(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(versions._Comparison, "_if_states_fit", lambda *_: None)  # as in a large model
    assert diff(tmp_path, SECOND_LEADER, source=SOURCE + WITH_LEMMA) == 1
    assert "uniqueness: holds → violated" in capsys.readouterr().out


def test_a_default_of_one_early_timeout_is_not_auto(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    source = SOURCE.format(effect=SECOND_LEADER)
    (tmp_path / "one.py").write_text(f"{source}    early_timeouts = Param(1)\n")
    (tmp_path / "auto.py").write_text(source)
    assert main(["diff", str(tmp_path / "one.py"), str(tmp_path / "auto.py"), "n=2"]) == 1
    assert "uniqueness: holds → violated" in capsys.readouterr().out

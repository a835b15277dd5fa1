"""Each check of a synchronous model lets candidates compete, unless the user has chosen the timing."""

import re

import pytest

from conclave import Param, check, explore
from conclave.command.main import main
from conclave.models.raft import Raft
from conclave.workers.serialization import from_bytes, to_bytes

VOTES_TWICE = """
from conclave.models.raft import Raft

class VotesTwice(Raft):
    def is_free(self, i, candidate):
        return True
"""


class Synchronous(Raft):
    early_timeouts = Param(0)


class Asserts(Raft):
    def lead(self, i):
        assert not any(self.is_leader(j) and self.term[j] == self.term[i] for j in self.Node)
        super().lead(i)


@pytest.mark.parametrize("name", ["uniqueness", "no model error"])
def test_an_assertion_has_to_hold_among_rivals(name):
    assert check(Asserts, n=2, quorum=1, early_timeouts=0, properties=name).holds
    run = check(Asserts, n=2, quorum=1, properties=name)
    assert not run.holds
    assert "early_timeout" in [step.rule.name for step in run.verdict("no model error").trace]


def test_the_counterexample_has_rivals_and_the_states_stay():
    run = check(Raft, n=2, quorum=1, properties="uniqueness")
    stated = check(Raft, n=2, quorum=1, early_timeouts=0, properties="uniqueness")
    assert stated.holds
    assert run.figures.states == stated.figures.states

    sent = from_bytes(to_bytes(run.violated["uniqueness"]), lambda: Raft(n=2, quorum=1))
    assert "early_timeout" in [step.rule.name for step in sent.trace]


def test_a_subclass_may_choose_the_timing():
    assert check(Synchronous, n=2, quorum=1, properties="uniqueness").holds


@pytest.mark.middle
def test_too_many_states_are_sampled(monkeypatch):
    monkeypatch.setattr("conclave.questions.follow_up.SEARCH_SHARE", 0)
    assert check(Raft, quorum=1, properties="uniqueness", seconds=600).violated


@pytest.mark.middle
def test_the_commands_agree(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "twice.py").write_text(VOTES_TWICE)
    suite = 'model = "twice.py"\n[[configuration]]\nname = "a"\nengine = "auto"\nonly = ["uniqueness"]\n'
    (tmp_path / "twice.toml").write_text(suite)

    assert main(["run", "twice.py", "--save", "run.json", "--report", "run.html"]) == 1
    assert main(["replay", "run.json"]) == 1
    assert main(["diff", "raft", "twice.py", "n=3"]) == 1
    assert main(["check", "twice.toml"]) == 1


@pytest.mark.middle
def test_each_cell_of_a_grid_has_rivals_whatever_is_cached(capsys):
    command = ["run", "raft", "n=2", "quorum=1..2", "--property", "uniqueness"]
    assert main([*command, "early_timeouts=0"]) == 0
    for _ in range(2):
        assert main(command) == 1
        assert "1 of 2 cells hold" in capsys.readouterr().out


@pytest.mark.middle
@pytest.mark.parametrize(("timing", "outcome"), [({}, "violated"), ({"early_timeouts": 0}, "holds")])
def test_the_page_has_the_verdict_of_run(timing, outcome):
    page = explore(Raft, n=2, quorum=1, properties="uniqueness", **timing)
    assert re.findall(r'"uniqueness", ?"outcome": ?"(\w+)"', page.scripts[0]) == [outcome]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("options", ["--bounded", "--engine explorer", "--engine por", "--engine bdd", "--threads 1"])
def test_no_option_leaves_the_rivals_out(options, capsys):
    assert main(["run", "raft", "n=2", "quorum=1", "--property", "uniqueness", *options.split()]) == 1
    assert "violate uniqueness" in capsys.readouterr().out

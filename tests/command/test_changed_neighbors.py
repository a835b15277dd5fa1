"""After an edit, ``diff`` and ``check --record`` also try other numbers of nodes and faults."""

from __future__ import annotations

import os
import tomllib
from pathlib import Path

import pytest

from conclave.base import budgets
from conclave.command.new_election.my_election import MyElection
from conclave.regression.comparing.neighbors import Origin, WorkLimit, neighbors_of
from tests.command.repositories import as_in_a_new_process, commit, git
from tests.editing import edited
from tests.fast_clock import FAST, set_clock_speed
from tests.random_cases import middle
from tests.regression.suites.commands import conclave

VOTE = """
from conclave import Election, Map, Optional, rule, when


class Vote(Election):
    claims = ("uniqueness",)
    vote = Map(Election.Node, Optional(Election.Node))

    @rule(i=Election.Node, j=Election.Node)
    def cast(self, i, j):
        when(self.vote[i] is None)
        self.vote[i] = j

    def is_leader(self, i):
        return 2 * sum(self.vote[j] == i for j in self.Node) > self.n
"""
HALF = edited(VOTE, "> self.n", ">= self.n")
"""Two halves are disjoint, and they exist only if n is even."""
HALF_REWORDED = edited(VOTE, "> self.n", "> self.n - 1")
GRANT = """
from conclave import Election, Map, Optional, Var, rule, when


class Vote(Election):
    claims = ("uniqueness",)
    owner = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)
    was_down = Var(bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.suspects(i, 0))
        when(self.owner is None)
        self.owner = i
        self.leads[i] = True

    def forget(self, i):
        self.leads[i] = False
        self.was_down = True

    def is_leader(self, i):
        return self.leads[i]
"""
HASTY = edited(GRANT, "is None)", "is None or (self.was_down and self.suspects(i, self.owner)))")
"""Two nodes lead only if one has crashed, and the owner is wrongly suspected."""
TWO_FAULTS = """model = "vote.py"
configuration = [
    { name = "crash", parameters = { n = 3, crashes = 1 } },
    { name = "suspicion", parameters = { n = 3, wrong_suspicions = 1 } },
]
"""
ALONE = edited(GRANT, "suspects(i, 0)", "suspects(i, 1)")
"""It runs all its lines without a fault, but differs only after one."""
SUITE = 'model = "vote.py"\n\n[[configuration]]\nname = "three"\nparameters = { n = 3 }\n'


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("conclave.regression.comparing.offers.neighbors_of", neighbors_of)


def diff(old: str, new: str, *words: str) -> tuple[int, str]:
    Path("old.py").write_text(old)
    Path("new.py").write_text(new)
    return conclave("diff", "old.py", "new.py", *words)


def record(model: str) -> tuple[int, str]:
    Path("vote.py").write_text(model)
    as_in_a_new_process(Path.cwd())
    return conclave("check", "vote.toml", "--record", "--processes", "1")


def configurations() -> list[dict[str, object]]:
    return list(tomllib.loads(Path("vote.toml").read_text())["configuration"])


@pytest.mark.soundness
def test_a_violation_with_another_number_of_nodes_is_a_change() -> None:
    status, output = diff(VOTE, HALF)
    assert status == 1 and "CHANGED  old.py → new.py: n=4\n    uniqueness: holds → violated in 4 steps" in output


def test_a_violation_of_both_versions_is_no_change() -> None:
    status, output = diff(HALF, HALF_REWORDED)
    assert status == 0 and "the same with n=3; other parameters may differ\n    no new violation with n=4" in output


def test_the_scope_names_what_the_budget_has_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "DIFF_NEIGHBORS_WORK", 0)
    output = diff(VOTE, HALF)[1]
    assert "not searched: n=4; n=2" in output and "no new violation" not in output


def test_a_renaming_needs_no_neighbors() -> None:
    """Every election inherits the name ``leader``."""
    status, output = diff(edited(edited(VOTE, "vote = ", "leader = "), "self.vote", "self.leader"), VOTE)
    assert status == 0 and output.endswith("the same with n=3; other parameters may differ\n")


@pytest.mark.parametrize(
    ("parameters", "steps"),
    [
        ({"n": 3}, ["n=4", "n=2", "crashes=1 restarts=1", "crashes=1", "crashes=2"]),
        ({"n": 3, "crashes": 2}, ["n=4", "n=2 crashes=1", "crashes=2 restarts=1"]),
        ({"n": 2, "losses": 1}, ["n=3", "crashes=1 restarts=1", "crashes=1", "losses=2"]),
    ],
)
def test_the_neighbors_of_a_configuration(parameters: dict[str, int], steps: list[str]) -> None:
    model = MyElection(**parameters)
    assert [" ".join(one.assignments) for one in neighbors_of([Origin(model, parameters)], [model])] == steps


def test_the_neighbors_combine_the_faults_of_a_suite() -> None:
    origins = [Origin(MyElection(**one), one) for one in ({"partitions": 1}, {"crashes": 1, "restarts": 1})]
    first = neighbors_of(origins, [origin.model for origin in origins])[0]
    assert first.origin is origins[0] and first.counts == {"crashes": 1, "restarts": 1}


@pytest.mark.soundness
@pytest.mark.parametrize(
    "suite", [TWO_FAULTS, middle(edited(SUITE, "n = 3", "n = 3, crashes = 1"))], ids=["two", "one"]
)
def test_a_violation_with_one_more_kind_of_fault_is_named(suite: str) -> None:
    Path("new.toml").write_text(edited(suite, "vote.py", "new.py"))
    status, output = diff(GRANT, HASTY)
    assert status == 1 and "=1\n    uniqueness: holds → violated" in output
    assert "  scope  " in output


def test_recording_adds_the_faults_of_two_configurations() -> None:
    Path("vote.toml").write_text(TWO_FAULTS)
    assert record(GRANT)[0] == 0
    assert record(HASTY)[0] == 1
    assert {"n": 3, "crashes": 1, "wrong_suspicions": 1} in [one["parameters"] for one in configurations()]


def test_recording_names_what_the_budget_has_left_out(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "RECORD_NEIGHBORS_WORK", 0)
    Path("vote.toml").write_text(SUITE)
    record(VOTE)
    assert "faults is incomplete:\n  not searched: n=4; n=2" in record(HALF)[1]


@pytest.mark.soundness
def test_a_slow_machine_finds_the_change_after_a_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "DIFF_NEIGHBORS_WORK", 0)
    set_clock_speed(monkeypatch, FAST)
    status, output = diff(GRANT, ALONE)
    assert status == 1 and "CHANGED  old.py → new.py: crashes=1 n=3" in output


def test_the_scope_names_a_fault_whose_work_is_spent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(budgets, "DIFF_NEIGHBORS_WORK", 0)
    monkeypatch.setattr(budgets, "SPARE_FAULT_WORK", 0)
    assert "the same with n=3; other parameters may differ\n    not decided with crashes=1 n=3" in diff(GRANT, ALONE)[1]


def test_the_totals_and_the_summary_count_what_is_not_decided(monkeypatch: pytest.MonkeyPatch) -> None:
    """The neighbors are n=2, n=4, one crash, two crashes, and a crash with a restart."""
    monkeypatch.setattr(budgets, "DIFF_NEIGHBORS_WORK", 0)
    _, output = diff(VOTE, HALF, "--summary", "summary.md")
    clause = "; 5 further configurations not decided (see scope)"
    assert output.endswith(f"1 the same, 0 changed{clause}\n")
    assert f"{clause}**" in Path("summary.md").read_text()


@pytest.mark.parametrize("neighbors", [0, 30], ids=["a fault", "a neighbor"])
def test_what_the_clock_has_ended_is_unknown(neighbors: int, monkeypatch: pytest.MonkeyPatch) -> None:
    """Only the further configurations lack the time."""
    monkeypatch.setattr(budgets, "DIFF_NEIGHBORS_WORK", neighbors)
    for module in ("neighbors", "pairs"):
        monkeypatch.setattr(f"conclave.regression.comparing.{module}.WorkLimit", lambda seconds: WorkLimit(0))
    status, output = diff(VOTE, HALF) if neighbors else diff(GRANT, ALONE)
    assert status == 1 and "CHANGED" not in output
    assert f"unknown  old.py → new.py: {'n=4' if neighbors else 'crashes=1 n=3'}" in output


def test_recording_adds_a_neighbor_that_fails() -> None:
    Path("vote.toml").write_text(SUITE)
    assert record(VOTE)[0] == 0
    status, output = record(HALF)
    assert status == 1 and "three, but n=4: uniqueness" in output
    assert [one["parameters"] for one in configurations()] == [{"n": 3}, {"n": 4}, {"n": 2}]
    assert '\n\n[[configuration]]\nname = "three, but n=4"' in Path("vote.toml").read_text()
    assert conclave("check", "vote.toml", "--processes", "1")[0] == 1

    assert record(VOTE)[0] == 0
    assert not any("because" in one for one in configurations())


def test_recording_leaves_an_untouched_model_alone() -> None:
    Path("vote.toml").write_text(SUITE)
    assert record(HALF)[0] == 0
    os.utime("vote.py", (0, 0))
    assert conclave("check", "vote.toml", "--record")[0] == 0


@pytest.mark.parametrize(("old", "status"), [(VOTE, 1), (HALF, 0)], ids=["new", "committed"])
def test_recording_asks_git_for_the_old_version(old: str, status: int) -> None:
    git("init")
    Path("vote.toml").write_text(SUITE)
    record(old)
    commit({})
    assert record(HALF_REWORDED)[0] == status
    assert len(configurations()) == (3 if status else 1)

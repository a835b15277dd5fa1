"""Versions with the same verdicts, and the same events in the same order, differ if their timing or their proofs do."""

from itertools import product
from pathlib import Path

import pytest

from tests.command.features.commands import command
from tests.random_cases import some

LATE = """\
from conclave import *
class Late(Election):
    claims = ("uniqueness", "termination")
    leads = Var(bool)
    poked = Var(bool)
    @timeout(after={unit})
    def poke(self):
        when(not self.poked)
        self.poked = True
        {effect}
    @timeout(after=lambda m: {unit} * ({second} if m.poked else {first}))
    def win(self):
        when(not self.leads)
        self.leads = True
    def is_leader(self, i):
        return i == 0 and self.leads
"""
FIRST_WINS = """\
from conclave import *
class First(Election):
    claims = ("uniqueness", "termination")
    asks = Map(Election.Node, bool)
    leader = Var(Optional(Election.Node))
    @timeout(i=Election.Node, random={random})
    def stand(self, i):
        when(not self.asks[i] and self.leader is None)
        self.asks[i] = True
    @rule(i=Election.Node)
    def win(self, i):
        when(self.asks[i] and self.leader is None)
        self.leader = i
    def is_leader(self, i):
        return self.leader == i
"""


def late(unit: int, first: int, second: int, restarts: bool) -> str:
    return LATE.format(unit=unit, first=first, second=second, effect="restart_timer(self.win)" if restarts else "pass")


def diff(folder: Path, old: str, new: str) -> tuple[int, str]:
    (folder / "old.py").write_text(old)
    (folder / "new.py").write_text(new)
    return command("diff", str(folder / "old.py"), str(folder / "new.py"), "n=2")


@pytest.mark.parametrize(("first", "second", "restarts"), some([*product((2, 3), (2, 3), (False, True))], 3))
def test_the_same_means_at_the_same_time(first: int, second: int, restarts: bool, tmp_path: Path) -> None:
    elected_at = 1 + second if restarts else first
    status, _ = diff(tmp_path, late(10, 3, 4, False), late(10, first, second, restarts))
    assert status == (elected_at != 3)


def test_another_unit_is_a_change(tmp_path: Path) -> None:
    status, output = diff(tmp_path, late(10, 2, 3, True), late(20, 2, 3, True))
    assert status == 1
    assert "the duration of poke: 10 → 20" in output


def test_a_new_assumption_is_a_change(tmp_path: Path) -> None:
    status, output = diff(tmp_path, FIRST_WINS.format(random=False), FIRST_WINS.format(random=True))
    assert status == 1
    assert "termination: holds → holds by a weaker proof, which is limited to: runs with finitely many ties" in output


@pytest.mark.middle
def test_mutants_of_timing_survive_if_no_property_is_about_time(tmp_path: Path) -> None:
    (tmp_path / "late.py").write_text(late(10, 2, 4, True))
    status, output = command("mutate", str(tmp_path / "late.py"), "n=2")
    assert status == 1
    kinds = ("a duration is doubled", "a duration is halved", "a timer is not restarted")
    assert [output.count(kind) for kind in kinds] == [2, 2, 1]

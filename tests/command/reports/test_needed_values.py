"""What a run depends on without changing it is told with the initial state."""

from __future__ import annotations

import pytest

from conclave import Bool, Election, Map, Model, Network, Party, Range, Timer, Var, check, rule, when
from conclave.command.reports.initial_state import initial_lines
from tests.command.reports.examples import Hasty, run

pytestmark = pytest.mark.soundness


class Hidden(Model):
    """A step that is enabled because a timer is at 0."""

    left = Timer(most=2)
    unused = Var(Bool)
    lost = Var(Bool)

    @rule
    def lose(self) -> None:
        when(self.left == 0)
        self.lost = True


class Full(Election):
    """Each node asks a store, which never answers."""

    claims = ()
    store = Party("store")
    net = Network(Election.Node, store, carries=Range(2), capacity=1)

    @rule(i=Election.Node)
    def ask(self, i: int) -> None:
        self.net.send(i, self.store, 0)

    def is_leader(self, i: int) -> bool:
        return False

    def leader_of(self, i: int) -> int | None:
        return None


class Counted(Model):
    """Elements of a map count one by one."""

    Node = Range(2)
    barred = Map(Node, Bool)
    done = Map(Node, Bool)

    @rule(i=Node)
    def go(self, i: int) -> None:
        when(not self.barred[i])
        self.done[i] = True


def test_a_value_that_enables_a_step_is_shown() -> None:
    assert initial_lines(run(Hidden(), "lose")) == [("left", "0"), ("lost", "False")]
    assert ("barred", "all False") in initial_lines(run(Counted(), "go(i=0)"))


def test_a_run_without_steps_shows_its_whole_state() -> None:
    assert initial_lines(run(Hidden())) == [("left", "0"), ("unused", "False"), ("lost", "False")]


def test_fault_counters_are_not_shown() -> None:
    assert "crashes_left" not in dict(initial_lines(run(Hasty(n=2, crashes=1), "crash(i=0)")))


def test_parties_have_their_names_in_messages() -> None:
    assert check(Full, n=1).verdict("no model error").reason.startswith("the link from 0 to store is full")

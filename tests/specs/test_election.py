"""What is claimed of an election where a majority is needed for one: neither more nor less than is owed."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import UNLIMITED, Bool, Election, Map, Optional, Var, check, rule, when
from conclave.base.errors import ModelMistake
from conclave.models.raft import Raft
from conclave.semantics.results.verdict import Run
from conclave.specs.election import termination

pytestmark = pytest.mark.quick

OWED = {"agreement", "no stuck state", "termination", "recovery", "no dead end"}
"""What is owed only where somebody can be elected."""


class Alone(Election):
    """Everybody votes for the highest node that is up, anew where that goes down. More than half of all votes elect.

    That somebody is alive is taken for enough.
    """

    vote = Map(Election.Node, Optional(Election.Node))

    @rule(i=Election.Node, j=Election.Node)
    def choose(self, i: int, j: int) -> None:
        when(self.may_vote(i) and self.vote[i] != j)
        when(not self.suspects(i, j) and all(self.suspects(i, k) for k in self.Node if k > j))
        self.vote[i] = j

    def may_vote(self, i: int) -> bool:
        return True

    def is_leader(self, i: int) -> bool:
        return 2 * sum(self.vote[j] == i for j in self.Node) > self.n

    def leader_of(self, i: int) -> int | None:
        for j in self.Node:
            if self.vote[i] == j and self.is_leader(j):
                return j
        return None


class Votes(Alone):
    """Says what it needs."""

    def can_elect(self) -> bool:
        return self.majority_is_up()


class OnceOnly(Votes):
    """A mistake: nobody votes a second time."""

    def may_vote(self, i: int) -> bool:
        return self.vote[i] is None


class Bewildered(Votes):
    """A mistake: who comes back never votes again."""

    was_down = Map(Election.Node, Bool)

    def wake(self, i: int) -> None:
        self.was_down[i] = True

    def may_vote(self, i: int) -> bool:
        return not self.was_down[i]

    def forget(self, i: int) -> None:
        self.vote[i] = None


class Flickering(Election):
    """Nobody ever leads, although an election is possible again and again."""

    possible = Var(Bool)
    given_up = Var(Bool)

    @rule
    def flicker(self) -> None:
        when(not self.given_up)
        self.possible = not self.possible

    def can_elect(self) -> bool:
        return self.possible

    def is_leader(self, i: int) -> bool:
        return False

    def leader_of(self, i: int) -> int | None:
        return None


class GivenUp(Flickering):
    """In the end no election is possible."""

    @rule
    def give_up(self) -> None:
        when(not self.given_up)
        self.given_up = True
        self.possible = False


def violated(run: Run) -> set[str]:
    return set(run.violated)


def test_no_leader_is_required_without_a_majority() -> None:
    assert violated(check(Alone, n=3, crashes=2)) == OWED
    assert check(Votes, n=3, crashes=2).holds


def test_all_properties_apply_while_a_majority_is_up() -> None:
    assert violated(check(OnceOnly, n=3, crashes=1)) == OWED | {"no dead leader"}


def test_that_more_may_crash_excuses_no_dead_end() -> None:
    assert "no dead end" in violated(check(OnceOnly, n=3, crashes=2))


def test_a_restored_majority_must_elect() -> None:
    assert check(Votes, n=2, crashes=1, restarts=1).holds
    assert "termination" in violated(check(Bewildered, n=2, crashes=1, restarts=1))


@pytest.mark.parametrize("engine", ["explorer", "bmc"])
@pytest.mark.parametrize(("of", "holds"), [(Flickering, False), (GivenUp, True)])
@pytest.mark.filterwarnings("ignore:no node leads")
def test_a_leader_is_required_if_electable_infinitely_often(of: Any, holds: bool, engine: str) -> None:
    verdict = check(of, n=1, properties="termination", engine=engine).verdict("termination")
    without_violation = "unknown" if engine == "bmc" else "holds"  # a bounded search proves nothing
    assert verdict.outcome.value == (without_violation if holds else "violated")


@pytest.mark.parametrize("n", [1, 2, 3, 4, 5])
def test_a_majority_is_more_than_half(n: int) -> None:
    model = Votes(n=n)
    for down in range(n + 1):
        if down:
            model.crashes_left = 0
            model.alive[down - 1] = False
        assert model.can_elect() is (n - down > n / 2)


class NobodyIsMinusOne(Election):
    led = Map(Election.Node, Bool)

    @rule(i=Election.Node)
    def lead(self, i: int) -> None:
        when(not self.led[i])
        self.led[i] = True

    def is_leader(self, i: int) -> bool:
        return self.led[i]

    def leader_of(self, i: int) -> int | None:
        return i if self.led[i] else -1


def test_a_leader_that_is_no_node_is_a_mistake_of_the_model() -> None:
    with pytest.raises(ModelMistake, match=r"leader_of\(\d\) is -1, which is no node\n *return None for nobody"):
        check(NobodyIsMinusOne, n=3)


def test_a_fault_of_the_model_is_bounded_by_the_parameter_of_its_name() -> None:
    """Only of faults without end is it assumed that they stop."""
    assert termination(Raft(early_timeouts=2)) == termination(Raft(early_timeouts=0))
    assert termination(Raft(early_timeouts=UNLIMITED)) != termination(Raft(early_timeouts=0))

"""Where a bound of the model cuts a run short, nothing is refuted by that, and the verdict says so."""

from __future__ import annotations

import pytest

from conclave import (
    Election,
    Formula,
    Map,
    Model,
    Optional,
    Param,
    Range,
    Var,
    eventually,
    recoverable,
    rule,
    temporal,
    when,
)
from conclave import within as bound
from conclave.base.errors import ModelMistake
from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from tests.semantics.compiler.comparing import difference

pytestmark = pytest.mark.soundness


class Outbidding(Election):
    """Proposers outbid each other; whoever is not outbid in time leads."""

    ballots = Param(3, "ballots that are looked at")
    claims = ("uniqueness", "agreement", "no stuck state")

    Ballot = Range(9)
    ballot = Map(Election.Node, Ballot)
    highest = Var(Ballot)
    leader = Var(Optional(Election.Node))

    @rule(i=Election.Node)
    def outbid(self, i: int) -> None:
        when(self.leader is None and (self.highest == 0 or self.ballot[i] < self.highest))
        self.stay_within()
        self.highest += 1
        self.ballot[i] = self.highest

    def stay_within(self) -> None:
        bound(self.highest < self.ballots)

    def is_leader(self, i: int) -> bool:
        return self.leader == i

    def leader_of(self, i: int) -> int | None:
        return self.leader

    def somebody_leads(self) -> bool:
        return self.leader is not None

    @temporal
    def ends(self) -> Formula:
        return eventually(self.somebody_leads)

    @temporal
    def may_end(self) -> Formula:
        return recoverable(self.somebody_leads)


class RunsOut(Outbidding):
    """The same with a bound of the algorithm itself."""

    def stay_within(self) -> None:
        when(self.highest < self.ballots)


PROPERTIES = ("agreement", "no stuck state", "ends", "may end")


def outcomes(run: Run) -> set[Outcome]:
    return {run.verdict(name).outcome for name in PROPERTIES}


def test_nothing_is_refuted_by_the_bound() -> None:
    assert outcomes(run_engine(Request(RunsOut(n=2)))) == {Outcome.VIOLATED}
    run = run_engine(Request(Outbidding(n=2), is_bounded=True))
    assert outcomes(run) == {Outcome.HOLDS, Outcome.UNKNOWN}
    # with n=2, one of two nodes made the last bid, and the other would go on
    assert run.verdict("ends").horizon == "highest < 3, reached in 2 states"
    assert "up to the horizon: highest < 3" in run.verdict("ends").scope
    assert run.verdict("ends").outcome is Outcome.UNKNOWN, "no node ever leads, whatever the bound is"
    assert run.figures is not None
    assert run.figures.transitions == 6, "two nodes may begin, then there is one way: 2 * 3"


@pytest.mark.costly
@pytest.mark.parametrize("engine", ["pdr", "induction"])
def test_z3_agrees(engine: str) -> None:
    asked = ("agreement", "no stuck state")
    run = run_engine(Request(Outbidding(n=2), properties=asked), engine)
    assert {verdict.outcome for verdict in run.verdicts} == {Outcome.HOLDS}
    assert run.verdicts[0].horizon == "highest < 3"
    run = run_engine(Request(RunsOut(n=2), properties=asked), engine)
    assert {verdict.outcome for verdict in run.verdicts} == {Outcome.VIOLATED}


def test_lassos_by_z3() -> None:
    for model, expected in ((Outbidding(n=2), Outcome.UNKNOWN), (RunsOut(n=2), Outcome.VIOLATED)):
        run = run_engine(Request(model, properties=("ends",)), "bmc")
        assert run.verdict("ends").outcome is expected


def test_a_bound_that_is_never_reached_is_no_horizon() -> None:
    class Once(Outbidding):
        @rule(i=Election.Node)
        def outbid(self, i: int) -> None:
            when(self.highest == 0)
            bound(self.highest < self.ballots)
            self.highest += 1
            self.leader = i

    run = run_engine(Request(Once(n=2)))
    assert run.verdict("ends").horizon == ""


def test_properties_have_no_bounds() -> None:
    class Odd(Outbidding):
        def is_leader(self, i: int) -> bool:
            bound(self.highest < 3)
            return False

    with pytest.raises(ModelMistake, match="within in a property"):
        run_engine(Request(Odd(n=2)))


class Dividing(Model):
    """A bound that cannot be told in the first state."""

    x = Var(Range(2))

    @rule
    def go(self) -> None:
        bound(1 // self.x > 1)


def test_a_bound_that_raises_is_a_mistake_and_no_horizon() -> None:
    assert not difference(Dividing(), [])[0]

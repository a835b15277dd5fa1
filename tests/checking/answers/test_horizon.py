"""Verdicts about models whose bounds cut runs short: what is wrong within the bounds is wrong."""

from __future__ import annotations

import pytest

from conclave import (
    ANY,
    Counter,
    Election,
    Formula,
    Map,
    Model,
    Network,
    Range,
    Var,
    always,
    eventually,
    fault,
    invariant,
    receive,
    rule,
    step,
    temporal,
    when,
    within,
)
from conclave.checking.run_engine import run_engine
from conclave.errors import ModelMistake
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome

pytestmark = pytest.mark.soundness

HOLDS, VIOLATED = Outcome.HOLDS, Outcome.VIOLATED


class Ways(Model):
    """From 0 to 1, and on beyond the bound; or round and round between 2 and 3, past a state with a way out."""

    x = Var(Range(4))

    @rule
    def up(self) -> None:
        when(self.x == 0)
        self.x = 1

    @rule
    def out(self) -> None:
        when(self.x in (1, 3))
        within(self.x == 0)

    @rule
    def aside(self) -> None:
        when(self.x == 0)
        self.x = 2

    @rule
    def turn(self) -> None:
        when(self.x > 1)
        self.x = 5 - self.x

    def is_not_1(self) -> bool:
        return self.x != 1

    def is_1(self) -> bool:
        return self.x == 1

    @invariant
    def never_1(self) -> bool:
        return self.is_not_1()

    @temporal
    def always_not_1(self) -> Formula:
        return always(self.is_not_1)

    @temporal
    def comes_to_1(self) -> Formula:
        return eventually(self.is_1)


def test_always_and_the_invariant_agree_before_the_horizon() -> None:
    run = run_engine(Request(Ways()))
    state, runs, loop = (run.verdict(name) for name in ("never 1", "always not 1", "comes to 1"))
    assert (state.outcome, runs.outcome, loop.outcome) == (VIOLATED, VIOLATED, VIOLATED)
    assert state.trace is not None and runs.trace is not None and loop.trace is not None
    assert (len(state.trace), len(runs.trace)) == (1, 1)
    assert runs.reason == "After step 1 'is not 1' does not hold, whatever happens next."
    assert (len(loop.trace), loop.trace.loop_start) == (3, 1), "a step that leads out does not excuse the loop"


class Waiting(Ways):
    """In every state of the loop the same step leads out: it is owed, and so the run does not go on for ever."""

    @rule
    def out(self) -> None:
        when(self.x != 0)
        within(self.x == 0)


def test_a_step_across_the_horizon_is_fair_like_any_other() -> None:
    verdict = run_engine(Request(Waiting(), is_bounded=True)).verdict("comes to 1")
    assert verdict.outcome is Outcome.UNKNOWN and verdict.reason.startswith("every fair run ends at the bound (")


class Ticking(Election):
    """Nothing has to happen any more, but a fault may lead beyond the bound."""

    claims = ("agreement",)
    Time = Counter(spread=1)
    time = Map(Election.Node, Time)

    @fault(i=Election.Node)
    def tick(self, i: int) -> None:
        self.time[i] += 1

    def is_leader(self, i: int) -> bool:
        return i == 0

    def leader_of(self, i: int) -> int | None:
        return i


@pytest.mark.parametrize("engine", ["explorer", "bmc"])
def test_a_state_is_quiescent_if_only_faults_cross_the_horizon(engine: str) -> None:
    verdict = simplify_traces(run_engine(Request(Ticking(n=2), properties=["agreement"]), engine)).verdict("agreement")
    assert verdict.outcome is VIOLATED


class Sends(Model):
    Node = Range(2)
    Term = Counter(spread=2)
    term = Map(Node, Term)
    net = Network(Node, carries=Term, order=ANY)

    @rule
    def up(self) -> None:
        when(self.net.count(0, 1) == 0 and self.term[0] == self.term[1])
        self.term[0] += 1
        self.net.send(0, 1, self.term[0])

    @receive(net)
    def got(self, i: int, sender: int, m: int) -> None:
        self.term[i] = m


def test_unbounded_counters_do_not_distinguish_steps() -> None:
    class Named(Sends):
        @temporal
        def comes(self) -> Formula:
            return eventually(step("got(m=5)"))

    with pytest.raises(ModelMistake, match="m is an unbounded counter"):
        run_engine(Request(Named()))

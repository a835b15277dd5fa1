"""Runs that were found while counters simply grew are runs of the model itself."""

from __future__ import annotations

import pytest

from conclave import Counter, Map, Model, Network, Param, Range, Var, check, invariant, receive, rule, when, within
from conclave.engines.smt.effort import Effort
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome

pytestmark = pytest.mark.soundness


class Tickets(Model):
    """One node sends another a larger ticket each time, and stops after the third."""

    Node = Range(2)
    Ticket = Counter(spread=2)
    last = Map(Node, Ticket)
    received = Var(Range(4))
    net = Network(Node, carries=Ticket, capacity=1)

    @rule
    def send(self) -> None:
        when(self.last[0] == self.last[1] and self.received < 3)
        self.last[0] = self.last[0] + 1
        self.net.send(0, 1, self.last[0])

    @receive(net)
    def on_ticket(self, i: int, sender: int, ticket: int) -> None:
        self.last[i] = ticket
        self.received = self.received + 1

    @invariant
    def goes_on(self) -> bool:
        return self.received < 3


def test_a_run_can_be_shown_with_absolute_counters() -> None:
    trace = check(Tickets, engine="bmc").verdict("goes on").trace
    assert trace is not None
    assert [str(step.step) for step in trace if step.rule.name == "on_ticket"] == [
        f"on_ticket(i=1, sender=0, ticket={number})" for number in (1, 2, 3)
    ]


class Detour(Model):
    """A chain of steps that fits into one round. A bound cuts off a step at only one position along it."""

    position = Param(0)
    at = Var(Range(5))

    @rule(k=Range(4))
    def advance(self, k: int) -> None:
        when(self.at == k)
        self.at = k + 1

    @rule
    def leave(self) -> None:
        when(self.at == self.position)
        within(self.at != self.position)


@pytest.mark.parametrize("position", range(6))
def test_the_horizon_is_noticed_in_the_middle_of_a_round(position: int) -> None:
    engines = SymbolicEngines(compile_model(Detour(position=position)))
    while engines.rounds(Limits()).extend():
        pass
    assert engines.check_bounds(Effort()).outcome is (Outcome.HOLDS if position > 4 else Outcome.VIOLATED)

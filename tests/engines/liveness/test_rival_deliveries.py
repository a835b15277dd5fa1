"""Weak fairness is owed to each message, also if another step may take that message from the link."""

import math
from itertools import product

import pytest

from conclave import Model, Network, Param, Range, Var, always, atom, check, eventually, receive, rule, temporal, when
from conclave.engines.liveness.graph.labels import queues_with_unstable_head
from conclave.engines.search.tabled import Tabulation
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import middle

pytestmark = pytest.mark.soundness


class Circling(Model):
    """A message goes through ``period`` values until it is accepted."""

    period = Param(2)
    has_started = Var(bool)
    is_done = Var(bool)
    net = Network(Range(2), carries=Range(4), capacity=2)

    @rule
    def start(self):
        when(not self.has_started)
        self.has_started = True
        self.net.send(0, 1, 0)

    @temporal
    def ends(self):
        return eventually(atom(lambda m: m.is_done, "done"))


class TwoRules(Circling):
    @receive(Circling.net)
    def accept(self, i, sender, message):
        self.is_done = True

    @receive(Circling.net)
    def forward(self, i, sender, message):
        self.net.send(0, 1, (message + 1) % self.period)


class TwoArguments(Circling):
    @receive(Circling.net, accepts=bool)
    def decide(self, i, sender, message, accepts):
        if accepts:
            self.is_done = True
        else:
            self.net.send(0, 1, (message + 1) % self.period)


class ByKind(TwoRules):
    accepted = Param(0)

    @receive(Circling.net)
    def accept(self, i, sender, message):
        when(message == self.accepted)
        super().accept(i, sender, message)

    @receive(Circling.net)
    def forward(self, i, sender, message):
        when(message in (0, 2))
        super().forward(i, sender, message)


class Lossy(Model):
    refills = Param(False)
    bit = Var(bool)
    is_done = Var(bool)
    net = Network(Range(2), carries=bool, capacity=2, losses=1)

    @rule
    def send(self):
        when(self.net.count(0, 1) < 2)
        self.net.send(0, 1, self.bit)
        self.bit = not self.bit
        if self.refills:
            self.net_losses_left = 1

    @receive(net)
    def accept(self, i, sender, message):
        self.is_done = True

    @temporal
    def ends(self):
        return always(eventually(atom(lambda m: m.is_done or m.net.count(0, 1) == 0, "done or empty")))


@pytest.mark.parametrize("refills", [False, True])
def test_losses_end_unless_their_budget_is_refilled(refills: bool) -> None:
    model = Lossy(refills=refills)
    verdict = check(model, engine="explorer", threads=1).verdict("ends")
    assert verdict.outcome is (Outcome.VIOLATED if refills else Outcome.HOLDS)
    assert bool(queues_with_unstable_head(compile_model(model, []))) == refills


@pytest.mark.parametrize(("model", "period"), [*product([TwoRules, TwoArguments], [1, 2]), middle(TwoRules, 3)])
def test_only_a_message_that_stays_must_be_accepted(model: type[Model], period: int) -> None:
    verdict = check(model(period=period), engine="explorer", threads=1).verdict("ends")
    assert verdict.outcome is (Outcome.HOLDS if period == 1 else Outcome.VIOLATED)


@pytest.mark.parametrize("accepted", range(4))
def test_handlers_of_different_messages_are_no_rivals(accepted: int) -> None:
    system = compile_model(ByKind(period=4, accepted=accepted), [])
    assert bool(queues_with_unstable_head(system)) == (accepted in (0, 2))


@pytest.mark.parametrize("model", [Lossy(), Lossy(refills=True), TwoRules(), TwoArguments()])
def test_a_table_of_states_finds_the_same_unstable_heads(model: Model) -> None:
    tabled = Tabulation(model, []).advance(math.inf)
    assert queues_with_unstable_head(tabled.system) == queues_with_unstable_head(compile_model(model, []))

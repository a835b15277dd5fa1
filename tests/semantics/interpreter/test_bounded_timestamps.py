"""A number with a chosen bound may share a message with an instant, while the interpreter measures a wait."""

from dataclasses import replace

import pytest

from conclave import (
    ANY,
    Election,
    Instant,
    Map,
    Network,
    Optional,
    Param,
    Record,
    check,
    invariant,
    receive,
    timeout,
    when,
)
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.timeouts.waits import wait
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome


class Granting(Election):
    """Node 1 answers each request with a lease."""

    n = Param(2)
    latency = Param(50)
    slow_links = Param(0)

    Message = Record(term=int, until=Instant)
    net = Network(Election.Node, carries=Message)
    term = Map(Election.Node, int)

    def message_of(self, i):
        return self.Message(term=self.term[i], until=self.now(i) + 3000)

    @timeout(i=Election.Node, after=2000)
    def ask(self, i):
        when(i == 0)
        self.term[i] += 1
        self.net.send(0, 1, self.message_of(i))

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 1:
            self.term[i] = message.term
            self.net.send(1, 0, self.message_of(i))

    @invariant
    def keeps_up(self):
        """The product needs the terms themselves, and not only their difference."""
        return self.term[0] != 2 * self.term[1] + 9


class Nested(Granting):
    Lease = Record(start=Optional(Instant), end=Instant)
    Message = Record(lease=Lease, term=int)
    net = Network(Election.Node, carries=Message)

    def message_of(self, i):
        return self.Message(lease=self.Lease(start=self.now(i), end=self.now(i) + 3000), term=self.term[i])


@pytest.mark.quick
@pytest.mark.parametrize("parameters", [{}, {"order": ANY}, {"crashes": 1, "partial_sends": True}], ids=str)
@pytest.mark.parametrize("cls", [Granting, Nested])
def test_a_request_in_transit_ends_the_wait_after_its_latency(cls, parameters):
    model = cls(**parameters)
    model = copy_model(model, variant=replace(variant_of(model), chosen_bounds=(("term", 2),)))
    interpreter = Interpreter(model)
    state = next(model.initial_states())
    waits = []
    while len(waits) < 2:
        if asked := interpreter.outcomes(state, ["ask"]):
            state = asked[0].state
        waits.append(interpreter.next_deadline(state))
        state = interpreter.perform(state, wait(model, waits[-1])).state
    assert waits == [2000, 50]


@pytest.mark.middle
def test_the_audit_of_zones_walks_through_such_messages():
    assert check(Granting, properties="keeps up").verdict("keeps up").outcome is Outcome.HOLDS

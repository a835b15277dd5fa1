"""Fairness tells the messages of a FIFO link apart by 32 bits of their codes."""

import pytest

from conclave import Model, Network, Param, Range, Record, Var, check, eventually, receive, rule, temporal
from conclave.semantics.results.verdict import Outcome


class Replacing(Model):
    """The sender keeps replacing its message by another, so weak fairness owes neither a delivery."""

    low = Param(False, "the messages differ in a low bit, too")
    Node = Range(2)
    Message = Record(first=bool, padding=Range(2**16), more=Range(2**16), last=bool)
    turn = Var(bool)
    heard = Var(bool)
    net = Network(Node, carries=Message, capacity=1)

    @rule
    def replace(self):
        self.turn = not self.turn
        self.net.drop(0, 1)
        self.net.send(0, 1, self.Message(first=self.turn and self.low, padding=0, more=0, last=self.turn))

    @receive(net)
    def hear(self, i, sender, message):
        self.heard = True

    def has_heard(self):
        return self.heard

    @temporal
    def arrives(self):
        return eventually(self.has_heard)


@pytest.mark.soundness
@pytest.mark.parametrize(("low", "outcome"), [(True, Outcome.VIOLATED), (False, Outcome.UNKNOWN)])
def test_messages_that_differ_only_in_high_bits_give_no_proof(low: bool, outcome: Outcome) -> None:
    verdict = check(Replacing, low=low, properties="arrives", engine="explorer").verdict("arrives")
    assert verdict.outcome is outcome and (low or "32 bits" in verdict.reason)

"""Runs that were found while counters simply grew are runs of the model itself."""

from __future__ import annotations

from conclave import Counter, Map, Model, Network, Range, Var, check, invariant, receive, rule, when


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

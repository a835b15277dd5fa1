"""Small elections with timeouts, with and without durations, and a check of their text by the explorer."""

from conclave import (
    Election,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Var,
    always,
    check,
    eventually,
    receive,
    rule,
    step,
    temporal,
    timeout,
    when,
)
from tests.language.snippets import load_class

STANDBY = """
class Standby(Election):
    claims = ("uniqueness",)
    n = Param(2)
    leader = Map(Election.Node, Election.Node)
    net = Network(Election.Node, carries=None)

    {decorator}
    def beat(self, i):
        when(i == 0)
        {bound}
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after={silence})
    def take_over(self, i):
        when(self.leader[i] != i)
        self.leader[i] = i

    @receive(net)
    def on_beat(self, i, sender, message):
        {on_beat}

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""


def standby(period, silence, restarts=True, bound="", decorator=None):
    decorator = decorator or f"@timeout(i=Election.Node, after={period})"
    on_beat = "restart_timer(self.take_over, i)" if restarts else "pass"
    return STANDBY.format(decorator=decorator, silence=silence, bound=bound, on_beat=on_beat)


Node = Election.Node


class Impatient(Election):
    """Node 0 leads, and answers every ping. Node 1 takes over after so many timeouts with a ping in transit."""

    claims = ("uniqueness",)
    n = Param(2)
    patience = Param(3)
    floods = Param(False, "whether each timeout sends a ping, so that any timing has no end of states")

    missed = Var(Range(patience + 1))
    net = Network(Node, carries=bool)

    @timeout(i=Node)
    def ping(self, i):
        when(i == 1)
        is_overdue = self.net.count(1, 0) > 0
        if is_overdue:
            self.missed = min(self.missed + 1, self.patience)
        if self.floods or not is_overdue:
            self.net.send(1, 0, True)

    @receive(net)
    def on_ping(self, i, sender, message):
        pass

    def is_leader(self, i):
        return i == 0 or self.missed == self.patience


class Claim(Election):
    """A node that times out claims the lead, and wins unless another has claimed it, too."""

    claims = ("uniqueness", "termination")
    n = Param(2)

    has_claimed = Map(Node, bool)
    leader = Var(Optional(Node))

    @timeout(i=Node)
    def claim(self, i):
        when(self.leader is None)
        self.has_claimed[i] = True

    @rule
    def count(self):
        claimants = [i for i in self.Node if self.has_claimed[i]]
        when(len(claimants) > 0)
        if len(claimants) == 1:
            self.leader = claimants[0]
        for i in self.Node:
            self.has_claimed[i] = False

    def is_leader(self, i):
        return self.leader == i

    def is_decided(self):
        return self.leader is not None

    @temporal
    def decides(self):
        return eventually(self.is_decided)

    @temporal
    def nobody_claims_late(self):
        return always(~step("claim(i=1)"))


class RandomClaim(Claim):
    @timeout(i=Node, random=True)
    def claim(self, i):
        super().claim(i)


def explore(source, **parameters):
    return check(load_class(f"from conclave import *\n{source}"), engine="explorer", **parameters)


RIVALS = """
class Rivals(Election):
    claims = ("uniqueness", "termination")
    n = Param(2)
    Rival = {processes}
    asks = Map(Rival, bool)
    is_decided = Var(bool)
    net = Network(Rival, carries=bool)

    @timeout(r=Rival, random={first})
    def first(self, r):
        when(r == min(self.Rival))
        self.ask(r, max(self.Rival))

    @timeout(r=Rival, random={second})
    def second(self, r):
        when(r == max(self.Rival))
        self.ask(r, min(self.Rival))

    def ask(self, r, other):
        when(not self.asks[r] and not self.is_decided)
        self.asks[r] = True
        self.net.send(r, other, True)

    @receive(net)
    def on_message(self, r, sender, is_request):
        if not is_request:
            self.asks[r] = False
        elif self.asks[r]:
            self.net.send(r, sender, False)
        else:
            self.is_decided = True

    def is_leader(self, i):
        return i == 0 and self.is_decided
"""

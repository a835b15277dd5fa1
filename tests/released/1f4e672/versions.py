"""Pairs of versions whose upgrade violates an invariant."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Var, fault, invariant, receive, rule, timeout, when


class Seat(Election):
    """An operator may free the seat. The old holder does not notice, which the old version makes up for."""

    claims = ("uniqueness",)
    evicts = Param(1, "how often the seat is freed")

    holder = Var(Optional(Election.Node))
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder is None and not any(self.leads[j] for j in self.Node))
        self.holder = i
        self.leads[i] = True

    @fault(i=Election.Node)
    def evict(self, i):
        when(self.holder == i)
        self.holder = None

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]


class TrustedSeat(Seat):
    """The holder notices an eviction, so the seat alone decides."""

    @rule(i=Election.Node)
    def take(self, i):
        when(self.holder is None)
        self.holder = i
        self.leads[i] = True

    @fault(i=Election.Node)
    def evict(self, i):
        when(self.holder == i)
        self.holder = None
        self.leads[i] = False


class Asking(Election):
    """Node 0 leads once node 1 has answered."""

    claims = ("uniqueness",)

    has_asked = Map(Election.Node, bool)
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Literal["ask", "poll", "yes"])

    @rule(i=Election.Node)
    def ask(self, i):
        when(i == 0 and not self.has_asked[i] and self.is_alive(1))
        self.has_asked[i] = True
        self.net.send(i, 1, self.question())

    @receive(net)
    def on_message(self, i, sender, message):
        when(message == "yes" or message == self.question())
        if message == "yes":
            self.leads[i] = True
        else:
            self.net.send(i, sender, "yes")

    def question(self):
        return "ask"

    def forget(self, i):
        self.has_asked[0] = False
        self.leads[i] = False

    @invariant
    def answered(self):
        is_underway = any(True for _ in self.net.between(0, 1)) or any(True for _ in self.net.between(1, 0))
        return not self.has_asked[0] or self.leads[0] or is_underway

    def is_leader(self, i):
        return self.leads[i]


class Polling(Asking):
    def question(self):
        return "poll"


class Lease(Election):
    """A node waits for its own length of a lease, whatever that of the holder is."""

    claims = ("uniqueness",)
    time_unit = "s"
    lease = Param(10, "how long a node leads")

    leads = Map(Election.Node, bool)
    is_taken = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: 1 + i)
    def take(self, i):
        when(not self.is_taken[i])
        self.leads[i] = True
        for j in self.Node:
            self.is_taken[j] = True

    @timeout(i=Election.Node, after=lease)
    def step_down(self, i):
        when(self.leads[i])
        self.leads[i] = False

    @timeout(i=Election.Node, after=lease + 1)
    def expire(self, i):
        when(self.is_taken[i])
        self.is_taken[i] = False

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]

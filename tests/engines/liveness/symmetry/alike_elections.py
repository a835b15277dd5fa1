"""Generates elections among nodes that are alike, with terms that are counters or bounded.

Most have a mistake, so that their runs livelock, flap, tie forever or end at the horizon.
"""

from random import Random

from tests.random_models import RandomModel


def alike_election(rng: Random) -> RandomModel:
    """An election by votes, with durations."""

    def usually(usual: str, *others: str) -> str:
        return usual if rng.random() < 0.75 else rng.choice(others)

    nodes = rng.choice([2, 3, 3])
    last = rng.choice([None, None, None, 1, 2, 3])
    term = f"Counter(spread={rng.choice([1, 2])})" if last is None else f"Range({last + 1})"
    faults = ["crashes = Param(1)", "crashes = Param(1)", "crashes = Param(0)"]
    faults += ["losses = Param(1)", "early_timeouts = Param(1)", "latency = Param(1)"] * (nodes == 2)
    order = usually("FIFO", "ANY")
    names_sender = order == "FIFO" and rng.random() < 0.4  # on long unordered links, that proof takes minutes
    source = f"""\
from conclave import *


class M(Election):
    n = Param({nodes})
    slow_links = Param({rng.randrange(2) if nodes == 2 and order == "FIFO" else 0})
    order = Param({order})
    {rng.choice(faults)}
    Term = {term}
    Message = Record(kind=Range(3), term=Term, about={"Election.Node" if names_sender else "bool"})
    term = Map(Election.Node, Term)
    voted = Map(Election.Node, bool)
    stands = Map(Election.Node, bool)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after={usually("(2, 4), random=True", "(2, 3), random=True", "2", "(2, 3)")})
    def stand(self, i):
        when(not self.is_leader(i) and {usually("True", "not self.stands[i]", "self.leader[i] is None")})
        {"pass" if last is None else f"within(self.term[i] < {last})"}
        self.term[i] += 1
        self.voted[i] = True
        self.stands[i] = True
        self.leader[i] = None
        self.tell_all(i, 0)

    @timeout(i=Election.Node, after={usually("1", "2", "5")})
    def beat(self, i):
        when(self.is_leader(i))
        self.tell_all(i, 2)

    @rule(i=Election.Node, fair={rng.choice(["weak", "strong", None])!r})
    def resign(self, i):
        when({usually("False", "self.is_leader(i)", "self.stands[i]", "self.is_leader(i) and self.voted[i]")})
        self.forget(i)

    @receive(net, fair={usually("weak", "strong")!r})
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.voted[i] = False
            self.forget(i)
        if message.term < self.term[i]:
            return
        if message.kind == 0 and {usually("not self.voted[i]", "True", "False")}:
            self.voted[i] = True
            restart_timer(self.stand, i)
            self.tell(i, sender, 1)
        elif message.kind == 1 and self.stands[i]:
            self.stands[i] = False
            self.leader[i] = i
            self.tell_all(i, 2)
        elif message.kind == 2:
            self.stands[i] = False
            self.leader[i] = sender
            {usually("restart_timer(self.stand, i)", "pass")}

    def tell(self, i, j, kind):
        self.net.send(i, j, self.Message(kind=kind, term=self.term[i], about={"i" if names_sender else "False"}))

    def tell_all(self, i, kind):
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind)

    def forget(self, i):
        self.stands[i] = False
        self.leader[i] = None

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return {usually("self.majority_is_up()", "True")}
"""
    return RandomModel(source, ())


def coin_election(rng: Random) -> RandomModel:
    """An election by coins, which is claimed to end with probability 1."""
    term, bound = rng.choice([("Counter()", "pass"), ("Range(4)", "within(self.term < 3)")])
    source = f"""\
from conclave import *


class M(Election):
    claims = with_probability_1("termination", "recovery")
    n = Param({rng.choice([2, 3, 3])})
    crashes = Param({rng.randrange(2)})
    term = Var({term})
    heads = Map(Election.Node, Optional(Bool))
    leader = Var(Optional(Election.Node))

    @rule(i=Election.Node, heads=Uniform(Bool))
    def toss(self, i, heads):
        when(self.leader is None and self.heads[i] is None)
        self.heads[i] = {rng.choice(["heads", "heads", "True if heads else None"])}

    @rule(i=Election.Node, fair={rng.choice(["weak", "strong"])!r})
    def win(self, i):
        when(self.leader is None and self.is_ahead(i))
        self.leader = i

    @rule(i=Election.Node)
    def repeat(self, i):
        when(self.leader is None and all(self.heads[j] is not None for j in self.Node if self.alive[j]))
        when({rng.choice(["not self.is_ahead(i)", *["not any(self.is_ahead(j) for j in self.Node)"] * 2])})
        if {rng.choice(["True", "self.heads[i]"])}:
            {bound}
            self.term += 1
        for j in self.Node:
            self.heads[j] = None

    @rule(i=Election.Node)
    def notice(self, i):
        when(self.leader is not None and not self.alive[self.leader])
        self.leader = None

    def is_ahead(self, i):
        return self.alive[i] and all(self.heads[j] == (j == i) for j in self.Node if self.alive[j])

    def is_leader(self, i):
        return self.leader == i

    def leader_of(self, i):
        return self.leader
"""
    return RandomModel(source, ())

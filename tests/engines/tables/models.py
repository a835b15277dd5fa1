"""Timed elections whose nodes share nothing, each with a further feature that the tables take."""

from tests.editing import edited
from tests.language.own_names import define

BEATS = """
from conclave import *
Node = Election.Node

class Beats(Election):
    latency = Param(3)
    leader = Map(Node, Optional(Node))
    net = Network(Node, carries=int)
    #MEMBERS

    @timeout(i=Node, after=lambda m, i: 30 + 25 * i)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leader[i] = i
        #TAKE

    @timeout(i=Node, after=10)
    def beat(self, i):
        when(self.is_leader(i))
        self.net.broadcast(i, 0)

    @receive(net)
    def on_beat(self, i, sender, message):
        #HEAR
        if sender < i or not self.is_leader(i):
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def forget(self, i):
        self.leader[i] = None

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]
"""


def source(members="", take="pass", hear="pass", *edits):
    text = edited(edited(edited(BEATS, "#MEMBERS", members), "#TAKE", take), "#HEAR", hear)
    for old, new in edits:
        text = edited(text, old, new)
    return text


def beats(*parts, **parameters):
    return define(source(*parts))["Beats"](**{"n": 3, "crashes": 1, **parameters})


STORE = """store = Party("store")
    calls = Network(Node, store, carries=bool)
    holder = Var(Optional(Node))

    @receive(calls, at=store)
    def on_call(self, s, sender, message):
        self.calls.send(s, sender, self.holder is None)
        self.holder = sender
        restart_timer(self.expire, s)

    @receive(calls)
    def on_answer(self, i, sender, message):
        if not message:
            self.leader[i] = None

    @timeout(s=store, after=17)
    def expire(self, s):
        when(self.holder is not None)
        self.holder = None"""

SECOND_NETWORK = """acks = Network(Node, carries=None)

    @receive(acks)
    def on_ack(self, i, sender, message):
        restart_timer(self.beat, i)"""

PLAIN_RULES = """owes = Map(Node, Range(3))

    @rule(i=Node, j=Node)
    def greet(self, i, j):
        when(self.owes[i] == 2 and i != j)
        self.owes[i] = 1
        self.net.send(i, j, 1)

    @rule(i=Node, prompt=True)
    def finish(self, i):
        when(self.owes[i] == 1)
        self.owes[i] = 0"""

SUSPECTING = """@timeout(i=Node, after=(0, 8))
    def give_up(self, i):
        when(self.leader[i] is not None and self.suspects(i, self.leader[i]))
        self.leader[i] = None"""

OWN_FAULT = """amnesias = Param(1)

    @fault(i=Node)
    def amnesia(self, i):
        when(self.is_alive(i) and self.leader[i] is not None)
        self.leader[i] = None"""

WAKING = """def wake(self, i):
        self.net.broadcast(i, 1)"""

FIXED = "after=lambda m, i: 30 + 25 * i"
TERMS = "term = Map(Node, int)", "self.term[i] += 1", "self.term[i] = max(self.term[i], message)"

FEATURES = {
    "plain": beats,
    "no latency": lambda: beats(latency=0),
    "two stalls": lambda: beats(slow_links=2),
    "restarts": lambda: beats(WAKING, crashes=2, restarts=2),
    "a party": lambda: beats(STORE, "self.calls.send(i, self.store, True)"),
    "two networks": lambda: beats(SECOND_NETWORK, "pass", "self.acks.send(i, sender, None)"),
    "plain rules": lambda: beats(PLAIN_RULES, "self.owes[i] = 2"),
    "suspects": lambda: beats(SUSPECTING, restarts=1),
    "an own fault": lambda: beats(OWN_FAULT),
    "ties": lambda: beats("", "pass", "pass", (FIXED, "after=(30, 40), random=True")),
    "a draw": lambda: beats(
        "",
        "self.net.broadcast(i, x)",
        "pass",
        (FIXED, f"x=Uniform(Range(3)), {FIXED}"),
        ("over(self, i)", "over(self, i, x)"),
    ),
    "growing numbers": lambda: beats(*TERMS, ("broadcast(i, 0)", "broadcast(i, self.term[i])")),
    "a changing duration": lambda: beats(
        "has_heard = Map(Node, bool)",
        "pass",
        "self.has_heard[i] = True",
        (FIXED, "after=lambda m, i: 30 + 20 * m.has_heard[i]"),
    ),
    "several initial states": lambda: beats(
        "", "pass", "pass", ("Optional(Node))", "Optional(Node), initial=Anything)")
    ),
}

"""Small elections with typical mistakes, and the advice that a check of them gives."""

from conclave import check
from conclave.explaining.advice.advise import advise
from conclave.semantics.requests.request import Request
from tests.editing import edited
from tests.language.snippets import load_class

HEAD = """
from conclave import *
Node = Election.Node

class Draft(Election):
    n = Param(2)
    leads = Map(Node, bool)
    def is_leader(self, i):
        return self.leads[i]
"""


def explore(body, **parameters):
    head = HEAD.partition("    def is_leader")[0] if "def is_leader" in body else HEAD
    return check(load_class(head + body), engine="explorer", **parameters)


def advice_of(run):
    """Return the advice without the other notes."""
    return advise(Request(run.model), run)


STALE = """
    claims = ("uniqueness",)
    term = Map(Node, Range(3))
    @rule(i=Node)
    def take(self, i):
        when(not self.leads[i])
        self.term[i] = max(self.term.values()) + 1
        self.leads[i] = True
"""
TIES = """
    claims = ("termination",)
    stands = Map(Node, bool)
    net = Network(Node, carries=bool)
    @timeout(i=Node)
    def stand(self, i):
        when(not self.stands[i] and not any(self.leads.values()))
        self.stands[i] = True
        self.net.send(i, 1 - i, True)
    @receive(net)
    def on_request(self, i, sender, message):
        if message:
            self.leads[sender] = {wins} and not self.stands[i]
            self.net.send(i, sender, False)
        else:
            self.stands[i] = False
"""
STANDBY = """
    claims = ("uniqueness",)
    silence = Param(5)
    net = Network(Node, carries=None)
    @timeout(i=Node, after=2)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)
    @timeout(i=Node, after=silence)
    def take_over(self, i):
        when(not self.is_leader(i))
        self.leads[i] = True
    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.take_over, i)
    def is_leader(self, i):
        return i == 0 or self.leads[i]
    def leader_of(self, i):
        return i if self.leads[i] else 0
"""
HASTY = edited(STANDBY, "Param(5)", "Param(2)")

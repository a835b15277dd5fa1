"""Generates elections by terms, each with the same rules for any way of declaring its terms."""

from random import Random

from conclave.language.model import Model
from tests.language.own_names import define

SOURCE = """
from typing import Literal
from conclave import *

class Generated(Election):
    Term = {term}
    Message = Record(kind=Literal["ask", "grant", "lead"], term=Term)
    term = Map(Election.Node, Term)
    role = Map(Election.Node, Literal["follower", "candidate", "leader"])
    votes = Map(Election.Node, Range(4))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node, fair={fair!r})
    def time_out(self, i):
        when(self.role[i] != "leader" and ({impatient}))
        when({waits})
        {bound}
        self.term[i] = {higher}
        self.role[i] = "candidate"
        self.votes[i] = 1
        self.leader[i] = None
        self.tell_all(i, "ask")

    @receive(net)
    def on_message(self, i, sender, message):
        if message.term > self.term[i]:
            self.term[i] = message.term
            self.role[i] = "follower"
            self.leader[i] = None
            if message.kind == "ask" and {grants}:
                self.net.send(i, sender, self.Message(kind="grant", term=message.term))
        if message.term == self.term[i] and message.kind == "grant" and self.role[i] == "candidate":
            self.votes[i] += 1
            if 2 * self.votes[i] > self.n:
                self.role[i] = "leader"
                self.leader[i] = i
                self.tell_all(i, "lead")
        elif message.term == self.term[i] and message.kind == "lead":
            self.role[i] = "follower"
            self.leader[i] = sender

    @rule(i=Election.Node)
    def resign(self, i):
        when(self.role[i] == "leader" and self.is_quiet() and {resigns})
        self.role[i] = "follower"
        self.leader[i] = None

    def tell_all(self, i, kind):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Message(kind=kind, term=self.term[i]))

    def is_quiet(self):
        return all(self.net.count(i, j) == 0 for i in self.Node for j in self.Node if i != j)

    def lacks_leader(self, i):
        return self.leader[i] is None or self.suspects(i, self.leader[i])

    def is_leader(self, i):
        return self.role[i] == "leader"

    def leader_of(self, i):
        return self.leader[i]

    def term_of(self, i):
        return self.term[i]

    def can_elect(self):
        return self.majority_is_up()
"""

CHOICES = {
    "fair": ("weak", "strong"),
    "impatient": (
        "self.lacks_leader(i)",
        "self.lacks_leader(i)",
        "True",
        "self.lacks_leader(i) or self.leader[i] == (i + 1) % self.n",
        "self.lacks_leader(i) or self.leader[i] < i",
        "self.lacks_leader(i) or any(self.suspects(i, j) for j in self.Node)",
    ),
    "waits": ("self.is_quiet()", "self.is_quiet() and self.majority_is_up()"),
    "higher": ("self.term[i] + 1", "max(self.term.values()) + 1"),
    "grants": ("True", "True", "sender > i"),
    "resigns": ("False", "False", "i == 0"),
}


def election_blanks(random: Random) -> dict[str, str]:
    """The rules of a random election: what goes into the blanks of ``SOURCE``."""
    return {name: random.choice(choices) for name, choices in CHOICES.items()}


def generated_election(blanks: dict[str, str], term: str, bound: str = "pass") -> type[Model]:
    return define(SOURCE.format(term=term, bound=bound, **blanks))["Generated"]

"""An election in which a node leads once it has taken a seat. Two versions with two seats have two leaders."""

from conclave import check

SEATS = """
from enum import Enum
from conclave import *

Kind = Enum("Kind", "HELLO")


def seat_of(model):
    return model.seat


class Seats(Election):
    claims = ("uniqueness",)
    n = Param(2)
    seat = Param(0)
    taken = Map(Range(2), bool)
    leads = Map(Election.Node, bool)
    has_greeted = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Kind)

    @rule(i=Election.Node)
    def take(self, i):
        when(not self.taken[self.place()])
        self.taken[self.place()] = self.leads[i] = True

    def place(self):
        return seat_of(self)

    @rule(i=Election.Node)
    def greet(self, i):
        when(not self.has_greeted[i])
        self.has_greeted[i] = True
        self.net.send(i, 1 - i, Kind.HELLO)

    @receive(net)
    def on_hello(self, i, sender, message):
        when(message == Kind.HELLO)

    def forget(self, i):
        self.leads[i] = False

    def is_leader(self, i):
        return self.leads[i]
"""


def sign(name, prop="uniqueness", **parameters):
    return check(name, properties=prop, **parameters).verdict(prop).sign

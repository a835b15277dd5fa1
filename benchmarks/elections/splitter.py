"""Moir and Anderson's splitter as an election: a node signs, closes the door, and wins if its name still stands."""

from typing import Literal

from conclave import Election, Map, Optional, Param, Var, rule, when


class Splitter(Election):
    rereads = Param(True, "a node reads the name after it has closed the door")

    last = Var(Optional(Election.Node))
    closed = Var(bool)
    phase = Map(Election.Node, Literal["new", "signed", "inside", "checking", "won", "lost"])

    @rule(i=Election.Node)
    def sign(self, i):
        when(self.phase[i] == "new")
        self.last = i
        self.phase[i] = "signed"

    @rule(i=Election.Node)
    def try_door(self, i):
        when(self.phase[i] == "signed")
        self.phase[i] = "lost" if self.closed else "inside"

    @rule(i=Election.Node)
    def close_door(self, i):
        when(self.phase[i] == "inside")
        self.closed = True
        self.phase[i] = "checking"

    @rule(i=Election.Node)
    def read_name(self, i):
        when(self.phase[i] == "checking")
        self.phase[i] = "won" if self.last == i or not self.rereads else "lost"

    def is_leader(self, i):
        return self.phase[i] == "won"

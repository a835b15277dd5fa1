"""Fischer's mutual exclusion: write your name, wait, and enter if it is still there."""

from typing import Literal

from conclave import Election, Map, Optional, Param, Var, rule, timeout, when

Node = Election.Node


class Fischer(Election):
    write = Param(100)
    wait = Param(101)

    stage = Map(Node, Literal["outside", "signing", "signed", "inside"])
    signature = Var(Optional(Node))

    @rule(i=Node)
    def approach(self, i):
        when(self.stage[i] == "outside" and self.signature is None)
        self.stage[i] = "signing"

    @timeout(i=Node, after=(0, write))
    def sign(self, i):
        when(self.stage[i] == "signing")
        self.stage[i] = "signed"
        self.signature = i

    @timeout(i=Node, after=(wait, 2 * wait))
    def try_to_enter(self, i):
        when(self.stage[i] == "signed")
        self.stage[i] = "inside" if self.signature == i else "outside"

    @rule(i=Node)
    def release(self, i):
        when(self.is_leader(i))
        self.stage[i] = "outside"
        self.signature = None

    def is_leader(self, i):
        return self.stage[i] == "inside"

"""Naimi and Trehel's lock: requests follow pointers to the last requester, and the token follows the queue."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Record, receive, rule, when


class Naimi(Election):
    copies = Param(False, "an idle node keeps the token that it sends")

    Message = Record(kind=Literal["request", "token"], origin=Election.Node)
    last = Map(Election.Node, Election.Node)
    heir = Map(Election.Node, Optional(Election.Node))
    token = Map(Election.Node, bool, initial=lambda m: [i == 0 for i in m.Node])
    wants = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def request(self, i):
        when(not self.wants[i])
        self.wants[i] = True
        if not self.token[i]:
            self.net.send(i, self.last[i], self.Message(kind="request", origin=i))
            self.last[i] = i

    @rule(i=Election.Node)
    def release(self, i):
        when(self.wants[i] and self.token[i])
        self.wants[i] = False
        if self.heir[i] is not None:
            self.token[i] = False
            self.net.send(i, self.heir[i], self.Message(kind="token", origin=i))
            self.heir[i] = None

    @receive(net)
    def handle(self, i, sender, message):
        if message.kind == "token":
            self.token[i] = True
            return
        if self.last[i] != i:
            self.net.send(i, self.last[i], message)
        elif self.token[i] and not self.wants[i]:
            self.token[i] = self.copies
            self.net.send(i, message.origin, self.Message(kind="token", origin=i))
        else:
            self.heir[i] = message.origin
        self.last[i] = message.origin

    def is_leader(self, i):
        return self.wants[i] and self.token[i]

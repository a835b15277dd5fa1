"""Patroni in milliseconds: each node keeps asking a store for a key that expires."""

from conclave import (
    Election,
    Map,
    Network,
    Optional,
    Param,
    Party,
    Record,
    Var,
    receive,
    restart_timer,
    timeout,
    when,
    within,
)

Node = Election.Node
Message = Record(connection=int, owner=Optional(Node))


class Patroni(Election):
    ttl = Param(30000)
    loop_wait = Param(10000)
    retry_timeout = Param(10000)
    latency = Param(5000)

    store = Party("store")
    owner = Var(Optional(Node))
    leader = Map(Node, Optional(Node))
    is_waiting = Map(Node, bool)
    connection = Map(Node, int)
    net = Network(Node, store, carries=Message)

    @timeout(i=Node, after=loop_wait)
    def ask(self, i):
        when(not self.is_waiting[i])
        self.is_waiting[i] = True
        self.net.send(i, self.store, Message(connection=self.connection[i], owner=i))

    @timeout(i=Node, after=retry_timeout)
    def hang_up(self, i):
        when(self.is_waiting[i])
        within(self.connection[i] < 3)
        self.forget(i)

    @timeout(store=store, after=ttl)
    def expire(self, store):
        when(self.owner is not None)
        self.owner = None

    @receive(net, at=store)
    def serve(self, store, sender, message):
        if self.owner in (None, sender):
            self.owner = sender
            restart_timer(self.expire, store)
        self.net.send(store, sender, Message(connection=message.connection, owner=self.owner))

    @receive(net, at=Node)
    def hear(self, i, sender, message):
        if self.is_waiting[i] and message.connection == self.connection[i]:
            self.is_waiting[i] = False
            self.leader[i] = message.owner

    def forget(self, i):
        self.leader[i] = None
        self.is_waiting[i] = False
        self.connection[i] += 1

    def is_leader(self, i):
        return self.leader[i] == i

    def leader_of(self, i):
        return self.leader[i]

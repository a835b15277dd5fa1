"""A lock in DynamoDB, in milliseconds. A client takes it once it has seen one version for a whole lease."""

from typing import Literal

from conclave import (
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Party,
    Range,
    Record,
    Var,
    receive,
    restart_timer,
    timeout,
    when,
)

Node = Election.Node
Version = Counter()
Message = Record(kind=Literal["read", "value", "write", "written", "conflict"], version=Optional(Version))


class Dynamo(Election):
    lease = Param(20000)
    heartbeat = Param(5000)
    refresh = Param(1000)
    latency = Param(50)

    table = Party("table")
    Parity = Range(2)  # the leases of two writes can overlap
    version = Var(Version)
    has_row = Var(bool)
    seen = Map(Node, Optional(Version))
    is_owner = Map(Node, bool)
    is_waiting = Map(Node, bool)
    seems_free = Map(Node, bool)
    parity = Map(Node, Parity)
    leases = Map(Node, Map(Parity, Literal["over", "requested", "held"]))
    net = Network(Node, table, carries=Message)

    def call(self, i, kind, version):
        self.is_waiting[i] = True
        self.net.send(i, self.table, Message(kind=kind, version=version))

    def write(self, i):
        self.parity[i] = 1 - self.parity[i]
        self.leases[i][self.parity[i]] = "requested"
        restart_timer(self.expire, i, self.parity[i])
        self.call(i, "write", self.seen[i])

    def see(self, i, version):
        self.seen[i] = version
        self.seems_free[i] = False
        restart_timer(self.outwait, i)

    @timeout(i=Node, after=refresh)
    def poll(self, i):
        when(not self.is_owner[i] and not self.is_waiting[i])
        self.call(i, "read", None)

    @timeout(i=Node, after=lease)
    def outwait(self, i):
        when(self.seen[i] is not None and not self.is_owner[i] and not self.seems_free[i])
        self.seems_free[i] = True

    @timeout(i=Node, after=heartbeat)
    def renew(self, i):
        when(self.is_owner[i] and not self.is_waiting[i])
        self.is_owner[i] = self.is_leader(i)
        if self.is_owner[i]:
            self.write(i)

    @timeout(i=Node, parity=Parity, after=lease)
    def expire(self, i, parity):
        when(self.leases[i][parity] != "over")
        self.leases[i][parity] = "over"

    @receive(net, at=table)
    def serve(self, table, sender, message):
        stored = self.version if self.has_row else None
        if message.kind == "read":
            self.net.send(table, sender, Message(kind="value", version=stored))
        elif message.version != stored:
            self.net.send(table, sender, Message(kind="conflict", version=None))
        else:
            self.has_row = True
            self.version += 1
            self.net.send(table, sender, Message(kind="written", version=self.version))

    @receive(net, at=Node)
    def hear(self, i, sender, message):
        self.is_waiting[i] = False
        match message.kind:
            case "value" if message.version != self.seen[i]:
                self.see(i, message.version)
            case "value" if message.version is None or self.seems_free[i]:
                self.write(i)
            case "written":
                self.is_owner[i] = True
                self.see(i, message.version)
                if self.leases[i][self.parity[i]] == "requested":
                    self.leases[i][self.parity[i]] = "held"
            case "conflict":
                self.is_owner[i] = False

    def is_leader(self, i):
        return self.is_owner[i] and any(self.leases[i][parity] == "held" for parity in self.Parity)

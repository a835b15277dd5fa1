"""Viewstamped Replication: the view change, without the log."""

from dataclasses import dataclass
from enum import Enum, auto

from conclave import Election, Map, Network, Set, receive, rule, when, within


class Status(Enum):
    NORMAL = auto()
    VIEW_CHANGE = auto()


class Kind(Enum):
    START_VIEW_CHANGE = auto()
    DO_VIEW_CHANGE = auto()
    START_VIEW = auto()


@dataclass(frozen=True)
class Msg:
    kind: Kind
    view: int


MAX_VIEW = 2
Node = Election.Node


class VR(Election):
    view = Map(Node, int)
    status = Map(Node, Status)
    svc = Map(Node, Set(Node))
    dvc = Map(Node, Set(Node))
    net = Network(Node, carries=Msg)

    @property
    def quorum(self):
        return self.n // 2 + 1

    def primary(self, view):
        return view % self.n

    def broadcast(self, i, msg):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, msg)

    def start_view_change(self, i, view):
        self.view[i] = view
        self.status[i] = Status.VIEW_CHANGE
        self.svc[i] = {i}
        self.dvc[i] = set()
        self.broadcast(i, Msg(Kind.START_VIEW_CHANGE, view))

    def got_do_view_change(self, i, sender):
        self.dvc[i].add(sender)
        if len(self.dvc[i]) >= self.quorum and self.status[i] is Status.VIEW_CHANGE:
            self.status[i] = Status.NORMAL
            self.broadcast(i, Msg(Kind.START_VIEW, self.view[i]))

    @rule(i=Node)
    def timeout(self, i):
        when(self.suspects(i, self.primary(self.view[i])))
        within(self.view[i] < MAX_VIEW)
        self.start_view_change(i, self.view[i] + 1)

    @receive(net)
    def on_message(self, i, sender, msg):
        if msg.view < self.view[i]:
            return
        match msg.kind:
            case Kind.START_VIEW_CHANGE:
                if msg.view > self.view[i]:
                    self.start_view_change(i, msg.view)
                self.svc[i].add(sender)
                if len(self.svc[i]) == self.quorum and self.status[i] is Status.VIEW_CHANGE:
                    p = self.primary(msg.view)
                    if p == i:
                        self.got_do_view_change(i, i)
                    else:
                        self.net.send(i, p, Msg(Kind.DO_VIEW_CHANGE, msg.view))
            case Kind.DO_VIEW_CHANGE:
                if msg.view > self.view[i]:
                    self.start_view_change(i, msg.view)
                self.got_do_view_change(i, sender)
            case Kind.START_VIEW:
                self.view[i], self.status[i] = msg.view, Status.NORMAL

    def is_leader(self, i):
        return self.status[i] is Status.NORMAL and self.primary(self.view[i]) == i

    def leader_of(self, i):
        return self.primary(self.view[i]) if self.status[i] is Status.NORMAL else None

    def term_of(self, i):
        return self.view[i]

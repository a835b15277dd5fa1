"""Correct: the view change of Viewstamped Replication, without the log. The primary of view v is v mod n."""

from typing import Literal

from conclave import Election, Map, Network, Record, Set, receive, restart_timer, timeout, when, within

Node = Election.Node
Message = Record(kind=Literal["commit", "start_view_change", "do_view_change", "start_view"], view=int)


class ViewChange(Election):
    f = (Election.n - 1) // 2

    view = Map(Node, int)
    status = Map(Node, Literal["normal", "view_change"])
    starts = Map(Node, Set(Node))
    dos = Map(Node, Set(Node))
    net = Network(Node, carries=Message)

    def primary(self, i):
        return self.view[i] % self.n

    @timeout(i=Node, after=1)
    def send_commit(self, i):
        when(self.is_leader(i))
        self.broadcast(i, "commit")

    @timeout(i=Node, after=3)
    def view_timer(self, i):
        when(not self.is_leader(i))
        within(self.view[i] < 3)
        self.change_to(i, self.view[i] + 1)

    def change_to(self, i, view):
        self.enter(i, view, "view_change")
        self.broadcast(i, "start_view_change")

    def enter(self, i, view, status):
        self.view[i] = view
        self.status[i] = status
        self.starts[i] = set()
        self.dos[i] = set()
        restart_timer(self.view_timer, i)

    @receive(net)
    def on_message(self, i, sender, m):
        if m.view < self.view[i]:
            return
        if m.kind in ("commit", "start_view"):
            self.enter(i, m.view, "normal")
            return
        if m.view > self.view[i]:
            self.change_to(i, m.view)
        if self.status[i] != "view_change":
            return
        if m.kind == "start_view_change":
            self.starts[i].add(sender)
            if len(self.starts[i]) == self.f:
                self.net.send(i, self.primary(i), Message(kind="do_view_change", view=m.view))
        else:
            self.dos[i].add(sender)
            if len(self.dos[i]) >= self.f + 1:
                self.enter(i, m.view, "normal")
                self.broadcast(i, "start_view")

    def broadcast(self, i, kind):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Message(kind=kind, view=self.view[i]))

    def forget(self, i):
        self.enter(i, self.view[i], "view_change")

    def is_leader(self, i):
        return self.status[i] == "normal" and self.primary(i) == i

    def leader_of(self, i):
        return self.primary(i) if self.status[i] == "normal" else None

    def term_of(self, i):
        return self.view[i]

    def can_elect(self):
        return self.majority_is_up()

"""The leader vote of Redis Sentinel recovers, although leaders take turns, and many requests go into one round."""

from typing import Literal

from conclave import Election, Map, Network, Optional, Param, Record, Set, receive, restart_timer, timeout, when, within

ASK_PERIOD = 1000
MAX_DESYNC = 1000
ELECTION_TIMEOUT = 10000

Msg = Record(kind=Literal["ask", "reply"], epoch=int, runid=Election.Node)


class Sentinel(Election):
    down_after = Param(30000)
    failover_timeout = Param(180000)
    quorum = Param(2)
    latency = Param(5)

    phase = Map(Election.Node, Literal["none", "wait_start", "failing_over"])
    epoch = Map(Election.Node, int)
    failover_epoch = Map(Election.Node, int)
    voted_for = Map(Election.Node, Optional(Election.Node))
    votes = Map(Election.Node, Set(Election.Node))
    net = Network(Election.Node, carries=Msg)

    def delay(self, i):
        base = self.down_after if self.voted_for[i] is None else 2 * self.failover_timeout
        return (base, base + MAX_DESYNC)

    @timeout(i=Election.Node, after=lambda m, i: m.delay(i), random=True)
    def start_failover(self, i):
        within(self.epoch[i] < 3)
        self.epoch[i] += 1
        self.failover_epoch[i] = self.epoch[i]
        self.phase[i] = "wait_start"
        self.voted_for[i] = i
        self.votes[i] = {i}
        self.ask_others(i)

    def ask_others(self, i):
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Msg(kind="ask", epoch=self.failover_epoch[i], runid=i))

    @timeout(i=Election.Node, after=ASK_PERIOD)
    def ask_again(self, i):
        when(self.phase[i] == "wait_start")
        self.ask_others(i)

    @timeout(i=Election.Node, after=ELECTION_TIMEOUT)
    def not_elected(self, i):
        when(self.phase[i] == "wait_start")
        self.forget(i)

    @timeout(i=Election.Node, after=failover_timeout)
    def abort(self, i):
        when(self.phase[i] == "failing_over")
        self.forget(i)

    @receive(net)
    def on_message(self, i, sender, m):
        if m.kind == "ask":
            if m.epoch > self.epoch[i]:
                self.epoch[i] = m.epoch
                self.voted_for[i] = sender
                restart_timer(self.start_failover, i)
            self.net.send(i, sender, Msg(kind="reply", epoch=self.epoch[i], runid=self.voted_for[i]))
        elif self.phase[i] == "wait_start" and m.epoch == self.failover_epoch[i] and m.runid == i:
            self.votes[i].add(sender)
            if len(self.votes[i]) >= max(self.quorum, self.n // 2 + 1):
                self.phase[i] = "failing_over"

    def forget(self, i):
        self.phase[i] = "none"
        self.votes[i] = set()

    def is_leader(self, i):
        return self.phase[i] == "failing_over"

    def term_of(self, i):
        return self.failover_epoch[i]

    def can_elect(self):
        return self.majority_is_up()

"""Leases of real systems and two public bugs of clocks, written with instants. Each docstring derives the border."""

from conclave import (
    START,
    Election,
    Instant,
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
)


class ShedLock(Election):
    """A job runs under a row with ``lock_until``, after ShedLock's SqlStatementsSource and LockConfiguration.

    Another node finds the row free ``at_most - skew`` after it was locked, so the lock needs ``work + skew < at_most``.
    If the holder crashes at once, the next job starts within ``at_most + skew + 2000 - 1``.
    """

    n = Param(2)
    at_most = Param(10000)
    at_least = Param(3000)
    work = Param(9000)

    lock_until = Var(Instant)
    started_at = Map(Election.Node, Optional(Instant))

    @timeout(i=Election.Node, after=(1000, 2000))
    def lock(self, i):
        when(self.started_at[i] is None)
        now = self.now(i)
        if self.lock_until <= now:
            self.lock_until = now + self.at_most
            self.started_at[i] = now

    @timeout(i=Election.Node, after=(100, work))
    def unlock(self, i):
        when(self.started_at[i] is not None)
        self.lock_until = max(self.now(i), self.started_at[i] + self.at_least)
        self.started_at[i] = None

    def is_leader(self, i):
        return self.started_at[i] is not None


class Cockroach(Election):
    """An expiration lease with its stasis, after CockroachDB's leaseStatus. One process stands for the range's log.

    The holder stops ``max_offset`` before the expiration, so the lease needs ``skew <= max_offset``.
    """

    n = Param(2)
    latency = Param(10)
    duration = Param(6000)
    max_offset = Param(500)

    Lease = Record(holder=Optional(Election.Node), expiration=Instant)
    Request = Record(previous=Lease, proposed=Lease)
    log = Party("log")
    committed = Var(Lease)
    applied = Map(Election.Node, Lease)
    requests = Network(Election.Node, log, carries=Request)
    replies = Network(Election.Node, log, carries=Lease)

    @timeout(i=Election.Node, after=(2000, 3000))
    def request(self, i):
        lease = self.applied[i]
        if lease.holder == i or lease.expiration <= self.now(i):
            proposed = self.Lease(holder=i, expiration=self.now(i) + self.duration)
            self.requests.send(i, self.log, self.Request(previous=lease, proposed=proposed))

    @receive(requests, at=log)
    def commit(self, log, sender, request):
        if request.previous == self.committed:
            self.committed = request.proposed
        self.replies.send(log, sender, self.committed)

    @receive(replies)
    def apply(self, i, sender, lease):
        self.applied[i] = lease

    def is_leader(self, i):
        lease = self.applied[i]
        return lease.holder == i and self.now(i) < lease.expiration - self.max_offset


class Ratis(Election):
    """Node 0 counts its lease from the median of the answered heartbeats, after Apache Ratis' LeaderLease.

    A majority has heard it since then, and votes for nobody within ``silence``: the lease needs ``lease <= silence``.
    """

    latency = Param(5)
    silence = Param(150)
    lease = Param(135)

    lease_start = Var(Instant, initial=START)
    answered = Map(Election.Node, Instant)  # when the leader sent the last heartbeat that this node has answered
    heard_at = Map(Election.Node, Instant, initial=START)
    successor = Var(Optional(Election.Node))
    net = Network(Election.Node, carries=Instant)

    @timeout(i=Election.Node, after=silence // 2)
    def beat(self, i):
        when(i == 0)
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.monotonic(i))

    @receive(net)
    def on_message(self, i, sender, sent_at):
        if i == 0:
            self.answered[sender] = sent_at
            times = sorted(self.answered[j] for j in self.Node if j != 0)
            median = times[len(times) // 2]
            if self.monotonic(i) - median < self.lease:
                self.lease_start = median
        elif self.successor is None:
            self.heard_at[i] = self.monotonic(i)
            restart_timer(self.stand, i)
            self.net.send(i, sender, sent_at)

    @timeout(i=Election.Node, after=(silence, 2 * silence))
    def stand(self, i):
        when(i != 0 and self.successor is None)
        votes = sum(self.monotonic(j) - self.heard_at[j] >= self.silence for j in self.Node if j != 0)
        if 2 * votes > self.n:
            self.successor = i

    def is_leader(self, i):
        if i == 0:
            return self.monotonic(i) - self.lease_start < self.lease
        return self.successor == i


class Occurrent(Election):
    """Occurrent's bug 662: one node's wall clock writes the end of a lease, and another's judges it. In seconds.

    With an assumed refresh at half the lease, it needs ``skew < lease / 2``. The fix asks the database's clock.
    """

    n = Param(2)
    fixed = Param(False)
    lease = Param(20)

    database = Party("database")
    holder = Var(Optional(Election.Node))
    expires_at = Var(Instant)
    consumes = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lease // 2)
    def refresh(self, i):
        now = self.now(self.database) if self.fixed else self.now(i)
        if self.holder == i or self.expires_at <= now:
            self.holder = i
            self.expires_at = now + self.lease
        self.consumes[i] = self.holder == i

    def is_leader(self, i):
        return self.consumes[i]

    def forget(self, i):
        self.consumes[i] = False


class DEngine(Election):
    """d-engine's bug 158: a read lease is measured on the wall clock. Node 1 stands for the majority.

    A clock that is set back stretches the lease, which needs ``latency + lease + skew <= 500``. The fix asks the
    monotonic clock.
    """

    n = Param(2)
    fixed = Param(False)
    latency = Param(5)
    lease = Param(250)

    confirmed_at = Var(Instant)
    has_taken_over = Var(bool)
    net = Network(Election.Node, carries=None)

    def reading(self, i):
        return self.monotonic(i) if self.fixed else self.now(i)

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_message(self, i, sender, message):
        if i == 0:
            self.confirmed_at = self.reading(i)
        elif not self.has_taken_over:
            restart_timer(self.take_over, 1)
            self.net.send(1, 0, None)

    @timeout(i=Election.Node, after=(500, 1000))
    def take_over(self, i):
        when(i == 1 and not self.has_taken_over)
        self.has_taken_over = True

    def is_leader(self, i):
        return self.reading(i) - self.confirmed_at < self.lease if i == 0 else self.has_taken_over

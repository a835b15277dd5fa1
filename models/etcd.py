"""etcd's election with its own settings: ``--heartbeat-interval``, ``--election-timeout`` and ``--pre-vote``.

Sources: etcd 3.7.1 (``embed/config.go``, ``etcdserver/bootstrap.go``), and its package ``raft`` 3.7.0 (``raft.go``).
Durations are in milliseconds. The model refuses the settings that etcd refuses.

The election is Raft's: a member that misses the leader's heartbeats starts a new term, and leads it if a majority votes
for it. A member counts *ticks* of one heartbeat interval, so the election timeout is rounded down to T ticks, 10 by
default. A member campaigns after T to 2T - 1 ticks without a leader. Its ticker runs freely, so the first of them may
come at once: by default it waits 900 to 1 900. For T ticks after a heartbeat, it ignores vote requests. A leader checks
every T ticks that a majority has answered, and else steps down.

Properties, and the assumptions they need:

* There is at most one leader in a term, under any timing.
* One member eventually leads permanently. Needs a majority, and a round trip of less than T - 1 ticks. After a
  partition, unlucky timeouts may depose one leader after another, so this is claimed only with probability 1.
"""

from enum import Enum

from conclave import (
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Record,
    Set,
    receive,
    restart_timer,
    timeout,
    when,
    with_probability_1,
)
from conclave.errors import UsageError

Role = Enum("Role", "FOLLOWER PRE_CANDIDATE CANDIDATE LEADER")
Kind = Enum("Kind", "PRE_REQUEST PRE_VOTE REQUEST VOTE HEARTBEAT ACK NEWER_TERM")

MIN_TICKS = 5
MAX_ELECTION_TIMEOUT = 50_000


class Etcd(Election, survives="crashes=1"):
    """Raft's election as etcd runs it: it counts heartbeat intervals, and has PreVote and CheckQuorum.

    Leaves out: logs, which are equally long here; the time of writes to disk; rejections within a term, which restart
    the timer of a candidate that has lost; and the ticks that a member skips when it starts, all but two of its
    election timeout. The ranges include their lower ends, and every wait is drawn anew, although etcd draws only if the
    term or the role changes.
    """

    __assumes__ = {
        (
            "a message with its disk write takes at most {latency}",
            "a message and its write to disk take at most {latency}; etcd bounds neither",
        ): "",
        ("all logs are equally long", "all logs are equally long, so every member can win"): "",
        (
            "a new member waits a whole timeout",
            "a member that starts waits a whole timeout, as with --initial-election-tick-advance=false",
        ): "",
    }

    claims = with_probability_1("termination", "recovery")

    time_unit = "ms"
    heartbeat_interval = Param(100, "time between heartbeats, and the length of a tick", least=1, time=True)
    election_timeout = Param(1000, "time without a heartbeat after which a member may campaign", least=1, time=True)
    pre_vote = Param(True, "a member begins a new term only if a majority would vote for it")
    latency = Param(5)
    slow_links = Param(0)  # the timeouts are chosen for the latency

    Term = Counter(spread=2)
    Message = Record(kind=Kind, term=Term)

    term = Map(Election.Node, Term)
    has_voted = Map(Election.Node, bool)
    role = Map(Election.Node, Role)
    supporters = Map(Election.Node, Set(Election.Node))  # the others that have answered in its present role
    leader = Map(Election.Node, Optional(Election.Node))
    is_in_lease = Map(Election.Node, bool)  # it leads, or has had a heartbeat within T ticks
    has_counted = Map(Election.Node, bool)  # the leader has checked its majority in this term
    net = Network(Election.Node, carries=Message)

    def check_parameters(self) -> None:
        """Apply the checks of etcd."""
        if self.heartbeat_interval % 1 or self.election_timeout % 1:
            raise UsageError("etcd takes whole milliseconds for heartbeat_interval and election_timeout")
        if self.election_timeout < MIN_TICKS * self.heartbeat_interval:
            raise UsageError(f"etcd does not start: make election_timeout at least {MIN_TICKS} × heartbeat_interval")
        if self.election_timeout > MAX_ELECTION_TIMEOUT:
            raise UsageError(f"etcd does not start: make election_timeout at most {MAX_ELECTION_TIMEOUT}")

    def ticks(self) -> int:
        """Return the election timeout in ticks."""
        return self.election_timeout // self.heartbeat_interval

    def wait_for(self, fewest: int, most: int) -> tuple[int, int]:
        """Return the range of the time until ``fewest`` to ``most`` ticks have come. The first may come at once."""
        return (fewest - 1) * self.heartbeat_interval, most * self.heartbeat_interval

    def check_interval(self, i: int) -> tuple[int, int]:
        """Return the range of the time until the leader checks its majority. Later counts begin at a tick."""
        earliest, latest = self.wait_for(self.ticks(), self.ticks())
        return latest if self.has_counted[i] else earliest, latest

    @timeout(i=Election.Node, after=lambda m, i: m.wait_for(m.ticks(), 2 * m.ticks() - 1), random=True)
    def campaign(self, i: int) -> None:
        """A member has heard no heartbeat, or its election has not ended."""
        when(self.role[i] != Role.LEADER)
        self.become(i, Role.PRE_CANDIDATE)
        if self.pre_vote:
            self.broadcast(i, Kind.PRE_REQUEST, self.term[i] + 1)
        self.advance(i)

    @timeout(i=Election.Node, after=lambda m, i: m.wait_for(m.ticks(), m.ticks()))
    def end_lease(self, i: int) -> None:
        """A follower has heard no heartbeat for the election timeout, and heeds vote requests again."""
        when(self.role[i] == Role.FOLLOWER and self.is_in_lease[i])
        self.is_in_lease[i] = False

    @timeout(i=Election.Node, after=heartbeat_interval)
    def beat(self, i: int) -> None:
        """The leader shows that it is alive."""
        when(self.role[i] == Role.LEADER)
        self.broadcast(i, Kind.HEARTBEAT, self.term[i])

    @timeout(i=Election.Node, after=lambda m, i: m.check_interval(i))
    def count_answers(self, i: int) -> None:
        """The leader stays only if a majority has answered since the last count."""
        when(self.role[i] == Role.LEADER)
        if self.has_quorum(i):
            self.supporters[i].clear()
            self.has_counted[i] = True
        else:
            self.become(i, Role.FOLLOWER)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A member adopts a newer term, and tells a leader or a pre-candidate of an older one."""
        if message.term < self.term[i]:
            if message.kind in (Kind.PRE_REQUEST, Kind.HEARTBEAT):
                self.tell(i, sender, Kind.NEWER_TERM, self.term[i])
        elif not (self.is_in_lease[i] and message.kind in (Kind.PRE_REQUEST, Kind.REQUEST)):
            if message.term > self.term[i] and message.kind not in (Kind.PRE_REQUEST, Kind.PRE_VOTE):
                self.term[i] = message.term
                self.has_voted[i] = False
                self.become(i, Role.FOLLOWER)
                restart_timer(self.campaign, i)
            self.on_current(i, sender, message)

    def on_current(self, i: int, sender: int, message: Record) -> None:
        awaited = ((Role.PRE_CANDIDATE, Kind.PRE_VOTE), (Role.CANDIDATE, Kind.VOTE), (Role.LEADER, Kind.ACK))
        is_free = message.term > self.term[i] or (not self.has_voted[i] and self.leader[i] is None)
        if (self.role[i], message.kind) in awaited:
            self.supporters[i].add(sender)
            self.advance(i)
        elif message.kind == Kind.PRE_REQUEST and is_free:
            self.tell(i, sender, Kind.PRE_VOTE, message.term)
        elif message.kind == Kind.REQUEST and is_free:
            self.has_voted[i] = True
            restart_timer(self.campaign, i)
            self.tell(i, sender, Kind.VOTE, message.term)
        elif message.kind == Kind.HEARTBEAT:
            self.become(i, Role.FOLLOWER)
            self.leader[i] = sender
            self.is_in_lease[i] = True
            restart_timer(self.campaign, i)
            restart_timer(self.end_lease, i)
            self.tell(i, sender, Kind.ACK, message.term)

    def advance(self, i: int) -> None:
        if self.role[i] == Role.PRE_CANDIDATE and (self.has_quorum(i) or not self.pre_vote):
            self.term[i] += 1
            self.has_voted[i] = True
            self.become(i, Role.CANDIDATE)
            restart_timer(self.campaign, i)
            self.broadcast(i, Kind.REQUEST, self.term[i])
        if self.role[i] == Role.CANDIDATE and self.has_quorum(i):
            self.become(i, Role.LEADER)
            self.broadcast(i, Kind.HEARTBEAT, self.term[i])

    def has_quorum(self, i: int) -> bool:
        return 2 * (len(self.supporters[i]) + 1) > self.n

    def become(self, i: int, role: Role) -> None:
        self.role[i] = role
        self.supporters[i].clear()
        self.leader[i] = i if role == Role.LEADER else None
        self.is_in_lease[i] = role == Role.LEADER
        self.has_counted[i] = False

    def broadcast(self, i: int, kind: Kind, term: int) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, term)

    def tell(self, i: int, j: int, kind: Kind, term: int) -> None:
        self.net.send(i, j, self.Message(kind=kind, term=term))

    def forget(self, i: int) -> None:
        self.become(i, Role.FOLLOWER)

    def is_leader(self, i: int) -> bool:
        return self.role[i] == Role.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def term_of(self, i: int) -> int:
        return self.term[i]

    def can_elect(self) -> bool:
        return self.majority_is_up()

"""Chang and Roberts' election on a ring, in a form that survives crashes.

As in ``chang-roberts``, a candidate sends its identity around the ring, and nodes forward larger identities and discard
smaller ones. The node that receives its own identity leads.

Source: E. Chang, R. Roberts, *An improved algorithm for decentralized extrema-finding in circular configurations of
processes*, CACM 22(5), 1979, for the election without crashes.

A node sends to its first live successor, and knows the identities of those that it skips. It discards a message that
carries one of these, which would otherwise circle forever. The leader announces itself, so that the others notice its
crash, and again whenever a candidate shows that some node has missed that. A participant that hears of no leader sends
its own identity when its timeout expires.

Assumptions, and what happens without them:

* The failure detector is perfect. A wrong suspicion skips a live node, which can yield two leaders.
* Crashed nodes stay down. A node that restarts can win while a smaller one still leads.

Messages may be lost, duplicated and reordered. Uniqueness does not depend on timing. Termination and recovery are
about the runs in which timeouts eventually stop expiring early.
"""

from enum import Enum

from conclave import Election, Map, Network, Record, receive, rule, timeout, when
from conclave.models.identities import Identities, Initiators


class Kind(Enum):
    ELECTION = 0
    ELECTED = 1


class ChangRobertsTolerant(Initiators, Election, survives="crashes=1"):
    """Chang and Roberts' election, which skips crashed nodes, announces the leader, and starts again on a timeout.

    Leaves out: heartbeats and durations, which ``chang-roberts-timed`` has. A failure detector tells every node which
    others are down, and a timeout waits for the messages in transit, unless it is one of the ``early_timeouts``.
    """

    Message = Record(kind=Kind, identity=Identities.Identity)

    participant = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node notices that there is no leader, or that its leader is down."""
        when(not self.participant[i] and self.initiates(i))
        leader = self.leader_of(i)
        when(leader is None or self.suspects(i, leader))
        self.take_part(i, self.identity[i])

    @timeout(i=Election.Node)
    def time_out(self, i: int) -> None:
        """A participant has heard of no leader, and becomes a candidate again."""
        when(self.participant[i])
        self.take_part(i, self.identity[i])

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A candidate's identity arrives, or that of the leader."""
        if message.kind == Kind.ELECTION:
            self.on_candidate(i, message.identity)
        elif message.identity != self.identity[i]:
            self.follow(i, message.identity)

    def on_candidate(self, i: int, candidate: int) -> None:
        if candidate == self.identity[i] or self.is_leader(i):
            self.follow(i, self.identity[i])
        elif candidate > self.identity[i]:
            self.take_part(i, candidate)
        elif not self.participant[i]:
            self.take_part(i, self.identity[i])

    def take_part(self, i: int, candidate: int) -> None:
        self.participant[i] = True
        self.leader[i] = None
        self.pass_on(i, Kind.ELECTION, candidate)

    def follow(self, i: int, elected: int) -> None:
        """Record and announce the leader, which may be the node itself."""
        self.participant[i] = False
        self.leader[i] = elected
        self.pass_on(i, Kind.ELECTED, elected)

    def pass_on(self, i: int, kind: Kind, identity: int) -> None:
        """Send to the first live successor, which may be the node itself, unless that skips ``identity``."""
        for k in range(1, self.n + 1):
            j = (i + k) % self.n
            if not self.suspects(i, j):
                self.net.send(i, j, self.Message(kind=kind, identity=identity))
                return
            if self.identity[j] == identity:
                return

    def forget(self, i: int) -> None:
        self.participant[i] = False
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

    def is_rightful(self, i: int) -> bool:
        return all(self.identity[i] >= self.identity[j] for j in self.Node if self.is_alive(j))

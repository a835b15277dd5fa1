"""The lease with which a Raft leader serves reads alone. It counts from a timestamp that the follower echoes.

Source: the class ``LeaderLease`` of Apache Ratis. The times are those of TiKV, in milliseconds.

Node 0 has been elected, and node 1 stands for the rest of the cluster. Each heartbeat carries the leader's monotonic
clock, and the answer returns that reading. The follower takes over after at least ``silence`` without a heartbeat.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``lease <= silence``, and with a drift rate r,
  ``lease / (1 - r) <= silence / (1 + r)``. Messages may be late or lost, and the wall clocks may differ.
* After the leader crashes, the follower leads within ``latency + 2 * silence``.

Not modeled: the election itself, a second change of the leader, and transfers of the leadership.
"""

from __future__ import annotations

from conclave import Election, Instant, Map, Network, Param, receive, restart_timer, timeout, when
from conclave.errors import UsageError

LEADER = 0
FOLLOWER = 1


class ReadLease(Election):
    """A leader counts its lease from the sending of the last heartbeat that was answered."""

    n = Param(2, "number of nodes: the leader, and one for all followers")
    latency = Param(2, "longest time that a message takes", least=0)
    period = Param(2000, "time between two heartbeats", least=1)
    lease = Param(9000, "time that a lease lasts", least=1)
    silence = Param(10000, "shortest time without a heartbeat after which the follower takes over", least=1)

    until = Map(Election.Node, Instant)
    has_taken_over = Map(Election.Node, bool)
    net = Network(Election.Node, carries=Instant)

    def check_parameters(self) -> None:
        """Refuse any number of nodes but two."""
        if self.n != 2:
            raise UsageError("one follower stands for all others: give n=2")

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader sends a heartbeat with the reading of its clock."""
        when(i == LEADER)
        self.net.send(i, FOLLOWER, self.monotonic(i))

    @receive(net)
    def on_message(self, i: int, sender: int, sent_at: int) -> None:
        """The follower echoes a heartbeat, or the leader extends its lease."""
        if i == LEADER:
            self.extend(i, sent_at)
        elif not self.has_taken_over[i]:
            restart_timer(self.take_over, i)
            self.net.send(i, sender, sent_at)

    def extend(self, i: int, start: int) -> None:
        """Extend the lease to one that begins at ``start``."""
        self.until[i] = max(self.until[i], start + self.lease)

    @timeout(i=Election.Node, after=(silence, 2 * silence))
    def take_over(self, i: int) -> None:
        """The follower has heard nothing for an election timeout, and wins the election."""
        when(i == FOLLOWER and not self.has_taken_over[i])
        self.has_taken_over[i] = True

    def can_elect(self) -> bool:
        """Return whether the majority is up, for which the follower stands."""
        return self.is_alive(FOLLOWER)

    def is_leader(self, i: int) -> bool:
        return self.has_taken_over[i] or self.monotonic(i) < self.until[i]

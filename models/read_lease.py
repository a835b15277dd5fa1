"""The lease with which a Raft leader serves reads alone. It counts from the sending of what a follower has answered.

Sources: the class ``LeaderLease`` of Apache Ratis, at commit 389cac59. The times are those of TiKV, in milliseconds:
see its raftstore's ``Config`` at commit 9dc4b86f, and ``tick_election`` of raft-rs at commit e2de6d0a.

A follower that has answered a heartbeat elects no other leader for a while, so the leader may answer reads without
asking it. Node 0 has been elected, and node 1 stands for the rest of the cluster. Each heartbeat carries the leader's
monotonic clock, and the answer returns that reading. Ratis and TiKV keep the time of sending at the leader instead,
which gives the same lease, and TiKV renews it with writes and reads.

The follower takes over after at least ``silence`` without a heartbeat. In TiKV, it counts 10 to 19 ticks of 1 s. The
first may follow the heartbeat at once, so ``silence`` is the election timeout less one tick.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``lease <= silence``; TiKV and Ratis reject a longer lease, and the model shows
  why. With a drift rate r, it needs ``lease / (1 - r) <= silence / (1 + r)``, so TiKV's defaults tolerate no drift.
  Messages may be late or lost, and the wall clocks may differ.
* After the leader crashes, the follower leads within ``latency + silence * 19 / 9 + takeover_delay``. TiKV's
  election timeout does not bound that delay: by default, the followers of an idle region *hibernate*, and count no
  ticks until something wakes them (``hibernate_regions``).
"""

from conclave import Election, Instant, Map, Network, Param, receive, restart_timer, timeout, when
from conclave.errors import UsageError

LEADER = 0
FOLLOWER = 1


class ReadLease(Election, survives="partitions=1"):
    """A leader counts its lease from the sending of the last heartbeat that was answered.

    Leaves out: the election itself, a second change of the leader, and transfers of the leadership. There are no reads:
    a node counts as the leader while it may serve them.
    """

    __assumes__ = {
        (
            "no leader transfer; no vote soon after a restart",
            "the leadership is never transferred, and a follower that restarts casts no vote for a whole silence",
        ): "",
        (
            "an election takes at most {takeover_delay}",
            "waking a follower and electing it take at most {takeover_delay}; in TiKV, the followers of an idle "
            "region hibernate, and votes may be split, so a real failover can take longer",
        ): "",
        (
            "no drift beyond drift_rate",
            "clocks drift by at most drift_rate=, by default not at all; the defaults of TiKV tolerate no drift",
        ): "",
    }

    time_unit = "ms"

    n = Param(2, "number of nodes: the leader, and one for all followers")
    latency = Param(2, "longest time that a message takes", least=0)
    period = Param(2000, "time between two heartbeats", least=1)
    lease = Param(9000, "time that a lease lasts", least=1)
    silence = Param(9000, "shortest wait of the follower; in TiKV, the election timeout less one tick", least=1)
    takeover_delay = Param(0, "longest time that hibernation and the election add to that wait", least=0, time=True)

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

    @timeout(i=Election.Node, after=lambda m, i: (m.silence, m._longest_takeover()))
    def take_over(self, i: int) -> None:
        """The follower has heard nothing for an election timeout, and wins the election."""
        when(i == FOLLOWER and not self.has_taken_over[i])
        self.has_taken_over[i] = True

    def _longest_takeover(self) -> int:
        longest_wait = (self.silence * 19 + 8) // 9  # 19 ticks in place of 9, rounded up
        return longest_wait + self.takeover_delay

    def can_elect(self) -> bool:
        """Return whether the majority is up, for which the follower stands."""
        return self.is_alive(FOLLOWER)

    def is_leader(self, i: int) -> bool:
        return self.has_taken_over[i] or self.monotonic(i) < self.until[i]

"""Election by heartbeats: a node leads when it has not heard from a higher one for a while.

Describe the algorithm here, for a reader who does not know it. This one is a starting point: the lower a node is, the
longer it waits, so the heartbeat of the first to lead reaches the others in time.

It assumes that no message takes longer than the latency. Nodes may crash. Then

* there is at most one leader;
* all live nodes eventually follow the highest live node.

It fails on a slow link: a node that misses the heartbeats leads beside the highest one.
After a restart, too, two nodes may lead for a moment.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when


class Kind(Enum):
    """The kinds of messages."""

    HEARTBEAT = 0


class MyElection(Election):
    """The highest live node leads, and sends heartbeats."""

    time_unit = "ms"  # so that a command may say patience=1.5s

    period = Param(100, "time between heartbeats")
    patience = Param(300, "silence after which the highest node leads")
    stagger = Param(150, "how much longer each lower node waits", time=True)
    latency = Param(50)
    slow_links = Param(0)  # Delete this line if your algorithm has to survive late messages.

    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Kind)

    @timeout(i=Election.Node, after=lambda m, i: m.patience + (m.n - 1 - i) * m.stagger)
    def take_over(self, i: int) -> None:
        """A node has waited in vain for a heartbeat."""
        when(not self.is_leader(i))
        self.leader[i] = i
        self.net.broadcast(i, Kind.HEARTBEAT)

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader shows that it is alive."""
        when(self.is_leader(i))
        self.net.broadcast(i, Kind.HEARTBEAT)

    @receive(net)
    def on_heartbeat(self, i: int, sender: int, message: Kind) -> None:
        """A node follows a higher one, and waits anew."""
        if sender > i:
            self.leader[i] = sender
            restart_timer(self.take_over, i)

    def forget(self, i: int) -> None:
        """A crash erases what the node has in memory."""
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        """Whether the node follows itself."""
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        """The leader that the node follows."""
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        """Only the highest live node may lead."""
        return all(j <= i or not self.is_alive(j) for j in self.Node)

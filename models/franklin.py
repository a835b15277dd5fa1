"""Franklin's election on a bidirectional ring.

Source: W. R. Franklin, *On an improved algorithm for decentralized extrema finding in circular configurations of
processors*, CACM 25(5), 1982.

Every node has a unique identity and sends to both neighbors. All nodes start out active. An active node sends its
identity both ways and waits for the identities of the nearest active node on each side. If either is larger, the node
becomes passive and only forwards messages; otherwise it enters the next round. Each round eliminates at least half of
the active nodes. A node that receives its own identity is the last one: it leads, and announces that.

The algorithm assumes distinct identities, no message loss and no crashes. Messages may be reordered, since a node sends
the same identity in all rounds. Without these assumptions:

* *At most one leader, which has the largest identity*: always holds. An identity must pass every other node to return,
  and the node with the largest identity forwards no other.
* *A leader is elected, and all nodes know it*: violated by one crash or lost message, because the nearest active nodes
  wait forever. A restart may not help. Nodes keep following a leader that is down.

Message complexity: 2n in each of at most floor(log2(n)) + 1 rounds, plus n for the announcement.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, receive, rule, when
from conclave.models.identities import BothWays, IdentityOrElected, Initiators, negated


class Status(Enum):
    """The role of a node in the election."""

    IDLE = 0
    ACTIVE = 1
    PASSIVE = 2


class Franklin(Initiators, BothWays, Election, survives=""):
    """A node whose identity is larger than those of the next active nodes on both sides enters the next round.

    Leaves out: timeouts and failure detection, so no message is sent again, and the ring is never repaired. A message
    wakes only a node that is none of the ``initiators``: at another, it waits until that node takes part.
    """

    status = Map(Election.Node, Status)
    heard = Map(Election.Node, Optional(Election.Node))  # the neighbor that an active node has heard from in this round
    beaten = Map(Election.Node, bool)  # whether that was a larger identity

    # A positive number is the identity of an active node; -c announces that c is elected.
    net = Network(
        Election.Node,
        carries=IdentityOrElected("ELECTION"),
        order=Election.order,
        capacity=lambda m: m.n + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node takes part."""
        when(self.status[i] == Status.IDLE and self.initiates(i))
        self.status[i] = Status.ACTIVE
        self.begin_round(i)

    def begin_round(self, i: int) -> None:
        """Send the node's identity to the nearest active node on each side."""
        self.net.send(i, (i + 1) % self.n, self.identity[i])
        self.net.send(i, (i - 1) % self.n, self.identity[i])

    @receive(net)
    def on_message(self, i: int, sender: int, message: int) -> None:
        """A message arrives; it waits for an idle initiator, or a node that still needs one from the other side."""
        if not self.initiates(i) and self.status[i] == Status.IDLE:
            self.status[i] = Status.ACTIVE
            self.begin_round(i)
        when(self.status[i] != Status.IDLE and self.heard[i] != sender)
        if message < 0 or message == self.identity[i]:
            self.hear_of(i, sender, max(message, negated(self, message)))
        elif self.status[i] == Status.PASSIVE:
            self.pass_on(i, sender, message)
        elif self.heard[i] is None:
            self.heard[i] = sender
            self.beaten[i] = message > self.identity[i]
        else:
            self.end_round(i, self.beaten[i] or message > self.identity[i])

    def end_round(self, i: int, beaten: bool) -> None:
        """Become passive or start the next round, after hearing from both sides."""
        self.heard[i] = None
        self.beaten[i] = False
        if beaten:
            self.status[i] = Status.PASSIVE
        else:
            self.begin_round(i)

    def hear_of(self, i: int, sender: int, elected: int) -> None:
        """Record the leader and forward the announcement, unless a leader is already known."""
        if self.leader[i] is None:
            self.leader[i] = elected
            self.pass_on(i, sender, negated(self, elected))

    def pass_on(self, i: int, sender: int, message: int) -> None:
        """Forward a message to the neighbor opposite ``sender``."""
        self.net.send(i, (2 * i - sender) % self.n, message)

    def forget(self, i: int) -> None:
        """Reset everything but the node's identity."""
        self.status[i] = Status.IDLE
        self.heard[i] = None
        self.beaten[i] = False
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

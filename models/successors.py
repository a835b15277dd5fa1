"""A mixin for rings that close around crashed nodes, by acknowledgements and a timeout.

A node sends one message at a time, and keeps it until it is acknowledged. If the successor does not acknowledge it in
time, the node sends it to the node after that, and so on, in the end to itself. The next message goes to the successor
again, so a node that was skipped wrongly, or has restarted, is back on the ring.

No live node is skipped if ``answer > 2 * latency``, and no message is late or lost.
"""

from enum import Enum
from typing import TYPE_CHECKING, Any

from conclave import Election, Map, Model, Network, Param, Range, Record, receive, restart_timer, timeout, when


class Reply(Enum):
    ACK = 0


class Successors(Model):
    """Passes messages on to the first node along the ring that acknowledges them. Part of an ``Election``.

    The model declares ``net`` and ``outbox``, a ``Fifo`` of messages for each node, and acknowledges what it receives.
    """

    __is_mixin__ = True

    if TYPE_CHECKING:  # provided by the Election that this class is mixed into
        n = Election.n
        net: Any
        outbox: Any

    answer = Param(30, "time that a node waits for an acknowledgement", least=1)

    skipped = Map(Election.Node, Range(Election.n))  # how many nodes have not acknowledged the current message
    acks = Network(Election.Node, carries=Reply)

    @timeout(i=Election.Node, after=answer)
    def no_ack(self, i: int) -> None:
        """A node takes its successor to be down, and skips it."""
        when(len(self.outbox[i]) > 0)
        self.skipped[i] = (self.skipped[i] + 1) % self.n
        self.transmit(i)

    @receive(acks)
    def on_ack(self, i: int, sender: int, message: Reply) -> None:
        """The successor has the message, so the node sends the next one."""
        if self.outbox[i] and sender == self.successor(i):
            self.outbox[i].popleft()
            self.skipped[i] = 0
            if self.outbox[i]:
                self.transmit(i)

    def pass_on(self, i: int, message: Record) -> None:
        """Send a message along the ring, after those that are not acknowledged yet."""
        if message in self.outbox[i]:
            return  # or repeated messages could pile up without end
        self.outbox[i].append(message)
        if len(self.outbox[i]) == 1:
            self.transmit(i)

    def transmit(self, i: int) -> None:
        self.net.send(i, self.successor(i), self.outbox[i][0])
        restart_timer(self.no_ack, i)

    def acknowledge(self, i: int, sender: int) -> None:
        self.acks.send(i, sender, Reply.ACK)

    def successor(self, i: int) -> int:
        return (i + 1 + self.skipped[i]) % self.n

    def clear_outbox(self, i: int) -> None:
        self.outbox[i].clear()
        self.skipped[i] = 0

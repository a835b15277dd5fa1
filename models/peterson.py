"""Elections with O(n log n) messages on a unidirectional ring, by Peterson and by Dolev, Klawe and Rodeh.

Sources: G. L. Peterson, *An O(n log n) unidirectional algorithm for the circular extrema problem*, ACM TOPLAS 4(4),
1982 (the first of its two algorithms). D. Dolev, M. Klawe, M. Rodeh, *An O(n log n) unidirectional distributed
algorithm for extrema finding in a circle*, Journal of Algorithms 3(3), 1982 (algorithm A): ``form=dolev_klawe_rodeh``.

Every node has a unique identity and sends only to its successor. All nodes start out active, with their identity as
their number. In each phase an active node receives the numbers of its two nearest active predecessors. If the nearer
one is the largest of the three, the node adopts it and stays active; otherwise it becomes a relay, which only forwards
messages. Numbers thus move along the ring, and each phase eliminates at least half of them. The node that sees the
largest number complete the ring announces it, and the node with that identity leads.

The algorithms differ in two places. In Peterson's, the second message carries the larger of the two numbers, which
gives the same decision, and a node recognizes its own identity in any state. In the other, the last active node
recognizes the number that it sent.

Both assume distinct identities, FIFO links without loss or duplication, and no crashes. Without these assumptions:

* *At most one leader, which has the largest identity*: violated by reordering or a restart, since a node mistakes a
  second message for a first one and the largest number may disappear. Lost or duplicated messages do the same; in one
  algorithm a single message suffices. Permanent crashes are harmless, since no number gets past them.
* *A leader is elected, and all nodes know it*: violated by one crash or lost message, since other nodes wait forever.
  With reordering or duplication, all nodes may become relays, and a number circles forever.

Message complexity: 2n in each of at most floor(log2(n)) phases with several active nodes, n for the last number to
complete the ring, and n for the announcement. Peterson's takes slightly fewer.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, Param, receive, rule, when
from conclave.models.identities import Identities, IdentityOrElected, Initiators, negated


class Form(Enum):
    """The variant of the algorithm."""

    PETERSON = 0
    """A node watches for its own identity, and forwards the larger of two numbers."""
    DOLEV_KLAWE_RODEH = 1
    """The last active node watches for its number, and a node forwards the number that it received."""


class Status(Enum):
    """The role of a node in the election."""

    IDLE = 0
    ACTIVE = 1
    RELAY = 2


class Peterson(Initiators, Election, survives=""):
    """Active nodes forward their numbers; a number stays if it is larger than those before and after.

    Leaves out: timeouts and failure detection, so no message is sent again, and the ring is never repaired. A message
    wakes only a node that is none of the ``initiators``: at another, it waits until that node takes part. Peterson's
    second algorithm is not modeled.
    """

    form = Param(Form.PETERSON, "which algorithm")

    Number = Identities.Identity
    status = Map(Election.Node, Status)
    number = Map(Election.Node, Number, initial=1)  # of an active node; otherwise 1
    heard = Map(Election.Node, Optional(Number))  # the active predecessor's number in this phase

    # A positive number is still in the running; -c announces that c is elected.
    net = Network(
        Election.Node,
        carries=IdentityOrElected("NUMBER"),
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
        self.begin_phase(i, self.identity[i])

    def begin_phase(self, i: int, number: int) -> None:
        """Adopt a number and send it to the next active node."""
        self.number[i] = number
        self.heard[i] = None
        self.pass_on(i, number)

    def pass_on(self, i: int, message: int) -> None:
        self.net.send(i, (i + 1) % self.n, message)

    @receive(net)
    def on_message(self, i: int, sender: int, message: int) -> None:
        """A message arrives; it waits for an idle initiator, and wakes any other node."""
        if not self.initiates(i) and self.status[i] == Status.IDLE:
            self.status[i] = Status.ACTIVE
            self.begin_phase(i, self.identity[i])
        when(self.status[i] != Status.IDLE)
        if message < 0 or self.is_found(i, message):
            self.hear_of(i, max(message, negated(self, message)))
        elif self.status[i] == Status.RELAY:
            self.pass_on(i, message)
        else:
            self.on_number(i, message)

    def on_number(self, i: int, number: int) -> None:
        """Handle the number of the nearest active predecessor, and then that of the second nearest."""
        heard = self.heard[i]
        if heard is None:
            self.heard[i] = number
            self.pass_on(i, max(number, self.number[i]) if self.form == Form.PETERSON else number)
        elif heard >= number and heard > self.number[i]:
            self.begin_phase(i, heard)
        else:
            self.retire(i, Status.RELAY)

    def retire(self, i: int, status: Status) -> None:
        """Leave the active state, and reset the number."""
        self.status[i] = status
        self.number[i] = 1
        self.heard[i] = None

    def is_found(self, i: int, number: int) -> bool:
        """Return whether the number has completed the ring, and is therefore the largest."""
        if self.form == Form.PETERSON:
            return number == self.identity[i]
        return self.status[i] == Status.ACTIVE and self.heard[i] is None and number == self.number[i]

    def hear_of(self, i: int, elected: int) -> None:
        """Record the leader and forward the announcement, unless a leader is already known."""
        if self.leader[i] is None:
            self.leader[i] = elected
            self.pass_on(i, negated(self, elected))

    def forget(self, i: int) -> None:
        """Reset everything but the node's identity."""
        self.retire(i, Status.IDLE)
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

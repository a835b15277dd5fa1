"""Hirschberg and Sinclair's election on a bidirectional ring.

Source: D. S. Hirschberg, J. B. Sinclair, *Decentralized extrema-finding in circular configurations of processors*, CACM
23(11), 1980.

Every node has a unique identity and sends to both neighbors. A candidate probes whether its identity is the largest
within one hop on both sides, then within two, four, and so on. Nodes with smaller identities forward the probe and
learn that they have lost. The last node in range, or the first larger node, replies. A candidate doubles its range only
after a YES from both sides. A node that receives its own probe has the largest identity. The paper ends there; here the
leader also announces itself. A node that is none of the ``initiators`` becomes a candidate when it rejects a probe.

The algorithm assumes distinct identities, no message loss and no crashes. Messages may be reordered. Without these
assumptions:

* *At most one leader, which has the largest identity*: always holds. A probe must pass every other node to return, and
  the node with the largest identity forwards no other.
* *A leader is elected, and all nodes know it*: violated by one crash or lost message, because nothing is retransmitted.
  A restart may not help. Nodes keep following a leader that is down.

Message complexity: at most 8n + 8n log2(n) by the paper, plus n for the announcement. The actual count depends on the
order of candidacies. It is highest if smaller identities start first, so that none is stopped early by a larger one.
"""

from enum import Enum

from conclave import Election, Map, Network, Range, Record, receive, rule, when
from conclave.models.identities import BothWays, Initiators
from conclave.specs.proofs import ProofIn


class Status(Enum):
    """The role of a node in the election."""

    IDLE = 0
    CANDIDATE = 1
    LOST = 2


class Kind(Enum):
    """The message type: a probe, a reply to a probe, or the announcement."""

    PROBE = 0
    YES = 1
    NO = 2
    ELECTED = 3


class HirschbergSinclair(Initiators, BothWays, Election, survives=""):
    """A node with the largest identity within 1, 2, 4... hops on both sides probes twice as far.

    Leaves out: timeouts and failure detection, so no message is sent again, and the ring is never repaired. The range
    of a probe stops doubling at n hops.
    """

    Reach = Range(1, Election.n + 1)
    Message = Record(kind=Kind, identity=BothWays.Identity, steps=Reach)  # steps: hops left for a probe, else 1

    status = Map(Election.Node, Status)
    reach = Map(Election.Node, Reach)  # the range of a candidate's probes
    answered = Map(Election.Node, bool)  # whether it has a YES from one side
    net = Network(
        Election.Node,
        carries=Message,
        order=Election.order,
        capacity=lambda m: 2 * (m.n + max(m.restarts, 0)) + max(m.duplicates, 0),  # a probe or answer for each side
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node runs for election."""
        when(self.status[i] == Status.IDLE and self.initiates(i))
        self.status[i] = Status.CANDIDATE
        self.look(i, 1)

    def look(self, i: int, reach: int) -> None:
        """Probe ``reach`` nodes on each side."""
        self.reach[i] = reach
        self.answered[i] = False
        probe = self.Message(kind=Kind.PROBE, identity=self.identity[i], steps=reach)
        self.net.send(i, (i + 1) % self.n, probe)
        self.net.send(i, (i - 1) % self.n, probe)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """Replies return to their candidate; a probe continues until its range ends or it meets a larger identity."""
        if message.kind == Kind.PROBE:
            self.on_probe(i, sender, message)
        elif message.kind == Kind.ELECTED:
            self.hear_of(i, sender, message.identity)
        elif message.identity != self.identity[i]:
            self.pass_on(i, sender, message)
        elif self.status[i] == Status.CANDIDATE:
            self.on_answer(i, message.kind)

    def on_probe(self, i: int, sender: int, probe: Record) -> None:
        """Win on the node's own probe, reject a smaller identity, and lose to a larger one."""
        if probe.identity == self.identity[i]:
            self.hear_of(i, sender, probe.identity)
        elif probe.identity < self.identity[i]:
            self.net.send(i, sender, self.Message(kind=Kind.NO, identity=probe.identity, steps=1))
            if not self.initiates(i) and self.status[i] == Status.IDLE:  # or else no candidate might be left
                self.status[i] = Status.CANDIDATE
                self.look(i, 1)
        else:
            self.lose(i)
            if probe.steps > 1:
                self.pass_on(i, sender, self.Message(kind=Kind.PROBE, identity=probe.identity, steps=probe.steps - 1))
            else:
                self.net.send(i, sender, self.Message(kind=Kind.YES, identity=probe.identity, steps=1))

    def on_answer(self, i: int, kind: Kind) -> None:
        """Lose on NO. After YES from both sides, double the range, up to the whole ring."""
        if kind == Kind.NO:
            self.lose(i)
        elif self.answered[i]:
            self.look(i, min(2 * self.reach[i], self.n))
        else:
            self.answered[i] = True

    def lose(self, i: int) -> None:
        self.status[i] = Status.LOST
        self.reach[i] = 1
        self.answered[i] = False

    def hear_of(self, i: int, sender: int, elected: int) -> None:
        """Record the leader and forward the announcement, unless a leader is already known."""
        if self.leader[i] is None:
            self.leader[i] = elected
            self.pass_on(i, sender, self.Message(kind=Kind.ELECTED, identity=elected, steps=1))

    def pass_on(self, i: int, sender: int, message: Record) -> None:
        """Forward a message to the neighbor opposite ``sender``."""
        self.net.send(i, (2 * i - sender) % self.n, message)

    def forget(self, i: int) -> None:
        """Reset everything but the node's identity."""
        self.lose(i)
        self.status[i] = Status.IDLE
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

    # Uniqueness for every n: specs/proofs/hirschberg_sinclair.py
    __proof__ = ProofIn("hirschberg_sinclair", globals())

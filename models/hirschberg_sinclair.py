"""Hirschberg and Sinclair's election on a bidirectional ring.

D. S. Hirschberg, J. B. Sinclair, *Decentralized extrema-finding in circular configurations of processors*, CACM 23(11),
1980.

Every node has an identity of its own and can send to both neighbors. A candidate asks the nodes within one step on both
sides whether its identity is the largest there, then those within two steps, four steps, and so on. Its probe is passed
on by nodes with smaller identities, which thereby know that they have lost, and is answered at the end of its reach, or
by the first node that is larger. Only who gets a YES from both sides looks farther. Whoever meets its own probe has the
largest identity of all. The paper ends there; here the leader tells the others.

It assumes distinct identities, links that lose nothing, and nodes that do not crash. It does not need order. What
becomes of its claims without these assumptions:

* *At most one leader, and that one has the largest identity*: true in every environment, since a probe comes home only
  past every other node, and the node with the largest identity lets no other pass.
* *A leader is elected, and everybody knows it*: false as soon as one node crashes or one message is lost, because
  nobody asks again. A restart need not help. Who believes in a leader goes on doing so when it is down.

Messages: at most 8n + 8n log2(n) by the paper, without the announcement, which takes n. The most that there are in fact
depend on who stands when: most if smaller identities stand first, so that none is stopped by a larger one too early.
"""

from __future__ import annotations

from enum import Enum

from conclave import Election, Map, Network, Range, Record, receive, rule, when
from conclave.models.identities import BothWays
from conclave.specs.proofs import ProofIn


class Status(Enum):
    """What a node knows of its chances."""

    IDLE = 0
    CANDIDATE = 1
    LOST = 2


class Kind(Enum):
    """Messages that look around, the answers to them, and the news."""

    PROBE = 0
    YES = 1
    NO = 2
    ELECTED = 3


class HirschbergSinclair(BothWays, Election):
    """A node with the largest identity within 1, 2, 4... hops on both sides probes twice as far."""

    Reach = Range(1, Election.n + 1)
    Message = Record(kind=Kind, identity=BothWays.Identity, steps=Reach)  # steps: that a probe may go still, else 1

    status = Map(Election.Node, Status)
    reach = Map(Election.Node, Reach)  # how far a candidate looks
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
        when(self.status[i] == Status.IDLE)
        self.status[i] = Status.CANDIDATE
        self.look(i, 1)

    def look(self, i: int, reach: int) -> None:
        """Ask so many nodes on each side."""
        self.reach[i] = reach
        self.answered[i] = False
        probe = self.Message(kind=Kind.PROBE, identity=self.identity[i], steps=reach)
        self.net.send(i, (i + 1) % self.n, probe)
        self.net.send(i, (i - 1) % self.n, probe)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """Answers go back to whom they are for; a probe goes on until it has gone far enough or finds a larger one."""
        if message.kind == Kind.PROBE:
            self.on_probe(i, sender, message)
        elif message.kind == Kind.ELECTED:
            self.hear_of(i, sender, message.identity)
        elif message.identity != self.identity[i]:
            self.pass_on(i, sender, message)
        elif self.status[i] == Status.CANDIDATE:
            self.on_answer(i, message.kind)

    def on_probe(self, i: int, sender: int, probe: Record) -> None:
        """The own probe has come round; a smaller identity is told so; a larger one beats the node."""
        if probe.identity == self.identity[i]:
            self.hear_of(i, sender, probe.identity)
        elif probe.identity < self.identity[i]:
            self.net.send(i, sender, self.Message(kind=Kind.NO, identity=probe.identity, steps=1))
        else:
            self.lose(i)
            if probe.steps > 1:
                self.pass_on(i, sender, self.Message(kind=Kind.PROBE, identity=probe.identity, steps=probe.steps - 1))
            else:
                self.net.send(i, sender, self.Message(kind=Kind.YES, identity=probe.identity, steps=1))

    def on_answer(self, i: int, kind: Kind) -> None:
        """A candidate with a YES from both sides looks twice as far, all the way round at most."""
        if kind == Kind.NO:
            self.lose(i)
        elif self.answered[i]:
            self.look(i, min(2 * self.reach[i], self.n))
        else:
            self.answered[i] = True

    def lose(self, i: int) -> None:
        """There is a larger identity."""
        self.status[i] = Status.LOST
        self.reach[i] = 1
        self.answered[i] = False

    def hear_of(self, i: int, sender: int, elected: int) -> None:
        """Who knew of no leader yet tells the next node."""
        if self.leader[i] is None:
            self.leader[i] = elected
            self.pass_on(i, sender, self.Message(kind=Kind.ELECTED, identity=elected, steps=1))

    def pass_on(self, i: int, sender: int, message: Record) -> None:
        """Send a message to the other neighbor."""
        self.net.send(i, (2 * i - sender) % self.n, message)

    def forget(self, i: int) -> None:
        """A node that comes back knows its identity only."""
        self.lose(i)
        self.status[i] = Status.IDLE
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        """Whether it is the identity of ``i`` that is elected."""
        return self.leader[i] == self.identity[i]

    # Why there is one leader, whatever n is: specs/proofs/hirschberg_sinclair.py
    __proof__ = ProofIn("hirschberg_sinclair", globals())

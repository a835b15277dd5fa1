"""Chang and Roberts' election with options, bounds and proofs. Read ``plain/chang_roberts.py`` first.

Source: E. Chang, R. Roberts, *An improved algorithm for decentralized extrema-finding in circular configurations of
processes*, CACM 22(5), 1979.

The paper ends when a node receives its own identity. With ``announcement``, the leader then sends its identity around
again to inform the others.

The algorithm assumes distinct identities, no message loss and no crashes. Messages may be reordered. Without these
assumptions:

* *At most one leader, which has the largest identity*: always holds. An identity must pass every other node to return,
  and the node with the largest identity forwards no other.
* *A leader is elected*: violated by one crash or lost message. The ring is not repaired, and a participant never
  becomes a candidate again. A restart may not help.
* *All nodes know the leader* (with ``announcement``): also violated by a crash or a loss. Nodes keep following a leader
  that is down.

Message complexity, without faults and if all nodes are candidates: 2n - 1 to n(n + 1)/2, plus n for the announcement.
"""

from conclave import ANY, UNLIMITED, Election, Map, Network, Param, when, within
from conclave.models.identities import IdentityOrElected, Initiators, negated
from conclave.models.plain.chang_roberts import PlainChangRoberts
from conclave.models.plain.chang_roberts import Status as Status
from conclave.specs.proofs import ProofIn


def need_room(m: ChangRoberts, i: int) -> None:
    """Bound the model at a full link from ``i``, if unlimited restarts or duplicates can fill any link."""
    is_never_full = m.order == ANY and m.losses == m.duplicates == UNLIMITED
    if not is_never_full and (m.restarts == UNLIMITED or m.duplicates == UNLIMITED):
        within(m.net.count(i, (i + 1) % m.n) < m.n + max(m.restarts, 0) + max(m.duplicates, 0))


class ChangRoberts(Initiators, PlainChangRoberts):
    """Each node forwards larger identities only; the largest returns to its node, which then leads.

    Leaves out: timeouts and failure detection, which ``chang-roberts-tolerant`` has. No message is sent again, and a
    node sends to its successor even if that is down.
    """

    announcement = Param(False, "whether the leader tells the others")

    status = Map(Election.Node, Status)

    # A positive number is a candidate's identity; -c announces that c is elected. An identity is in transit at most
    # once per candidacy, and a node is a candidate at most once between restarts.
    Candidate = IdentityOrElected("ELECTION", announces=lambda m: m.announcement)
    net = Network(
        Election.Node,
        carries=Candidate,
        order=Election.order,
        capacity=lambda m: m.n + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def stand(self, i: int) -> None:
        """A node notices that there is no leader."""
        when(self.status[i] == Status.NONPARTICIPANT and self.leader[i] is None and self.initiates(i))
        self.take_part(i, self.identity[i])

    def on_identity(self, i: int, sender: int, candidate: int) -> None:
        """An identity arrives: the own one, one that beats it, or one that it beats; or the news of who has won."""
        if candidate < 0:
            self.hear_of(i, negated(self, candidate))
        else:
            super().on_identity(i, sender, candidate)

    def take_part(self, i: int, candidate: int) -> None:
        """Send a candidate's identity, possibly the node's own, to the successor."""
        need_room(self, i)
        super().take_part(i, candidate)

    def win(self, i: int) -> None:
        """Become the leader: the node's own identity has returned."""
        super().win(i)
        if self.announcement:
            self.leader[i] = self.identity[i]
            need_room(self, i)
            self.net.send(i, (i + 1) % self.n, negated(self, self.identity[i]))

    def hear_of(self, i: int, elected: int) -> None:
        """Record and forward an announcement, unless it has returned to the leader."""
        if elected != self.identity[i]:
            self.leader[i] = elected
            need_room(self, i)
            self.net.send(i, (i + 1) % self.n, negated(self, elected))

    def forget(self, i: int) -> None:
        """Reset everything but the node's identity."""
        super().forget(i)
        self.leader[i] = None

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else super().leader_of(i)

    def announces(self) -> bool:
        return self.announcement

    # Termination for every n: specs/proofs/chang_roberts.py
    __proof__ = ProofIn("chang_roberts", globals())

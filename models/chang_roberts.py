"""Chang and Roberts' election on a unidirectional ring.

E. Chang, R. Roberts, *An improved algorithm for decentralized extrema-finding in circular configurations of
processes*, CACM 22(5), 1979.

Every node has an identity of its own and can send to its successor only. Whoever notices that there is no leader sends
its identity clockwise. A node passes on identities that are larger than its own, swallows smaller ones (and stands
itself if it has not yet), and whoever gets its own identity back leads, because everybody else has let it pass. The
paper ends there; with ``announcement`` the leader sends its identity round once more so that everybody knows.

It assumes distinct identities, links that lose nothing, and nodes that do not crash. It does not assume order:
messages may overtake each other. What becomes of its claims without these assumptions:

* *At most one leader, and that one has the largest identity of all nodes*: true in every environment, since an
  identity comes home only past every other node, and the node with the largest lets no other pass.
* *A leader is elected*: false as soon as one node crashes, because the ring is not mended: what the node should have
  passed on vanishes, and who has taken part does not stand again. A message lost has the same effect, and a restart
  need not help.
* *Everybody knows the leader* (with ``announcement``): false after a crash or a loss as well; and who has believed in
  a leader goes on believing in it when it is down.

Messages, if nothing fails and all stand: between 2n - 1 and n(n + 1)/2, and n more for the announcement.
"""

from __future__ import annotations

from enum import Enum

from conclave import ANY, UNLIMITED, Election, Map, Network, Param, Range, receive, rule, when, within
from conclave.models.identities import Identities
from conclave.specs.proofs import ENDS as ENDS  # for the lemmas of subclasses
from conclave.specs.proofs import ProofIn


class Status(Enum):
    """What a node knows of the election."""

    NONPARTICIPANT = 0
    PARTICIPANT = 1
    LEADER = 2


def need_room(m: ChangRoberts, i: int) -> None:
    """Endless restarts or duplicates fill any link: then the model stops where the link from ``i`` is full."""
    is_never_full = m.order == ANY and m.losses == m.duplicates == UNLIMITED
    if not is_never_full and (m.restarts == UNLIMITED or m.duplicates == UNLIMITED):
        within(m.net.count(i, (i + 1) % m.n) < m.n + max(m.restarts, 0) + max(m.duplicates, 0))


class ChangRoberts(Identities, Election):
    """Each node forwards larger identities only; the largest returns to its node, which then leads."""

    announcement = Param(False, "whether the leader tells the others")

    status = Map(Election.Node, Status)

    # A positive number is an identity that stands; -c announces that c is elected. An identity is on its way once for
    # every time that its node has stood, which is once in each life of the node.
    Candidate = Range(lambda m: -m.n if m.announcement else 1, Election.n + 1)
    net = Network(
        Election.Node,
        carries=Candidate,
        order=Election.order,
        capacity=lambda m: m.n + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node notices that there is no leader."""
        when(self.status[i] == Status.NONPARTICIPANT and self.leader[i] is None)
        self.take_part(i, self.identity[i])

    @receive(net)
    def on_identity(self, i: int, sender: int, candidate: int) -> None:
        """An identity arrives: the own one, one that beats it, or one that it beats; -c is the news that c has won."""
        if candidate < 0:
            self.hear_of(i, -candidate)
        elif candidate == self.identity[i]:
            self.win(i)
        elif candidate > self.identity[i]:
            self.take_part(i, candidate)
        elif self.status[i] == Status.NONPARTICIPANT:
            self.take_part(i, self.identity[i])

    def take_part(self, i: int, candidate: int) -> None:
        """Pass a candidate on, perhaps oneself."""
        self.status[i] = Status.PARTICIPANT
        need_room(self, i)
        self.net.send(i, (i + 1) % self.n, candidate)

    def win(self, i: int) -> None:
        """The own identity has come home."""
        self.status[i] = Status.LEADER
        if self.announcement:
            self.leader[i] = self.identity[i]
            need_room(self, i)
            self.net.send(i, (i + 1) % self.n, -self.identity[i])

    def hear_of(self, i: int, elected: int) -> None:
        """An announcement arrives; it ends where it began."""
        if elected != self.identity[i]:
            self.leader[i] = elected
            need_room(self, i)
            self.net.send(i, (i + 1) % self.n, -elected)

    def forget(self, i: int) -> None:
        """A node that comes back knows its identity only."""
        self.status[i] = Status.NONPARTICIPANT
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        """Whether the identity of ``i`` has come home."""
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        """Oneself, or the node whose identity was announced."""
        return i if self.is_leader(i) else super().leader_of(i)

    def announces(self) -> bool:
        """Only if asked to."""
        return self.announcement

    # Why every election ends, whatever n is: specs/proofs/chang_roberts.py
    __proof__ = ProofIn("chang_roberts", globals())

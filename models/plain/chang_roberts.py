"""Election on a unidirectional ring (E. Chang and R. Roberts, 1979).

A node that notices that there is no leader sends its identity to its successor. Nodes forward larger identities and
discard smaller ones. A node that receives its own identity leads, because all others have forwarded it.

The algorithm assumes no crashes and no lost messages; ``chang-roberts-tolerant`` recovers from both. The model
``chang-roberts`` adds the source, the announcement of the leader and the proofs.
"""

from enum import Enum

from conclave import Election, Map, Network, Permutations, Range, receive, rule, when


class Status(Enum):
    NONPARTICIPANT = 0
    PARTICIPANT = 1
    LEADER = 2


class PlainChangRoberts(Election, survives=""):
    """Only the largest identity returns to its node, which leads. This is ``chang-roberts`` without its options.

    Leaves out: the announcement of the leader, timeouts and failure detection. No message is sent again, and a node
    sends to its successor even if that is down.
    """

    Identity = Range(1, Election.n + 1)

    identity = Map(Election.Node, Identity, initial=Permutations)  # in every order around the ring
    status = Map(Election.Node, Status)
    net = Network(Election.Node, carries=Identity)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node notices that there is no leader."""
        when(self.status[i] == Status.NONPARTICIPANT)
        self.take_part(i, self.identity[i])

    @receive(net)
    def on_identity(self, i: int, sender: int, candidate: int) -> None:
        """An identity arrives: the own one, one that beats it, or one that it beats."""
        if candidate == self.identity[i]:
            self.win(i)
        elif candidate > self.identity[i]:
            self.take_part(i, candidate)
        elif self.status[i] == Status.NONPARTICIPANT:
            self.take_part(i, self.identity[i])

    def take_part(self, i: int, candidate: int) -> None:
        """Send a candidate's identity, possibly the node's own, to the successor."""
        self.status[i] = Status.PARTICIPANT
        self.net.send(i, (i + 1) % self.n, candidate)

    def win(self, i: int) -> None:
        self.status[i] = Status.LEADER

    def forget(self, i: int) -> None:
        self.status[i] = Status.NONPARTICIPANT

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None

    def announces(self) -> bool:
        """The paper ends when the leader knows that it leads."""
        return False

    def is_rightful(self, i: int) -> bool:
        return all(self.identity[i] >= self.identity[j] for j in self.Node)

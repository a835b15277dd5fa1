"""Election in an arbitrary network by the echo algorithm with extinction.

Sources: E. J. H. Chang, *Echo algorithms: depth parallel operations on general graphs*, IEEE Trans. Software
Engineering 8(4), 1982, for the wave; G. Tel, *Introduction to Distributed Algorithms*, 2000, section 7.3, for
extinction (there the smallest identity wins).

Every node has a unique identity and sends to its neighbors. A node that has seen no wave starts one by sending its
identity to all neighbors. On first seeing a wave, a node records the sender as its parent and forwards the wave to its
other neighbors. Once the wave has arrived from all neighbors, the node echoes it to the parent. A wave that returns to
its initiator on all links has visited every node. Nodes abandon a wave for a larger one and ignore smaller ones, so
only the largest wave returns. Its initiator leads, and floods the network again to announce that.

The algorithm assumes distinct identities, bidirectional links without loss or duplication, and no crashes. Messages may
be reordered. Without these assumptions:

* *At most one leader, which has the largest identity of all initiators*: violated by a duplicate, which counts as
  another neighbor's echo so that the wave returns too early, and by a restart, which forgets the wave.
* *A leader is elected, and all nodes know it*: violated by one crash or lost message, because the neighbors wait
  forever. Nodes keep following a leader that is down.

Message complexity: two per link for a wave that returns, at most two for any other wave, and two for the announcement.
"""

from conclave import Election, Map, Network, Optional, Param, Range, initial, receive, rule, when
from conclave.errors import UsageError
from conclave.language.partitions import Topology
from conclave.models.identities import Identities, IdentityOrElected, Initiators, negated


class Echo(Initiators, Election, survives=""):
    """Every node floods the network with its identity; only the wave of the largest returns from everywhere.

    Leaves out: timeouts and failure detection. No message is sent again, and a node waits for every neighbor, even for
    one that is down.
    """

    edges: tuple[int, ...] = Param((), "neighbors, pair by pair, such as 0,1,1,2 for a line; left out: a ring")

    wave = Map(Election.Node, Optional(Identities.Identity))  # the largest identity that the node has seen
    parent = Map(Election.Node, Optional(Election.Node))  # the neighbor that first sent this wave
    missing = Map(Election.Node, Range(Election.n))  # how many neighbors have not sent it yet
    stood = Map(Election.Node, bool)  # history variable for the properties: the node has started a wave

    # A positive number is the wave of this identity; -c announces that c is elected.
    net = Network(
        Election.Node,
        carries=IdentityOrElected("WAVE"),
        order=Election.order,
        capacity=lambda m: (m.n + 1) * (1 + max(m.restarts, 0)) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    __assumes__ = {("nodes know their neighbors", "each node knows which of its links exist"): "are_linked"}

    def check_parameters(self) -> None:
        """Check that ``edges`` describes a connected network."""
        super().check_parameters()
        text, pairs = ",".join(map(str, self.edges)), [self.edges[k : k + 2] for k in range(0, len(self.edges), 2)]
        if any(len({i for i in pair if 0 <= i < self.n}) != 2 for pair in pairs):
            raise UsageError(
                f"edges={text}: give pairs of different nodes from 0 to {self.n - 1}, such as edges=0,1,1,2"
            )
        if self.edges and not self.is_connected():
            raise UsageError(f"edges={text}: no way leads from node 0 to all others: add a pair")

    def are_linked(self, i: int, j: int) -> bool:
        """Return whether two nodes are neighbors. With ``links=any``, all topologies are explored, not only the
        ring.
        """
        if self.edges:
            return i != j and any(
                self.edges[k] in (i, j) and self.edges[k + 1] in (i, j) for k in range(0, len(self.edges), 2)
            )
        if self.links == Topology.ALL:
            return i != j and ((i + 1) % self.n == j or (j + 1) % self.n == i)
        return i != j and super().are_linked(i, j)

    def can_hear(self, i: int, leader: int) -> bool:
        """Return True: the nodes in between forward the result."""
        return True

    @initial
    def is_connected(self) -> bool:
        """Whether there is a way from node 0 to all others; ``reached`` has a bit for each node."""
        reached = 1
        for _ in range(self.n):
            for i in range(self.n):
                for j in range(self.n):
                    if reached >> i & 1 == 1 and self.are_linked(i, j):
                        reached |= 1 << j
        return reached == (1 << self.n) - 1

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node that has seen no wave starts its own."""
        when(self.wave[i] is None and self.initiates(i))
        self.stood[i] = True
        self.join(i, None, self.identity[i])
        self.echo(i, self.identity[i])

    @receive(net)
    def on_message(self, i: int, sender: int, message: int) -> None:
        """A wave arrives; it ends here if the node has seen a larger one."""
        if message < 0:
            self.hear_of(i, negated(self, message))
            return
        wave = self.wave[i]
        if wave is None or message > wave:
            self.join(i, sender, message)
        if message == self.wave[i] and self.missing[i] > 0:
            self.missing[i] -= 1
            self.echo(i, message)

    def join(self, i: int, parent: int | None, wave: int) -> None:
        """Adopt and forward a wave that is larger than all earlier ones."""
        self.wave[i] = wave
        self.parent[i] = parent
        self.missing[i] = sum(self.are_linked(i, j) for j in self.Node)
        self.net.broadcast(i, wave, to=[j for j in self.Node if self.are_linked(i, j) and j != parent])

    def echo(self, i: int, wave: int) -> None:
        """Echo the wave to the parent once it has arrived from all neighbors. At the initiator, the wave has won."""
        parent = self.parent[i]
        if self.missing[i] == 0:
            if parent is None:
                self.hear_of(i, wave)
            else:
                self.net.send(i, parent, wave)

    def hear_of(self, i: int, elected: int) -> None:
        """Record the leader and notify all neighbors, unless a leader is already known."""
        if self.leader[i] is None:
            self.leader[i] = elected
            self.net.broadcast(i, negated(self, elected), to=[j for j in self.Node if self.are_linked(i, j)])

    def forget(self, i: int) -> None:
        """Reset everything but the node's identity."""
        self.wave[i] = None
        self.parent[i] = None
        self.missing[i] = 0
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

    def is_rightful(self, i: int) -> bool:
        """Return whether ``i`` has the largest identity of all initiators."""
        return self.stood[i] and all(not self.stood[j] or self.identity[i] >= self.identity[j] for j in self.Node)

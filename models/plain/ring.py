"""Election on a ring (G. Le Lann, 1977), by a message that collects the live nodes.

A node that finds the leader down sends ELECTION, listing only itself, to its first live successor. Each node adds
itself to the list and forwards the message. A node that is already listed knows that the message has completed the
ring, and announces the highest listed node with COORDINATOR, which goes around once.

The algorithm assumes that no live node is skipped, and that no message is lost, not even with a node that crashes.
``ring-tolerant`` recovers from such a loss. The model ``ring`` adds the sources, further parameters and the proofs.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, Record, Set, receive, rule, when


class Kind(Enum):
    ELECTION = 0
    COORDINATOR = 1


class PlainRing(Election, survives=""):
    """ELECTION collects the live nodes; COORDINATOR announces the highest. This is ``ring`` without its options.

    Leaves out: timeouts, and the acknowledgements by which a node would find a live successor. A failure detector tells
    it which nodes to skip, and that the leader is down.
    """

    Message = Record(
        kind=Kind,
        leader=Optional(Election.Node),  # in COORDINATOR only
        passed=Set(Election.Node),  # the nodes that the message has visited
    )

    waiting = Map(Election.Node, bool)  # it held an election and does not know the result
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def notice(self, i: int) -> None:
        """A node finds that there is no leader and holds an election."""
        when(not self.waiting[i])
        leader = self.leader[i]
        when(leader is None or self.suspects(i, leader))
        self.start(i)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A message comes by; if the node took the sender for dead, it knows better now."""
        self.suspected[i][sender] = False
        if self.has_come_round(i, message):
            if message.kind == Kind.ELECTION:
                self.conclude(i, message)
        elif message.kind == Kind.ELECTION:
            self.join(i, message)
        else:
            self.follow(i, message.leader)
            self.pass_on(i, message)

    def has_come_round(self, i: int, message: Record) -> bool:
        return i in message.passed

    def start(self, i: int) -> None:
        """Hold an election, and drop any wrong suspicion of the old leader."""
        leader = self.leader[i]
        self.leader[i] = None
        self.waiting[i] = True
        self.join(i, self.Message(kind=Kind.ELECTION, passed={i}))
        if leader is not None:
            self.suspected[i][leader] = False

    def join(self, i: int, message: Record) -> None:
        """Forward ELECTION. A node that has no live successor concludes the election itself."""
        if not self.pass_on(i, message):
            self.conclude(i, message)

    def conclude(self, i: int, message: Record) -> None:
        """Announce the highest listed node, after ELECTION has completed the ring."""
        highest = self.highest(i, message)
        self.follow(i, highest)
        self.pass_on(i, self.Message(kind=Kind.COORDINATOR, leader=highest))

    def highest(self, i: int, message: Record) -> int:
        return max(j for j in self.Node if j == i or j in message.passed)

    def follow(self, i: int, leader: int) -> None:
        self.waiting[i] = False
        self.leader[i] = leader

    def pass_on(self, i: int, message: Record) -> bool:
        """Add ``i`` to the list and send the message to the next live node. Return False if there is none."""
        for k in range(1, self.n):
            j = (i + k) % self.n
            if not self.suspects(i, j):
                self.net.send(i, j, self.Message(kind=message.kind, leader=message.leader, passed=message.passed | {i}))
                return True
        return False

    def forget(self, i: int) -> None:
        self.waiting[i] = False
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        return not any(j > i and self.is_alive(j) for j in self.Node)

"""Itai and Rodeh's election on an anonymous unidirectional ring, in the form without round numbers.

Sources: A. Itai, M. Rodeh, *Symmetry breaking in distributed networks*, FOCS 1981, and Information and Computation
88(1), 1990. The finite-state form without round numbers is the first algorithm of W. Fokkink, J. Pang, *Variations on
Itai-Rodeh leader election for anonymous rings and their analysis in PRISM*, Journal of Universal Computer Science
12(8), 2006.

Nodes have no identities. Each knows the ring size n and sends to its successor. Initially every node is active: it
chooses a random number and sends it around with a hop count and a *unique* bit. An active node that receives

* its own message (the one with n hops) leads if the bit is still set, and otherwise chooses again;
* its own number with fewer hops clears the bit and forwards the message;
* a higher number becomes passive and forwards the message;
* a lower number discards the message.

A passive node forwards everything. There is no announcement, since anonymous nodes cannot name a leader.

The algorithm assumes that all nodes know n, no crashes, and reliable FIFO links. Without these assumptions:

* *At most one leader*: a message that returns unmatched has made all other nodes passive, and a leader forwards
  nothing. Reordering, loss and duplication are harmless. Restarts violate it only together with reordering: a formerly
  passive node may then choose again while its earlier number is in transit.
* *Eventually there is a leader*: holds with probability 1, but not in every run, since ties may repeat forever.
  Reordering (or, less often, duplication) can deadlock the ring: a node that is still in the previous round discards a
  number of the next. This takes three numbers, or two nodes ahead of the others, and the original's round numbers
  prevent it. A lost message or a crash also deadlocks the ring.
"""

from enum import Enum

from conclave import (
    ANY,
    UNLIMITED,
    Election,
    Map,
    Network,
    Param,
    Range,
    Record,
    Uniform,
    lemma,
    receive,
    rule,
    when,
    within,
)


class Status(Enum):
    """The role of a node in the election."""

    DRAWING = 0
    ACTIVE = 1
    PASSIVE = 2
    LEADER = 3


def need_room(m: ItaiRodeh, i: int) -> None:
    """Bound the model at a full link from ``i``, if unlimited restarts or duplicates can fill any link."""
    is_never_full = m.order == ANY and m.losses == m.duplicates == UNLIMITED
    if not is_never_full and (m.restarts == UNLIMITED or m.duplicates == UNLIMITED):
        within(m.net.count(i, (i + 1) % m.n) < m.n + max(m.restarts, 0) + max(m.duplicates, 0))


class ItaiRodeh(Election, survives=""):
    """Random numbers go round; the highest returns to its node, which leads if no other node has chosen it.

    Leaves out: the round numbers of the original, and an announcement of the leader. There are no timeouts and no
    failure detection, so no message is sent again, and the ring is never repaired.
    """

    numbers = Param(2, "numbers to draw from", least=1)

    Number = Range(1, lambda m: m.numbers + 1)
    Hops = Range(1, Election.n + 1)
    Token = Record(number=Number, hops=Hops, unique=bool)

    status = Map(Election.Node, Status)
    number = Map(Election.Node, Number)  # of an active node; otherwise 1
    net = Network(
        Election.Node,
        carries=Token,
        order=Election.order,
        capacity=lambda m: m.n + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @rule(i=Election.Node, number=Uniform(Number))
    def draw(self, i: int, number: int) -> None:
        """A node draws a number and sends it round."""
        when(self.status[i] == Status.DRAWING)
        self.show(i, number)

    def show(self, i: int, number: int) -> None:
        """Become active and send the chosen number around the ring."""
        self.status[i] = Status.ACTIVE
        self.number[i] = number
        self.send_on(i, number, 1, True)

    @receive(net)
    def on_token(self, i: int, sender: int, token: Record) -> None:
        """A number arrives; it waits if the node has not chosen its own yet."""
        when(self.status[i] != Status.DRAWING)
        if self.status[i] == Status.ACTIVE:
            if token.hops == self.n:
                self.on_own(i, token.unique)
            elif token.number == self.number[i]:
                self.send_on(i, token.number, token.hops + 1, False)
            elif token.number > self.number[i]:
                self.retire(i, Status.PASSIVE)
                self.send_on(i, token.number, token.hops + 1, token.unique)
        elif self.status[i] == Status.PASSIVE and token.hops < self.n:
            self.send_on(i, token.number, token.hops + 1, token.unique)

    def on_own(self, i: int, unique: bool) -> None:
        """Handle the return of the node's own message."""
        self.retire(i, Status.LEADER if unique else Status.DRAWING)

    def retire(self, i: int, status: Status) -> None:
        """Leave the active state, and reset the number."""
        self.status[i] = status
        self.number[i] = 1

    def send_on(self, i: int, number: int, hops: int, unique: bool) -> None:
        """Send a token to the successor."""
        need_room(self, i)
        self.net.send(i, (i + 1) % self.n, self.Token(number=number, hops=hops, unique=unique))

    def forget(self, i: int) -> None:
        """Make the node choose a new number after its restart."""
        self.retire(i, Status.DRAWING)

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return i if self.is_leader(i) else None

    def announces(self) -> bool:
        """Return False: anonymous nodes cannot name a leader."""
        return False

    # Uniqueness for every n: conclave run itai-rodeh --engine every-n --property uniqueness

    @lemma
    def messages_go_round(self) -> bool:
        """Every message is on its way to the successor of its sender."""
        return all(j == (i + 1) % self.n for i in self.Node for j in self.Node for _token in self.net.between(i, j))

    @lemma
    def an_unmatched_number_leaves_nobody_active(self) -> bool:
        """Every node that a number has passed without a match is passive."""
        return all(
            self.status[x] == Status.PASSIVE
            for i in self.Node
            for j in self.Node
            for token in self.net.between(i, j)
            if token.unique
            for x in self.Node
            if 0 < (j - x) % self.n < token.hops
        )

    @lemma
    def a_leader_is_alone(self) -> bool:
        """If a node leads, all others are passive."""
        return all(
            self.status[j] == Status.PASSIVE for i in self.Node if self.is_leader(i) for j in self.Node if i != j
        )

"""Randomized election on a complete network: in each round all nodes choose a random number, and the highest wins.

The algorithm is folklore; symmetry breaking by coin tosses goes back to A. Itai and M. Rodeh, *Symmetry breaking in
distributed networks*, FOCS 1981. In each round every node chooses a number from 1 to ``numbers`` and broadcasts it. A
node that has all numbers knows the outcome: the holder of the highest number leads, or after a tie all choose again. No
announcement is needed.

Nodes are symmetric, and tell each other apart only by their links. A node can be at most one round ahead of another,
since each round needs a number from every node. So messages carry their round modulo ``rounds`` (two suffice), and a
number of the next round waits on its link until the receiver reaches that round.

The algorithm assumes no crashes, loss or duplication. Messages may be reordered. Then

* there is at most one leader, and all nodes agree on it when the election ends;
* the election ends with probability 1, but not in every run, since ties may repeat forever. A round decides with
  probability n · Σ ((v - 1) / K)^(n - 1) / K over v = 1, ..., K, where K is ``numbers``: 1/2 for n = K = 2, 3/8 for n =
  3, K = 2.

Without the assumptions,

* a crash or a lost message makes the nodes wait forever for a number. A crashed leader is not replaced, and the others
  keep following it;
* a restarted node chooses again in a round in which others have counted its first number. With three or more numbers
  there may be two leaders;
* with ``rounds=2``, a duplicate is mistaken for a number of the next round and blocks the link. With reordering it may
  be counted in the round after that, which can yield two leaders. ``rounds=3`` identifies old duplicates on FIFO links.
  With reordering a duplicate may be of any age, so no bounded round number suffices.
"""

from __future__ import annotations

from enum import Enum

from conclave import Election, Map, Network, Optional, Param, Range, Record, Uniform, receive, rule, when
from conclave.specs.proofs import ProofIn


class Status(Enum):
    """The role of a node in a round."""

    DRAWING = 0
    COUNTING = 1
    FOLLOWER = 2
    LEADER = 3


class Randomized(Election):
    """All nodes choose random numbers and send them; the highest leads, and after a tie all choose again."""

    counted = {"rounds": "draw(i=0)"}

    numbers = Param(2, "numbers to draw from", least=1)
    rounds = Param(2, "rounds are counted modulo this", least=2)

    Number = Range(1, numbers + 1)
    Round = Range(rounds)
    Draw = Record(round=Round, number=Number)

    status = Map(Election.Node, Status)
    round = Map(Election.Node, Round)
    heard = Map(Election.Node, Map(Election.Node, Range(numbers + 1)))  # each node's number; 0: not yet known
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(
        Election.Node,
        carries=Draw,
        order=Election.order,
        capacity=lambda m: 2 + max(m.restarts, 0) + max(m.duplicates, 0),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    @rule(i=Election.Node, number=Uniform(Number))
    def draw(self, i: int, number: int) -> None:
        """A node draws a number and tells it to all others."""
        when(self.status[i] == Status.DRAWING)
        self.tell(i, number)

    def tell(self, i: int, number: int) -> None:
        """Record the chosen number and broadcast it."""
        self.status[i] = Status.COUNTING
        self.heard[i][i] = number
        for j in self.Node:
            if j != i:
                self.net.send(i, j, self.Draw(round=self.round[i], number=number))
        self.count(i)

    @receive(net)
    def on_draw(self, i: int, sender: int, message: Record) -> None:
        """A number arrives; that of the next round waits on its link until the node is there."""
        if self.is_undecided(i):
            when(message.round != (self.round[i] + 1) % self.rounds)
            if message.round == self.round[i] and self.heard[i][sender] == 0:
                self.heard[i][sender] = message.number
                self.count(i)

    def is_undecided(self, i: int) -> bool:
        return self.status[i] == Status.DRAWING or self.status[i] == Status.COUNTING

    def count(self, i: int) -> None:
        """Once all numbers are known, elect the holder of the highest, or start the next round after a tie."""
        if all(self.heard[i][j] > 0 for j in self.Node):
            for j in self.Node:
                if all(k == j or self.heard[i][j] > self.heard[i][k] for k in self.Node):
                    self.leader[i] = j
            if self.leader[i] is None:
                self.status[i] = Status.DRAWING
                self.round[i] = (self.round[i] + 1) % self.rounds
            else:
                self.status[i] = Status.LEADER if self.leader[i] == i else Status.FOLLOWER
                self.round[i] = 0  # the round no longer matters
            for j in self.Node:
                self.heard[i][j] = 0

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.status[i] = Status.DRAWING
        self.round[i] = 0
        self.leader[i] = None
        for j in self.Node:
            self.heard[i][j] = 0

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    # Uniqueness for every n: specs/proofs/randomized.py
    __proof__ = ProofIn("randomized", globals())

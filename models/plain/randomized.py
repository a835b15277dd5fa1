"""Randomized election on a complete network, after A. Itai and M. Rodeh (1981).

In each round, every node chooses a number at random and broadcasts it. A node that has all numbers knows the outcome:
the holder of the highest number leads, or after a tie all choose again. A node is at most one round ahead of another,
so rounds are counted modulo 2.

The election ends with probability 1. It assumes no crashes and no lost or duplicated messages; ``randomized-tolerant``
recovers from these, and ``randomized-timed`` from crashes without a failure detector. The model ``randomized`` adds
the source and the proofs.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, Param, Range, Record, Uniform, receive, rule, when


class Status(Enum):
    DRAWING = 0
    COUNTING = 1
    FOLLOWER = 2
    LEADER = 3


class PlainRandomized(Election, survives=""):
    """The highest random number leads; after a tie all choose again. This is ``randomized`` without its proofs.

    Leaves out: timeouts and failure detection. A node waits for the number of every other node, even of one that is
    down, and no message is sent again.
    """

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
    net = Network(Election.Node, carries=Draw)

    @rule(i=Election.Node, number=Uniform(Number))
    def draw(self, i: int, number: int) -> None:
        """A node draws a number and tells it to all others."""
        when(self.status[i] == Status.DRAWING)
        self.tell(i, number)

    def tell(self, i: int, number: int) -> None:
        """Record the chosen number and broadcast it."""
        self.status[i] = Status.COUNTING
        self.heard[i][i] = number
        self.net.broadcast(i, self.Draw(round=self.round[i], number=number))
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

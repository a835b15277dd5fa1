"""The election by random numbers of ``randomized``, in a form that survives crashes.

In each round, every node chooses a number at random and broadcasts it. A node waits only for the live nodes, and
follows the one with the highest number. If it has no live leader when its timeout expires, it begins the next round,
and its number draws the others into that round. This one remedy serves for a tie, a crash and a lost message.

A node leads only in a round for which it has the numbers of all live nodes. These have left all earlier rounds, so an
earlier leader has stepped down. Termination and recovery hold with probability 1, since ties may repeat forever.

Source: the algorithm is folklore; symmetry breaking by coin tosses goes back to A. Itai and M. Rodeh, *Symmetry
breaking in distributed networks*, FOCS 1981.

Assumptions, and what happens without them:

* The failure detector is perfect. After a wrong suspicion, a node ignores a higher number, and two may lead.
* Crashed nodes stay down. A node that restarts draws again in a round in which others have counted its first number.
  With three or more numbers, two may then lead.
* There are at least two numbers. With one, every round is a tie.

Messages may be lost, duplicated and reordered. Uniqueness does not depend on timing. Termination and recovery are
about the runs in which timeouts eventually stop expiring early.
"""

from conclave import (
    Counter,
    Election,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Record,
    Uniform,
    receive,
    rule,
    timeout,
    when,
    with_probability_1,
)


class RandomizedTolerant(Election, survives="crashes=1"):
    """The live node with the highest random number leads; a node without a leader begins a new round on a timeout.

    Leaves out: heartbeats and durations, which ``randomized-timed`` has. A failure detector tells every node which
    others are down, and a timeout waits for the messages in transit, unless it is one of the ``early_timeouts``. A node
    keeps its round in a crash.
    """

    claims = with_probability_1("termination", "recovery")
    counted = {"draws": "draw"}

    numbers = Param(2, "numbers to draw from", least=1)

    Number = Range(1, numbers + 1)
    Round = Counter()
    Draw = Record(round=Round, number=Number)

    round = Map(Election.Node, Round)
    heard = Map(Election.Node, Map(Election.Node, Range(numbers + 1)))  # each node's number; 0: not yet known
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Draw)

    @rule(i=Election.Node, number=Uniform(Number))
    def draw(self, i: int, number: int) -> None:
        """A node draws its number for the round and tells it to all others."""
        when(self.heard[i][i] == 0)
        self.heard[i][i] = number
        self.net.broadcast(i, self.Draw(round=self.round[i], number=number))
        self.count(i)

    @receive(net)
    def on_draw(self, i: int, sender: int, message: Record) -> None:
        """A number arrives. One of a later round takes the node there, and one of an earlier round is stale."""
        if message.round > self.round[i]:
            self.begin(i, message.round)
        if message.round == self.round[i]:
            self.heard[i][sender] = message.number
            self.count(i)

    @timeout(i=Election.Node)
    def time_out(self, i: int) -> None:
        """A node has no live leader, and begins the next round."""
        leader = self.leader[i]
        when(self.heard[i][i] > 0 and (leader is None or self.suspects(i, leader)))
        self.begin(i, self.round[i] + 1)

    def begin(self, i: int, round: int) -> None:
        self.round[i] = round
        self.forget(i)

    def count(self, i: int) -> None:
        """Once the numbers of all live nodes are known, follow the holder of the highest, unless there is a tie."""
        live = [j for j in self.Node if not self.suspects(i, j)]
        if all(self.heard[i][j] > 0 for j in live):
            for j in live:
                if all(k == j or self.heard[i][j] > self.heard[i][k] for k in live):
                    self.leader[i] = j

    def forget(self, i: int) -> None:
        self.leader[i] = None
        for j in self.Node:
            self.heard[i][j] = 0

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

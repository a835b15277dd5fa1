"""The election by random numbers of ``randomized``, with heartbeats and timeouts. Durations are in milliseconds.

A node that misses the leader's heartbeats begins the next round: it chooses a number at random and broadcasts it, which
takes the others into that round. Each node collects numbers for a fixed time, and then follows the holder of the
highest, so no announcement is needed. After a tie no node sends heartbeats, and the same timeout begins another round.
A node knows only its own variables and the messages that reach it.

Source: the algorithm is folklore; symmetry breaking by coin tosses goes back to A. Itai and M. Rodeh, *Symmetry
breaking in distributed networks*, FOCS 1981.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``collect > 2 * latency``, no late or lost message, and no restart or late start:
  a node that joins in the middle of a round has missed numbers.
* With probability 1, one node eventually leads permanently. Needs ``silence > period + latency``, and at least two
  numbers. Ties may repeat, so the time without a leader has no bound.
* Only a fault deposes a leader. Needs ``silence > period + 2 * latency``: the winner may count one latency later than a
  follower, and its first heartbeat may take another.
"""

from enum import Enum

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
    restart_timer,
    rule,
    timeout,
    when,
    with_probability_1,
)


class Status(Enum):
    FOLLOWER = 0
    DRAWING = 1
    COUNTING = 2
    LEADER = 3


class RandomizedTimed(Election, survives="crashes=1"):
    """Randomized election with heartbeats and durations: the highest number that arrives in time leads.

    Leaves out: changes of the membership, and the loss of the round in a crash. By default, no message takes longer
    than ``latency``, and all nodes start in the same instant.
    """

    time_unit = "ms"
    claims = with_probability_1("termination", "recovery")
    counted = {"draws": "draw"}

    numbers = Param(2, "numbers to draw from", least=1)
    period = Param(300, "time between heartbeats", least=1)
    silence = Param(600, "time without a heartbeat after which a node begins a round", least=1)
    collect = Param(300, "time that a node waits for the numbers of the others", least=1)
    latency = Param(100)
    slow_links = Param(0)  # a node whose number is late is taken to be down

    Number = Range(1, numbers + 1)
    Round = Counter()
    Message = Record(round=Round, number=Optional(Number))  # a heartbeat has no number

    status = Map(Election.Node, Status)
    round = Map(Election.Node, Round)
    heard = Map(Election.Node, Map(Election.Node, Range(numbers + 1)))  # each node's number; 0: not yet known
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=silence)
    def no_heartbeat(self, i: int) -> None:
        """The leader is down, or the last round was a tie."""
        when(self.status[i] == Status.FOLLOWER)
        self.begin(i, self.round[i] + 1)

    @rule(i=Election.Node, number=Uniform(Number), prompt=True)
    def draw(self, i: int, number: int) -> None:
        """A node draws its number for the round and tells it to all others."""
        when(self.status[i] == Status.DRAWING)
        self.status[i] = Status.COUNTING
        self.heard[i][i] = number
        self.broadcast(i, number)

    @timeout(i=Election.Node, after=collect)
    def count(self, i: int) -> None:
        """The numbers of all live nodes have arrived. The holder of the highest leads, unless there is a tie."""
        when(self.status[i] == Status.COUNTING)
        for j in self.Node:
            if all(k == j or self.heard[i][j] > self.heard[i][k] for k in self.Node):
                self.leader[i] = j
        self.status[i] = Status.LEADER if self.leader[i] == i else Status.FOLLOWER
        self.clear_numbers(i)

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader shows that it is alive."""
        when(self.status[i] == Status.LEADER)
        self.broadcast(i, None)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A message of a later round takes the node there, and one of an earlier round is stale."""
        if message.round > self.round[i]:
            self.begin(i, message.round)
        if message.round == self.round[i]:
            if message.number is None:
                self.follow(i, sender)
            elif self.status[i] == Status.DRAWING or self.status[i] == Status.COUNTING:
                self.heard[i][sender] = message.number

    def begin(self, i: int, round: int) -> None:
        self.status[i] = Status.DRAWING
        self.round[i] = round
        self.leader[i] = None
        self.clear_numbers(i)

    def follow(self, i: int, leader: int | None) -> None:
        self.status[i] = Status.FOLLOWER
        self.leader[i] = leader
        self.clear_numbers(i)
        restart_timer(self.no_heartbeat, i)

    def clear_numbers(self, i: int) -> None:
        for j in self.Node:
            self.heard[i][j] = 0

    def broadcast(self, i: int, number: int | None) -> None:
        self.net.broadcast(i, self.Message(round=self.round[i], number=number))

    def forget(self, i: int) -> None:
        self.follow(i, None)

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

"""The ring election with heartbeats, acknowledgements and timeouts. Durations are in milliseconds.

Sources: G. Le Lann, *Distributed systems: towards a formal approach*, IFIP Congress 1977, for elections on a ring; A.
Tanenbaum and M. van Steen, *Distributed Systems*, for the form with a list.

A node that hears nothing for a while sends ELECTION around the ring, and each node adds itself to its list. The first
node that it reaches twice announces the highest listed node with COORDINATOR, which goes around once. The leader
repeats that announcement as its heartbeat. A node skips a successor that does not acknowledge a message
(``successors.py``), and knows only its own variables and the messages that reach it.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``answer > 2 * latency``, no late or lost message, and no restart: a node that is
  skipped, or was down when the election passed, may win another.
* The highest live node eventually leads permanently. Needs ``silence > period + (n - 1) * latency``, since a
  heartbeat reaches the last node after n - 1 hops. Also needs a ``period`` that is longer than an election: heartbeats
  that wait behind other messages are late, and cause further elections. With three nodes and the default ``answer``
  and ``latency``, 150 is long enough, and 100 is not. A node that restarts may follow a lower leader permanently.

Without faults, an election takes 2n messages for each node that holds one, and as many acknowledgements.
"""

from enum import Enum

from conclave import Election, Fifo, Map, Network, Optional, Param, Record, Set, receive, restart_timer, timeout, when
from conclave.models.successors import Successors


class Kind(Enum):
    ELECTION = 0
    COORDINATOR = 1


class RingTimed(Successors, Election, survives="crashes=1"):
    """The ring election with heartbeats and durations: a node skips a successor that does not acknowledge in time.

    Leaves out: changes of the membership, and the time that a node needs to handle a message. By default, no message
    takes longer than ``latency``, and all nodes start in the same instant.
    """

    time_unit = "ms"

    period = Param(1000, "time between heartbeats", least=1)
    silence = Param(1500, "time without a heartbeat after which a node holds an election", least=1)
    latency = Param(10)
    slow_links = Param(0)  # a node takes a late acknowledgement for a crash

    Message = Record(
        kind=Kind,
        leader=Optional(Election.Node),  # in COORDINATOR only
        passed=Set(Election.Node),  # the nodes that the message has visited
    )

    leader = Map(Election.Node, Optional(Election.Node))
    outbox = Map(Election.Node, Fifo(Message))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=silence)
    def no_heartbeat(self, i: int) -> None:
        """A node takes the leader to be down, or the last election to have failed."""
        when(not self.is_leader(i))
        self.leader[i] = None
        self.pass_on(i, self.Message(kind=Kind.ELECTION, passed={i}))

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader repeats its announcement."""
        when(self.is_leader(i))
        self.announce(i, i)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A node adds itself to a message and forwards it, until the message has completed the ring."""
        self.acknowledge(i, sender)
        if not self.has_come_round(i, message):
            self.forward(i, message)
        elif message.kind == Kind.ELECTION:
            self.announce(i, max(message.passed))

    def has_come_round(self, i: int, message: Record) -> bool:
        return i in message.passed  # any listed node, since the first one may be down

    def announce(self, i: int, leader: int) -> None:
        self.forward(i, self.Message(kind=Kind.COORDINATOR, leader=leader))

    def forward(self, i: int, message: Record) -> None:
        if message.kind == Kind.COORDINATOR:
            self.leader[i] = message.leader
        restart_timer(self.no_heartbeat, i)
        self.pass_on(i, self.Message(kind=message.kind, leader=message.leader, passed=message.passed | {i}))

    def forget(self, i: int) -> None:
        self.leader[i] = None
        self.clear_outbox(i)

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        return all(j <= i or not self.is_alive(j) for j in self.Node)

"""Chang and Roberts' election with heartbeats, acknowledgements and timeouts. Durations are in milliseconds.

Source: E. Chang, R. Roberts, *An improved algorithm for decentralized extrema-finding in circular configurations of
processes*, CACM 22(5), 1979, for the election without crashes.

A node that hears nothing for a while sends its identity around the ring. Nodes forward larger identities and discard
smaller ones. The node that receives its own identity leads, and sends ELECTED around the ring as its heartbeat.

A node skips a successor that does not acknowledge a message (``successors.py``). So a message also names the position
of its origin, and is discarded once it has skipped that: the identity of a crashed node would circle forever. A node
knows only its own variables and the messages that reach it.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``answer > 2 * latency``, no late or lost message, and no restart: a node that is
  skipped, or was down when the election passed, may win another.
* The largest live identity eventually leads permanently. Needs ``silence > period + (n - 1) * latency``, since a
  heartbeat reaches the last node after n - 1 hops. Also needs a ``period`` that is longer than an election: heartbeats
  that wait behind other messages are late, and cause further elections. If you give ``initiators``, only these notice
  a silence, so one of them must stay up.

Without faults, an election takes n to n(n + 1)/2 messages, n more for ELECTED, and an acknowledgement for each.
"""

from enum import Enum

from conclave import Election, Fifo, Map, Network, Param, Record, receive, restart_timer, timeout, when
from conclave.models.identities import Initiators
from conclave.models.successors import Successors


class Kind(Enum):
    ELECTION = 0
    ELECTED = 1


class ChangRobertsTimed(Successors, Initiators, Election, survives="crashes=1"):
    """Chang and Roberts' election with heartbeats and durations, on a ring that closes around crashed nodes.

    Leaves out: changes of the membership, and the time that a node needs to handle a message. By default, no message
    takes longer than ``latency``, and all nodes start in the same instant.
    """

    time_unit = "ms"

    period = Param(1000, "time between heartbeats", least=1)
    silence = Param(1500, "time without a heartbeat after which a node becomes a candidate", least=1)
    latency = Param(10)
    slow_links = Param(0)  # a node takes a late acknowledgement for a crash

    Message = Record(kind=Kind, identity=Initiators.Identity, origin=Election.Node)

    participant = Map(Election.Node, bool)  # it has sent ELECTION, and has not received ELECTED since
    outbox = Map(Election.Node, Fifo(Message))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=silence)
    def no_heartbeat(self, i: int) -> None:
        """A node takes the leader to be down, or the last election to have failed."""
        when(not self.is_leader(i) and self.initiates(i))
        self.stand(i)

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader repeats its announcement."""
        when(self.is_leader(i))
        self.announce(i)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """An identity arrives: a larger one, a smaller one, or the node's own."""
        self.acknowledge(i, sender)
        if message.identity > self.identity[i]:
            if not self.has_skipped_origin(i, sender, message):
                self.forward(i, message)
        elif message.identity < self.identity[i]:
            if not self.participant[i] and not self.is_leader(i):
                self.stand(i)
        elif message.kind == Kind.ELECTION:
            self.leader[i] = self.identity[i]
            self.announce(i)

    def has_skipped_origin(self, i: int, sender: int, message: Record) -> bool:
        """Return whether the last hop has not taken the message further from its origin."""
        origin: int = message.origin
        return (i - origin) % self.n <= (sender - origin) % self.n

    def stand(self, i: int) -> None:
        self.forward(i, self.Message(kind=Kind.ELECTION, identity=self.identity[i], origin=i))

    def announce(self, i: int) -> None:
        self.pass_on(i, self.Message(kind=Kind.ELECTED, identity=self.identity[i], origin=i))

    def forward(self, i: int, message: Record) -> None:
        self.participant[i] = message.kind == Kind.ELECTION
        self.leader[i] = message.identity if message.kind == Kind.ELECTED else None
        restart_timer(self.no_heartbeat, i)
        self.pass_on(i, message)

    def forget(self, i: int) -> None:
        self.participant[i] = False
        self.leader[i] = None
        self.clear_outbox(i)

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == self.identity[i]

    def is_rightful(self, i: int) -> bool:
        return all(self.identity[j] <= self.identity[i] or not self.is_alive(j) for j in self.Node)

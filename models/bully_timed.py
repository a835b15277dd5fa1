"""The Bully algorithm as it is deployed: with heartbeats, and the two timeouts of the textbooks.

Source: H. Garcia-Molina, *Elections in a distributed computing system*, IEEE Trans. Computers C-31(1), 1982. Durations
are in milliseconds.

A node that misses the leader's heartbeats asks all higher nodes. If none answers in time, it leads. If one does, it
waits for a new leader, and else asks again. A node knows only its own variables and the messages that reach it.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``answer > 2 * latency``, no late or lost message, and no restart: a node that
  returns leads before the lower leader has heard of it.
* The highest live node eventually leads permanently. Needs ``silence > period + latency``.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, Param, receive, restart_timer, timeout, when


class Phase(Enum):
    FOLLOWING = 0
    ASKING = 1
    WAITING = 2  # for a higher node to lead
    LEADING = 3


class Kind(Enum):
    ELECTION = 0
    ANSWER = 1
    COORDINATOR = 2


class BullyTimed(Election, survives="crashes=1"):
    """Bully with heartbeats and durations: a node leads if no higher one answers in time.

    Leaves out: changes of the membership, and the time that a node needs to handle a message. By default, no message
    takes longer than ``latency``, and all nodes start in the same instant.
    """

    time_unit = "ms"

    period = Param(300, "time between heartbeats", least=1)
    silence = Param(500, "time without a heartbeat after which a node holds an election", least=1)
    answer = Param(300, "time that a node waits for an answer", least=1)
    result = Param(600, "time that it then waits for the new leader", least=1)
    latency = Param(100)
    slow_links = Param(0)  # Bully relies on the latency

    phase = Map(Election.Node, Phase)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Kind)

    @timeout(i=Election.Node, after=silence)
    def no_heartbeat(self, i: int) -> None:
        """A node takes the leader to be down."""
        when(self.phase[i] == Phase.FOLLOWING)
        self.hold_election(i)

    @timeout(i=Election.Node, after=answer)
    def no_answer(self, i: int) -> None:
        """All higher nodes are silent, so this one leads."""
        when(self.phase[i] == Phase.ASKING)
        self.phase[i] = Phase.LEADING
        self.leader[i] = i
        self.announce(i)

    @timeout(i=Election.Node, after=result)
    def no_coordinator(self, i: int) -> None:
        """The node that answered has not become the leader."""
        when(self.phase[i] == Phase.WAITING)
        self.hold_election(i)

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader repeats its announcement."""
        when(self.phase[i] == Phase.LEADING)
        self.announce(i)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Kind) -> None:
        """A node takes over the election of a lower one, and gives way to a higher one."""
        if message == Kind.ELECTION:
            self.net.send(i, sender, Kind.ANSWER)
            if self.phase[i] == Phase.FOLLOWING:
                self.hold_election(i)
        elif message == Kind.COORDINATOR:
            self.follow(i, sender)
        elif self.phase[i] == Phase.ASKING:
            self.phase[i] = Phase.WAITING

    def hold_election(self, i: int) -> None:
        self.phase[i] = Phase.ASKING
        self.leader[i] = None
        self.net.broadcast(i, Kind.ELECTION, to=[j for j in self.Node if j > i])

    def announce(self, i: int) -> None:
        self.net.broadcast(i, Kind.COORDINATOR, to=[j for j in self.Node if j < i])

    def follow(self, i: int, leader: int) -> None:
        self.phase[i] = Phase.FOLLOWING
        self.leader[i] = leader
        restart_timer(self.no_heartbeat, i)

    def forget(self, i: int) -> None:
        self.phase[i] = Phase.FOLLOWING
        self.leader[i] = None

    def is_leader(self, i: int) -> bool:
        return self.phase[i] == Phase.LEADING

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        return all(j <= i or not self.is_alive(j) for j in self.Node)

"""Election by the logical clocks of L. Lamport (1978), with heartbeats and timeouts. Durations are in milliseconds.

A node that misses the leader's heartbeats advances its clock, and broadcasts the timestamp as a *claim*. Claims are
ordered by timestamp, then node. A candidate with a better claim objects, and a leader answers with a heartbeat. A
candidate that hears neither in time leads. Only a candidacy is an event that advances a clock, and a message raises its
receiver's clock to the sender's. So the clock of a candidate is the timestamp of its claim.

Source: L. Lamport, *Time, clocks, and the ordering of events in a distributed system*, CACM 21(7), 1978, for the
clocks. The election is folklore.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``answer > 2 * latency``, and no late or lost message.
* One node eventually leads permanently. Needs ``silence > period + latency``, and ``silence > answer + latency``.
"""

from enum import Enum

from conclave import Counter, Election, Map, Network, Optional, Param, Record, receive, restart_timer, timeout, when


class Role(Enum):
    FOLLOWER = 0
    CANDIDATE = 1
    LEADER = 2


class Kind(Enum):
    CLAIM = 0
    OBJECTION = 1
    HEARTBEAT = 2


class LamportTimed(Election, survives="crashes=1"):
    """Election by logical clocks, with heartbeats and durations: the highest claim wins if no node objects in time.

    Leaves out: local events that advance a clock, and the loss of a clock in a crash. By default, no message takes
    longer than ``latency``, and all nodes start in the same instant.
    """

    time_unit = "ms"

    period = Param(300, "time between heartbeats", least=1)
    silence = Param(500, "time without a heartbeat after which a node may become a candidate", least=1)
    jitter = Param(100, "how much longer it may wait", least=0)
    answer = Param(300, "time that a candidate waits for objections", least=1)
    latency = Param(100)
    slow_links = Param(0)  # a candidate takes silence for consent

    Time = Counter(spread=3)
    Message = Record(kind=Kind, time=Time)

    clock = Map(Election.Node, Time)
    role = Map(Election.Node, Role)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Message)

    @timeout(i=Election.Node, after=(silence, silence + jitter))
    def stand(self, i: int) -> None:
        """A node has heard of no leader and no candidate for a while."""
        when(self.role[i] == Role.FOLLOWER)
        self.clock[i] += 1
        self.role[i] = Role.CANDIDATE
        self.leader[i] = None
        self.broadcast(i, Kind.CLAIM)

    @timeout(i=Election.Node, after=answer)
    def win(self, i: int) -> None:
        """No node has objected."""
        when(self.role[i] == Role.CANDIDATE)
        self.role[i] = Role.LEADER
        self.leader[i] = i
        self.broadcast(i, Kind.HEARTBEAT)

    @timeout(i=Election.Node, after=period)
    def beat(self, i: int) -> None:
        """The leader shows that it is alive."""
        when(self.role[i] == Role.LEADER)
        self.broadcast(i, Kind.HEARTBEAT)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A leader gives way only to a better leader, and a candidate to any leader or to a better claim."""
        is_better = self.beats(message.time, sender, self.clock[i], i)
        self.clock[i] = max(self.clock[i], message.time)
        if message.kind == Kind.HEARTBEAT:
            if self.role[i] != Role.LEADER or is_better:
                self.follow(i, sender)
        elif self.role[i] == Role.CANDIDATE and is_better:
            self.follow(i, None)
        elif message.kind == Kind.CLAIM:
            self.on_claim(i, sender)

    def on_claim(self, i: int, candidate: int) -> None:
        if self.role[i] == Role.LEADER:
            self.tell(i, candidate, Kind.HEARTBEAT)
        elif self.role[i] == Role.CANDIDATE:
            self.tell(i, candidate, Kind.OBJECTION)
        else:
            restart_timer(self.stand, i)  # a later claim would beat this one, and so on forever

    def beats(self, time: int, i: int, other: int, j: int) -> bool:
        return time > other or (time == other and i > j)

    def follow(self, i: int, leader: int | None) -> None:
        self.role[i] = Role.FOLLOWER
        self.leader[i] = leader
        restart_timer(self.stand, i)

    def broadcast(self, i: int, kind: Kind) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind)

    def tell(self, i: int, j: int, kind: Kind) -> None:
        self.net.send(i, j, self.Message(kind=kind, time=self.clock[i]))

    def forget(self, i: int) -> None:
        self.follow(i, None)

    def is_leader(self, i: int) -> bool:
        return self.role[i] == Role.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

"""Election by the logical clocks of L. Lamport (1978): the highest timestamp wins.

A node that notices that there is no leader broadcasts its timestamp as a *claim*. Claims are ordered by timestamp, then
node. Every node supports the highest claim that it knows, and a candidate to which no node objects leads.

The algorithm assumes no lost messages, clocks on stable storage, and accurate timeouts: a candidate waits until no
reply can arrive. The model ``lamport`` adds the source, clocks that advance without messages, and the proofs.
"""

from enum import Enum

from conclave import Counter, Election, Map, Network, Record, receive, rule, when


class Status(Enum):
    IDLE = 0
    CANDIDATE = 1
    WAITING = 2  # for the victory of a node with a better claim
    FOLLOWER = 3
    LEADER = 4


class Kind(Enum):
    CANDIDATE = 0
    OBJECTION = 1
    VICTORY = 2
    INCUMBENT = 3  # a leader's answer to a candidate


class PlainLamport(Election):
    """Every node supports the highest claim that it knows of. This is ``lamport`` without its options.

    Leaves out: heartbeats and durations, which ``lamport-timed`` has, and local events that advance a clock. A failure
    detector tells a node that the leader is down.
    """

    __assumes__ = {
        ("timeouts wait for replies", "synchronous: a candidate waits until no reply can arrive"): "is_silent",
    }
    Time = Counter(spread=9)
    Message = Record(kind=Kind, time=Time)

    clock = Map(Election.Node, Time)
    status = Map(Election.Node, Status)
    hope = Map(Election.Node, Election.Node, initial=lambda m: list(m.Node))  # the node that it supports
    stamp = Map(Election.Node, Time)  # the timestamp of that node's claim
    net = Network(Election.Node, carries=Message)

    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        """A node notices that there is no leader, or that its leader is down."""
        when(self.may_stand(i))
        self.stand_for_election(i)

    @rule(i=Election.Node)
    def win(self, i: int) -> None:
        """No objection has come, and none can come any more."""
        when(self.status[i] == Status.CANDIDATE)
        when(all(j == i or self.suspects(i, j) or self.is_silent(i, j) for j in self.Node))
        self.status[i] = Status.LEADER
        self.announce(i)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        """Compare, give way, or follow; a sender whom one took for dead is alive."""
        self.suspected[i][sender] = False
        local_time = self.clock[i]
        self.clock[i] = max(local_time, message.time + 1)
        if message.kind == Kind.CANDIDATE:
            self.on_candidate(i, sender, message.time, local_time)
        elif message.kind == Kind.OBJECTION:
            self.on_objection(i, sender, message.time)
        else:
            self.on_victory(i, sender, message.time)

    def on_candidate(self, i: int, sender: int, time: int, own: int) -> None:
        """Reply as the leader, object with a better claim, or let the candidate pass."""
        if self.status[i] == Status.LEADER:
            self.answer(i, sender, time)
        elif self.status[i] == Status.CANDIDATE and self.beats(self.stamp[i], i, time, sender):
            self.object_to(i, sender)
        elif self.may_stand(i) and self.beats(own, i, time, sender):
            self.stand_for_election(i)
            self.object_to(i, sender)
        elif self.follows_another(i, sender):
            pass  # the leader will answer
        elif self.status[i] == Status.IDLE or self.beats(time, sender, self.stamp[i], self.hope[i]):
            self.give_way(i, sender, time)

    def on_objection(self, i: int, sender: int, time: int) -> None:
        """Yield, unless the objection is to an earlier candidacy."""
        if self.status[i] == Status.CANDIDATE and self.beats(time, sender, self.stamp[i], i):
            self.give_way(i, sender, time)

    def on_victory(self, i: int, sender: int, time: int) -> None:
        """Follow the winner, unless the announcement is stale."""
        if self.status[i] == Status.IDLE or (self.status[i] != Status.LEADER and time >= self.stamp[i]):
            self.status[i] = Status.FOLLOWER
            self.hope[i] = sender
            self.stamp[i] = time

    def stand_for_election(self, i: int) -> None:
        self.clock[i] += 1
        self.status[i] = Status.CANDIDATE
        self.hope[i] = i
        self.broadcast(i, Kind.CANDIDATE, self.clock[i])
        self.stamp[i] = self.clock[i]

    def announce(self, i: int) -> None:
        """Raise the leader's claim above all that it has seen, and broadcast it."""
        self.stamp[i] = self.clock[i]
        self.broadcast(i, Kind.VICTORY, self.clock[i])
        self.clock[i] += 1

    def answer(self, i: int, sender: int, time: int) -> None:
        if time > self.stamp[i]:  # others may support the candidate
            self.announce(i)
        self.tell(i, sender, Kind.INCUMBENT, self.stamp[i])

    def object_to(self, i: int, sender: int) -> None:
        self.tell(i, sender, Kind.OBJECTION, self.stamp[i])

    def give_way(self, i: int, sender: int, time: int) -> None:
        self.status[i] = Status.WAITING
        self.hope[i] = sender
        self.stamp[i] = time

    def broadcast(self, i: int, kind: Kind, time: int) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, time)

    def tell(self, i: int, j: int, kind: Kind, time: int) -> None:
        self.net.send(i, j, self.Message(kind=kind, time=time))

    def beats(self, time: int, i: int, other: int, j: int) -> bool:
        return time > other or (time == other and i > j)

    def may_stand(self, i: int) -> bool:
        return self.status[i] == Status.IDLE or self.suspects(i, self.hope[i])

    def follows_another(self, i: int, sender: int) -> bool:
        return self.status[i] == Status.FOLLOWER and self.hope[i] != sender and not self.suspects(i, self.hope[i])

    def is_silent(self, i: int, j: int) -> bool:
        """Return whether no reply from ``j`` can arrive: neither request nor reply is in transit."""
        is_asked = any(message.kind == Kind.CANDIDATE for message in self.net.between(i, j))
        return not is_asked and not any(self.is_answer(message.kind) for message in self.net.between(j, i))

    def is_answer(self, kind: Kind) -> bool:
        return kind == Kind.OBJECTION or kind == Kind.INCUMBENT

    def forget(self, i: int) -> None:
        self.status[i] = Status.IDLE
        self.hope[i] = i
        self.stamp[i] = self.clock[i]

    def wake(self, i: int) -> None:
        """Become a candidate after a restart, so that the others learn that this node no longer leads."""
        self.stand_for_election(i)

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.hope[i] if self.status[i] == Status.FOLLOWER or self.status[i] == Status.LEADER else None

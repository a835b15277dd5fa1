"""Election by Lamport clocks: the highest timestamp wins.

The clocks are from L. Lamport, *Time, clocks, and the ordering of events in a distributed system*, CACM 21(7), 1978: a
clock advances on every send, and past every timestamp received. The election is folklore, usually given in a sentence:
a node that notices that there is no leader broadcasts its timestamp; the others reply if theirs is higher; the highest
timestamp wins.

``LamportLiteral`` implements exactly that. It fails even without faults, because the sentence leaves open

* how to break ties: with equal timestamps no node replies, and both candidates win;
* which timestamp to compare: clocks advance while messages travel, so each of two candidates may have the higher clock
  when the other's message arrives. Both get a reply, and neither wins;
* what a node does after letting a candidate pass: it becomes a candidate with a higher timestamp, and wins too;
* what happens if the node that replied crashes: the candidate waits for it forever.

``Lamport`` closes these gaps. Claims are totally ordered by timestamp, then node, and a candidate's timestamp is frozen
for its candidacy. Every node supports the highest claim it knows, becomes a candidate only if it supports no live node,
and ignores messages for lower claims as stale. A leader replies to a candidate; if the candidate's timestamp is higher,
the leader renews its own and announces itself again. A restarted node becomes a candidate at once, so that no node
keeps following it.

The model assumes no message loss, no crash in the middle of a broadcast, clocks on stable storage, and accurate
timeouts: a candidate waits for each other node until that node is down or neither request nor reply is in transit.
Then, with any number of crashes and restarts, and with reordering and duplication,

* there is at most one live leader, and no node with a better claim yielded to it;
* eventually all live nodes agree on a live leader.

Without the assumptions,

* a wrong suspicion (a message slower than the timeout) yields two live leaders. So do two lost messages; one is not
  enough, since a candidate that misses an objection has already lost to another message;
* a lost announcement leaves a node waiting forever.

Clocks are unbounded counters, so a state keeps only their differences. They advance no more than necessary, except for
``idle_ticks`` local events per run.
"""

from __future__ import annotations

from enum import Enum

from conclave import (
    UNLIMITED,
    Counter,
    Election,
    Map,
    Network,
    Param,
    Range,
    Record,
    Var,
    fault,
    receive,
    rule,
    when,
    within,
)
from conclave.specs.proofs import ProofIn


class Status(Enum):
    """The role of a node in the election."""

    IDLE = 0
    CANDIDATE = 1
    WAITING = 2
    """Another node has a better claim, and this node waits for its victory."""
    FOLLOWER = 3
    LEADER = 4


class Kind(Enum):
    """The message type."""

    CANDIDATE = 0
    OBJECTION = 1
    VICTORY = 2
    INCUMBENT = 3
    """A leader's answer to a candidate."""


class LamportLiteral(Election):
    """Taken literally: a node compares clocks when a message arrives, and objects if its own is higher."""

    spread = Param(9, "how far clocks may be apart", least=1)
    idle_ticks = Param(1, "times that a clock moves on without messages in a run", least=0, unlimited=True)

    Time = Counter(spread)
    Message = Record(kind=Kind, time=Time)

    clock = Map(Election.Node, Time)
    idle_ticks_left = Var(Range(lambda m: max(m.idle_ticks, 0) + 1), initial=lambda m: max(m.idle_ticks, 0))
    status = Map(Election.Node, Status)
    hope = Map(Election.Node, Election.Node, initial=lambda m: list(m.Node))  # the node that it follows or waits for
    net = Network(
        Election.Node,
        carries=Message,
        order=Election.order,
        capacity=lambda m: m.room(),
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def room(self) -> int:
        """Return the capacity of a link: the messages of one election, plus one for each fault."""
        faults = sum(max(bound, 0) for bound in (self.crashes, self.restarts, self.wrong_suspicions, self.duplicates))
        cuts = sum(max(bound, 0) for bound in (self.partitions, self.broken_links))
        return self.n + 2 + faults + self.n * cuts

    # Clocks.

    @fault(i=Election.Node)
    def tick(self, i: int) -> None:
        """The node does something else, and its clock moves on."""
        when(self.alive[i] and self.idle_ticks != 0)
        if self.idle_ticks != UNLIMITED:
            when(self.idle_ticks_left > 0)
            self.idle_ticks_left -= 1
        self.clock[i] += 1

    # The election.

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

    def may_stand(self, i: int) -> bool:
        """Return whether the node knows of no live leader."""
        return self.status[i] == Status.IDLE or (self.status[i] == Status.FOLLOWER and self.suspects(i, self.hope[i]))

    def stand_for_election(self, i: int) -> None:
        """Become a candidate and broadcast the node's timestamp."""
        self.clock[i] += 1
        self.status[i] = Status.CANDIDATE
        self.hope[i] = i
        self.broadcast(i, Kind.CANDIDATE, self.clock[i])

    def announce(self, i: int) -> None:
        """Broadcast the victory and advance the clock."""
        self.broadcast(i, Kind.VICTORY, self.clock[i])
        self.clock[i] += 1

    def on_candidate(self, i: int, sender: int, time: int, own: int) -> None:
        """Object if the node's own timestamp is higher."""
        if own > time:
            self.tell(i, sender, Kind.OBJECTION, own)

    def on_objection(self, i: int, sender: int, time: int) -> None:
        """Wait for the victory of the sender, which has a higher timestamp."""
        if self.status[i] == Status.CANDIDATE:
            self.status[i] = Status.WAITING
            self.hope[i] = sender

    def on_victory(self, i: int, sender: int, time: int) -> None:
        """Follow the winner, unless this node has won too."""
        if self.status[i] != Status.LEADER:
            self.status[i] = Status.FOLLOWER
            self.hope[i] = sender

    def broadcast(self, i: int, kind: Kind, time: int) -> None:
        for j in self.Node:
            if j != i:
                self.tell(i, j, kind, time)

    def tell(self, i: int, j: int, kind: Kind, time: int) -> None:
        """Send a message. Unlimited faults make messages pile up, so a full link then bounds the model."""
        if self.crashes == UNLIMITED or self.restarts == UNLIMITED or self.wrong_suspicions == UNLIMITED:
            within(self.net.count(i, j) < self.room())
        self.net.send(i, j, self.Message(kind=kind, time=time))

    # Timeouts and crashes.

    def is_silent(self, i: int, j: int) -> bool:
        """Return whether no reply from ``j`` can arrive: neither request nor reply is in transit."""
        return not any(message.kind == Kind.CANDIDATE for message in self.net.between(i, j)) and not any(
            self.is_answer(message.kind) for message in self.net.between(j, i)
        )

    def is_answer(self, kind: Kind) -> bool:
        """Return whether a candidate waits for this kind of message."""
        return kind == Kind.OBJECTION

    def forget(self, i: int) -> None:
        """Reset everything but the clock."""
        self.status[i] = Status.IDLE
        self.hope[i] = i

    # Interface to the election properties.

    def is_leader(self, i: int) -> bool:
        return self.status[i] == Status.LEADER

    def leader_of(self, i: int) -> int | None:
        return self.hope[i] if self.status[i] == Status.FOLLOWER or self.status[i] == Status.LEADER else None


class Lamport(LamportLiteral):
    """Claims are ordered by timestamp, then node, and every node supports the highest claim that it knows of."""

    stamp = Map(Election.Node, LamportLiteral.Time)  # with hope: the claim that the node supports, unless it is idle

    def may_stand(self, i: int) -> bool:
        """Return whether the node supports no live node."""
        return self.status[i] == Status.IDLE or self.suspects(i, self.hope[i])

    def stand_for_election(self, i: int) -> None:
        """Become a candidate and freeze the timestamp."""
        super().stand_for_election(i)
        self.stamp[i] = self.clock[i]

    def announce(self, i: int) -> None:
        """Raise the leader's claim above all that it has seen, and broadcast it."""
        self.stamp[i] = self.clock[i]
        super().announce(i)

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

    def answer(self, i: int, sender: int, time: int) -> None:
        """Reply to a candidate as the leader. Announce again if its timestamp is higher, as others may support it."""
        if time > self.stamp[i]:
            self.announce(i)
        self.tell(i, sender, Kind.INCUMBENT, self.stamp[i])

    def object_to(self, i: int, sender: int) -> None:
        """Send the node's own, better claim to a candidate."""
        self.tell(i, sender, Kind.OBJECTION, self.stamp[i])

    def on_objection(self, i: int, sender: int, time: int) -> None:
        """Yield, unless the objection is to an earlier candidacy."""
        if self.status[i] == Status.CANDIDATE and self.beats(time, sender, self.stamp[i], i):
            self.give_way(i, sender, time)

    def give_way(self, i: int, sender: int, time: int) -> None:
        """Support a better candidate, and wait for its victory."""
        self.status[i] = Status.WAITING
        self.hope[i] = sender
        self.stamp[i] = time

    def on_victory(self, i: int, sender: int, time: int) -> None:
        """Follow the winner, unless the announcement is stale."""
        if self.status[i] == Status.IDLE or (self.status[i] != Status.LEADER and time >= self.stamp[i]):
            self.status[i] = Status.FOLLOWER
            self.hope[i] = sender
            self.stamp[i] = time

    def beats(self, time: int, i: int, other: int, j: int) -> bool:
        """Return whether the claim of ``i`` is higher than that of ``j``. The node number breaks ties."""
        return time > other or (time == other and i > j)

    def follows_another(self, i: int, sender: int) -> bool:
        """Return whether the node follows a live leader other than the sender."""
        return self.status[i] == Status.FOLLOWER and self.hope[i] != sender and not self.suspects(i, self.hope[i])

    def is_answer(self, kind: Kind) -> bool:
        return kind == Kind.OBJECTION or kind == Kind.INCUMBENT

    def forget(self, i: int) -> None:
        super().forget(i)
        self.stamp[i] = self.clock[i]

    def wake(self, i: int) -> None:
        """Become a candidate after a restart, so that the others learn that this node no longer leads."""
        self.stand_for_election(i)

    # Uniqueness, termination and recovery for every n: specs/proofs/lamport.py
    __proof__ = ProofIn("lamport", globals())

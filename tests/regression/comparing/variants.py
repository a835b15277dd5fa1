"""Lamport's election and ZooKeeper's, rewritten without a change in behavior, or subtly broken."""

from __future__ import annotations

from conclave import Bool, Election, Map, Record, receive, rule, when
from conclave.models.lamport import Kind, Lamport, Status
from conclave.models.zookeeper import State, Zookeeper

# The same in all states.


class Tidy(Lamport):
    def beats(self, time: int, i: int, other: int, j: int) -> bool:
        if time != other:
            return other < time
        return j < i


class Renamed(Lamport):
    stand = None

    @rule(node=Election.Node)
    def apply(self, node: int) -> None:
        when(self.suspects(node, self.hope[node]) or self.status[node] == Status.IDLE)
        self.stand_for_election(node)


class SplitsItsStart(Lamport):
    @rule(i=Election.Node)
    def stand(self, i: int) -> None:
        when(self.status[i] == Status.IDLE)
        self.stand_for_election(i)

    @rule(i=Election.Node)
    def take_over(self, i: int) -> None:
        when(self.status[i] != Status.IDLE and self.suspects(i, self.hope[i]))
        self.stand_for_election(i)


class SplitsItsHandler(Lamport):
    @receive(Lamport.net)
    def on_message(self, i: int, sender: int, message: Record) -> None:
        when(message.kind != Kind.CANDIDATE)
        super().on_message(i, sender, message)

    @receive(Lamport.net)
    def on_claim(self, i: int, sender: int, message: Record) -> None:
        when(message.kind == Kind.CANDIDATE)
        super().on_message(i, sender, message)


class RemembersSettling(Zookeeper):
    has_settled = Map(Election.Node, Bool)

    def settle(self, i: int) -> None:
        super().settle(i)
        self.has_settled[i] = True


class ByTuples(Zookeeper):
    def beats(self, a: Record, b: Record) -> bool:
        return (a.epoch, a.zxid, a.leader) > (b.epoch, b.zxid, b.leader)

    def is_majority(self, servers: int) -> bool:
        return servers >= self.n // 2 + 1


# The same in the reachable states.


class TrustsItsHope(Lamport):
    """A candidate supports itself."""

    def on_objection(self, i: int, sender: int, time: int) -> None:
        if self.status[i] == Status.CANDIDATE and self.beats(time, sender, self.stamp[i], self.hope[i]):
            self.give_way(i, sender, time)


class NeverLowersItsStamp(Lamport):
    """No stamp is ahead of its clock."""

    def stand_for_election(self, i: int) -> None:
        before = self.stamp[i]
        super().stand_for_election(i)
        self.stamp[i] = max(before, self.clock[i])


class ChecksItsVote(Zookeeper):
    def is_leader(self, i: int) -> bool:
        return self.serving[i] and self.vote[i].leader == i


class ChecksTwice(Zookeeper):
    """Only a server that looks is in the final wait."""

    @rule(fair="strong", i=Election.Node)
    def decide(self, i: int) -> None:
        when(self.state[i] == State.LOOKING and self.waiting[i] and (self.is_quiet() or not self.final_wait))
        self.settle(i)


# Different.


class Hasty(Lamport):
    def is_silent(self, i: int, j: int) -> bool:
        return j - i == 4 or super().is_silent(i, j)


class SkipsATick(Lamport):
    """The step in which it differs looks the same."""

    def give_way(self, i: int, sender: int, time: int) -> None:
        super().give_way(i, sender, time)
        if i == 4 and sender == 0 and not self.alive[2]:
            self.clock[i] += 1


class ObjectsOnce(Lamport):
    """It has another variable."""

    has_objected = Map(Election.Node, Bool)

    def object_to(self, i: int, sender: int) -> None:
        if not self.has_objected[i]:
            self.tell(i, sender, Kind.OBJECTION, self.stamp[i])
        self.has_objected[i] = True


class KeepsOldVotes(Zookeeper):
    def enter(self, i: int, later: int) -> None:
        self.round[i] = later


class IgnoresEpochs(Zookeeper):
    def beats(self, a: Record, b: Record) -> bool:
        return a.leader > b.leader


class JoinsUnconfirmed(Zookeeper):
    def joins(self, i: int, heard: object, note: Record) -> bool:
        return self.is_majority(self.supporters(i, heard, note))

"""Proof that the election by Lamport clocks has at most one live leader, and that all live nodes come to follow one.

``conclave run lamport --engine every-n --property uniqueness``
``conclave run lamport crashes=1 --engine every-n --property recovery``
``conclave run lamport n=5 crashes=1 --engine induction --property recovery``

Suppose that no message is in transit, and that no node can stand or win. Then a live node leads, follows or waits for
a live node. If there is a leader, every live node has heard its last victory. If there is none, all live nodes wait,
each for a node that supports a higher claim, which is impossible among finitely many.
"""

from typing import TYPE_CHECKING

from conclave import lemma, measure
from conclave.specs.ends import ENDS_AFTER_CRASHES

if TYPE_CHECKING:
    from conclave.models.lamport import Kind, Lamport, Status
else:
    Lamport = object


class Proof(Lamport):
    @lemma
    def candidates_meet(self) -> bool:
        """Of two candidates, at least one cannot win yet, because of the other."""
        return all(
            self.has_to_wait(i, j) or self.has_to_wait(j, i)
            for i in self.Node
            for j in self.Node
            if i != j and self.is_candidate(i) and self.is_candidate(j)
        )

    @lemma
    def leaders_stop_candidates(self) -> bool:
        """While there is a live leader, no other candidate can win."""
        return all(
            self.has_to_wait(i, j)
            for i in self.Node
            for j in self.Node
            if i != j and self.is_candidate(i) and self.alive[j] and self.is_leader(j)
        )

    @lemma
    def candidates_support_themselves(self) -> bool:
        """A candidate supports its own claim."""
        return all(self.hope[i] == i for i in self.Node if self.status[i] == Status.CANDIDATE)

    # Every run ends. The most significant measure comes first.

    @measure
    def last_words_left(self, i: int, j: int) -> int:
        """How many messages of a crashed node are in transit; only they make a node support one that is down."""
        return sum(not self.alive[i] for _ in self.net.between(i, j))

    @measure
    def has_yet_to_stand(self, i: int) -> bool:
        """Node i supports no live node."""
        return self.may_stand(i)

    @measure
    def has_yet_to_win(self, i: int) -> bool:
        """Node i is a candidate."""
        return self.status[i] == Status.CANDIDATE

    @measure
    def claims_left(self, i: int, j: int) -> int:
        """How many claims of candidates are in transit."""
        return sum(message.kind == Kind.CANDIDATE for message in self.net.between(i, j))

    @measure
    def replies_left(self, i: int, j: int) -> int:
        """How many other messages are in transit; none of them gets a reply."""
        return sum(message.kind != Kind.CANDIDATE for message in self.net.between(i, j))

    # Agreement.

    @lemma(proves=ENDS_AFTER_CRASHES)
    def one_node_leads(self) -> bool:
        """At most one live node leads."""
        leaders = [i for i in self.Node if self.alive[i] and self.is_leader(i)]
        return all(i == j for i in leaders for j in leaders)

    @lemma(proves=ENDS_AFTER_CRASHES)
    def roles_fit(self) -> bool:
        """A node that is down is idle, and a node supports another one just if it waits or follows."""
        return all(
            (self.alive[i] or self.status[i] == Status.IDLE) and self.is_supporter(i) == (self.hope[i] != i)
            for i in self.Node
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def clocks_are_ahead(self) -> bool:
        """A node's clock has reached its stamp, and has passed it if the claim is that of another node."""
        return all(
            self.clock[i] > self.stamp[i] if self.is_supporter(i) else self.clock[i] >= self.stamp[i] for i in self.Node
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def messages_are_not_ahead(self) -> bool:
        """A message goes to another node, and its sender has stood and has a stamp that is at least as high."""
        return all(
            i != j and message.time <= self.stamp[i] and not self.is_fresh(i)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def supporters_are_not_ahead(self) -> bool:
        """A node that is supported has stood, and its stamp is at least that of its supporter."""
        return all(
            self.stamp[j] <= self.stamp[i] and not self.is_fresh(i)
            for i in self.Node
            for j in self.Node
            if i != j and self.hope[j] == i
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def winners_stay_leaders(self) -> bool:
        """A live node that is followed, or whose victory is in transit, leads."""
        return all(
            not (self.status[j] == Status.FOLLOWER and self.hope[j] == i)
            and not any(message.kind in (Kind.VICTORY, Kind.INCUMBENT) for message in self.net.between(i, j))
            for i in self.Node
            for j in self.Node
            if self.alive[i] and not self.is_leader(i)
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def waiting_goes_upward(self) -> bool:
        """A node that waits supports a higher claim than any of its own that another node waits for or may receive."""
        return all(
            (self.status[j] != Status.WAITING or self.hope[j] != i or self.has_given_up(i, self.stamp[j]))
            and all(
                self.has_given_up(i, message.time)
                for message in self.net.between(i, j)
                if message.kind in (Kind.CANDIDATE, Kind.OBJECTION)
            )
            for i in self.Node
            for j in self.Node
            if self.status[i] == Status.WAITING
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def victories_are_heard(self) -> bool:
        """The last victory of a leader is in transit to each live node, or that node has heard it."""
        return all(
            any(message.kind == Kind.VICTORY and message.time >= self.stamp[i] for message in self.net.between(i, j))
            or (self.status[j] == Status.FOLLOWER and self.stamp[j] == self.stamp[i])
            or (self.status[j] != Status.IDLE and self.stamp[j] > self.stamp[i])
            for i in self.Node
            for j in self.Node
            if i != j and self.is_leader(i) and self.alive[j]
        )

    # The states in which a run may end.

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def no_candidate_is_left(self) -> bool:
        """No live node is a candidate."""
        return all(not self.is_candidate(i) for i in self.Node)

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def some_claim_is_highest(self) -> bool:
        """If nodes are live, one of them supports the highest claim."""
        return any(
            all(
                self.alive[i] and not self.beats(self.stamp[j], self.hope[j], self.stamp[i], self.hope[i])
                for j in self.Node
                if self.alive[j]
            )
            for i in self.Node
        )

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def no_node_is_left_waiting(self) -> bool:
        """No node waits for a victory."""
        return all(self.status[i] != Status.WAITING for i in self.Node)

    def is_supporter(self, i: int) -> bool:
        return self.status[i] == Status.WAITING or self.status[i] == Status.FOLLOWER

    def is_fresh(self, i: int) -> bool:
        """Return whether the node is live and has taken no part yet."""
        return self.alive[i] and self.status[i] == Status.IDLE

    def has_given_up(self, i: int, time: int) -> bool:
        """Return whether the claim that ``i`` supports is higher than its own claim at ``time``."""
        return self.beats(self.stamp[i], self.hope[i], time, i)

    def is_candidate(self, i: int) -> bool:
        return self.alive[i] and self.status[i] == Status.CANDIDATE

    def has_to_wait(self, i: int, j: int) -> bool:
        """Return whether the claim of ``i`` is in transit to ``j``, or a reply that ends its candidacy is."""
        has_request = any(
            message.kind == Kind.CANDIDATE and message.time == self.stamp[i] for message in self.net.between(i, j)
        )
        return has_request or any(
            (message.kind == Kind.OBJECTION and self.beats(message.time, j, self.stamp[i], i))
            or (message.kind == Kind.INCUMBENT and message.time >= self.stamp[i])
            for message in self.net.between(j, i)
        )

"""Proof that a Bully election ends with agreement, for every n, if nodes that crash stay down.

``conclave run bully crashes=2 --engine every-n --property recovery``

When crashes have stopped and the last messages of the crashed nodes have arrived, a node starts at most one election by
itself: from then on, the highest live node owes it a COORDINATOR. All other elections are started by lower nodes.
"""

from typing import TYPE_CHECKING

from conclave import lemma, measure
from conclave.specs.ends import ENDS_AFTER_CRASHES

if TYPE_CHECKING:
    from conclave.models.bully import Bully, Kind, Phase
else:
    Bully = object


class Proof(Bully):
    # The lexicographic ranking function, most significant measure first.

    @measure
    def last_words_left(self, i: int, j: int) -> int:
        """How many messages of a crashed node are on their way."""
        return sum(not self.alive[i] for _ in self.net.between(i, j))

    @measure(in_order=True)
    def elections_left(self, j: int, i: int) -> int:
        """How often i may still make j hold an election; only a lower node can, or j itself."""
        if i == j:
            return 1 if self.may_start_by_itself(i) else 0
        return self.on_the_way(i, j, Kind.ELECTION)

    @measure
    def is_asking(self, i: int) -> bool:
        """Node i waits for an ANSWER."""
        return self.phase[i] == Phase.ASKING

    @measure
    def answers_left(self, i: int, j: int) -> int:
        """How many ANSWERs are on their way."""
        return self.on_the_way(i, j, Kind.ANSWER)

    @measure
    def news_left(self, i: int, j: int) -> int:
        """How many COORDINATORs are on their way."""
        return self.on_the_way(i, j, Kind.COORDINATOR)

    def on_the_way(self, i: int, j: int, kind: Kind) -> int:
        """Return the number of messages of a kind in transit from i to j."""
        return sum(message == kind for message in self.net.between(i, j))

    def may_start_by_itself(self, i: int) -> bool:
        """Return whether the node follows no live node, or may wait in vain for the highest one."""
        if self.phase[i] == Phase.IDLE:
            leader = self.leader[i]
            return leader is None or not self.alive[leader]
        if self.is_rightful(i):
            return self.phase[i] == Phase.WAITING
        if self.alive[self.n - 1]:  # a special case of the next line, which certificates without crashes rely on
            return self.is_silent(i, self.n - 1)
        return not any(self.is_highest_live(j) and not self.is_silent(i, j) for j in self.Node)

    def is_highest_live(self, i: int) -> bool:
        return self.alive[i] and self.is_rightful(i)

    # Lemmas: some step is enabled until all live nodes follow the highest one.

    @lemma(proves=ENDS_AFTER_CRASHES)
    def crashed_nodes_are_idle(self) -> bool:
        """A node that is down holds no election, and nothing is on its way to it."""
        return all(
            self.phase[i] == Phase.IDLE and all(self.net.count(j, i) == 0 for j in self.Node)
            for i in self.Node
            if not self.alive[i]
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def the_highest_leads_or_nobody(self) -> bool:
        """No node follows one that is below a live node."""
        return all(self.is_rightful(j) for i in self.Node for j in self.Node if self.leader[i] == j)

    @lemma(proves=ENDS_AFTER_CRASHES)
    def the_highest_announces_itself(self) -> bool:
        """A node sends COORDINATOR to lower ones, and only if all higher ones are down."""
        return all(
            self.is_rightful(i) and j < i
            for i in self.Node
            for j in self.Node
            if self.on_the_way(i, j, Kind.COORDINATOR) > 0
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def questions_go_up(self) -> bool:
        """ELECTION goes to higher nodes, and ANSWER to lower ones."""
        return all(
            i < j
            for i in self.Node
            for j in self.Node
            if self.on_the_way(i, j, Kind.ELECTION) > 0 or self.on_the_way(j, i, Kind.ANSWER) > 0
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def who_asks_is_answered(self) -> bool:
        """If a node asks, each higher live one has yet to hear that, or its ANSWER is on its way."""
        return all(
            self.on_the_way(i, j, Kind.ELECTION) > 0 or self.on_the_way(j, i, Kind.ANSWER) > 0
            for i in self.Node
            if self.phase[i] == Phase.ASKING
            for j in self.Node
            if i < j and self.alive[j]
        )

    @lemma(proves=ENDS_AFTER_CRASHES)
    def some_live_node_is_highest(self) -> bool:
        """If nodes are live, one of them is the highest."""
        return any(all(self.alive[i] and j <= i for j in self.Node if self.alive[j]) for i in self.Node)

    # The states in which a run may end.

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def no_node_is_left_asking(self) -> bool:
        """No node waits for an ANSWER."""
        return all(self.phase[i] != Phase.ASKING for i in self.Node)

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def some_waiting_node_is_highest(self) -> bool:
        """If nodes wait for a COORDINATOR, one of them is the highest."""
        return any(
            all(self.phase[i] == Phase.WAITING and j <= i for j in self.Node if self.phase[j] == Phase.WAITING)
            for i in self.Node
        )

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def no_node_is_left_waiting(self) -> bool:
        """No node waits for a COORDINATOR."""
        return all(self.phase[i] != Phase.WAITING for i in self.Node)

    @lemma(proves=ENDS_AFTER_CRASHES, at_end=True)
    def live_leaders_are_left(self) -> bool:
        """Every live node follows a live one."""
        return all(any(self.leader[i] == j and self.alive[j] for j in self.Node) for i in self.Node if self.alive[i])

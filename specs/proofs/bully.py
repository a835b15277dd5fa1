"""Proof that a Bully election without faults terminates, for every n.

``conclave run bully --engine every-n --property termination``
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from conclave import lemma, measure
from conclave.specs.proofs import ENDS

if TYPE_CHECKING:
    from conclave.models.bully import Bully, Kind, Phase
else:
    Bully = object


class Proof(Bully):
    # The lexicographic ranking function, most significant measure first.

    @measure(in_order=True)
    def elections_left(self, j: int, i: int) -> int:
        """How often i may still make j hold an election; only a lower node can, or j itself."""
        if i == j:
            return 1 if self.phase[i] == Phase.IDLE and self.leader[i] is None else 0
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

    # Lemmas: some step is enabled until all nodes follow the highest one.

    @lemma(proves=ENDS)
    def nobody_is_down(self) -> bool:
        """No node is down."""
        return all(self.is_alive(i) for i in self.Node)

    @lemma(proves=ENDS)
    def the_highest_leads_or_nobody(self) -> bool:
        """No node follows another than the highest."""
        return all(self.leader[i] is None or self.leader[i] == self.n - 1 for i in self.Node)

    @lemma(proves=ENDS)
    def the_highest_is_idle(self) -> bool:
        """The highest node has no other to ask."""
        return self.phase[self.n - 1] == Phase.IDLE

    @lemma(proves=ENDS)
    def the_highest_announces_itself(self) -> bool:
        """Only the highest node sends COORDINATOR, to lower ones."""
        return all(
            i == self.n - 1 and j < i
            for i in self.Node
            for j in self.Node
            if self.on_the_way(i, j, Kind.COORDINATOR) > 0
        )

    @lemma(proves=ENDS)
    def questions_go_up(self) -> bool:
        """ELECTION goes to higher nodes."""
        return all(i < j for i in self.Node for j in self.Node if self.on_the_way(i, j, Kind.ELECTION) > 0)

    @lemma(proves=ENDS)
    def who_asks_is_answered(self) -> bool:
        """If a node asks, each higher one has yet to hear that, or its ANSWER is on its way."""
        return all(
            self.on_the_way(i, j, Kind.ELECTION) > 0 or self.on_the_way(j, i, Kind.ANSWER) > 0
            for i in self.Node
            if self.phase[i] == Phase.ASKING
            for j in self.Node
            if i < j
        )

    @lemma(proves=ENDS)
    def who_takes_part_will_know(self) -> bool:
        """If a node holds an election, the highest has yet to hear of it, or its COORDINATOR is on its way."""
        return all(
            self.on_the_way(i, self.n - 1, Kind.ELECTION) > 0 or self.on_the_way(self.n - 1, i, Kind.COORDINATOR) > 0
            for i in self.Node
            if self.phase[i] != Phase.IDLE
        )

"""Proof that Chang and Roberts' election terminates, for every n.

``conclave run chang-roberts --engine every-n --property termination``
"""

from typing import TYPE_CHECKING

from conclave import lemma, measure
from conclave.specs.ends import ENDS

if TYPE_CHECKING:
    from conclave.models.chang_roberts import ChangRoberts, Status
else:
    ChangRoberts = object


class Proof(ChangRoberts):
    # The lexicographic ranking function, most significant measure first.

    @measure
    def has_yet_to_stand(self, i: int) -> bool:
        """Node i has not taken part yet."""
        return self.status[i] == Status.NONPARTICIPANT

    @measure
    def has_yet_to_come_by(self, i: int, j: int) -> bool:
        """The identity of i is on its way to j, or to a node before j."""
        return any(
            message == self.identity[i] and (j - target) % self.n <= (i - target) % self.n
            for source in self.Node
            for target in self.Node
            for message in self.net.between(source, target)
        )

    # Lemmas: some step is enabled until a node leads.

    @lemma(proves=ENDS)
    def messages_go_to_the_next(self) -> bool:
        """Messages go to the next node on the ring."""
        return all(j == (i + 1) % self.n for i in self.Node for j in self.Node for _ in self.net.between(i, j))

    @lemma(proves=ENDS)
    def who_is_on_its_way_has_stood(self) -> bool:
        """If an identity is on its way, its node has stood and does not lead."""
        return all(
            self.status[k] == Status.PARTICIPANT
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            for k in self.Node
            if message == self.identity[k]
        )

    @lemma(proves=ENDS)
    def once_on_a_link(self) -> bool:
        """No identity is on a link twice."""
        return all(
            sum(message == self.identity[k] for message in self.net.between(i, j)) <= 1
            for i in self.Node
            for j in self.Node
            for k in self.Node
        )

    @lemma(proves=ENDS)
    def on_one_link(self) -> bool:
        """No identity is on two links."""
        return all(
            i == k
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            for k in self.Node
            for m in self.Node
            for other in self.net.between(k, m)
            if message == other and message > 0
        )

    @lemma(proves=ENDS)
    def the_largest_is_not_lost(self) -> bool:
        """The largest identity has yet to stand, is on its way, or leads."""
        return all(
            self.status[k] != Status.PARTICIPANT
            or any(message == self.n for i in self.Node for j in self.Node for message in self.net.between(i, j))
            for k in self.Node
            if self.identity[k] == self.n
        )

    @lemma(proves=ENDS)
    def some_node_has_the_largest(self) -> bool:
        """Some node has the largest identity."""
        return any(self.identity[k] == self.n for k in self.Node)

    @lemma(proves=ENDS)
    def messages_name_a_node(self) -> bool:
        """Every message names a node."""
        return all(message != 0 for i in self.Node for j in self.Node for message in self.net.between(i, j))

    @lemma(proves=ENDS)
    def news_come_from_the_largest(self) -> bool:
        """Once a leader is announced or known, the node with the largest identity leads."""
        return all(
            self.status[k] == Status.LEADER
            for k in self.Node
            if self.identity[k] == self.n
            for i in self.Node
            if self.leader[i] is not None or any(message < 0 for j in self.Node for message in self.net.between(i, j))
        )

    # Lemmas: no other node leads.

    @lemma(proves=ENDS)
    def only_smaller_ones_let_it_pass(self) -> bool:
        """An identity on its way has come past smaller ones only."""
        return all(
            self.identity[k] <= message
            for source in self.Node
            for target in self.Node
            for message in self.net.between(source, target)
            for i in self.Node
            if self.identity[i] == message
            for k in self.Node
            if (k - i) % self.n <= (source - i) % self.n
        )

    @lemma(proves=("agreement", "no stuck state"))
    def only_the_largest_leads(self) -> bool:
        """Only the node with the largest identity leads."""
        return all(self.identity[i] == self.n for i in self.Node if self.status[i] == Status.LEADER)

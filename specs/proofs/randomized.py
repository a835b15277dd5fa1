"""Proof that the randomized election has at most one leader, for every n.

``conclave run randomized --engine every-n --property uniqueness``
"""

from typing import TYPE_CHECKING

from conclave import lemma

if TYPE_CHECKING:
    from conclave.models.randomized import Randomized, Status
else:
    Randomized = object


class Proof(Randomized):
    def hears(self, j: int, i: int, number: int) -> bool:
        """Return whether j has received, or will receive, this number from i in its current round."""
        return self.heard[j][i] == number or any(
            draw.round == self.round[j] and draw.number == number for draw in self.net.between(i, j)
        )

    def is_ahead(self, i: int, j: int) -> bool:
        """Return whether i has left the round of j, so that j gets only the number that i chose in that round."""
        return self.round[i] != self.round[j] and any(self.hears(j, i, number) for number in self.Number)

    @lemma
    def undecided_nodes_know_no_leader(self) -> bool:
        """A node knows the leader once it has decided, and not before."""
        return all(
            (self.leader[i] is None) == self.is_undecided(i)
            and (self.status[i] != Status.LEADER or self.leader[i] == i)
            for i in self.Node
        )

    @lemma
    def nodes_that_count_have_drawn(self) -> bool:
        """A node that counts has drawn a number, and no other node has one."""
        return all((self.heard[i][i] > 0) == (self.status[i] == Status.COUNTING) for i in self.Node)

    @lemma
    def no_message_to_oneself(self) -> bool:
        """No node sends a message to itself."""
        return all(i != j for i in self.Node for j in self.Node for _draw in self.net.between(i, j))

    @lemma
    def messages_are_sent_once(self) -> bool:
        """No message is on its way twice."""
        return all(
            sum(other == draw for other in self.net.between(i, j)) == 1
            for i in self.Node
            for j in self.Node
            for draw in self.net.between(i, j)
        )

    @lemma
    def one_number_in_a_round(self) -> bool:
        """A node tells another one only one number in a round: it is on its way, or has been heard."""
        return all(
            (draw.round != other.round or draw.number == other.number)
            and (draw.round != self.round[j] or self.heard[j][i] == 0)
            for i in self.Node
            for j in self.Node
            if self.is_undecided(j)
            for draw in self.net.between(i, j)
            for other in self.net.between(i, j)
        )

    @lemma
    def numbers_of_the_next_round_are_new(self) -> bool:
        """A number for a round that its receiver has not reached is the one that its sender has now."""
        return all(
            self.round[i] == draw.round and self.heard[i][i] == draw.number
            for i in self.Node
            for j in self.Node
            if self.is_undecided(j)
            for draw in self.net.between(i, j)
            if draw.round != self.round[j]
        )

    @lemma
    def numbers_are_told_to_all(self) -> bool:
        """Of two nodes in the same round, each hears the number that the other has drawn, and no other number."""
        return all(
            self.hears(j, i, number) == (self.heard[i][i] == number)
            for i in self.Node
            if self.is_undecided(i)
            for j in self.Node
            if self.is_undecided(j) and i != j and self.round[i] == self.round[j]
            for number in self.Number
        )

    @lemma
    def one_round_apart(self) -> bool:
        """Of two nodes in different rounds, one is ahead of the other."""
        return all(
            self.is_ahead(i, j) != self.is_ahead(j, i)
            for i in self.Node
            if self.is_undecided(i)
            for j in self.Node
            if self.is_undecided(j) and self.round[i] != self.round[j]
        )

    @lemma
    def nodes_behind_have_told_their_number(self) -> bool:
        """A node that is behind has drawn its number, and all that are ahead have heard it."""
        return all(
            self.status[j] == Status.COUNTING and not self.net.between(j, i)
            for i in self.Node
            if self.is_undecided(i)
            for j in self.Node
            if self.is_undecided(j) and self.is_ahead(i, j)
        )

    @lemma
    def all_hear_the_same(self) -> bool:
        """What a node hears in its round, all other nodes hear, too, unless they are ahead."""
        return all(
            self.hears(j, x, number) if self.round[i] == self.round[j] else self.will_hear(j, x, self.round[i], number)
            for i in self.Node
            if self.is_undecided(i)
            for j in self.Node
            if self.is_undecided(j) and not self.is_ahead(j, i)
            for x in self.Node
            for number in self.Number
            if self.hears(i, x, number)
        )

    def will_hear(self, j: int, i: int, round: int, number: int) -> bool:
        """Return whether a number that i chose in a later round is in transit to j."""
        return any(draw.round == round and draw.number == number for draw in self.net.between(i, j))

    @lemma
    def nodes_behind_find_a_tie(self) -> bool:
        """A node that is behind finds a tie: whatever number it hears, another node has one that is as high."""
        return all(
            any(other >= number and self.hears(j, x, other) for x in self.Node if x != w for other in self.Number)
            for i in self.Node
            if self.is_undecided(i)
            for j in self.Node
            if self.is_undecided(j) and self.is_ahead(i, j)
            for w in self.Node
            for number in self.Number
            if self.hears(j, w, number)
        )

    @lemma
    def one_outcome(self) -> bool:
        """All nodes that know a leader know the same."""
        return all(
            self.leader[i] == self.leader[j]
            for i in self.Node
            if self.leader[i] is not None
            for j in self.Node
            if self.leader[j] is not None
        )

    @lemma
    def the_others_will_find_the_same(self) -> bool:
        """Once a node knows the leader, all others have drawn, and hear only lower numbers than that of the leader."""
        return all(
            self.status[j] == Status.COUNTING
            and all(
                other < number
                for number in self.Number
                if self.hears(j, leader, number)
                for x in self.Node
                if x != leader
                for other in self.Number
                if self.hears(j, x, other)
            )
            for i in self.Node
            for leader in self.Node
            if self.leader[i] == leader
            for j in self.Node
            if self.is_undecided(j)
        )

"""Proof that the ring election has at most one live leader, for every n.

``conclave run ring --engine every-n --property uniqueness``
"""

from typing import TYPE_CHECKING

from conclave import lemma

if TYPE_CHECKING:
    from conclave.models.ring import Kind, Ring
else:
    Ring = object


class Proof(Ring):
    @lemma
    def nobody_is_skipped(self) -> bool:
        """The list of ELECTION has all live nodes between any node on it and the receiver.

        So it is complete when it comes back to a node on it.
        """
        return all(
            k in message.passed
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            if message.kind == Kind.ELECTION
            for first in message.passed
            for k in self.Node
            if self.alive[k] and self.nodes_between(first, k) < self.nodes_between(first, j)
        )

    @lemma
    def the_highest_is_announced(self) -> bool:
        """COORDINATOR names no node below a live one, since it names the highest of a complete list."""
        return all(
            self.is_highest(message.leader)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            if message.kind == Kind.COORDINATOR
        )

    @lemma
    def the_highest_is_followed(self) -> bool:
        """No node follows a leader below a live node. Of two live leaders, one would be below the other."""
        return all(self.leader[i] is None or self.is_highest(self.leader[i]) for i in self.Node)

    def is_highest(self, i: int | None) -> bool:
        """Return whether ``i`` is a node, and no higher node is live."""
        return i is not None and self.is_rightful(i)

    def nodes_between(self, i: int, j: int) -> int:
        """Return how many nodes a message passes between ``i`` and ``j``: all others if they are equal."""
        return (j - i - 1) % self.n

"""Proof that Hirschberg and Sinclair's election has at most one leader, for every n.

``conclave run hirschberg-sinclair --engine every-n --property uniqueness``
"""

from typing import TYPE_CHECKING

from conclave import lemma

if TYPE_CHECKING:
    from conclave.models.hirschberg_sinclair import HirschbergSinclair, Kind
else:
    HirschbergSinclair = object


class Proof(HirschbergSinclair):
    @lemma
    def messages_go_to_neighbors(self) -> bool:
        """Messages go from a node to one of its two neighbors."""
        return all(
            j == (i + 1) % self.n or j == (i - 1) % self.n
            for i in self.Node
            for j in self.Node
            for _ in self.net.between(i, j)
        )

    @lemma
    def probes_up_beat_all(self) -> bool:
        """On its way up the ring, a probe has come by smaller identities only."""
        return all(
            self.identity[k] <= probe.identity
            for i in self.Node
            for j in self.Node
            if j == (i + 1) % self.n
            for probe in self.net.between(i, j)
            if probe.kind == Kind.PROBE
            for owner in self.Node
            if self.identity[owner] == probe.identity
            for k in self.Node
            if (i - k) % self.n <= (i - owner) % self.n
        )

    @lemma
    def probes_down_beat_all(self) -> bool:
        """On its way down the ring, a probe has come by smaller identities only."""
        return all(
            self.identity[k] <= probe.identity
            for i in self.Node
            for j in self.Node
            if j == (i - 1) % self.n
            for probe in self.net.between(i, j)
            if probe.kind == Kind.PROBE
            for owner in self.Node
            if self.identity[owner] == probe.identity
            for k in self.Node
            if (k - i) % self.n <= (owner - i) % self.n
        )

    @lemma
    def the_largest_is_announced(self) -> bool:
        """ELECTED names the largest identity: only its probe comes by all others, back to its own node."""
        return all(
            self.is_largest(message.identity)
            for i in self.Node
            for j in self.Node
            for message in self.net.between(i, j)
            if message.kind == Kind.ELECTED
        )

    @lemma
    def the_largest_is_followed(self) -> bool:
        """Nodes believe only in the largest identity, and one node has it."""
        return all(self.leader[i] is None or self.is_largest(self.leader[i]) for i in self.Node)

    def is_largest(self, identity: int | None) -> bool:
        return identity is not None and all(self.identity[i] <= identity for i in self.Node)

"""Proof that the election by Lamport clocks has at most one live leader, for every n.

``conclave run lamport --engine every-n --property uniqueness``
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from conclave import lemma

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

"""Mixins for ring elections in which the node with the largest identity should lead."""

from __future__ import annotations

from typing import TYPE_CHECKING

from conclave import Election, Map, Model, Optional, Param, Permutations, Range
from conclave.errors import UsageError


class Identities(Model):
    """Every node has an identity of its own, from 1 to n, and may know that of the leader. Part of an ``Election``."""

    if TYPE_CHECKING:  # provided by the Election that this class is mixed into
        n = Election.n
        Node = Election.Node

    identities: tuple[int, ...] = Param((), "identity of each node, a permutation of 1 to n; left out: every order")

    Identity = Range(1, Election.n + 1)
    identity = Map(Election.Node, Identity, initial=lambda m: m.identities or Permutations)  # never changes
    leader = Map(Election.Node, Optional(Identity))  # as announced

    def check_parameters(self) -> None:
        """The identities must be 1 to n, each once."""
        given, n = self.identities, self.n
        if not given:
            return
        example = ",".join(str(c) for c in range(1, n + 1))
        remedy = f"give each of 1 to {n} once, such as identities={example}, or leave them out for every order"
        text = ",".join(str(c) for c in given)
        if len(given) != n:
            raise UsageError(f"identities={text} names {len(given)} nodes, but n={n}: {remedy}")
        for c in given:
            if not isinstance(c, int) or isinstance(c, bool) or not 1 <= c <= n:
                raise UsageError(f"identities={text}: {c} is not between 1 and {n}: {remedy}")
            if given.count(c) > 1:
                raise UsageError(f"identities={text}: {c} stands there {given.count(c)} times: {remedy}")

    def leader_of(self, i: int) -> int | None:
        """Return the node whose identity was announced."""
        for j in self.Node:
            if self.leader[i] == self.identity[j]:
                return j
        return None

    def is_rightful(self, i: int) -> bool:
        """Return whether ``i`` has the largest identity of all nodes, including those that are down."""
        return all(self.identity[i] >= self.identity[j] for j in self.Node)


class BothWays(Identities):
    """``Identities`` on a bidirectional ring."""

    def check_parameters(self) -> None:
        super().check_parameters()
        if self.n < 3:
            raise UsageError(f"with n={self.n} the nodes have no two neighbors each: give at least n=3")

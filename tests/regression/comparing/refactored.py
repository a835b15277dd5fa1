"""Chang and Roberts' election, written differently: other names and types, another order, a rule split into helpers."""

from __future__ import annotations

from conclave import Election, Map, Network, Param, Permutations, Range, receive, rule, when


class Refactored(Election):
    """It does what ``ChangRoberts`` does without an announcement."""

    has_won = Map(Election.Node, bool)
    ring = Network(
        Election.Node,
        carries=Range(1, Election.n + 1),
        order=Election.order,
        capacity=lambda m: m.n + max(m.restarts, 0),
        losses=Election.losses,
    )
    is_in = Map(Election.Node, bool)
    label = Map(Election.Node, Range(1, Election.n + 1), initial=lambda m: m.identities or Permutations)
    identities = Param(())

    @receive(ring)
    def arrival(self, me: int, before: int, other: int) -> None:
        """Somebody's number."""
        if other < self.label[me]:
            self.beaten(me)
        else:
            self.unbeaten(me, other)

    @rule(me=Election.Node)
    def begin(self, me: int) -> None:
        """A node stands."""
        when(not self.is_in[me])
        self.forward(me, self.label[me])

    def unbeaten(self, me: int, other: int) -> None:
        """It may be the own one."""
        if other == self.label[me]:
            self.is_in[me], self.has_won[me] = True, True
        else:
            self.forward(me, other)

    def beaten(self, me: int) -> None:
        """Whoever has not taken part does better."""
        if not self.is_in[me]:
            self.forward(me, self.label[me])

    def forward(self, me: int, number: int) -> None:
        """To the next node."""
        self.is_in[me], self.has_won[me] = True, False
        self.ring.send(me, 0 if me == self.n - 1 else me + 1, number)

    def forget(self, i: int) -> None:
        """All but the number."""
        self.is_in[i], self.has_won[i] = False, False

    def is_leader(self, i: int) -> bool:
        """Whether its number came home."""
        return self.has_won[i]

    def leader_of(self, i: int) -> int | None:
        """Nobody is told."""
        return i if self.has_won[i] else None

    def is_rightful(self, i: int) -> bool:
        """The largest wins."""
        return all(self.label[i] >= self.label[j] for j in self.Node)

    def announces(self) -> bool:
        """It does not."""
        return False

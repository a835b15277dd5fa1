"""Election on a complete network: each node calls all others, and the highest leads.

Describe the algorithm here, for a reader who does not know it. This one is a starting point: a node calls all others,
waits until it has heard from each of them or suspects it, and follows the highest node that is left.

It assumes that no message is lost, and that the failure detector never suspects a live node. Messages may be reordered,
and nodes may crash. Then

* there is at most one leader;
* all live nodes eventually follow the highest live node.

It fails after

* a wrong suspicion: a node that suspects the highest one leads beside it;
* a lost message: its receiver waits forever.
"""

from __future__ import annotations

from enum import Enum

from conclave import Election, Map, Network, Optional, Set, receive, rule, when


class Kind(Enum):
    """The kinds of messages."""

    CALL = 0


class Greeting(Election):
    """A node that has heard from all others follows the highest."""

    heard = Map(Election.Node, Set(Election.Node))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Kind)

    @rule(i=Election.Node)
    def call(self, i: int) -> None:
        """A node calls all others, once."""
        when(i not in self.heard[i])
        self.heard[i].add(i)
        for j in self.Node:
            if j != i:
                self.net.send(i, j, Kind.CALL)

    @receive(net)
    def on_call(self, i: int, sender: int, message: Kind) -> None:
        """The call of another node arrives."""
        self.heard[i].add(sender)

    @rule(i=Election.Node)
    def follow(self, i: int) -> None:
        """When no call is missing, the highest node leads; if it crashes, the next one."""
        when(all(j in self.heard[i] or self.suspects(i, j) for j in self.Node))
        highest = max(j for j in self.Node if not self.suspects(i, j))
        when(self.leader[i] != highest)
        self.leader[i] = highest

    def is_leader(self, i: int) -> bool:
        """Whether the node follows itself."""
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        """The leader that the node follows."""
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        """Only the highest live node may lead."""
        return all(j <= i or not self.is_alive(j) for j in self.Node)

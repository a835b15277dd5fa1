"""Election on a complete network: each node calls all others, and the highest leads.

Describe the algorithm here, for a reader who does not know it. This one is a starting point: a node calls the others
until each has answered or is suspected, and then follows the highest node that is left.

It assumes that the failure detector never suspects a live node. Messages may be lost or reordered, timeouts may expire
early, and nodes may crash. Then

* there is at most one leader;
* all live nodes eventually follow the highest live node.

It fails after a wrong suspicion: a node that suspects the highest one leads beside it.
"""

from __future__ import annotations

from enum import Enum

from conclave import Election, Map, Network, Optional, Set, receive, rule, timeout, when


class Kind(Enum):
    """The kinds of messages."""

    CALL = 0
    ANSWER = 1


class MyElection(Election):
    """A node that has heard from all others follows the highest."""

    heard = Map(Election.Node, Set(Election.Node))
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Kind)

    @timeout(i=Election.Node)
    def call(self, i: int) -> None:
        """A node calls each node that it has not heard from, again and again."""
        when(any(self.misses(i, j) for j in self.Node))
        for j in self.Node:
            if self.misses(i, j):
                self.net.send(i, j, Kind.CALL)

    @receive(net)
    def on_message(self, i: int, sender: int, message: Kind) -> None:
        """A node notes whom it has heard from, and answers a call."""
        self.heard[i].add(sender)
        if message == Kind.CALL:
            self.net.send(i, sender, Kind.ANSWER)

    @rule(i=Election.Node)
    def follow(self, i: int) -> None:
        """When no node is missing, the highest node leads; if it crashes, the next one."""
        when(not any(self.misses(i, j) for j in self.Node))
        highest = max(j for j in self.Node if not self.suspects(i, j))
        when(self.leader[i] != highest)
        self.leader[i] = highest

    def misses(self, i: int, j: int) -> bool:
        """Whether node ``i`` still waits to hear from node ``j``."""
        return j != i and j not in self.heard[i] and not self.suspects(i, j)

    def is_leader(self, i: int) -> bool:
        """Whether the node follows itself."""
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        """The leader that the node follows."""
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        """Only the highest live node may lead."""
        return all(j <= i or not self.is_alive(j) for j in self.Node)

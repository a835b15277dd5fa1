"""The Bully algorithm (H. Garcia-Molina, 1982), as textbooks tell it.

A node that finds the leader down sends ELECTION to all higher nodes, which ANSWER and hold their own elections. Without
an ANSWER in time, the node leads and sends COORDINATOR to all lower nodes.

The algorithm assumes that crashed nodes stay down, and *synchrony*: a timeout expires only if the awaited message can
no longer arrive. The model ``bully`` adds the sources, further parameters and the proofs.
"""

from enum import Enum

from conclave import Election, Map, Network, Optional, receive, rule, when


class Phase(Enum):
    IDLE = 0
    ASKING = 1  # has sent ELECTION, and waits for an ANSWER
    WAITING = 2  # has an ANSWER, and waits for COORDINATOR


class Kind(Enum):
    ELECTION = 0
    ANSWER = 1
    COORDINATOR = 2


class PlainBully(Election):
    """The highest live node bullies all others into following it. This is ``bully`` without its options.

    Leaves out: heartbeats and durations, which ``bully-timed`` has. A failure detector tells a node that the leader is
    down. Every node knows all others, and the membership never changes.
    """

    __assumes__ = {
        (
            "timeouts wait for messages",
            "synchronous: a timeout waits until the awaited message cannot arrive",
        ): "is_gone is_overdue is_silent tell",
    }

    phase = Map(Election.Node, Phase)
    leader = Map(Election.Node, Optional(Election.Node))
    net = Network(Election.Node, carries=Kind)

    @rule(i=Election.Node)
    def notice(self, i: int) -> None:
        """A node finds that there is no leader and holds an election."""
        when(self.phase[i] == Phase.IDLE)
        leader = self.leader[i]
        when(leader is None or self.is_gone(i, leader))
        self.start(i)

    @rule(i=Election.Node)
    def no_answer(self, i: int) -> None:
        """No higher node answered in time: the node leads."""
        when(self.phase[i] == Phase.ASKING)
        when(all(self.is_overdue(i, j) for j in self.Node if self.is_above(j, i)))
        self.lead(i)

    @rule(i=Election.Node)
    def no_coordinator(self, i: int) -> None:
        """A higher node answered, but none announced itself in time: the node starts again."""
        when(self.phase[i] == Phase.WAITING)
        when(all(self.is_silent(i, j) for j in self.Node if self.is_above(j, i)))
        self.start(i)

    @receive(net)
    def on_message(self, i: int, sender: int, kind: Kind) -> None:
        """A node gets a message; if it took the sender for dead, it knows better now."""
        self.suspected[i][sender] = False
        if kind == Kind.ELECTION:
            self.tell(i, sender, Kind.ANSWER)
            if self.phase[i] == Phase.IDLE:
                self.start(i)
        elif kind == Kind.ANSWER:
            if self.phase[i] == Phase.ASKING:
                self.phase[i] = Phase.WAITING
        else:
            self.phase[i] = Phase.IDLE
            self.leader[i] = sender

    def start(self, i: int) -> None:
        """Hold an election: send ELECTION to all higher nodes, or lead if there are none."""
        if not any(self.is_above(j, i) for j in self.Node):
            self.lead(i)
            return
        self.phase[i] = Phase.ASKING
        self.leader[i] = None
        for j in self.Node:
            if self.is_above(j, i):
                self.tell(i, j, Kind.ELECTION)
                self.suspected[i][j] = False

    def lead(self, i: int) -> None:
        """Become the leader, and send COORDINATOR to all lower nodes."""
        self.phase[i] = Phase.IDLE
        self.leader[i] = i
        for j in self.Node:
            if self.is_above(i, j):
                self.tell(i, j, Kind.COORDINATOR)

    def is_above(self, j: int, i: int) -> bool:
        """Return whether ``j`` is a higher node than ``i``."""
        return j > i

    def tell(self, i: int, j: int, kind: Kind) -> None:
        self.net.send(i, j, kind)

    # Synchrony: i gives up on j only by a wrong suspicion, or if the awaited message cannot arrive.

    def is_gone(self, i: int, j: int) -> bool:
        """Return whether ``i`` gives up on its leader ``j``: ``i`` suspects it, and awaits no message from it."""
        return self.suspects(i, j) and (self.suspected[i][j] or self.net.count(j, i) == 0)

    def is_overdue(self, i: int, j: int) -> bool:
        """Return whether ``i`` gives up on an ANSWER from ``j``: none can arrive, or it wrongly suspects ``j``."""
        may_answer = Kind.ELECTION in self.net.between(i, j) or Kind.ANSWER in self.net.between(j, i)
        return self.suspected[i][j] or not may_answer

    def is_silent(self, i: int, j: int) -> bool:
        """Return whether ``i`` gives up on COORDINATOR from ``j``: none can come, or it wrongly suspects ``j``."""
        may_win = self.phase[j] != Phase.IDLE or Kind.ELECTION in self.net.between(i, j)
        return self.suspected[i][j] or not (may_win or Kind.COORDINATOR in self.net.between(j, i))

    def forget(self, i: int) -> None:
        self.phase[i] = Phase.IDLE
        self.leader[i] = None

    def wake(self, i: int) -> None:
        self.start(i)

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        return not any(self.is_above(j, i) and self.is_alive(j) for j in self.Node)

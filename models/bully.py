"""The Bully algorithm, in its textbook form.

Sources: H. Garcia-Molina, *Elections in a distributed computing system*, IEEE Trans. Computers C-31(1), 1982, as
simplified in A. Tanenbaum and M. van Steen, *Distributed Systems*, and G. Coulouris et al., *Distributed Systems:
Concepts and Design*. ``garcia_molina.py`` has the original form, which halts the other nodes first.

Every node knows all others, and the highest live node should lead. A node that finds the leader down sends ELECTION to
all higher nodes, which ANSWER and hold their own elections. Without an ANSWER in time, the node leads and sends
COORDINATOR to all lower nodes. With an ANSWER but no COORDINATOR in time, it starts over. A node that restarts holds an
election; the highest node leads at once.

The algorithm assumes *synchrony*: every message arrives within a known time, so timeouts are never wrong. The model has
no clocks: a timeout may expire only when the awaited message can no longer arrive. A wrong suspicion makes it expire
early, and lasts until the node sends a new request or hears from the suspect.

Properties, and the assumptions they need:

* There are never two live leaders, and no leader is below a live node. Needs accurate timeouts (a wrong suspicion or a
  lost ELECTION yields a second leader) and crash-stop nodes: a restarted node leads before the old leader knows.
* Eventually all nodes agree on a live leader. Also needs crash-stop nodes: the COORDINATOR of a replaced leader may
  arrive after its successor's, and is never corrected. A lost message or a wrong suspicion violates it too.
* With crash-stop nodes, reordering and duplication are harmless.
"""

from __future__ import annotations

from enum import Enum

from conclave import UNLIMITED, Election, Map, Network, Optional, Param, receive, rule, when, within
from conclave.errors import UsageError
from conclave.specs.proofs import ENDS as ENDS  # for the lemmas of subclasses
from conclave.specs.proofs import ProofIn


class Beginning(Enum):
    """The initial knowledge of the nodes."""

    NOBODY = 0
    """There is no leader, and any node may notice that."""
    LEADER = 1
    """The highest node leads, and all know it."""
    FAILED_LEADER = 2
    """All nodes follow the highest node, which has just crashed permanently."""


class Phase(Enum):
    """The progress of a node in an election."""

    IDLE = 0
    ASKING = 1
    """The node has sent ELECTION and waits for an ANSWER."""
    WAITING = 2
    """The node has received an ANSWER and waits for COORDINATOR."""


class Kind(Enum):
    """The message type. Messages have no payload, since the receiver knows the sender."""

    ELECTION = 0
    ANSWER = 1
    COORDINATOR = 2


def piles_up(m: Election) -> bool:
    """Return whether link faults can cause infinitely many elections."""
    return m.partitions == UNLIMITED or m.broken_links != 0 or m.cut_links != 0


class Bully(Election):
    """The highest live node bullies all others into following it."""

    beginning = Param(Beginning.NOBODY, "what the nodes know initially")
    initiators: tuple[int, ...] = Param((), "nodes that may notice that the leader is down (default: every node)")
    asks_suspects = Param(True, "whether ELECTION is also sent to suspected higher nodes")

    alive = Map(
        Election.Node,
        bool,
        initial=lambda m: [m.beginning != Beginning.FAILED_LEADER or i < m.n - 1 for i in range(m.n)],
    )
    phase = Map(Election.Node, Phase)
    leader = Map(
        Election.Node,
        Optional(Election.Node),
        initial=lambda m: None if m.beginning == Beginning.NOBODY else m.n - 1,
    )
    net = Network(
        Election.Node,
        carries=Kind,
        capacity=lambda m: m.room(),
        order=Election.order,
        losses=Election.losses,
        duplicates=Election.duplicates,
    )

    def faults(self) -> tuple[int, ...]:
        """Return the bounds on each kind of fault."""
        return (self.crashes, self.restarts, self.wrong_suspicions, self.losses, self.duplicates)

    def room(self) -> int:
        """Return the capacity of a link.

        Every ELECTION makes its receiver start an election, so the count doubles from node to node: the highest node
        sends COORDINATOR to the lowest up to 2 ** (n - 1) times. Crashes may double that, and each other fault adds as
        much. The link also holds ANSWERs to the receiver's own elections. The bound is not proved, but was confirmed by
        exhaustive search (n=4 with any crashes needs all 18 slots). A full link is a model error, never a wrong
        verdict.
        """
        other_faults = sum(
            max(bound, 0) for bound in (self.restarts, self.wrong_suspicions, self.losses, self.duplicates)
        )
        cuts = sum(max(bound, 0) for bound in (self.partitions, self.broken_links))
        starts = 1 + min(max(self.crashes, 0), 1) + other_faults + cuts
        for _ in range(1, self.n):
            starts = 2 * starts
        return starts + max(1, self.n - 2)

    def check_parameters(self) -> None:
        for i in self.initiators:
            if not 0 <= i < self.n:
                raise UsageError(f"initiators: there is no node {i} (nodes are numbered from 0 to {self.n - 1})")

    # Rules.

    @rule(i=Election.Node)
    def notice(self, i: int) -> None:
        """A node finds that there is no leader and holds an election."""
        when(self.phase[i] == Phase.IDLE)
        when(self.initiators == () or i in self.initiators)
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

    # Helpers.

    def is_above(self, j: int, i: int) -> bool:
        return j > i

    def start(self, i: int) -> None:
        """Hold an election: send ELECTION to all higher nodes, or lead if there are none."""
        if not any(self.is_above(j, i) for j in self.Node):
            self.lead(i)
            return
        self.phase[i] = Phase.ASKING
        self.leader[i] = None
        for j in self.Node:
            if self.is_above(j, i) and (self.asks_suspects or not self.suspects(i, j)):
                self.tell(i, j, Kind.ELECTION)
                self.suspected[i][j] = False

    def lead(self, i: int) -> None:
        """Become the leader and notify all lower nodes."""
        self.phase[i] = Phase.IDLE
        self.leader[i] = i
        for j in self.Node:
            if self.is_above(i, j):
                self.tell(i, j, Kind.COORDINATOR)

    def tell(self, i: int, j: int, kind: Kind) -> None:
        """Send a message. If messages can pile up without end, a full link bounds the model.

        They can with unlimited faults, and if a node that can send but not receive holds elections forever.
        """
        is_unlimited = any(bound == UNLIMITED for bound in self.faults())
        if is_unlimited or (piles_up(self) and self.alive[j] and self.reaches(i, j)):
            within(self.net.count(i, j) < self.room())
        self.net.send(i, j, kind)

    def is_gone(self, i: int, j: int) -> bool:
        """Return whether ``i`` may consider ``j`` down: wrongly, or after all messages from ``j`` have arrived."""
        return self.suspects(i, j) and (self.suspected[i][j] or self.net.count(j, i) == 0)

    def is_overdue(self, i: int, j: int) -> bool:
        """Return whether ``i`` may time out on an ANSWER from ``j``: wrongly, or because none can arrive."""
        return self.suspected[i][j] or not (
            any(kind == Kind.ELECTION for kind in self.net.between(i, j))
            or any(kind == Kind.ANSWER for kind in self.net.between(j, i))
        )

    def is_silent(self, i: int, j: int) -> bool:
        """Return whether ``i`` may time out on COORDINATOR from ``j``: wrongly, or because none can arrive."""
        return self.suspected[i][j] or (
            self.phase[j] == Phase.IDLE
            and not any(kind == Kind.ELECTION for kind in self.net.between(i, j))
            and not any(kind == Kind.COORDINATOR for kind in self.net.between(j, i))
        )

    # Crash and restart.

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.phase[i] = Phase.IDLE
        self.leader[i] = None

    def wake(self, i: int) -> None:
        """Hold an election immediately after a restart."""
        self.start(i)

    # Interface to the election properties.

    def is_leader(self, i: int) -> bool:
        return self.leader[i] == i

    def leader_of(self, i: int) -> int | None:
        """Return the sender of the last COORDINATOR, or None during an election."""
        return self.leader[i]

    def is_rightful(self, i: int) -> bool:
        return not any(self.is_above(j, i) and self.is_alive(j) for j in self.Node)

    # Termination and recovery for every n: specs/proofs/bully.py
    __proof__ = ProofIn("bully", globals())

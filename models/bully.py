"""The Bully algorithm with options, bounds and proofs. Read ``plain/bully.py`` first: it has the algorithm.

Sources: H. Garcia-Molina, *Elections in a distributed computing system*, IEEE Trans. Computers C-31(1), 1982, as
simplified in A. Tanenbaum and M. van Steen, *Distributed Systems*, and G. Coulouris et al., *Distributed Systems:
Concepts and Design*. ``garcia-molina`` has the original form, which halts the other nodes first.

The algorithm assumes *synchrony*: a timeout expires only if the awaited message can no longer arrive. A wrong suspicion
makes a timeout expire early, and lasts until the node sends a new request or hears from the suspect.

Properties, and the assumptions they need:

* There are never two live leaders, and no leader is below a live node. Needs accurate timeouts (a wrong suspicion or a
  lost ELECTION yields a second leader) and crash-stop nodes: a restarted node leads before the old leader knows.
* Eventually all nodes agree on a live leader. Also needs crash-stop nodes: the COORDINATOR of a replaced leader may
  arrive after its successor's, and is never corrected. A lost message or a wrong suspicion violates it too.
* With crash-stop nodes, reordering and duplication are harmless.
"""

from conclave import UNLIMITED, Election, Map, Network, Optional, Param, when, within
from conclave.models.beginnings import Beginning as Beginning
from conclave.models.beginnings import Beginnings
from conclave.models.plain.bully import Kind as Kind
from conclave.models.plain.bully import Phase as Phase
from conclave.models.plain.bully import PlainBully
from conclave.specs.proofs import ProofIn


def piles_up(m: Election) -> bool:
    """Return whether link faults can cause infinitely many elections."""
    return m.partitions == UNLIMITED or m.broken_links != 0 or m.cut_links != 0


class Bully(Beginnings, PlainBully, survives="crashes=1"):
    """The highest live node bullies all others into following it."""

    asks_suspects = Param(True, "whether ELECTION is also sent to suspected higher nodes")

    phase = Map(Election.Node, Phase)
    leader = Map(
        Election.Node,
        Optional(Election.Node),
        initial=lambda m: None if m.beginning == Beginning.NOBODY else m.__highest__(),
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

    def notice(self, i: int) -> None:
        """A node finds that there is no leader and holds an election."""
        identity = i if self.identities == () else self.identities[i]
        when(self.initiators == () or identity in self.initiators)
        super().notice(i)

    def is_above(self, j: int, i: int) -> bool:
        """Return whether ``j`` is a higher node than ``i``."""
        return super().is_above(j, i) if self.identities == () else self.identities[j] > self.identities[i]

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

    def tell(self, i: int, j: int, kind: Kind) -> None:
        """Send a message. If messages can pile up without end, a full link bounds the model.

        They can with unlimited faults, and if a node that can send but not receive holds elections forever.
        """
        is_unlimited = any(bound == UNLIMITED for bound in self.faults())
        if is_unlimited or (piles_up(self) and self.alive[j] and self.reaches(i, j)):
            within(self.net.count(i, j) < self.room())
        super().tell(i, j, kind)

    # Termination and recovery for every n: specs/proofs/bully.py
    __proof__ = ProofIn("bully", globals())

"""The ring election with a list of nodes, in a form that survives crashes.

As in ``ring``, ELECTION collects the live nodes on its way around the ring, and COORDINATOR announces the highest.

Source: G. Le Lann, *Distributed systems: towards a formal approach*, IFIP Congress 1977, for elections on a ring; A.
Tanenbaum and M. van Steen, *Distributed Systems*, for the form with a list.

A message is lost if the node to which it is in transit crashes. So a node that has taken part in an election, and
does not hear the result, holds another when its timeout expires. No node announces or follows one that is down.

Assumptions, and what happens without them:

* The failure detector is perfect. A wrong suspicion skips a live node, which can yield two leaders.
* Crashed nodes stay down. A node that restarts can win while a lower node still leads.

Messages may be lost, duplicated and reordered. Uniqueness does not depend on timing. Termination and recovery are
about the runs in which timeouts eventually stop expiring early.
"""

from conclave import Election, Record, timeout, when
from conclave.models.plain.ring import Kind as Kind  # for the proof
from conclave.models.plain.ring import PlainRing
from conclave.specs.proofs import ProofIn


class RingTolerant(PlainRing, survives="crashes=1"):
    """The ring election, in which a node that hears no result starts again.

    Leaves out: heartbeats and durations, which ``ring-timed`` has. A failure detector tells every node which others are
    down, and a timeout waits for the messages in transit, unless it is one of the ``early_timeouts``.
    """

    @timeout(i=Election.Node)
    def time_out(self, i: int) -> None:
        """A node has not heard the result of its election, and holds another."""
        when(self.waiting[i])
        self.start(i)

    def join(self, i: int, message: Record) -> None:
        """A node that forwards ELECTION awaits the result, too, and need not hold an election of its own."""
        self.waiting[i] = True
        super().join(i, message)

    def on_message(self, i: int, sender: int, message: Record) -> None:
        """A message comes by. The node discards one that announces a node that is down."""
        if message.leader is None or not self.suspects(i, message.leader):
            super().on_message(i, sender, message)

    def highest(self, i: int, message: Record) -> int:
        return max(j for j in self.Node if j == i or (j in message.passed and not self.suspects(i, j)))

    # Uniqueness for every n, under any timing: specs/proofs/ring.py
    __proof__ = ProofIn("ring", globals())

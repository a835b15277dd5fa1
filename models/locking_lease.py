"""An example of refinement: a lease implements a lock.

In ``lease``, a node requests a row of a database, and leads until its lease expires by its own clock. Clients rely on a
simpler abstraction, a lock: a node acquires it while it is free, holds it, and releases it. This model states that
``lease``, with its messages, timers and crashes, *refines* the lock: each of its steps is a step of the lock, or
changes nothing there.

Source: C. Gray, D. Cheriton, *Leases: an efficient fault-tolerant mechanism for distributed file cache consistency*,
SOSP 1989, for the lease.

The refinement holds if clocks drift apart by at most ``margin``. With more drift, two nodes hold the lock at once.
"""

from conclave import Model, Param, Range, Set, refines, rule, when
from conclave.models.lease import Lease


class _Lock(Model):
    """A node takes the lock if nobody holds it."""

    n = Param(2, "nodes")
    Node = Range(n)
    holders = Set(Node)

    @rule(i=Node)
    def acquire(self, i: int) -> None:
        """A node takes the lock."""
        when(len(self.holders) == 0)
        self.holders.add(i)

    @rule(i=Node)
    def release(self, i: int) -> None:
        """A node gives the lock up, or loses it."""
        when(i in self.holders)
        self.holders.discard(i)


class LockingLease(Lease, survives="crashes=1 pauses=1"):
    """A lease, with the claim that it refines a lock."""

    @refines(_Lock)
    def refines_lock(self) -> dict[str, object]:
        """The lease behaves like a lock that the leader holds.

        Every step takes the lock while it is free, gives it up, or leaves it alone.
        """
        return {"holders": {i for i in self.Node if self.is_leader(i)}}

"""A lease in a database row, whose ``expires_at`` the nodes write and read by their own wall clocks.

Sources: ShedLock's table of locks has such a row (``SqlStatementsSource``, at commit 014b89c9), but no margin. The
margin is the *stasis* of CockroachDB's leases (``leases.Status``, at commit 1348de7f), in which the holder has stopped
and no other node may take over yet. ShedLock extends only a lock that has not expired, but its holder may take an
expired one anew, with the same effect.

Each node tries to update the row periodically, and succeeds if it is the holder or the lease has expired. The holder
leads until ``margin`` before the expiry. Times are in milliseconds.

Properties, and the assumptions they need:

* There are never two leaders. Needs ``skew <= margin``. Nodes may pause or crash, and clocks may jump within the skew.
* After a crash, another node leads in less than ``ttl + skew + period``.
"""

from conclave import Election, Instant, Map, Optional, Param, Var, timeout


class RowLease(Election, survives="pauses=1 skew=500"):
    """A node writes an expiry time into a row, and leads until its wall clock almost shows that time.

    Leaves out: slow statements and fencing tokens, which ``lease`` has, failures of the database, and leaders that
    release the lease. The row stores the expiry without rounding.
    """

    __assumes__ = {
        (
            "no delay between checking the clock and working",
            "a leader stops when its clock says so: no pause or delay comes between that check and its work",
        ): "",
        (
            "statements are instant and store exact times",
            "a statement takes no time, and the row stores the expiry time without rounding",
        ): "",
    }

    time_unit = "ms"

    ttl = Param(15000, "time that a lease lasts", least=1)
    margin = Param(500, "time before the expiry at which a leader steps down", least=0)
    period = Param(5000, "longest time between two attempts of a node", least=1)

    holder = Var(Optional(Election.Node))
    expires_at = Var(Instant)
    until = Map(Election.Node, Instant)

    @timeout(i=Election.Node, after=(period - period // 5, period))
    def acquire(self, i: int) -> None:
        """A node renews its lease, or takes one that has expired by its own clock."""
        if self.holder == i or self.now(i) >= self.expires_at:
            self.holder = i
            self.expires_at = self.now(i) + self.ttl
            self.until[i] = self.steps_down_at()

    def steps_down_at(self) -> int:
        """Return the time from which the holder does not use the lease that it has just written."""
        return self.expires_at - self.margin

    def forget(self, i: int) -> None:
        """Reset the node: all of its state is volatile."""
        self.until[i] = 0

    def is_leader(self, i: int) -> bool:
        return self.now(i) < self.until[i]

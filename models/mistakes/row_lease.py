"""Known bugs of leases with an expiry time in a row."""

from conclave.models.row_lease import RowLease


class NoMargin(RowLease):
    """The holder leads until the expiry, which a node whose clock is ahead sees sooner.

    That node takes the lease while the holder still leads. In Occurrent, one node's wall clock wrote the end of a
    lease, and another's judged it (https://github.com/johanhaleby/occurrent/issues/662).
    """

    shows = "uniqueness"
    where = {"n": 2, "pauses": 1, "skew": 500}

    def steps_down_at(self) -> int:
        return self.expires_at

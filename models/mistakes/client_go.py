"""Known bugs of leases in the manner of client-go."""

from conclave.models.client_go import ClientGo


class TimestampTrusted(ClientGo):
    """A candidate counts the lease from the timestamp in the record, which another node's clock has written.

    A candidate whose clock is ahead then takes the lease while the leader still leads. The documentation of Kubernetes'
    library client-go gives this as its reason to use only timestamps that a node has taken itself.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1, "skew": 3001}

    def has_expired(self, i: int) -> bool:
        return self.now(i) >= self.renew_time + self.lease

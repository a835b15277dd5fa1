"""Known bugs of the leases of Raft leaders."""

from conclave.models.read_lease import ReadLease


class CountedFromAnswer(ReadLease):
    """The leader counts its lease from the arrival of an answer, which may have taken any time.

    The follower counts from the arrival of the heartbeat, so after a slow answer it takes over before the lease ends.
    d-engine counted its read lease in this way until 2026 (https://github.com/deventlab/d-engine/pull/401).
    """

    shows = "uniqueness"
    where = {"partitions": 1, "longest_stall": 2000}

    def extend(self, i: int, start: int) -> None:
        super().extend(i, self.monotonic(i))

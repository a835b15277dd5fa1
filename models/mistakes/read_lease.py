"""Known bugs of the leases of Raft leaders."""

from __future__ import annotations

from conclave.models.read_lease import ReadLease


class CountedFromAnswer(ReadLease):
    """The leader counts its lease from the arrival of an answer, which may have taken any time.

    d-engine counted its read lease in this way until 2026 (pull request 401).
    """

    shows = "uniqueness"
    where = {"partitions": 1, "longest_stall": 2000}

    def extend(self, i: int, start: int) -> None:
        super().extend(i, self.monotonic(i))

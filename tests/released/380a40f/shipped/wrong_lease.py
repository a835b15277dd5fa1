"""Mistakes that have been made with leases."""

from __future__ import annotations

from conclave import Param, Record
from conclave.models.lease import Lease


class CountedFromAnswer(Lease):
    """A node counts its lease from when it hears of it, not from when it asked, and leads for too long.

    golem (pull request 3834, 2026), noticed when the code was reviewed.
    """

    shows = "uniqueness"
    where = {"n": 2, "pauses": 1}

    def on_granted(self, i: int, sender: int, message: Record) -> None:
        self.asked[i] = self.duration
        super().on_granted(i, sender, message)


class NoFencing(Lease):
    """A node looks whether it leads, stands still, and then writes over what the next leader has written.

    HBase, as M. Kleppmann tells in *How to do distributed locking* (2016).
    """

    shows = "no late write"
    where = {"n": 2, "pauses": 1}

    fencing = Param(False, "the database takes writes from everybody")

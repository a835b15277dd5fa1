"""Known bugs in elections by a lock."""

from __future__ import annotations

from conclave.models.lock import Lock


class DeletesTheLockOfOthers(Lock):
    """A client that has resigned empties the record when it is back, although somebody else holds the lock by then.

    ``Resign`` in etcd's package ``concurrency`` compares the revision of the key before it deletes it.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

    def is_own(self, i: int) -> bool:
        return True


class NotCompared(Lock):
    """A client reads that nobody holds the lock, and then writes without comparing.

    ``Campaign`` in etcd's package ``concurrency`` creates its key in a transaction that compares first.
    """

    shows = "uniqueness"
    where = {"n": 2}

    def take(self, i: int) -> bool:
        self.write(i)
        return True

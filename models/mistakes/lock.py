"""Known bugs in elections by a lock."""

from __future__ import annotations

from conclave.models.lock import Lock


class DeletesTheLockOfOthers(Lock):
    """A client that has resigned empties the record when it is back, although somebody else holds the lock by then.

    ``Resign`` in the package ``concurrency`` of etcd 3.7.1 compares the creation revision of the key first.
    """

    shows = "uniqueness"
    where = {"n": 2, "cuts": 1}

    def is_own(self, i: int) -> bool:
        return True


class NotCompared(Lock):
    """A client reads that nobody holds the lock, and then writes without comparing.

    Consul's ``acquire`` succeeds only if no other session holds the key.
    """

    shows = "uniqueness"
    where = {"n": 2}

    def take(self, i: int) -> bool:
        self.write(i)
        return True

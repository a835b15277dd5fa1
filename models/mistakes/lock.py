"""Known bugs in elections by a lock."""

from conclave.models.lock import Lock


class DeletesTheLockOfOthers(Lock):
    """A client that has resigned clears the record when it reconnects, although another client holds the lock by then.

    The lock is then free while its holder still leads. ``Resign`` in the package ``concurrency`` of etcd 3.7.1 avoids
    this: it compares the creation revision of the key first.
    """

    shows = "uniqueness"
    where = {"n": 2, "party_cuts": 1}

    def is_own(self, i: int) -> bool:
        return True


class NotCompared(Lock):
    """A client reads that nobody holds the lock, and then writes without comparing.

    Two clients may both read the empty record, and both lead. Consul's ``acquire`` avoids this: it succeeds only if no
    other session holds the key.
    """

    shows = "uniqueness"
    where = {"n": 2}

    def take(self, i: int) -> bool:
        self.write(i)
        return True

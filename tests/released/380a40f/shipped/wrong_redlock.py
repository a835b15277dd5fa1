"""Mistakes that have been made with Redlock."""

from __future__ import annotations

from conclave import Param
from conclave.models.redlock import Redlock


class ClockJumps(Redlock):
    """Keys expire by the time of day. Somebody sets the clock of a store, and two nodes have the lock.

    Redis, as M. Kleppmann tells in *How to do distributed locking* (2016).
    """

    shows = "uniqueness"
    where = {"n": 2}

    jumps = Param(1, "times in a run that a store's clock jumps forward, past the end of its key")


class KeysNotOnDisk(Redlock):
    """A store crashes, comes back without its key, and gives it to the next node.

    Redis, unless it is told to write to disk at once: see *Distributed locks with Redis* in its documentation.
    """

    shows = "uniqueness"
    where = {"n": 2, "store_crashes": 1}

    def forget_party(self, party: int) -> None:
        self.key[party] = 0

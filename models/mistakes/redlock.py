"""Known bugs in uses of Redlock."""

from conclave import Param
from conclave.models.redlock import Redlock


class ClockJumps(Redlock):
    """Keys expire by the time of day. Somebody sets the clock of a store, and two nodes have the lock.

    The store's clock jumps forward, so its key expires while the leader still counts on it, and another node gets a
    majority. This is described for Redis in M. Kleppmann, *How to do distributed locking*, 2016
    (https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html).
    """

    shows = "uniqueness"
    where = {"n": 2}

    jumps = Param(1, "times in a run that a store's clock jumps forward, past the end of its key")


class KeysNotOnDisk(Redlock):
    """A store crashes, comes back without its key, and gives it to the next node.

    That node gets a majority while the leader still counts on the key. By default, Redis answers before it writes to
    disk: see *Distributed locks with Redis* (https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/).
    """

    shows = "uniqueness"
    where = {"n": 2, "store_crashes": 1}

    def forget_party(self, party: int) -> None:
        self.key[party] = 0

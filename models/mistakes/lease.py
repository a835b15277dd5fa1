"""Known bugs in uses of leases."""

from conclave import Param, Record
from conclave.models.lease import Lease


class CountedFromAnswer(Lease):
    """A node counts its lease from when it hears of it, not from when it asked, and leads for too long.

    The database counts from when it grants the lease. If the node is paused before it reads the answer, it still leads
    when another node gets the lease. A review of golem's code found this in 2026
    (https://github.com/golemcloud/golem/pull/3834).
    """

    shows = "uniqueness"
    where = {"n": 2, "pauses": 1}

    def on_granted(self, i: int, sender: int, message: Record) -> None:
        self.asked[i] = self.duration
        super().on_granted(i, sender, message)


class NoFencing(Lease):
    """A node checks that it leads, is paused, and then overwrites what the next leader has written.

    A lease alone does not protect data, since its holder may be paused until it has expired. So each lease comes with a
    growing number, the *fencing token*, and the database must refuse a write with an older token. Here it accepts every
    write.

    HBase had this bug, according to M. Kleppmann, *How to do distributed locking*, 2016
    (https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html).
    """

    shows = "no late write"
    where = {"n": 2, "pauses": 1}

    fencing = Param(False, "the database takes writes from everybody")

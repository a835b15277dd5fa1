"""Known bugs in ZooKeeper's election."""

from conclave import Record
from conclave.models.zookeeper import Zookeeper


class RoundsCompared(Zookeeper):
    """A server that restarts joins only if all followers name the same round: if they do not, it asks forever.

    Followers of one leader may come from different election rounds, so only their leader and its epoch have to be the
    same. ZooKeeper had this bug up to 3.4.5, reported in 2013 (https://issues.apache.org/jira/browse/ZOOKEEPER-1732).
    """

    shows = "recovery"
    where = {"n": 3, "led": True, "crashes": 2, "restarts": 2, "room": 1}

    def agrees(self, a: Record | None, b: Record) -> bool:
        return a is not None and bool(a.round == b.round) and self.voted(a) == self.voted(b)

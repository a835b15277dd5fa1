"""Mistakes that have been made with ZooKeeper's election."""

from __future__ import annotations

from conclave import Record
from conclave.models.zookeeper import Zookeeper


class RoundsCompared(Zookeeper):
    """A server that comes back joins only if all followers name the same round: if they do not, it asks for ever.

    ZooKeeper up to 3.4.5 (issue ZOOKEEPER-1732, 2013). Followers may come from different rounds; now only their leader
    and its epoch have to be the same.
    """

    shows = "recovery"
    where = {"n": 3, "led": True, "crashes": 2, "restarts": 2, "room": 1}

    def agrees(self, a: Record | None, b: Record) -> bool:
        return a is not None and bool(a.round == b.round) and self.voted(a) == self.voted(b)

"""Known bugs in the ring election with timeouts."""

from conclave import Record
from conclave.models.ring_timed import Kind, RingTimed


class EndlessAnnouncement(RingTimed):
    """Only the leader takes its announcement off the ring, so that of a crashed leader circles forever.

    Each round counts as a heartbeat, so no node ever holds another election. In ``ring-timed``, the first node that a
    message reaches twice removes it.
    """

    shows = "recovery"
    where = {"n": 3, "crashes": 1}

    def has_come_round(self, i: int, message: Record) -> bool:
        may_remove = message.kind == Kind.ELECTION or message.leader == i
        return may_remove and super().has_come_round(i, message)

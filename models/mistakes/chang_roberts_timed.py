"""Known bugs in Chang and Roberts' election with timeouts."""

from conclave import Record
from conclave.models.chang_roberts_timed import ChangRobertsTimed


class EndlessCandidate(ChangRobertsTimed):
    """Nodes forward every larger identity, as in the paper, so that of a crashed node circles forever.

    The paper has no crashes, and leaves it to the owner to take the largest identity off the ring. Once the ring skips
    that node, each round restarts the timers of the others, and none of them ever leads. In ``chang-roberts-timed``, a
    message is discarded once it has skipped its origin.
    """

    shows = "termination"
    where = {"n": 3, "crashes": 1}

    def has_skipped_origin(self, i: int, sender: int, message: Record) -> bool:
        return False

"""The ends of a leadership from which the table of leaders draws conclusions. A format may word others freely."""

from enum import StrEnum


class Ending(StrEnum):
    """Each value completes "it ..."."""

    HANDED_OVER = "handed over"
    STOPPED = "was stopped"
    DELETED = "was deleted"
    RESET = "was reset"
    LEFT = "left the cluster"
    NOT_RENEWED = "could not renew its lock"
    NO_STORE = "did not reach the DCS"
    RELEASED = "released the lock"
    AWAITS_CONDITION = "went to await_condition"

    LOST_MAJORITY = "lost its majority"
    DATABASE_DOWN = "found PostgreSQL not running"
    RESTARTED = "was restarted"
    """The leader has crashed without logging anything."""

    FAILOVER_FINISHED = "finished the failover"
    NO_REPLICA = "found no replica"
    PROMOTED = "promoted a replica"


FAILOVER_RESULTS = frozenset({Ending.FAILOVER_FINISHED, Ending.NO_REPLICA, Ending.PROMOTED})
"""A sentinel leads until its failover has a result, even if another one is elected meanwhile."""

CAUSES = frozenset(Ending) - FAILOVER_RESULTS
"""These explain a later election. Any other end may be its effect."""

OWN_DECISIONS = CAUSES - {Ending.LOST_MAJORITY, Ending.DATABASE_DOWN, Ending.RESTARTED}
"""With any other reason for stepping down, a leader may only be noticing that it was replaced long ago."""

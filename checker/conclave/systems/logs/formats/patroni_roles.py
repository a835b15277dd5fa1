"""What each line of Patroni says about the role of its writer's database, after ``patroni/ha.py``.

A line that is not listed here says nothing about it. In particular, the owner of the lock need not be the primary, and
PostgreSQL may stay primary while Patroni restarts.
"""

from enum import Enum

from conclave.systems.logs.format import LogEntry


class Role(Enum):
    PROMOTES = "has asked PostgreSQL to promote"
    PENDING = "says that its promotion has not ended"
    CANCELS = "gives up its promotion"
    PRIMARY = "is the primary, or the leader of a standby cluster"
    WILL_DEMOTE = "has begun a demotion, at whose end it releases the lock"
    DEMOTES = "has found its database to be primary, and stops it"
    RELEASES = "releases the lock, which it does only if it is not the primary"
    STANDBY = "has found its database to run as a standby"
    STOPPED = "has found its database stopped, or starts it as a standby"


_ROLES = {
    **dict.fromkeys(("lead", "take", "failsafe"), Role.PRIMARY),
    **dict.fromkeys(("offline", "demote", "demoted"), Role.DEMOTES),
    **dict.fromkeys(("follow", "follow_owner", "not_renewed", "lose", "behind", "barred"), Role.STANDBY),
    "resume": Role.PROMOTES,
    "demoting": Role.WILL_DEMOTE,
    "release": Role.RELEASES,
    "stopped": Role.STOPPED,
}
"""By the name of the pattern."""

_MARKED_ROLES = {
    "is_pending": Role.PENDING,
    "promotes": Role.PROMOTES,
    "cancels": Role.CANCELS,
    "is_standby": Role.STANDBY,
    "is_stopped": Role.STOPPED,
}
"""By a group of the pattern, which takes precedence over its name."""


def role_of(entry: LogEntry) -> Role | None:
    marked = (role for group, role in _MARKED_ROLES.items() if entry.fields.get(group))
    return next(marked, _ROLES.get(entry.name))

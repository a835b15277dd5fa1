"""Known bugs in database failover."""

from conclave import Param
from conclave.models.promotion import Promotion, Replication


class NoFencing(Promotion):
    """The old primary is only unreachable, and goes on accepting writes beside the new one.

    The controller promotes a replica, but nothing *fences* the unreachable primary, for example by cutting its power.
    GitHub's incident of 21 October 2018 began like this (https://github.blog/2018-10-30-oct21-post-incident-analysis/).
    """

    shows = "uniqueness"
    where = {"n": 3, "partitions": 1}

    fencing = Param(False, "nobody stops the old primary")


class Asynchronous(Promotion):
    """A write is acknowledged before any replica has it, and is lost with the primary, although that is fenced.

    The primary crashes, and the controller promotes a replica that lacks the write. Redis Sentinel allows this
    (https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/), and so does Patroni by default
    (https://patroni.readthedocs.io/en/latest/replication_modes.html).
    """

    shows = "no lost write"
    where = {"n": 3, "crashes": 1}

    replication = Param(Replication.ASYNCHRONOUS, "when a write is acknowledged")

"""Mistakes that have been made when a replica was promoted."""

from __future__ import annotations

from conclave import Param
from conclave.models.promotion import Promotion, Replication


class NoFencing(Promotion):
    """The old primary is only cut off, and goes on taking writes: there are two.

    GitHub's outage of 21 October 2018 began like this.
    """

    shows = "uniqueness"
    where = {"n": 3, "partitions": 1}

    fencing = Param(False, "nobody stops the old primary")


class Asynchronous(Promotion):
    """A write is acknowledged before any replica has it, and is lost with the primary, although that is fenced.

    Redis Sentinel, and Patroni unless it is told otherwise, as the documentation of both says.
    """

    shows = "no lost write"
    where = {"n": 3, "crashes": 1}

    replication = Param(Replication.ASYNCHRONOUS, "when a write is acknowledged")

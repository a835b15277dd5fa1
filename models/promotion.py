"""Database failover: a controller promotes a replica when the primary is unreachable.

Sources: the documentation of Patroni 4.1.0 (*Replication modes*) and of Redis (*High availability with Redis
Sentinel*); GitHub's *October 21 post-incident analysis*, 2018; S. Sougoumarane, *Consensus algorithms at scale*, 2020.

Clients write to any node that considers itself the primary, and replicas copy its data. When a replica cannot reach the
primary and the controller sees a majority, the controller *fences* the old primary (cuts its power or detaches its
disk), promotes the node with the most data, and points all reachable nodes to it. A returning node learns the new
primary from the controller, and drops any data that the primary lacks.

Properties, and the assumptions they need:

* There are never two primaries. Needs fencing: an old primary that is merely partitioned keeps running.
* No acknowledged write is lost. Needs ``replication=quorum``: a write is acknowledged once a majority has it, so the
  controller sees a node with that write. A write acknowledged earlier is lost with the primary, even with fencing.
* While a majority is up, all nodes eventually follow one primary.
"""

from enum import Enum

from conclave import Election, Map, Optional, Param, Range, Set, Var, invariant, lemma, rule, when
from conclave.language.properties import told_by


class Replication(Enum):
    """The point at which a write is acknowledged to the client."""

    QUORUM = 0
    """Once a majority of the nodes has the write."""
    ASYNCHRONOUS = 1
    """Once the primary has the write; replicas get it later."""


class Promotion(Election, survives="crashes=1 restarts=1 partitions=1"):
    """A controller promotes a replica to primary when the old primary is down.

    Leaves out: failures of the controller (in practice a Raft cluster), fencing that fails, and the time that followers
    of a new primary need to copy its data. There are no messages in transit: the controller reads and changes all nodes
    that it reaches in one step.
    """

    __assumes__ = {
        (
            "replication is one step",
            "a replica copies and confirms the data of its primary in one step",
        ): "replicate acknowledge rejoin",
        (
            "a promotion is one step",
            "the controller reads and changes all nodes that it reaches in one step",
        ): "promote",
        (
            "fencing never fails; no fallback to asynchronous replication",
            "fencing never fails, and a primary without a quorum never falls back to asynchronous replication",
        ): "",
    }

    replication = Param(Replication.QUORUM, "when a write is acknowledged")
    fencing = Param(True, "whether the controller stops the old primary before it promotes another node")
    writes = Param(2, "writes in a run", least=1)

    Write = Range(writes)
    follows = Map(Election.Node, Optional(Election.Node), initial=0)  # a primary follows itself
    primary = Var(Election.Node)  # as the controller knows
    data = Map(Election.Node, Set(Write))
    sent = Set(Write)
    acknowledged = Set(Write)

    # The database.

    @rule(fair=None, i=Election.Node, w=Write)
    def write(self, i: int, w: int) -> None:
        """A client writes to a node that takes itself for the primary."""
        when(self.is_leader(i) and w == len(self.sent))
        self.sent.add(w)
        self.data[i].add(w)
        if self.replication == Replication.ASYNCHRONOUS:
            self.acknowledged.add(w)

    @rule(i=Election.Node, j=Election.Node)
    def replicate(self, i: int, j: int) -> None:
        """A replica gets all that its primary has."""
        when(i != j and self.follows[i] == j and self.is_leader(j) and not self.suspects(i, j))
        when(self.data[i] != self.data[j])
        self.data[i] = self.data[j]

    @rule(i=Election.Node, w=Write)
    def acknowledge(self, i: int, w: int) -> None:
        """A primary hears from enough replicas that they have a write."""
        when(self.is_leader(i) and w in self.data[i] and w not in self.acknowledged)
        when(2 * sum(self.follows[j] == i and w in self.data[j] for j in self.Node) > self.n)
        self.acknowledged.add(w)

    # The controller. It knows what a majority of the nodes report.

    @rule(i=Election.Node, by=None)
    def fence(self, i: int) -> None:
        """The controller stops a primary that a replica cannot reach: it has its power switched off."""
        when(self.fencing and i == self.primary and self.is_leader(i))
        when(any(self.may_promote(j) and self.suspects(j, i) for j in self.Node))
        self.follows[i] = None

    @rule(i=Election.Node)
    def promote(self, i: int) -> None:
        """The controller makes the replica the primary that has most of the data."""
        when(self.may_promote(i))
        when(self.follows[self.primary] != self.primary or (not self.fencing and self.suspects(i, self.primary)))
        self.primary = i
        for j in self.Node:
            if self.talks_to(i, j):
                self.follows[j] = i
                self.data[j] = self.data[i]

    @rule(i=Election.Node)
    def rejoin(self, i: int) -> None:
        """A node hears from the controller whom to follow, and drops what that one does not have."""
        when(self.follows[i] != self.primary and self.is_leader(self.primary) and self.talks_to(i, self.primary))
        self.follows[i] = self.primary
        self.data[i] = self.data[self.primary]

    def may_promote(self, i: int) -> bool:
        """Return whether the controller sees a majority in which no node has more data than ``i``."""
        return (
            self.is_current(i)
            and 2 * sum(self.talks_to(i, j) for j in self.Node) > self.n
            and all(self.data[j] <= self.data[i] for j in self.Node if self.talks_to(i, j) and self.is_current(j))
        )

    def is_current(self, i: int) -> bool:
        """Whether a node is the last primary, or has followed it."""
        return i == self.primary or self.follows[i] == self.primary

    def talks_to(self, i: int, j: int) -> bool:
        """Whether two nodes are up and reach each other."""
        return self.is_alive(i) and not self.suspects(i, j)

    def losses_in_words(self) -> str:
        """Describe the acknowledged writes that the primary lacks."""
        lost = ", ".join(
            f"write {w}" for w in self.Write if w in self.acknowledged and w not in self.data[self.primary]
        )
        return f"{lost} was acknowledged, and the primary, node {self.primary}, does not have it"

    @invariant
    @told_by(losses_in_words)
    def no_lost_write(self) -> bool:
        """The primary that the controller names has every acknowledged write."""
        return self.acknowledged <= self.data[self.primary]

    def is_leader(self, i: int) -> bool:
        return self.follows[i] == i

    def leader_of(self, i: int) -> int | None:
        return self.follows[i]

    def can_elect(self) -> bool:
        return self.majority_is_up()

    # For every n: conclave run promotion --engine every-n --property uniqueness --property "no lost write"

    @lemma
    def only_the_last_primary_leads(self) -> bool:
        """Only the node that was promoted last takes writes: the controller stops it before it promotes another."""
        return all(i == self.primary for i in self.Node if self.is_leader(i))

    @lemma(proves="no lost write")
    def a_majority_has_what_is_acknowledged(self) -> bool:
        """A majority has each acknowledged write, and has followed the last primary since.

        The controller sees a majority, too, so it sees one of these nodes, and promotes none that has less.
        """
        return all(
            2 * sum(w in self.data[i] and self.is_current(i) for i in self.Node) > self.n for w in self.acknowledged
        )

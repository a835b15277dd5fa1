"""Raft with membership changes: one member at a time, or by joint consensus.

Sources: D. Ongaro and J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014, section 6
(joint consensus); D. Ongaro, *Consensus: bridging theory and practice*, Stanford 2014, in the revision of May
2016, chapter 4 (single changes), with his correction of 2015 on the mailing list raft-dev.

Elections and replication are those of ``raft-log``. A new member receives the log as a member, or beforehand as a
learner.

Every log entry carries a configuration, and a node uses its last one, committed or not. If a change adds or removes one
member, every old majority intersects every new majority. So no two leaders commit different entries, provided that a
leader changes the configuration only after it has committed the last change and an entry of its own term. Otherwise two
leaders may make conflicting changes (``raft-members-changed-at-once``).

Joint consensus (``raft-joint``) allows any change. The leader first appends an entry with both configurations. Until
that is committed and followed by an entry with only the new configuration, every decision needs a majority of each.

A leader is required if a majority of the committed members is up, even if some node has missed a committed change. No
leader is required if an uncommitted change leaves no live majority, since the nodes that have the change obey it.

By default only members become candidates. A leader that removes itself and loses its term before committing that has
the longest log but cannot be a candidate, and it refuses its vote to the others. So no node may ever be elected again.
This also happens under joint consensus, where only the new members become candidates. Runs beyond the horizon then
violate *progress* and *lasting leader*, and *no dead end* is unknown. With ``removed_stand`` such a node becomes a
candidate, as the dissertation demands, and they hold.
"""

from functools import reduce
from operator import or_

from conclave import (
    Election,
    Fifo,
    Formula,
    Map,
    Param,
    Set,
    atom,
    eventually_always,
    implies,
    rule,
    step,
    temporal,
    when,
)
from conclave.language.rules import RuleKind
from conclave.models.raft_log import RaftLog, Role


def is_majority_up(m: Election, members: Set[int]) -> bool:
    """Return whether some live member has links to a live majority of ``members``, counting itself."""
    return any(
        i in members
        and m.alive[i]
        and 2 * sum(j in members and m.alive[j] and m.are_linked(i, j) for j in m.Node) > len(members)
        for i in m.Node
    )


def is_informed(m: RaftLog, i: int) -> bool:
    """Whether a node is up and has every committed entry, so that it knows the committed members or later ones."""
    return m.alive[i] and not m.lacks(i)


class RaftMembers(RaftLog):
    """A leader adds or removes one member at a time, by entries of the log.

    Leaves out: durations, snapshots, the followers' commit index, and leaders that step down when they lose their
    majority. There are no messages in transit: a request and its reply are one step. A change takes effect when it is
    appended, not when it is applied as in etcd.
    """

    __assumes__ = {
        (
            "members change on append, unlike in etcd",
            "a change of members takes effect when it is appended, not when it is applied as in etcd",
        ): "",
    }

    members = Param(3, "nodes that are members at first", least=1)
    lease = Param(True, "whether a node that hears from a leader ignores vote requests")
    learners = Param(False, "whether the leader sends the log to all other nodes, too")
    removed_stand = Param(False, "whether a node that is no member stands while it has entries that others lack")

    from_clients = ("write", "change")

    Members = Set(Election.Node)
    first = Map(Election.Node, Members, initial=lambda m: set(range(min(m.members, m.n))))  # before its log begins
    config = Map(Election.Node, Fifo(Members, capacity=RaftLog.entries))  # who is a member after each entry

    def members_of(self, i: int) -> Set[int]:
        """Return the node's current configuration."""
        return self.config[i][-1] if len(self.config[i]) > 0 else self.first[i]

    @rule(fair=None, i=Election.Node, k=Election.Node)
    def change(self, i: int, k: int) -> None:
        """A leader adds node k, or removes it."""
        when(self.role[i] == Role.LEADER and self.may_change(i))
        self.change_to(i, self.members_of(i) ^ {k})

    def may_change(self, i: int) -> bool:
        """Whether a leader has committed an entry of its own term, and the last change."""
        return self.has_committed(i) and self.is_settled(i)

    def is_settled(self, i: int) -> bool:
        """Whether a leader knows that the last change is committed."""
        settled = self.config[i][: len(self.committed) if self.has_committed(i) else 0]
        return self.members_of(i) == (settled[-1] if len(settled) > 0 else self.first[i])

    def change_to(self, i: int, members: Set[int]) -> None:
        """Append an entry with a new, non-empty configuration."""
        when(len(members) > 0)
        self.write_entry(i, members)

    def append(self, i: int) -> None:
        self.write_entry(i, self.members_of(i))

    def write_entry(self, i: int, members: Set[int]) -> None:
        self.need_room(i)
        self.config[i].append(members)
        super().append(i)

    def copy(self, i: int, j: int, k: int) -> None:
        super().copy(i, j, k)
        self.config[j].append(self.config[i][k])

    def cut(self, j: int, k: int) -> None:
        super().cut(j, k)
        del self.config[j][k:]

    def drop_first(self, j: int) -> None:
        super().drop_first(j)
        self.first[j] = self.config[j].popleft()

    def is_quorum(self, i: int, nodes: Set[int] | set[int]) -> bool:
        members = self.members_of(i)
        return 2 * len(nodes & members) > len(members)

    def stand(self, i: int) -> None:
        when(i in self.members_of(i) or (self.removed_stand and len(self.log[i]) > 0))
        super().stand(i)

    def talks(self, i: int, j: int) -> bool:
        """Restrict communication to the members that ``i`` knows of, and to learners."""
        return (j in self.members_of(i) or self.learners) and super().talks(i, j)

    def can_elect(self) -> bool:
        """Return whether a majority of the committed members is up, and of the new members during a change."""
        return any(is_informed(self, i) for i in self.Node) and all(
            is_majority_up(self, self.members_of(i)) for i in self.Node if is_informed(self, i)
        )

    def leads(self, i: int) -> bool:
        return self.is_leader(i)

    @temporal(otherwise="no node leads permanently")
    def lasting_leader(self) -> Formula:
        """If faults and requests stop, one node keeps leading, if one can.

        From some point on, it leads whenever a leader can be elected.
        """
        faults = (rule.name for rule in self.rules if rule.kind is RuleKind.FAULT)
        excused = ~atom(type(self).can_elect)
        lasting = (eventually_always(atom(RaftMembers.leads, arguments=(i,)) | excused) for i in self.Node)
        return implies(eventually_always(~step(*faults, *self.from_clients)), reduce(or_, lasting))


class RaftJoint(RaftMembers):
    """A leader changes any two members at once, by an entry that needs a majority of both the old and the new ones.

    This is *joint consensus*. The leader first appends an entry with both configurations. Until that is committed and
    followed by an entry with only the new configuration, every election and every commit needs a majority of each. The
    model changes one or two members at a time. All else is as in ``raft-members``, including ``removed_stand``.

    Source: D. Ongaro and J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014, section
    6.
    """

    from_clients = ("write", "begin_change")

    old = Map(Election.Node, Fifo(RaftMembers.Members, capacity=RaftLog.entries))  # the old configuration of each entry
    old_first = Map(
        Election.Node, RaftMembers.Members, initial=lambda m: set(range(min(m.members, m.n)))
    )  # before its log begins

    change = None  # type: ignore[assignment]

    def old_of(self, i: int) -> Set[int]:
        """Return the old configuration, whose majority is also needed. Outside a change it equals the current one."""
        return self.old[i][-1] if len(self.old[i]) > 0 else self.old_first[i]

    @rule(fair=None, i=Election.Node, k=Election.Node, other=Election.Node)
    def begin_change(self, i: int, k: int, other: int) -> None:
        """A leader begins to add or remove one node, or two."""
        when(k <= other and self.role[i] == Role.LEADER and self.old_of(i) == self.members_of(i) and self.is_settled(i))
        old = self.members_of(i)
        self.need_room(i)
        self.old[i].append(old)
        self.change_to(i, old ^ {k, other})

    @rule(i=Election.Node)
    def end_change(self, i: int) -> None:
        """A leader goes over to the new members alone, once the joint entry is committed."""
        when(self.role[i] == Role.LEADER and self.old_of(i) != self.members_of(i) and self.may_end(i))
        self.need_room(i)
        self.old[i].append(self.members_of(i))
        self.change_to(i, self.members_of(i))

    def may_end(self, i: int) -> bool:
        return self.has_committed(i) and self.is_settled(i)

    def append(self, i: int) -> None:
        self.need_room(i)
        self.old[i].append(self.old_of(i))
        super().append(i)

    def copy(self, i: int, j: int, k: int) -> None:
        super().copy(i, j, k)
        self.old[j].append(self.old[i][k])

    def cut(self, j: int, k: int) -> None:
        super().cut(j, k)
        del self.old[j][k:]

    def drop_first(self, j: int) -> None:
        super().drop_first(j)
        self.old_first[j] = self.old[j].popleft()

    def is_quorum(self, i: int, nodes: Set[int] | set[int]) -> bool:
        old = self.old_of(i)
        return super().is_quorum(i, nodes) and 2 * len(nodes & old) > len(old)

    def talks(self, i: int, j: int) -> bool:
        return (j in self.old_of(i) and RaftLog.talks(self, i, j)) or super().talks(i, j)

    def can_elect(self) -> bool:
        return super().can_elect() and all(
            is_majority_up(self, self.old_of(i)) for i in self.Node if is_informed(self, i)
        )

"""Mistakes that have been made when the members of a Raft cluster change."""

from __future__ import annotations

from conclave import Election, Map, Param, Set, rule, when
from conclave.models.raft_log import Role
from conclave.models.raft_members import RaftJoint, RaftMembers


class ChangedAtOnce(RaftMembers):
    """A new leader changes the members before it has committed an entry of its own term.

    The algorithm as Ongaro's thesis has it (section 4.1, 2014); he corrected it on raft-dev in 2015.
    """

    shows = "leader completeness"
    where = {"n": 4, "terms": 3, "entries": 1, "members": 4, "empty_entries": False}

    def may_change(self, i: int) -> bool:
        return self.is_settled(i)


class TwoAtOnce(RaftMembers):
    """A leader changes two members in one step, so that a majority of the old ones and one of the new are apart.

    Figure 10 of the paper, which is why there is joint consensus.
    """

    shows = "leader completeness"
    where = {"n": 3}

    @rule(fair=None, i=Election.Node, k=Election.Node, other=Election.Node)
    def change_two(self, i: int, k: int, other: int) -> None:
        when(k < other and self.role[i] == Role.LEADER and self.may_change(i))
        self.change_to(i, self.members_of(i) ^ {k, other})


class LearnersCounted(RaftMembers):
    """A leader commits an entry because learners have it, which do not vote.

    Section 4.2.1 of Ongaro's thesis: a new server gets the log without being counted.
    """

    shows = "leader completeness"
    where = {"n": 4, "members": 3, "entries": 1, "learners": True, "empty_entries": False}

    def is_quorum(self, i: int, nodes: Set[int] | set[int]) -> bool:
        return 2 * len(nodes) > len(self.members_of(i))


class JointTooShort(RaftJoint):
    """A leader goes over to the new members before the joint entry is committed.

    Section 6 of the paper has it wait for that.
    """

    shows = "leader completeness"
    where = {"n": 3}

    def may_end(self, i: int) -> bool:
        return True


class RemovedDisturbs(RaftMembers):
    """A node that was removed does not know it, times out forever, and its vote requests depose every leader.

    Section 6 of the paper, which has nodes ignore vote requests while they hear from a leader.
    """

    shows = "lasting leader"
    where = {"n": 3, "members": 2, "early_timeouts": 0, "empty_entries": False}

    lease = Param(False, "nodes heed every vote request")
    # Nodes 0 and 1 have removed node 2. The entry is gone, since no log may stay behind while terms go on without end.
    first = Map(Election.Node, RaftMembers.Members, initial=[{0, 1}, {0, 1}, {0, 1, 2}])
    role = Map(Election.Node, Role, initial=[Role.LEADER, Role.FOLLOWER, Role.FOLLOWER])

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        """Node 2 lacks the entry that removed it."""
        return candidate != 2 and super().is_up_to_date(candidate, j)

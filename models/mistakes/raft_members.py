"""Known bugs in Raft's membership changes."""

from conclave import Election, Map, Param, Set, rule, when
from conclave.models.raft_log import Role
from conclave.models.raft_members import RaftJoint, RaftMembers


class ChangedAtOnce(RaftMembers):
    """A new leader changes the members before it has committed an entry of its own term.

    Two leaders can then make different changes whose majorities do not intersect, and a committed entry is lost. D.
    Ongaro's thesis *Consensus: bridging theory and practice* had the algorithm in this form (section 4.1, 2014). He
    corrected it in 2015 (https://groups.google.com/g/raft-dev/c/t4xj6dJTP6E).
    """

    shows = "leader completeness"
    where = {"n": 4, "terms": 3, "entries": 1, "members": 4, "empty_entries": False}

    def may_change(self, i: int) -> bool:
        return self.is_settled(i)


class TwoAtOnce(RaftMembers):
    """A leader changes two members in one step, so that an old majority and a new one need not intersect.

    One majority can then commit an entry while the other elects a leader without it. Figure 10 of the Raft paper (D.
    Ongaro and J. Ousterhout, 2014) shows two such majorities, and is the reason for joint consensus (``raft-joint``).
    """

    shows = "leader completeness"
    where = {"n": 3}

    @rule(fair=None, i=Election.Node, k=Election.Node, other=Election.Node)
    def change_two(self, i: int, k: int, other: int) -> None:
        when(k < other and self.role[i] == Role.LEADER and self.may_change(i))
        self.change_to(i, self.members_of(i) ^ {k, other})


class LearnersCounted(RaftMembers):
    """A leader commits an entry because learners have it, which do not vote.

    A *learner* gets the log before it becomes a member. If it counts, a majority of the members may lack a committed
    entry, and elect a leader without it. In section 4.2.1 of D. Ongaro's thesis *Consensus: bridging theory and
    practice* (2014), a new server is not counted.
    """

    shows = "leader completeness"
    where = {"n": 4, "members": 3, "entries": 1, "learners": True, "empty_entries": False}

    def is_quorum(self, i: int, nodes: Set[int] | set[int]) -> bool:
        return 2 * len(nodes) > len(self.members_of(i))


class JointTooShort(RaftJoint):
    """A leader goes over to the new members before the joint entry is committed.

    The joint entry needs a majority of both the old and the new members. Until it is committed, the old members can
    still elect a leader alone. Section 6 of the Raft paper (D. Ongaro and J. Ousterhout, 2014) has the leader wait for
    that.
    """

    shows = "leader completeness"
    where = {"n": 3}

    def may_end(self, i: int) -> bool:
        return True


class RemovedDisturbs(RaftMembers):
    """A node that was removed does not know it, times out forever, and its vote requests depose every leader.

    The removed node gets no heartbeats, and each of its requests has a higher term. Section 6 of the Raft paper (D.
    Ongaro and J. Ousterhout, 2014) therefore has nodes ignore vote requests while they hear from a leader.
    """

    shows = "lasting leader"
    where = {"n": 3, "members": 2, "early_timeouts": 0, "empty_entries": False}

    lease = Param(False, "nodes heed every vote request")
    # Nodes 0 and 1 have removed node 2. The entry is omitted, since no log may lag while terms grow without bound.
    first = Map(Election.Node, RaftMembers.Members, initial=[{0, 1}, {0, 1}, {0, 1, 2}])
    role = Map(Election.Node, Role, initial=[Role.LEADER, Role.FOLLOWER, Role.FOLLOWER])

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        """Node 2 lacks the entry that removed it."""
        return candidate != 2 and super().is_up_to_date(candidate, j)

"""Known bugs in implementations of Raft's log replication."""

from conclave import Election, Map, Param, Range, rule, when
from conclave.models.raft_log import RaftLog, Role


class OldTermsCounted(RaftLog):
    """A leader commits an entry of an older term once a majority has it, and another leader overwrites it.

    A node without the entry can still be elected, if its last entry has a later term. Figure 8 of the Raft paper (D.
    Ongaro and J. Ousterhout, 2014) shows this, and is the reason why leaders count only entries of their own term.
    """

    shows = "state machine safety"
    where = {"n": 3, "terms": 4}

    def may_commit(self, i: int, k: int) -> bool:
        return True


class EntryBeforeNotChecked(RaftLog):
    """A node takes an entry without the consistency check, which compares the entry before it.

    Two logs can then agree in one entry and differ in an earlier one, so leaders commit different entries at the same
    index. The check is step 2 of AppendEntries in figure 2 of the Raft paper (D. Ongaro and J. Ousterhout, 2014).
    """

    shows = "state machine safety"
    where = {"n": 3, "terms": 3}

    def matches_before(self, i: int, j: int, k: int) -> bool:
        return k <= len(self.log[j])


class CutByLateMessage(RaftLog):
    """A node drops all entries after the one that it gets, although it has that one already.

    A late or repeated message then removes entries that the node has confirmed. The Raft paper (D. Ongaro and J.
    Ousterhout, 2014) has a node drop entries only after a conflict (figure 2, step 3 of AppendEntries).
    """

    shows = "leader completeness"
    where = {"n": 3}

    def conflicts(self, i: int, j: int, k: int) -> bool:
        return True


class LongestLogWins(RaftLog):
    """Voters compare how long logs are, and not the terms of their last entries.

    A long log of uncommitted entries can then beat a shorter one that has a committed entry. Section 5.4.1 of the Raft
    paper (D. Ongaro and J. Ousterhout, 2014) compares the terms first.
    """

    shows = "leader completeness"
    where = {"n": 3, "terms": 3}

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        return len(self.log[candidate]) >= len(self.log[j])


class ReadsAtOnce(RaftLog):
    """A new leader answers reads before it has committed an entry, and does not know the latest writes.

    A new leader has all committed entries, but does not know which of its entries those are. Section 8 of the Raft
    paper (D. Ongaro and J. Ousterhout, 2014) has it commit an empty entry first.
    """

    shows = "no stale read"
    where = {"n": 3, "reads": True}

    def may_answer(self, i: int) -> bool:
        return True


class NoEmptyEntry(RaftLog):
    """A new leader appends nothing of its own, so that entries of older terms stay uncommitted until a client writes.

    A leader commits entries of older terms only together with one of its own. Section 8 of the Raft paper (D. Ongaro
    and J. Ousterhout, 2014) has it commit an empty entry first.
    """

    shows = "progress"
    where = {"n": 3, "terms": 3}

    empty_entries = Param(False, "a new leader appends nothing of its own")


class LogNotOnDisk(RaftLog):
    """A node confirms an entry before it is on stable storage, and loses it in a crash.

    A committed entry is then left on a minority, and a node without it can be elected. Figure 2 of the Raft paper (D.
    Ongaro and J. Ousterhout, 2014) has the log on stable storage before any answer is sent.
    """

    shows = "leader completeness"
    where = {"n": 3, "crashes": 1, "restarts": 1}

    def forget(self, i: int) -> None:
        super().forget(i)
        if len(self.log[i]) > 0:
            self.cut(i, len(self.log[i]) - 1)


class LogReadTooEarly(RaftLog):
    """A node reads how long its log is, then gets an entry, and then votes by the length that it has read.

    The node thus votes for a candidate that lacks a committed entry. SOFAJRaft had this bug (issue 882, 2022), which
    was seen in braft, too.
    """

    shows = "leader completeness"
    where = {"n": 3}

    length_read = Map(Election.Node, Range(RaftLog.entries + 1))

    @rule(i=Election.Node)
    def read_length(self, i: int) -> None:
        when(self.length_read[i] != len(self.log[i]))
        self.length_read[i] = len(self.log[i])

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        return self.length_read[j] == 0 or super().is_up_to_date(candidate, j)


class LeadsAfterRestart(RaftLog):
    """A leader that restarts goes on leading in its term, without its last entry, which was not on stable storage.

    The leader then lacks an entry that it has committed. In ``raft-log``, a node restarts as a follower. Apache Kafka
    had this bug (KAFKA-10527, 2020).
    """

    shows = "leader completeness"
    where = {"n": 3, "entries": 1, "crashes": 1, "restarts": 1}

    was_leader = Map(Election.Node, bool)  # as its state file says

    def lead(self, i: int) -> None:
        super().lead(i)
        self.was_leader[i] = True

    def enter(self, i: int, term: int) -> None:
        super().enter(i, term)
        self.was_leader[i] = False

    def forget(self, i: int) -> None:
        super().forget(i)
        if self.was_leader[i]:
            self.cut(i, 0)

    def wake(self, i: int) -> None:
        if self.was_leader[i]:
            self.role[i] = Role.LEADER

"""Mistakes that have been made with Raft's log."""

from __future__ import annotations

from conclave import Election, Map, Param, Range, rule, when
from conclave.models.raft_log import RaftLog, Role


class OldTermsCounted(RaftLog):
    """A leader commits an entry of an older term once a majority has it, and another leader overwrites it.

    Figure 8 of the paper, which is why leaders count only entries of their own term.
    """

    shows = "state machine safety"
    where = {"n": 3, "terms": 4}

    def may_commit(self, i: int, k: int) -> bool:
        return True


class EntryBeforeNotChecked(RaftLog):
    """A node takes an entry without the consistency check, which compares the entry before it.

    Step 2 of AppendEntries in figure 2 of the paper.
    """

    shows = "state machine safety"
    where = {"n": 3, "terms": 3}

    def matches_before(self, i: int, j: int, k: int) -> bool:
        return k <= len(self.log[j])


class CutByLateMessage(RaftLog):
    """A node drops all entries after the one that it gets, although it has that one already.

    The paper has it drop entries only after a conflict (step 3 of AppendEntries): a late or repeated message would
    otherwise take away entries that the node has confirmed.
    """

    shows = "leader completeness"
    where = {"n": 3}

    def conflicts(self, i: int, j: int, k: int) -> bool:
        return True


class LongestLogWins(RaftLog):
    """Voters compare how long logs are, and not the terms of their last entries.

    Section 5.4.1 of the paper compares the terms first.
    """

    shows = "leader completeness"
    where = {"n": 3, "terms": 3}

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        return len(self.log[candidate]) >= len(self.log[j])


class ReadsAtOnce(RaftLog):
    """A new leader answers reads before it has committed an entry, and does not know the latest writes.

    Section 8 of the paper has a leader commit an empty entry first.
    """

    shows = "no stale read"
    where = {"n": 3, "reads": True}

    def may_answer(self, i: int) -> bool:
        return True


class NoEmptyEntry(RaftLog):
    """A new leader appends nothing of its own, so that entries of older terms stay uncommitted until a client writes.

    Section 8 of the paper has a leader commit an empty entry first.
    """

    shows = "progress"
    where = {"n": 3, "terms": 3}

    empty_entries = Param(False, "a new leader appends nothing of its own")


class LogNotOnDisk(RaftLog):
    """A node confirms an entry before it is on stable storage, and loses it in a crash.

    Figure 2 of the paper has the log on stable storage before any answer is sent.
    """

    shows = "leader completeness"
    where = {"n": 3, "crashes": 1, "restarts": 1}

    def forget(self, i: int) -> None:
        super().forget(i)
        if len(self.log[i]) > 0:
            self.cut(i, len(self.log[i]) - 1)


class LogReadTooEarly(RaftLog):
    """A node reads how long its log is, then gets an entry, and then votes by the length that it has read.

    SOFAJRaft (issue 882, 2022), seen in braft, too.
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

    Apache Kafka (KAFKA-10527, 2020).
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

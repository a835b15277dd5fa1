"""Raft with its log: election, replication and commitment.

Source: D. Ongaro and J. Ousterhout, *In search of an understandable consensus algorithm*, USENIX ATC 2014, figures 2
and 8; the same rules are in chapter 3 of D. Ongaro, *Consensus: bridging theory and practice*, revision of May 2016.

A leader appends entries to its log and replicates them. An entry of the leader's own term is committed once a majority
has it, together with all earlier entries. A node votes only for a candidate whose log is at least as up to date as its
own, so a new leader has every committed entry.

* *Leader completeness* and *state machine safety* hold under all faults: nodes may crash and restart, messages may be
  delayed or duplicated, and timeouts may expire at any time.
* *Progress* (a leader's entries are eventually committed) needs the empty entry that a new leader appends at once:
  entries of older terms are committed only together with it.

A request and its reply are one step, and a leader may send or resend any entry at any time. This covers delayed and
duplicated requests; a delayed reply only makes a leader commit later. Since a term has one leader, term and index
identify an entry, and a log is a list of terms. Once all nodes have the oldest committed entry, it is dropped from all
logs, so unbounded logs and terms need only finitely many states.
"""

from enum import Enum
from typing import ClassVar

from conclave import (
    UNLIMITED,
    Bool,
    Counter,
    Election,
    Fifo,
    Formula,
    Map,
    Optional,
    Param,
    Range,
    Set,
    Var,
    eventually_always,
    fault,
    implies,
    invariant,
    leads_to,
    rule,
    step,
    temporal,
    when,
    within,
)
from conclave.language.rules import RuleKind


class Role(Enum):
    """The role of a node in its term."""

    FOLLOWER = 0
    CANDIDATE = 1
    LEADER = 2


class RaftLog(Election, survives="crashes=1 restarts=1"):
    """The node with the votes of a majority leads for one term, and replicates its log.

    Leaves out: durations, snapshots, the followers' commit index, and leaders that step down when they lose their
    majority. There are no messages in transit: a request and its reply are one step. Membership changes are in
    ``raft-members``.
    """

    __assumes__ = {
        (
            "timeouts wait for elections unless early",
            "a timeout that is not early waits until no leader is heard, and no election is under way",
        ): "timeout",
        (
            "a request with its answer is one step",
            "no messages: a request and its answer are one step",
        ): "request_vote write replicate heartbeat read",
        (
            "a leader sees all logs",
            "a leader knows at once which logs have an entry",
        ): "followers_with begins_as_committed drop_first",
        ("nodes know their leader at once", "a node knows at once who leads in its term"): "leader_of",
        (
            "a restart loses no write",
            "a restarted node still has its term, vote and log: no write is left unsynced",
        ): "",
    }

    entries = Param(2, "entries that a log holds", least=1)
    terms = Param(2, "terms that may be in use beside the oldest", least=1)
    early_timeouts = Param(
        UNLIMITED, "times in a run that a node times out although it hears from a leader", least=0, unlimited=True
    )
    lease = Param(False, "whether a node that hears from a leader ignores vote requests")
    empty_entries = Param(True, "whether a new leader appends an empty entry at once")
    reads = Param(False, "whether clients read from leaders")

    from_clients: ClassVar[tuple[str, ...]] = ("write",)
    """The rules that stand for client requests. Progress is required once they stop."""

    Term = Counter(spread=terms)
    Index = Range(entries)
    Log = Fifo(Term, capacity=entries)  # the term of each entry
    term = Map(Election.Node, Term)
    voted_for = Map(Election.Node, Optional(Election.Node))
    role = Map(Election.Node, Role)
    votes = Map(Election.Node, Set(Election.Node))  # the votes that a candidate has received
    log = Map(Election.Node, Log)
    committed = Fifo(Term, capacity=entries)  # history variable: the entries that any leader has committed
    overwritten = Var(Bool)
    stale_read = Var(Bool)

    # Elections.

    @rule(fair="strong", i=Election.Node)
    def timeout(self, i: int) -> None:
        """A node hears from no leader, and no election is under way."""
        when(not any(self.hears_from(i, j) for j in self.Node))
        when(not any(self.may_win_vote(j, k) for j in self.Node for k in self.Node))
        self.stand(i)

    @fault(i=Election.Node)
    def early_timeout(self, i: int) -> None:
        """A node times out at any other time."""
        when(self.alive[i])
        self.stand(i)

    def stand(self, i: int) -> None:
        """Start a new term as a candidate and vote for oneself."""
        when(self.role[i] != Role.LEADER)
        self.enter(i, self.term[i] + 1)
        self.role[i] = Role.CANDIDATE
        self.voted_for[i] = i
        self.votes[i].add(i)
        if self.is_quorum(i, self.votes[i]):  # if it is the only member
            self.lead(i)

    @rule(i=Election.Node, j=Election.Node)
    def request_vote(self, i: int, j: int) -> None:
        """A candidate asks node j for its vote, and gets the answer."""
        when(self.may_win_vote(i, j))
        when(not self.lease or not any(self.role[k] == Role.LEADER and self.talks(k, j) for k in self.Node))
        when(not self.lease or self.role[j] != Role.LEADER)
        if self.follows(j, i) and self.is_free(j, i) and self.is_up_to_date(i, j):
            self.voted_for[j] = i
            self.votes[i].add(j)
            if self.is_quorum(i, self.votes[i]):
                self.lead(i)

    def may_win_vote(self, i: int, j: int) -> bool:
        """Whether ``i`` is a candidate, and a request to ``j`` would change anything."""
        if not self.alive[i] or self.role[i] != Role.CANDIDATE or j in self.votes[i] or not self.talks(i, j):
            return False
        return self.term[i] != self.term[j] or (self.is_free(j, i) and self.is_up_to_date(i, j))

    def is_free(self, j: int, candidate: int) -> bool:
        """Whether ``j`` can still vote for a candidate in this term."""
        return self.voted_for[j] is None or self.voted_for[j] == candidate

    def is_up_to_date(self, candidate: int, j: int) -> bool:
        """Return whether the candidate's log is at least as up to date as that of ``j``: by last term, then length."""
        if len(self.log[j]) == 0 or len(self.log[candidate]) == 0:
            return len(self.log[j]) == 0
        voter_term, last_term = self.log[j][-1], self.log[candidate][-1]
        return last_term > voter_term or (last_term == voter_term and len(self.log[candidate]) >= len(self.log[j]))

    def is_quorum(self, i: int, nodes: Set[int] | set[int]) -> bool:
        """Return whether ``nodes`` suffice to elect ``i`` or to commit its entries."""
        return 2 * len(nodes) > self.n

    def lead(self, i: int) -> None:
        """Become the leader, and append the empty entry if that is enabled."""
        self.role[i] = Role.LEADER
        self.votes[i].clear()
        if self.empty_entries:
            self.append(i)

    # The log.

    @rule(fair=None, i=Election.Node)
    def write(self, i: int) -> None:
        """A leader appends an entry for a client."""
        when(self.role[i] == Role.LEADER)
        self.append(i)

    def append(self, i: int) -> None:
        """Append an entry of the leader's term."""
        self.need_room(i)
        self.log[i].append(self.term[i])
        self.commit(i)

    def need_room(self, i: int) -> None:
        """Bound the model at a full log."""
        within(len(self.log[i]) < self.entries)

    @rule(i=Election.Node, j=Election.Node, k=Index)
    def replicate(self, i: int, j: int, k: int) -> None:
        """A leader sends entry k to node j, perhaps not for the first time, and gets the answer."""
        when(self.role[i] == Role.LEADER and k < len(self.log[i]) and self.talks(i, j))
        when(
            self.matches_before(i, j, k) and (k == len(self.log[j]) or self.conflicts(i, j, k))
        )  # else nothing changes
        if self.follows(j, i):
            self.step_down(j)
            self.cut(j, k)
            self.copy(i, j, k)
            self.commit(i)

    @rule(i=Election.Node, j=Election.Node)
    def heartbeat(self, i: int, j: int) -> None:
        """A leader speaks to a node that does not follow it."""
        when(self.role[i] == Role.LEADER and self.talks(i, j))
        when(self.term[i] != self.term[j] or self.role[j] == Role.CANDIDATE)
        if self.follows(j, i):
            self.step_down(j)

    def matches_before(self, i: int, j: int, k: int) -> bool:
        """Return whether both logs have the same entry before index k (the consistency check)."""
        return k == 0 or (k <= len(self.log[j]) and self.log[j][k - 1] == self.log[i][k - 1])

    def conflicts(self, i: int, j: int, k: int) -> bool:
        """Return whether ``j`` has a different entry at index k, which must be dropped with all later ones."""
        return self.log[j][k] != self.log[i][k]

    def cut(self, j: int, k: int) -> None:
        """Drop entry k and all that follow it."""
        del self.log[j][k:]

    def copy(self, i: int, j: int, k: int) -> None:
        self.log[j].append(self.log[i][k])

    def commit(self, i: int) -> None:
        """Commit the entries that a majority has, and drop those that all nodes have."""
        for k in self.Index:
            if k < len(self.log[i]) and self.may_commit(i, k) and self.is_quorum(i, self.followers_with(i, k)):
                for p in range(k + 1):
                    if p == len(self.committed):
                        self.committed.append(self.log[i][p])
                    elif self.committed[p] != self.log[i][p]:
                        self.overwritten = True
        for _ in self.Index:
            if len(self.committed) > 0 and all(self.begins_as_committed(j) for j in self.Node):
                self.committed.popleft()
                for j in self.Node:
                    self.drop_first(j)

    def may_commit(self, i: int, k: int) -> bool:
        """Return whether entry k may be committed by counting replicas: only if it is of the leader's own term."""
        return self.log[i][k] == self.term[i]

    def followers_with(self, i: int, k: int) -> set[int]:
        """Return the nodes in the leader's term that have its entry k."""
        return {
            j
            for j in self.Node
            if self.term[j] == self.term[i] and k < len(self.log[j]) and self.log[j][k] == self.log[i][k]
        }

    def begins_as_committed(self, j: int) -> bool:
        return len(self.log[j]) > 0 and self.log[j][0] == self.committed[0]

    def drop_first(self, j: int) -> None:
        """Drop the oldest entry, which all nodes have."""
        self.log[j].popleft()

    @rule(fair=None, i=Election.Node)
    def read(self, i: int) -> None:
        """A leader answers a client from its log, after it has heard from a majority."""
        when(self.reads and self.role[i] == Role.LEADER and self.may_answer(i))
        when(self.is_quorum(i, {j for j in self.Node if i == j or (self.term[j] <= self.term[i] and self.talks(i, j))}))
        self.stale_read = len(self.committed) > 0 and not self.has_committed(i)

    def may_answer(self, i: int) -> bool:
        """Return whether a leader knows what is committed, which takes a committed entry of its own term."""
        return self.has_committed(i)

    def has_committed(self, i: int) -> bool:
        """Whether the last committed entry is of a leader's own term."""
        return len(self.committed) > 0 and self.committed[-1] == self.term[i]

    # Terms.

    def talks(self, i: int, j: int) -> bool:
        """Return whether a request can get from ``i`` to ``j``, and the reply back."""
        return i != j and self.alive[j] and self.reaches(i, j) and self.reaches(j, i)

    def hears_from(self, i: int, leader: int) -> bool:
        """Return whether ``leader`` leads and can communicate with ``i``."""
        return self.role[leader] == Role.LEADER and self.talks(leader, i)

    def follows(self, j: int, i: int) -> bool:
        """Advance the node with the lower term to the higher term. Return whether ``j`` accepts requests from ``i``."""
        if self.term[i] < self.term[j]:
            self.enter(i, self.term[j])
            return False
        if self.term[j] < self.term[i]:
            self.enter(j, self.term[i])
        return True

    def enter(self, i: int, term: int) -> None:
        """Begin a higher term as a follower."""
        self.term[i] = term
        self.voted_for[i] = None
        self.step_down(i)

    def step_down(self, i: int) -> None:
        self.role[i] = Role.FOLLOWER
        self.votes[i].clear()

    def forget(self, i: int) -> None:
        """Reset the volatile state. Term, vote and log are on stable storage."""
        self.step_down(i)

    # Properties.

    @invariant
    def leader_completeness(self) -> bool:
        """The leader of the latest term has all committed entries."""
        return not any(
            self.role[i] == Role.LEADER and all(self.term[j] <= self.term[i] for j in self.Node) and self.lacks(i)
            for i in self.Node
        )

    def lacks(self, i: int) -> bool:
        """Whether a committed entry is missing from the log of a node."""
        return self.log[i][: len(self.committed)] != self.committed

    @invariant
    def state_machine_safety(self) -> bool:
        """No two leaders commit different entries at the same place."""
        return not self.overwritten

    @invariant
    def no_stale_read(self) -> bool:
        """A read returns everything that was committed before it."""
        return not self.stale_read

    @temporal(otherwise="what a leader has written stays uncommitted")
    def progress(self) -> Formula:
        """If faults and writes stop, all entries of a leader get committed."""
        faults = (rule.name for rule in self.rules if rule.kind is RuleKind.FAULT)
        return implies(
            eventually_always(~step(*faults, *self.from_clients)),
            leads_to(RaftLog.has_uncommitted, RaftLog.has_all_committed),
        )

    def has_uncommitted(self) -> bool:
        """Whether a leader has entries that are not committed."""
        return any(self.is_alive(i) and self.is_leader(i) and len(self.log[i]) > len(self.committed) for i in self.Node)

    def has_all_committed(self) -> bool:
        """Whether all entries of a leader are committed, or no leader can be elected."""
        return not self.can_elect() or any(
            self.is_alive(i) and self.is_leader(i) and len(self.log[i]) == len(self.committed) for i in self.Node
        )

    # Interface to the election properties.

    def is_leader(self, i: int) -> bool:
        return self.role[i] == Role.LEADER

    def leader_of(self, i: int) -> int | None:
        """Return the leader of the node's term."""
        for j in self.Node:
            if self.role[j] == Role.LEADER and self.term[j] == self.term[i]:
                return j
        return None

    def term_of(self, i: int) -> int:
        return self.term[i]

    def can_elect(self) -> bool:
        return self.majority_is_up()

"""Acts: statements of log lines about elections, in terms common to all systems. Nothing is guessed.

``rules.py`` checks acts against the rules of the protocol; ``elections.py`` lists the failed elections.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum

from conclave.systems.logs.log_line import Line


class ActKind(Enum):
    """The kind of an act. Each value documents what the writer of the line does, and which fields apply.

    A format emits only acts that its lines state for certain.
    """

    START = "starts, in `term` if it reads one from stable storage; its last lines may be lost unless `is_whole`"
    RESET = "starts with empty stable storage, which the system allows"
    TERM = "is in `term`"
    STAND = "becomes a candidate; if `is_whole`, every vote that it receives is logged"
    VOTE = "votes for `other`; `voter_log` and `ballot` show how up to date the two logs are"
    REFUSE = "refuses to vote for `other`, for the reason `why`"
    HEAR = "receives the vote `ballot` from `other`"
    COUNT = "counts the vote of `other`; if `ballot` is set, it must have received that vote"
    MISS = "gets no vote from `other`, for the reason `why`"
    FAIL = "loses an election or cannot become a candidate, for the reason `why`"
    QUIT = "ends its candidacy, if any, because of `other`, for the reason `why`"
    WIN = "wins, or learns that `other` has won; `votes` is the tally, if logged"
    LEAD = "starts to lead, which requires an earlier victory"
    YIELD = "is not the leader"
    FOLLOW = "names `other` as the leader"
    RECALL = "names `other` as the leader in `term`, but may mean the leader of an earlier term"
    IMPLY = "implies that `other`, or else itself, was elected in `term` or earlier; `why` is set if it steps down"
    SIZE = "implies that there are at least `voters` members, or that `needed` votes are a majority"
    HOLD = "holds the lock; if `is_whole`, without interruption since its previous HOLD"
    DROP = "may have lost the lock"
    DISSENT = "never saw the primary down that `other` replaces"


@dataclass(frozen=True, slots=True)
class Act:
    """One statement of a log line. ``ActKind`` gives the meaning of the fields for each kind.

    ``voters`` and ``needed`` are lower bounds on the number of voters and on the quorum; 0 if unknown.
    """

    kind: ActKind
    line: Line
    term: int | None = None
    other: str | None = None
    is_pre_vote: bool = False
    is_whole: bool = False
    votes: int | None = None
    voters: int = 0
    needed: int = 0
    voter_log: tuple[int, ...] = ()
    ballot: tuple[int | str, ...] = ()
    why: str = ""
    is_recalled: bool = False
    """Whether the line only repeats an earlier vote, which may be older than the log."""
    is_implied: bool = False
    """Whether the line names the term after ``term``, which the member enters."""


@dataclass(frozen=True)
class Evidence:
    """The acts of each member that has a log, in log order.

    ambiguous: names that may denote the same member as another name.
    always_logged: kinds of acts that always leave a line, so that a missing line proves their absence.
    voters: all voting members, if known.
    """

    acts: Mapping[str, Sequence[Act]] = field(default_factory=dict)
    ambiguous: frozenset[str] = frozenset()
    always_logged: frozenset[ActKind] = frozenset()
    voters: tuple[str, ...] = ()
    is_one_cluster: bool = True
    """Whether the logs are those of one cluster, and each is that of one member. If not, no rule applies."""
    has_votes: bool = True
    """Whether members vote. If they compete for a lock instead, the size of the cluster does not matter."""
    term: str = "term"
    """The system's word for a term."""

    @property
    def all_acts(self) -> list[tuple[str, Act]]:
        return [(node, act) for node, acts in self.acts.items() for act in acts]

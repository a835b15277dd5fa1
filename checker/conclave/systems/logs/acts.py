"""Acts: statements of log lines about elections, in terms common to all systems. Nothing is guessed.

``rules.py`` checks acts against the rules of the protocol; ``elections.py`` lists the failed elections.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from enum import Enum
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from conclave.systems.logs.event import Line


class ActKind(Enum):
    """The kind of an act. A format emits only acts that its lines state for certain."""

    START = "starts, in `term` if it reads one from stable storage; its last lines may be lost unless `is_whole`"
    RESET = "starts with empty stable storage, which the system allows"
    TERM = "is in `term`"
    STAND = "becomes a candidate; if `is_whole`, each vote that it gets leaves a line"
    VOTE = "votes for `other`; `own` and `its` tell how fresh both logs are"
    REFUSE = "does not vote for `other`, and tells `why`"
    HEAR = "receives a vote of `other`, for `its`"
    COUNT = "counts the vote of `other`; if that is for `its`, it must have heard that vote"
    MISS = "gets no vote from `other`, and tells `why`"
    FAIL = "does not win, or does not even become a candidate, and tells `why`"
    QUIT = "ends its candidacy, if it has one, and tells `why`; `other` caused that"
    WIN = "wins, or finds that `other` has; with so many `votes`, if the line tells"
    LEAD = "begins to lead, which it only does after it has won"
    YIELD = "does not lead"
    FOLLOW = "names `other` as the leader"
    RECALL = "names `other` as the leader in `term`, but may mean the leader of an earlier term"
    IMPLY = "implies that `other`, or else itself, was elected earlier, at the latest in `term`; `why` it stops leading"
    SIZE = "implies that there are at least `voters` members, or that `needed` votes are a majority"
    HOLD = "holds the lock at the time of the line; if `is_whole`, it has since its last such line"
    DROP = "may have lost the lock"
    DISSENT = "never sees the primary down that `other` replaces"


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
    own: tuple[int, ...] = ()
    its: tuple[int | str, ...] = ()
    why: str = ""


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
    has_votes: bool = True
    """Whether members vote. If they compete for a lock instead, the size of the cluster does not matter."""
    term: str = "term"
    """The system's word for a term."""

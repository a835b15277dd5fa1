"""Parses the logs of Consul and Nomad, at any level, into steps of ``models/raft.py``.

Voters do not log their votes. The winner logs its tally, and the parser picks members that can have voted. Followers do
not log changes of term or leader, so these steps are inferred before the next line that names either. A pre-vote is not
binding, so the election begins when the pre-vote is won.

The line about a rejected vote has no term, so a wrong leader in it may pass for an earlier or a later leader.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import pairwise
from math import inf

from conclave.semantics.traces.trace_text import printable
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import Event, FactKind, Logs
from conclave.systems.logs.event_parser import RAFT, RULES, RaftParser, build_logs
from conclave.systems.logs.format import UNNAMED, Fields, LogEntry, LogFormat, MemberLogs
from conclave.systems.logs.formats.hashicorp_acts import evidence, step_down_reason
from conclave.systems.logs.formats.hashicorp_lines import (
    ANNOUNCEMENT,
    OLDER,
    STOP,
    find,
    is_relevant,
    mentions,
    peer_addresses,
    prepare,
)
from conclave.systems.logs.log_line import Line

ANNOUNCEMENT_SECONDS = 3.0
"""An announcement of a leader is taken to mean a victory that a line shows within this time."""

SLACK_SECONDS = 1.0
"""Allowance for message delay and clock skew."""

MAX_QUORUM = 8

TIMEOUTS = ("time_out", "try_again")
DEBUG_LINES = ("ask", "needs", "granted", "denied")


@dataclass(frozen=True)
class _Win:
    """A won election. ``unreachable`` holds the members that received no vote request."""

    name: str
    term: int
    line: Line
    tally: int
    unreachable: frozenset[str]


class _HashicorpParser(RaftParser):
    ignored = ("configure", "no_answer", "would_lose", "reject", "replicate", "peer", "contact", *DEBUG_LINES)

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        self.last_leader = ""
        """The leader before the member timed out."""
        self.step_down_reason = ""
        self.has_crossed_heartbeat = False
        """Whether it is unknown if the member follows in the term of its candidacy or in the previous one."""
        supported = (win for win, voters in cluster.voters_of.items() if name in voters)
        self.pending_votes = sorted(supported, key=lambda win: -win.term)
        """The elections in which it has yet to vote, latest first."""
        self.next_term: float = inf
        """The next term that its log mentions."""
        self.role_is_logged = False
        self.won_term = 0
        """The term of its last victory, if logged."""

    def read(self, entries: Sequence[LogEntry]) -> None:
        next_terms: list[float] = [inf]
        for entry in reversed(entries):
            is_new = entry.name == "start" and entry.fields["index"] == "0"
            next_terms.append(inf if is_new else _term_before(entry, next_terms[-1]))

        for entry, term in zip(entries, reversed(next_terms), strict=False):
            self.entry = entry
            self.next_term = term
            if not self.steps and entry.name not in ("start", "stop"):
                self.observe()
            self.dispatch(entry)
            self.role_is_logged |= entry.name in ("start", "follow", "stand")

        self.vote(inf)

    def infer(self, sender: str, kind: str, term: int, line: Line) -> Event:
        """Add the unlogged receipt of a message."""
        event = Event(self.name, RULES.get(kind, "on_answer"), sender, {"kind": kind, "term": term}, time=line.time)
        event.lines = [line]
        event.is_inferred = True
        self.steps.append(event)
        self.term = term
        self.role = "FOLLOWER"
        self.leader = None
        return event

    def vote(self, until: float) -> None:
        while self.pending_votes and self.pending_votes[-1].term <= until:
            win = self.pending_votes.pop()
            self.infer(win.name, "VOTE", win.term, win.line).sent = {"kind": "VOTE_RESP"}

    def reach(self, term: int) -> None:
        """Advance the member to ``term``, which it may have learned from anyone."""
        self.vote(term)
        if term < self.term and self.has_crossed_heartbeat:
            self.observe().given.update(term=term, voted_for=None)
        elif term > self.term:
            event = self.hear_term(term)
            event.unlogged = self.cluster.has_begun(term)
            event.is_inferred = True
            self.leader = None
        self.term = term
        self.has_crossed_heartbeat = False

    def follow_leader(self, leader: str) -> None:
        if leader == self.leader and self.role == "FOLLOWER":
            return

        term = self.cluster.term_of(leader, self.entry.line.time, self.term, self.next_term)
        may_cross_heartbeat = self.candidacy_term == self.term and self.role != "LEADER"
        if (
            term is None
            and may_cross_heartbeat
            and any(win.term < self.term for win in self.cluster.wins.get(leader, ())[:1])
        ):
            self.has_crossed_heartbeat = True  # the previous leader's heartbeat arrived while it became a candidate
            return

        self.vote(term or self.term)
        event = self.infer(leader, "APP", term or self.term, self.entry.line)
        event.unlogged = term is None and not self.cluster.is_complete
        self.leader = leader

    def join_as_leader(self) -> None:
        """Initialize the state of a member whose log begins while it leads."""
        if not self.role:
            self.observe().given.update(role="LEADER", leader=self.name, term=self.term)
            self.role = "LEADER"

    def on_start(self, fields: Fields) -> None:
        is_new = fields["index"] == "0"
        if self.steps:
            self.end_lead(Ending.RESTARTED)
            if is_new:
                past_terms = (win.term for win in self.pending_votes if win.line.time < self.entry.line.time)
                self.vote(max(past_terms, default=0))
            self.begin("crash")
            self.begin("restart")
        else:
            self.observe()
        if is_new:
            self.observe().given.update(term=1, voted_for=None)
            self.term = 1

        self.add_fact(FactKind.STARTS, 0, "" if is_new else "again")
        self.role = "FOLLOWER"
        self.leader = None

    def on_follow(self, fields: Fields) -> None:
        """Handle stepping down."""
        if self.role == "LEADER":
            self.time_out(had={"role": "LEADER"}, has={"role": "FOLLOWER"})
        else:
            self.observe()

        why = self.step_down_reason or ("stepped down" if fields["leader"] else "")
        self.end_lead(why, is_late=not why)  # a member that starts writes the same line, without a leader
        self.role = "FOLLOWER"
        self.leader = None
        self.step_down_reason = ""

        if fields["leader"] not in ("", self.name):
            self.follow_leader(fields["leader"])
        self.add_fact(FactKind.GIVES_UP, self.term)

    def on_time_out(self, fields: Fields) -> None:
        self.last_leader = fields.get("leader", "") if self.entry.name == "time_out" else ""
        self.add_fact(FactKind.TIMES_OUT)

    on_try_again = on_time_out

    def on_stand(self, fields: Fields) -> None:
        """Handle a candidacy, which starts with a pre-vote if enabled, except after a leadership transfer."""
        term = int(fields["term"])
        self.add_fact(FactKind.SEEKS, term)
        if self.last_leader not in ("", self.name):
            self.leader = None  # it may have won again since
            self.follow_leader(self.last_leader)

        if self.cluster.is_self_vote(self.entry):
            self.become_candidate(term)
        else:
            self.reach(term - 1)
            self.observe().had["term"] = term - 1
            self.role = "FOLLOWER"
            self.leader = None
        self.last_leader = ""

    def on_would_win(self, fields: Fields) -> None:
        self.become_candidate(int(fields["term"]))

    def become_candidate(self, term: int) -> None:
        self.reach(term - 1)
        win = self.cluster.won.get((self.name, term))
        voters = self.cluster.size if win is None else self.cluster.voters_at(win)
        self.time_out(had={"term": term - 1}, has={"term": term}, given={"voters": voters})
        self.role = "CANDIDATE"
        self.term = term
        self.leader = None
        self.candidacy_term = term

    def on_win(self, fields: Fields) -> None:
        """Infer the receipt of each vote except the member's own."""
        win = self.cluster.win_at.get(self.entry.line)
        if win is None:
            if not self.role_is_logged:
                self.role = ""
            self.join_as_leader()
            self.observe().had["role"] = "LEADER"
            return

        if (self.role, self.term) != ("CANDIDATE", win.term):
            self.become_candidate(win.term)
        for voter in self.cluster.voters_of[win]:
            self.receive(voter, "VOTE_RESP", win.term)
        self.extend()
        self.overwrite(role="LEADER", term=win.term)
        self.role = "LEADER"
        self.won_term = win.term

    def on_lead(self, fields: Fields) -> None:
        self.join_as_leader()
        self.observe().had["role"] = "LEADER"
        self.step_down_reason = ""
        self.is_leader = True
        self.add_fact(FactKind.LEADS, self.won_term)

    def on_refuse(self, fields: Fields) -> None:
        """Handle a refused vote; the line names the member's leader."""
        if fields["leader"] == self.name:
            self.join_as_leader()
            self.observe().had["role"] = "LEADER"
        else:
            self.follow_leader(fields["leader"])
            self.observe()

    def on_has_voted(self, fields: Fields) -> None:
        self.reach(int(fields["term"]))
        self.observe().had["term"] = self.term

    def on_lose_quorum(self, fields: Fields) -> None:
        self.join_as_leader()
        if self.role == "LEADER":
            self.step_down_reason = step_down_reason(self.entry)

    on_stale = on_leave = on_lose_quorum

    def on_stop(self, fields: Fields) -> None:
        self.end_lead(Ending.STOPPED)


class _Cluster:
    def __init__(self, members: MemberLogs) -> None:
        by_member = members.entries
        entries = members.all_entries
        keys = {key for entry in entries for key in entry.fields}
        self.uses_pre_vote = "pre_vote" in keys or not keys & {"last-leader", "is_old"}
        """Whether pre-votes may be enabled. Old versions have none."""
        self.transfers = {line for log in by_member.values() for line in _transfers(log)}
        self.wins = {name: list(_wins(name, log)) for name, log in by_member.items()}
        self.win_at = {win.line: win for wins in self.wins.values() for win in wins}
        self.won = {(win.name, win.term): win for win in self.win_at.values()}

        # A winner stops counting at a majority, so a tally of q implies at least 2q - 1 members.
        quorum = min(max((win.tally for win in self.win_at.values()), default=1), MAX_QUORUM)
        self.names = [*by_member, *members.missing]
        self.unnamed = [f"{UNNAMED}{k + 1}" for k in range(len(self.names), 2 * quorum - 1)]
        """Members that no line names, but that the tallies imply."""
        self.names += self.unnamed
        self.size = len(self.names)

        is_new = all(log[0].name == "start" and log[0].fields["index"] == "0" for log in by_member.values())
        self.is_complete = is_new and self.size == len(by_member)
        """Whether every member has a log that begins when the cluster is created."""
        self.candidacy_terms = {int(entry.fields["term"]) for entry in entries if entry.name == "stand"}
        self.sizes = sorted((e.line.time, len(e.fields["voters"].split())) for e in entries if e.fields.get("voters"))
        self.terms = {
            name: [(entry.line.time, term) for entry in log if (term := _term_before(entry, inf)) < inf]
            for name, log in by_member.items()
        }

        self.candidacies = {
            (name, int(e.fields["term"])) for name, log in by_member.items() for e in log if self.is_self_vote(e)
        }
        self.candidacies |= set(self.won)
        self.voters_of = {win: self._voters(win, members) for win in self.win_at.values()}

    def is_self_vote(self, entry: LogEntry) -> bool:
        if entry.name == "stand":
            return not self.uses_pre_vote or entry.line in self.transfers
        return entry.name == "would_win"

    def _voters(self, win: _Win, members: MemberLogs) -> list[str]:
        """Pick plausible voters for ``win``. A member that later logs an earlier term is the last choice."""

        def implausibility(name: str) -> tuple[bool, bool]:
            terms = self.terms.get(name, [])
            index = bisect_right(terms, (win.line.time, inf))
            return index < len(terms) and terms[index][1] < win.term, name in members.down

        reached = [name for name in self.names if name not in win.unreachable]
        eligible = [name for name in reached if (name, win.term) not in self.candidacies]
        return sorted(eligible, key=implausibility)[: max(win.tally - 1, 0)]

    def has_begun(self, term: int) -> bool:
        """Return whether some member was a candidate in ``term``, or may have been without a line."""
        return term in self.candidacy_terms or not self.is_complete

    def term_of(self, leader: str, time: float, min_term: int, max_term: float) -> int | None:
        """Return the last term within the bounds that ``leader`` had won by ``time``."""
        wins = self.wins.get(leader, [])
        first = bisect_left(wins, min_term, key=lambda win: win.term)
        end = bisect_right(wins, max_term, key=lambda win: win.term)
        if first >= end:
            return None

        index = bisect_right(wins, time + SLACK_SECONDS, first, end, key=lambda win: win.line.time)
        if index == first and not self.is_complete and min_term < wins[first].term - 1:
            return None  # it may have led before the logs begin
        return wins[max(index - 1, first)].term

    def voters_at(self, win: _Win) -> int:
        """Return the number of voters at ``win``. Only leaders log configuration changes."""
        index = bisect_right(self.sizes, (win.line.time, inf))
        size = self.sizes[index - 1][1] if index else self.size
        if win.tally > 1 and win.tally != size // 2 + 1:
            size = 2 * win.tally - 1  # the tally is a majority, so the logged size is out of date
        return min(size, self.size)


def _term_before(entry: LogEntry, default: float) -> float:
    """Return the member's term when it wrote the line, or ``default`` if the line does not show it."""
    if entry.name == "has_voted":
        return int(entry.fields["term"])
    if entry.name in ("stand", "would_win") or (entry.name == "win" and "term" in entry.fields):
        return int(entry.fields["term"]) - 1
    return default


def _wins(name: str, entries: Sequence[LogEntry]) -> Iterator[_Win]:
    term = 0
    unreachable: set[str] = set()
    for e in entries:
        data = e.fields
        if e.name in ("stand", "would_win"):
            term = int(data["term"])
            unreachable = set()
        elif e.name == "no_answer" and "connection refused" in data["error"] and int(data.get("term", term)) == term:
            unreachable.add(data["target"])
        elif e.name == "win":
            term = int(data.get("term", term))
            if term:
                yield _Win(name, term, e.line, tally=int(data["tally"]), unreachable=frozenset(unreachable))
            term = 0


def _transfers(entries: Sequence[LogEntry]) -> Iterator[Line]:
    """Yield the lines of the candidacies that follow a leadership transfer rather than a timeout."""
    marks = (entry for entry in entries if entry.name in (*TIMEOUTS, "stand", "follow", "start"))
    return (entry.line for last, entry in pairwise(marks) if entry.name == "stand" and last.name not in TIMEOUTS)


def _read(members: MemberLogs) -> Logs:
    cluster = _Cluster(members)
    parsers = [_HashicorpParser(name, cluster) for name in cluster.names]
    for member in parsers:
        member.read(members.entries.get(member.name, ()))

    acts = evidence(members, cluster.uses_pre_vote)
    logs = build_logs(parsers, (*members.missing, *cluster.unnamed), {**RAFT, "prevote": False}, acts)
    return replace(logs, notes=tuple(_describe_announcements(members)))


def _describe_announcements(members: MemberLogs) -> Iterator[str]:
    """Quote the announcements of leaders whose victory no log shows, each from the first member that has heard it."""
    heard = [
        (name, announcement)
        for name, log in members.entries.items()
        for entry in log
        for announcement in entry.fields.get("announcements", ())
    ]
    wins = [entry.line.time for entry in members.all_entries if entry.name in ("win", "lead")]
    quoted: dict[str, float] = {}
    for name, entry in sorted(heard, key=lambda pair: pair[1].line.time):
        line = entry.line
        leader = entry.fields["name"]
        if all(abs(line.time - time) > ANNOUNCEMENT_SECONDS for time in (*wins, quoted.get(leader, inf))):
            quoted[leader] = line.time
            yield f"{name} hears at {line.when} that {printable(leader)} is the new leader ({line.location})"


def _topic(entry: LogEntry) -> Hashable:
    """A leader complains about a follower that is down for as long as that lasts."""
    if entry.name not in ("peer", "contact", "replicate"):
        return None
    return entry.name, *map(entry.fields.get, ("server-id", "target", "replica"))


FORMAT = LogFormat(
    "Consul and Nomad",
    ("raft", STOP, ANNOUNCEMENT),
    find,
    is_relevant,
    _read,
    members=("me", "sender", "leader", "replica", "target", "voters"),
    addressed=("target", "voters"),
    model="raft",
    peers=lambda log, _: peer_addresses(log),
    prepare=prepare,
    routine=_topic,
    older=OLDER,
    mentions=mentions,
)

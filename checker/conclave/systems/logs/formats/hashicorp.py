"""The log of Consul and Nomad as steps of ``models/raft.py``, at any level.

Votes leave no line at the voter: a winner tells how many it got, and members that can have given them are chosen. Nor
does a follower tell its term or its leader when they change: it takes those steps before the next line that names one.
A pre-vote binds nobody, so that the election begins when it is won.
"""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from math import inf

from conclave.systems.logs.event import RESTARTED, Event, Line, Logs, What
from conclave.systems.logs.format import UNNAMED, Format, Found, Members, Told
from conclave.systems.logs.formats.hashicorp_acts import STEPS_DOWN, evidence
from conclave.systems.logs.formats.hashicorp_lines import OLDER, STOP, find, looks, others
from conclave.systems.logs.naming import named
from conclave.systems.logs.raft_member import RAFT, RULES, RaftMember
from conclave.systems.logs.telling import logs_of

LATE = 1.0
"""So many seconds a message may take, or clocks be apart."""

MOST_VOTES = 8
"""No cluster is so large that a leader needs more."""

TIME_OUTS = ("time_out", "try_again")
DEBUG_LINES = ("ask", "needs", "granted", "denied")


@dataclass(frozen=True)
class _Win:
    """An election that was won. unreachable: who got no request for a vote."""

    name: str
    term: int
    line: Line
    tally: int
    unreachable: frozenset[str]


class _Member(RaftMember):
    """Makes steps of the lines of one member."""

    ignored = (
        "configure",
        "no_answer",
        "would_lose",
        "reject",
        "replicate",
        "peer",
        "ask",
        "needs",
        "granted",
        "denied",
    )

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        self.last_leader = ""
        """Who led before the member timed out."""
        self.is_time_out = True
        """Whether the last line told why the member stands: else, the leader has handed over to it."""
        self.gives_up = ""
        """Why a leader will step down."""
        self.has_raced = False
        """Whether it follows in the term of its election or in the one before: which of them is not known."""
        self.to_vote = sorted(cluster.votes_of.get(name, ()), key=lambda one: -one.term)
        """The elections in which it has yet to vote; the next one last."""
        self.latest: float = inf
        """The next term that one of its lines tells."""

    def read(self, lines: Sequence[Found]) -> None:
        latest: list[float] = [inf]
        for one in reversed(lines):
            latest.append(inf if one.name == "start" and one.told["index"] == "0" else _term_before(one, latest[-1]))
        for one, term in zip(lines, reversed(latest), strict=False):
            self.found, self.latest = one, term
            if not self.steps and one.name not in ("start", "stop"):
                self.seen()
            self.interpret(one)
            self.has_told_role |= one.name in ("start", "follow", "stand")
        self.vote(inf)

    def infer(self, sender: str, kind: str, term: int, line: Line) -> Event:
        """The member has got a message, of which its log has no line."""
        event = Event(self.name, RULES.get(kind, "on_answer"), sender, {"kind": kind, "term": term}, time=line.time)
        event.lines, event.is_inferred = [line], True
        self.steps.append(event)
        self.term, self.role, self.leader = term, "FOLLOWER", None
        return event

    def vote(self, until: float) -> None:
        """The member casts its votes up to a term."""
        while self.to_vote and self.to_vote[-1].term <= until:
            win = self.to_vote.pop()
            self.infer(win.name, "VOTE", win.term, win.line).sent = {"kind": "VOTE_RESP"}

    def reach(self, term: int) -> None:
        """The member was in a term when it wrote the line. Anybody may have told it of that term."""
        self.vote(term)
        if term < self.term and self.has_raced:
            self.seen().given.update(term=term, voted_for=None)
        elif term > self.term:
            event = self.hear_term(term)
            event.unlogged, event.is_inferred, self.leader = self.cluster.has_begun(term), True, None
        self.term, self.has_raced = term, False

    def follows(self, leader: str) -> None:
        """The member names its leader."""
        if leader == self.leader and self.role == "FOLLOWER":
            return
        term = self.cluster.term_of(leader, self.found.line.time, self.term, self.latest)
        may_race = self.stood == self.term and self.role != "LEADER"
        if term is None and may_race and any(one.term < self.term for one in self.cluster.wins.get(leader, ())[:1]):
            self.has_raced = True  # a heartbeat of the leader before has arrived while it became a candidate
            return
        self.vote(term or self.term)
        event = self.infer(leader, "APP", term or self.term, self.found.line)
        event.unlogged = term is None and not self.cluster.is_whole
        self.leader = leader

    def join_as_leader(self) -> None:
        """The log begins while the member leads."""
        if not self.role:
            self.seen().given.update(role="LEADER", leader=self.name, term=self.term)
            self.role = "LEADER"

    def on_start(self, told: Told) -> None:
        is_new = told["index"] == "0"
        if self.steps:
            self.end(RESTARTED)
            if is_new:
                self.vote(max((one.term for one in self.to_vote if one.line.time < self.found.line.time), default=0))
            self.begin("crash")
            self.begin("restart")
        else:
            self.seen()
        if is_new:
            self.seen().given.update(term=1, voted_for=None)
            self.term = 1
        self.tell(What.STARTS, 0, "" if is_new else "again")
        self.role, self.leader, self.is_time_out = "FOLLOWER", None, False

    def on_follow(self, told: Told) -> None:
        """A leader or a candidate gives up. A line before may have told why; else, it has heard of a later term."""
        if self.role == "LEADER":
            self.time_out(had={"role": "LEADER"}, has={"role": "FOLLOWER"})
        else:
            self.seen()
        self.end(self.gives_up or "heard of a later term")
        self.role, self.leader, self.gives_up, self.is_time_out = "FOLLOWER", None, "", False
        if told["leader"] not in ("", self.name):
            self.follows(told["leader"])
        self.tell(What.GIVES_UP, self.term)

    def on_time_out(self, told: Told) -> None:
        self.last_leader, self.is_time_out = told.get("leader", "") if self.found.name == "time_out" else "", True

    on_try_again = on_time_out

    def on_stand(self, told: Told) -> None:
        """With pre-votes, the member asks first, unless the leader has handed over to it."""
        term, time = int(told["term"]), self.found.line.time
        self.tell(What.SEEKS, term, "" if self.is_time_out else f"{self.cluster.leader_at(time)} handed over")
        if self.last_leader not in ("", self.name):
            self.leader = None  # it may have won again since
            self.follows(self.last_leader)
        if self.cluster.asks_first is not False and self.is_time_out:
            self.reach(term - 1)
            self.seen().had["term"] = term - 1
            self.role, self.leader = "FOLLOWER", None
        else:
            self.stand(term)
        self.last_leader, self.is_time_out = "", False

    def on_would_win(self, told: Told) -> None:
        self.stand(int(told["term"]))

    def stand(self, term: int) -> None:
        """The member begins a new term."""
        self.reach(term - 1)
        win = self.cluster.won.get((self.name, term))
        voters = self.cluster.size if win is None else self.cluster.voters_at(win)
        self.time_out(had={"term": term - 1}, has={"term": term}, given={"voters": voters})
        self.role, self.term, self.leader = "CANDIDATE", term, None
        self.stood = term

    def on_win(self, told: Told) -> None:
        """A vote for each but the member's own."""
        win = self.cluster.at.get(self.found.line)
        if win is None:
            self.role = self.role if self.has_told_role else ""
            self.join_as_leader()
            self.seen().had["role"] = "LEADER"
            return
        if (self.role, self.term) != ("CANDIDATE", win.term):
            self.stand(win.term)
        for voter in self.cluster.voters_of[win]:
            self.receive(voter, "VOTE_RESP", win.term)
        self.go_on()
        self.then(role="LEADER", term=win.term)
        self.role, self.told_term = "LEADER", win.term

    has_told_role = False
    told_term = 0
    """The term of its last election, if a line tells it."""

    def on_lead(self, told: Told) -> None:
        self.join_as_leader()
        self.seen().had["role"] = "LEADER"
        self.gives_up, self.leads = "", True
        self.tell(What.LEADS, self.told_term)

    def on_refuse(self, told: Told) -> None:
        """The member names its leader."""
        if told["leader"] == self.name:
            self.join_as_leader()
            self.seen().had["role"] = "LEADER"
        else:
            self.follows(told["leader"])
            self.seen()

    def on_has_voted(self, told: Told) -> None:
        self.reach(int(told["term"]))
        self.seen().had["term"] = self.term

    def on_lose_quorum(self, told: Told) -> None:
        """A leader steps down in its term."""
        self.join_as_leader()
        if self.role == "LEADER":
            self.gives_up = STEPS_DOWN[self.found.name]

    on_stale = on_leave = on_lose_quorum

    def on_stop(self, told: Told) -> None:
        self.end("was stopped")


class _Cluster:
    """What the lines of all members tell together."""

    def __init__(self, members: Members) -> None:
        found = members.found
        lines = members.lines
        self.asks_first = _asks_first(lines)
        """Whether members hold pre-votes; None if no line tells."""
        self.wins = {name: list(_wins(name, own)) for name, own in found.items()}
        self.at = {win.line: win for wins in self.wins.values() for win in wins}
        self.won = {(win.name, win.term): win for win in self.at.values()}
        quorum = min(max((win.tally for win in self.at.values()), default=1), MOST_VOTES)
        self.names = [*found, *members.missing]
        self.silent = [f"{UNNAMED}{k + 1}" for k in range(len(self.names), 2 * quorum - 1)]
        """Members that no line names: there have to be more to elect a leader."""
        self.names += self.silent
        self.size = len(self.names)
        is_new = all(own[0].name == "start" and own[0].told["index"] == "0" for own in found.values())
        self.is_whole = is_new and self.size == len(found)
        """Whether all members have logs that begin with the cluster."""
        self.sought = {int(one.told["term"]) for one in lines if one.name == "stand"}
        self.sizes = sorted((one.line.time, len(one.told["voters"].split())) for one in lines if one.told.get("voters"))
        self.terms = {
            name: [(one.line.time, term) for one in own if (term := _term_before(one, inf)) < inf]
            for name, own in found.items()
        }
        self.led = sorted((one.line.time, name) for name, own in found.items() for one in own if one.name == "lead")
        self.stood = {(name, term) for name, own in found.items() for term in self._stood(own)} | set(self.won)
        self.voters_of = {win: self._voters(win, members) for win in self.at.values()}
        self.votes_of: dict[str, list[_Win]] = {}
        for win, voters in self.voters_of.items():
            for voter in voters:
                self.votes_of.setdefault(voter, []).append(win)

    def _stood(self, lines: Sequence[Found]) -> Iterator[int]:
        """The terms in which a member has voted for itself."""
        is_time_out = True
        for one in lines:
            if one.name == "would_win" or (one.name == "stand" and not (is_time_out and self.asks_first is not False)):
                yield int(one.told["term"])
            if one.name in (*TIME_OUTS, "stand", "follow", "start"):
                is_time_out = one.name in TIME_OUTS

    def _voters(self, win: _Win, members: Members) -> list[str]:
        """Members that can have voted for a winner. One that tells of an earlier term afterwards hardly has."""

        def doubt(name: str) -> tuple[bool, bool]:
            told = self.terms.get(name, [])
            place = bisect_right(told, (win.line.time, inf))
            return place < len(told) and told[place][1] < win.term, name in members.down

        possible = [name for name in self.names if (name, win.term) not in self.stood and name not in win.unreachable]
        return sorted(possible, key=doubt)[: max(win.tally - 1, 0)]

    def has_begun(self, term: int) -> bool:
        """Whether a member has stood in a term, or can have done so without a line in these logs."""
        return term in self.sought or not self.is_whole

    def term_of(self, leader: str, time: float, least: int, most: float) -> int | None:
        """The term of a leader that a line names: the last one between two terms that it had won by then."""
        wins = self.wins.get(leader, [])
        first, end = (
            bisect_left(wins, least, key=lambda one: one.term),
            bisect_right(wins, most, key=lambda one: one.term),
        )
        if first >= end:
            return None
        place = bisect_right(wins, time + LATE, first, end, key=lambda one: one.line.time)
        if place == first and not self.is_whole and least < wins[first].term - 1:
            return None  # it may have led before the logs begin
        return wins[max(place - 1, first)].term

    def leader_at(self, time: float) -> str:
        """Who has last begun to lead."""
        place = bisect_left(self.led, (time, ""))
        return self.led[place - 1][1] if place else "the leader"

    def voters_at(self, win: _Win) -> int:
        """How many members voted when a leader won. Only leaders tell when that changes."""
        place = bisect_right(self.sizes, (win.line.time, inf))
        size = self.sizes[place - 1][1] if place else self.size
        return min(2 * win.tally - 1 if size // 2 + 1 != win.tally > 1 else size, self.size)


def _term_before(found: Found, otherwise: float) -> float:
    """The term of a member when it wrote a line, if the line tells it."""
    if found.name in ("stand", "would_win", "has_voted") or (found.name == "win" and "term" in found.told):
        return int(found.told["term"]) - (found.name != "has_voted")
    return otherwise


def _wins(name: str, lines: Sequence[Found]) -> Iterator[_Win]:
    """The elections that a member has won, as far as their terms are told."""
    term = 0
    unreachable: set[str] = set()
    for one in lines:
        told = one.told
        if one.name in ("stand", "would_win"):
            term, unreachable = int(told["term"]), set()
        elif one.name == "no_answer" and "connection refused" in told["error"] and int(told.get("term", term)) == term:
            unreachable.add(told["target"])
        elif one.name == "win" and (term := int(told.get("term", term))):
            yield _Win(name, term, one.line, int(told["tally"]), frozenset(unreachable))
            term = 0


def _asks_first(lines: Sequence[Found]) -> bool | None:
    """Whether members hold pre-votes: some lines tell, and old versions have none."""
    if any("pre_vote" in one.told for one in lines):
        return True
    return False if any(one.told.keys() & {"last-leader", "is_old"} for one in lines) else None


def _read(told: Members) -> Logs:
    members = named(told, others)
    cluster = _Cluster(members)
    made = [_Member(name, cluster) for name in cluster.names]
    for member in made:
        member.read(members.found.get(member.name, ()))
    logs = logs_of(made, (), {**RAFT, "prevote": False}, evidence(members, cluster.asks_first is not False))
    return replace(logs, missing=(*members.missing, *cluster.silent))


FORMAT = Format(
    "Consul and Nomad",
    ("raft", STOP),
    find,
    looks,
    _read,
    members=("me", "sender", "leader", "replica", "target", "voters"),
    addressed=("target", "voters"),
    model="raft",
    older=OLDER,
)

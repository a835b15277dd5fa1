"""etcd's log as steps of ``models/raft.py``: versions 2.3 to 3.6, at any level.

The patterns are those of its package ``raft``. One step is what ``raft.Step`` does with one message, or one time-out.
Logs grow between elections: how fresh they are is told by the lines about votes.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from conclave.runs.words import listed
from conclave.systems.logs.event import RESTARTED, SEEN, Line, Logs, What
from conclave.systems.logs.format import NOTHING, Format, Members, Told, matching
from conclave.systems.logs.formats.etcd_acts import clusters, evidence
from conclave.systems.logs.raft_member import RAFT, RaftMember
from conclave.systems.logs.telling import logs_of, read_each

KINDS = {"MsgVote": "VOTE", "MsgPreVote": "PRE_VOTE", "MsgApp": "APP", "MsgHeartbeat": "APP", "MsgSnap": "APP"}
"""All other messages with a higher term only tell that their sender has got there."""

ME = r"\b(?P<me>[0-9a-f]+) "
OWN = r"\[logterm: (?P<logterm>\d+), index: (?P<index>\d+)"
ENDS = (("logterm", "index"), ("its_logterm", "its_index"))
"""How fresh a log is: that of the member, and that of a candidate."""

PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        "start": r"newRaft (?P<me>\w+) \[(?:peers: \[(?P<voters>[0-9a-f,]*)\])?.*?term: (?P<term>\d+)",
        "members": ME + r"switched to configuration voters=\((?P<voters>[\d ]*)\)",
        "time_out": ME + r"is starting a new election at term (?P<term>\d+)",
        "take_over": ME + r"\[term:? (?P<term>\d+)\] received MsgTimeoutNow from (?P<sender>\w+)",
        "hand_over": ME
        + r"(?:sen[dt]s? MsgTimeoutNow to (?P<target>\w+)|\[term \d+\] starts to transfer leadership to )",
        "lose_quorum": ME + r"stepped down to follower since quorum is not active",
        "higher": ME + r"\[term: (?P<old>\d+)\] received a (?P<kind>\w+) message with higher term from "
        r"(?P<sender>\w+) \[term: (?P<term>\d+)\]",
        "lower": ME + r"\[term: (?P<term>\d+)\] ignored a \w+ message with lower term from (?P<sender>\w+) ",
        "request": ME + OWN + r", vote: (?P<vote>\w+)\] (?P<what>cast|voted|rejected|ignored) (?:(?P<kind>\w+) )?"
        r"(?:for|from) (?P<sender>\w+) \[logterm: (?P<its_logterm>\d+), index: (?P<its_index>\d+)\] "
        r"at term (?P<term>\d+)",
        "ask": ME + OWN + r"\] sent (?:\w+ |vote )?request to (?P<target>\w+) at term (?P<term>\d+)",
        "refusal": ME + r"received (?P<kind>\w+) rejection from (?P<sender>\w+) at term (?P<term>\d+)",
        "old_vote": ME + r"received vote from (?P<sender>\w+) at term (?P<term>\d+)",
        "vote": ME + r"received (?P<kind>\w+) from (?P<sender>\w+) at term (?P<term>\d+)",
        "role": ME + r"became (?P<role>follower|candidate|pre-candidate|leader) at term (?P<term>\d+)",
        "leader": r"raft\.node: " + ME + r"(?:elected leader|changed leader from (?P<former>\w+) to) (?P<leader>\w+) "
        r"at term (?P<term>\d+)",
        "no_leader": r"raft\.node: " + ME + r"lost leader (?P<leader>\w+) at term (?P<term>\d+)",
        "forget": ME + r"forgetting leader \w+ at term (?P<term>\d+)",
        "quorum": ME + r"\[q(?:uorum)?: ?(?P<needed>\d+)\] has received \d+",
        NOTHING: r"[mM]sgApp\b|[mM]sgAppResp\(|snapshot|dropping (?:proposal|\w+ \w+ msg)|but is not promotable|"
        + ME
        + r"(?:has received \d+|no leader at term|is unpromotable|ignoring MsgHup"
        r"|cannot campaign|\[term:? \d+(?: state \w+)?\] (?:ignored|transfer|abort|is already|no leader)"
        r"|\[commit: |\[logterm: \d+, index: \d+\] (?:rejected MsgApp|found)|initialized|restored|paused|resumed"
        r"|(?:failed|is going) to )",
    }.items()
}
LOOKS = re.compile(
    r"\b(?:newRaft|raft\.node:) |(?:became|elected|lost|changed)\b.* at ter"
    r"|\b[0-9a-f]{8,16} (?:\[(?:log)?term|became (?!active|inactive)|received|sent|is starting|stepped|sends)"
)
HALF = re.compile(r"raft/(?:raft|node)\.go|zap_raft\.go")
"""In which files the program is that writes such lines; half a line may not tell more."""


def _looks(line: Line) -> bool:
    return bool(LOOKS.search(line.message) or (line.broken and HALF.search(line.text)))


def _find(line: Line) -> tuple[str, Told] | None:
    found = _matching(line)
    if found is None:
        return None
    name, told = found
    if name == "members":  # the only line that writes members in decimal
        told = {**told, "voters": " ".join(f"{int(one):x}" for one in told["voters"].split())}
    if name == "start" and told["voters"]:
        told = {**told, "voters": told["voters"].replace(",", " ")}
    if name == "old_vote":
        name, told = "vote", {**told, "kind": "MsgVoteResp"}
    if name == "request" and told["kind"] == "vote":  # up to 3.0
        told = {**told, "kind": "MsgVote"}
    if name == "request" and (told["kind"] or "MsgVote") not in KINDS:
        return None
    return name, told


_matching = matching(PATTERNS)


UNKNOWN = 1 << 62
LATE = 1.0
"""So many seconds a message may take, or clocks be apart, where a log begins."""


class _Member(RaftMember):
    """Makes steps of the lines of one member."""

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        self.was_refused = False
        self.will_follow = False
        """Whether the last line has told why the member becomes a follower."""
        self.handed_by = ""
        self.asked: set[str] = set()
        self.has_stood = False
        """Whether the log has the line in which the member became what it is."""

    def set(self, role: str, term: int) -> None:
        """What the member is from here on."""
        if self.role == "LEADER" and role != "LEADER":
            self.tell(What.ENDS, self.term, self.why_no_more)
        self.role, self.term, self.was_refused, self.will_follow = role, term, False, False
        if self.first_term is None:
            self.first_term = term
        self.then(role=role)
        if role == "CANDIDATE":
            self.then(term=term)  # it may have asked in the term before
        else:
            self.after(term=term)

    why_no_more = ""
    starts_as = "FOLLOWER"
    set_up: Line | None = None
    """The line before a start, in which a member only sets itself up."""

    def on_start(self, told: Told) -> None:
        term = _term(told["term"])
        self.why_no_more = RESTARTED
        if self.role:
            self.undo(term)
            self.begin("crash")
            self.begin("restart")
        else:
            self.seen()
            self.before(term=term, role="FOLLOWER", leader=None)
            if told["term"] == "0":
                self.before(voted_for=None)
                self.first_term = 0
        if self.set_up is not None:
            self.steps[-1].lines.insert(0, self.set_up)
        self.tell(What.STARTS, term, "" if told["term"] == "0" else "again")
        self.set(self.starts_as, term)
        self.after(leader=None)

    def undo(self, term: int) -> None:
        """What a process did last may not have got to the disk: then nobody else has heard of it."""
        while self.steps and isinstance(lost := self.steps[-1].has.get("term"), int) and lost > term:
            is_heard = self.cluster.heard.get((self.name, lost), self.found.line.time) < self.found.line.time
            if is_heard or self.steps[-1].has.get("leader"):
                return
            self.steps.pop()

    def on_members(self, told: Told) -> None:
        voters, self.asked = len(told["voters"].split()), set()
        if voters:
            self.seen().given["voters"] = voters

    def on_take_over(self, told: Told) -> None:
        self.on_time_out(told)
        self.handed_by = told["sender"]

    def on_time_out(self, told: Told) -> None:
        """A time-out. Since 3.5, a hand-over has this line, too."""
        term = _term(told["term"])
        last = self.steps[-1] if self.steps else None
        if self.handed_by and last is not None and last.step == "early_timeout" and not last.has:
            self.go_on()
            return
        self.handed_by = ""
        self.time_out()
        self.before(term=term)
        if not self.role:
            self.before(role="FOLLOWER")

    def on_hand_over(self, told: Told) -> None:
        self.why_no_more = "handed over"

    def on_lose_quorum(self, told: Told) -> None:
        self.time_out()
        self.will_follow = True
        self.before(role="LEADER")
        self.why_no_more = "lost its majority"

    def on_higher(self, told: Told) -> None:
        """A member that is behind follows; who wants a vote has more to say in the next lines."""
        kind, term, sender = KINDS.get(told["kind"], "APP_RESP"), _term(told["term"]), told["sender"]
        self.receive(sender, kind, term, kind == "APP_RESP" and self.cluster.terms.get(sender, 0) >= term)
        self.before(term=_term(told["old"]))
        self.first_term = _term(told["old"]) if self.first_term is None else self.first_term
        self.will_follow = True
        if self.why_no_more != "handed over":
            self.why_no_more = f"heard of a later term from {sender}"

    def on_lower(self, told: Told) -> None:
        self.seen()
        self.before(term=_term(told["term"]))

    def on_request(self, told: Told) -> None:
        """The member is asked for its vote; a higher term that it was told of just before belongs to the same step."""
        kind, term, vote = KINDS[told["kind"] or "MsgVote"], _term(told["term"]), told["vote"]
        vote = None if vote == "0" else vote
        is_cast = told["what"] in ("cast", "voted")
        if told["what"] == "ignored" or (kind == "PRE_VOTE" and not is_cast):
            self.seen()
            self.before(term=term, voted_for=vote)
            return
        last = self.steps[-1] if self.steps else None
        message = {"kind": kind, "term": term} if kind == "VOTE" else {"kind": kind}
        if kind == "PRE_VOTE" or last is None or last.message != message or last.sender != told["sender"]:
            last = self.receive(told["sender"], kind, term + (kind == "PRE_VOTE"))
            last.message = message
            self.forget_vote(vote, term)
            self.before(term=term, voted_for=vote)
        else:
            self.go_on()
            if vote is not None:
                self.after(voted_for="nobody, for the term is new")
        last.given["log"] = self.cluster.ranks[int(told["logterm"]), int(told["index"])]
        last.message = {**message, "log": self.cluster.ranks[int(told["its_logterm"]), int(told["its_index"])]}
        if is_cast:
            last.sent = {"kind": f"{kind}_RESP"}
        self.after(voted_for=told["sender"] if is_cast and kind == "VOTE" else vote, term=term)

    def forget_vote(self, vote: str | None, term: int) -> None:
        """A vote that was cast just before a crash may not have got to the disk, nor to the candidate."""
        is_new = [one.step for one in self.steps[-3:-1]] == ["crash", "restart"]
        if vote is None and is_new and (self.name, term) not in self.cluster.counted:
            self.known.discard("voted_for")

    def on_ask(self, told: Told) -> None:
        """A candidate asks all who vote, and no learner."""
        if self.role:
            self.go_on().given["log"] = self.cluster.ranks[int(told["logterm"]), int(told["index"])]
            self.asked.add(told["target"])

    def on_vote(self, told: Told) -> None:
        if told["sender"] == self.name or not self.role:  # its own vote is part of the election that it began
            return
        is_vote, term = told["kind"] == "MsgVoteResp", _term(told["term"])
        kind = "VOTE_RESP" if is_vote else "PRE_VOTE_RESP"
        event = self.receive(told["sender"], kind, term if is_vote else term + 1)
        if self.asked and self.has_stood:
            event.given["voters"] = len(self.asked) + 1
        self.before(term=term)

    def on_refusal(self, told: Told) -> None:
        self.was_refused = True

    def on_role(self, told: Told) -> None:
        role, term = told["role"].upper().replace("-", "_"), _term(told["term"])
        if self.following == "start":
            self.starts_as, self.set_up = role, self.found.line
            return
        if not self.role and not self.will_follow and (not self.steps or self.steps[-1].step != "early_timeout"):
            self.join(role, term)
        elif role == "FOLLOWER":
            self.follow(term)
        else:
            self.go_on()
            if role == "CANDIDATE" and self.steps[-1].step == "early_timeout":
                self.steps[-1].under = {"prevote": False}
        if role.endswith("CANDIDATE") and self.role != "PRE_CANDIDATE":
            seeks = term + (role == "PRE_CANDIDATE")
            self.tell(What.SEEKS, seeks, f"{self.handed_by} handed over" if self.handed_by else "")
        self.set(role, term)
        self.asked, self.has_stood = set(), True
        if role == "LEADER":
            self.why_no_more = ""
            self.tell(What.LEADS, term)

    def join(self, role: str, term: int) -> None:
        """The log begins in the middle, and this line is the first to tell what the member is."""
        given: dict[str, Any] = {"role": role, "term": term}
        if role != "FOLLOWER":
            given["leader"] = self.name if role == "LEADER" else None
        if role in ("CANDIDATE", "LEADER"):
            given["voted_for"] = self.name
        if role.endswith("CANDIDATE"):
            given["votes"] = [self.name]
        self.seen().given.update(given)
        self.known.update(given)

    def follow(self, term: int) -> None:
        """The member hears of a leader, or gives up. Most often the line before has told why."""
        if self.will_follow:
            self.go_on()
            if "term" not in self.known:
                self.before(term=term)
            if self.steps[-1].step == "on_request" and self.following not in ("request", "role", "start", ""):
                self.after(voted_for=None)  # a vote would have left a line
        elif self.was_refused or (self.steps[-1].step in (SEEN, "restart") and term == 1):
            self.seen()  # a majority has refused; or it reads its first configuration
            self.steps[-1].given.update(role="FOLLOWER", term=term, leader=None)
        else:
            self.receive(None, "APP", term)

    def on_leader(self, told: Told) -> None:
        leader, term = told["leader"], _term(told["term"])
        last = self.steps[-1] if self.steps else self.seen()
        if last.step == "on_answer" and last.sender == leader and last.message["kind"] == "APP_RESP":
            self.known.discard("leader")  # up to 3.2, whoever is ahead is taken for the leader, if only in words
            return
        self.go_on()
        if leader != self.name and not (
            last.step == "on_leader" and last.sender in (None, leader) and "leader" not in last.has
        ):
            last.lines.remove(self.found.line)
            if not last.lines:  # the log begins with this line
                self.steps.pop()
            last = self.receive(leader, "APP", term)
            self.before(term=term)
        if last.sender is None and leader != self.name:
            last.sender = leader
        if not self.role and leader == self.name:
            self.join("LEADER", term)
            self.set("LEADER", term)
            self.tell(What.LEADS, term)
        if not self.role:
            self.set("FOLLOWER", term)
        self.then(leader=leader)
        self.after(term=term)

    def on_forget(self, told: Told) -> None:
        """The application tells a follower that its leader is gone."""
        self.seen().given["leader"] = None
        self.known.discard("leader")

    def on_no_leader(self, told: Told) -> None:
        if self.role:
            is_over = "leader" in self.go_on().given  # the log begins after the step that has lost the leader
            if "leader" in self.known and not is_over:
                self.before(leader=told["leader"])
            self.then(leader=None)
            self.after(term=_term(told["term"]))


class _Cluster:
    """What the lines of all members tell together."""

    def __init__(self, members: Members) -> None:
        told = members.told
        ends = {(int(one[a]), int(one[b])) for one in told for a, b in ENDS if one.get(a)}
        self.ranks: Mapping[tuple[int, int], int] = {end: rank for rank, end in enumerate(sorted(ends))}
        self.names = [*members.found, *members.missing]
        self.terms: dict[str, int] = {}
        """The last term of each member."""
        self.counted: set[tuple[str, int]] = set()
        """Who has voted in which term, as candidates say."""
        self.would_vote: set[tuple[str, str]] = set()
        """Who has ever told whom that it would vote for it."""
        self.heard: dict[tuple[str, int], float] = {}
        """When others heard first of a member in a term."""
        for name, lines in members.found.items():
            for one in lines:
                if not one.told.get("term"):
                    continue
                term, other = _term(one.told["term"]), one.told.get("sender") or one.told.get("leader")
                self.terms[name] = max(self.terms.get(name, 0), term)
                if other not in (None, name):
                    self.heard[other, term] = min(self.heard.get((other, term), one.line.time), one.line.time)
                if one.name == "request" and (one.told["what"], one.told["kind"]) == ("cast", "MsgPreVote"):
                    self.would_vote.add((name, one.told["sender"]))
                if one.name == "vote" and one.told["kind"] == "MsgVoteResp":
                    self.counted.add((one.told["sender"], _term(one.told["term"])))


def _term(told: str) -> int:
    """A term. Number 0 is that of a member which has not read its first configuration, and nobody votes in it."""
    return max(int(told), 1)


def _read(every: Members) -> Logs:
    steps = {name: [line for line in lines if line.name != "quorum"] for name, lines in every.found.items()}
    members = replace(every, found=steps)
    cluster = _Cluster(members)
    made = read_each(members, lambda name: _Member(name, cluster))
    first = {one.name: UNKNOWN if one.first_term is None else one.first_term for one in made}
    for event, term in (one for member in made for one in member.heard):
        event.unlogged |= event.sender in members.missing or (event.sender in first and term <= first[event.sender])
        if event.message["kind"] == "PRE_VOTE_RESP" and any(first.values()):  # its term is not that of its sender
            begins = every.found[event.sender][0].line.time if event.sender in first else UNKNOWN
            event.unlogged |= (event.sender, event.node) in cluster.would_vote or event.time <= begins + LATE
        if event.unlogged and event.message["kind"] == "PRE_VOTE":
            event.message["term"] = term + 1
    prevote = any("PreVote" in (one.get("kind") or "") or one.get("role") == "pre-candidate" for one in members.told)
    parameters = {**RAFT, "logs": max(len(cluster.ranks), 1), "prevote": prevote}
    groups = clusters(members)
    logs = logs_of(made, members.missing, parameters, replace(evidence(every), is_one_cluster=len(groups) < 2))
    if len(groups) > 1:
        named = "; ".join(map(listed, groups))
        return replace(logs, hint=f"these are the logs of {len(groups)} clusters ({named}): give those of one")
    return logs


FORMAT = Format(
    "etcd",
    (
        "raft", "newRaft", " term", " became ", "voters=", "MsgTimeoutNow", "transfer leadership",
        "quorum is not active", "] has received", " changed from '",
    ),
    _find,
    _looks,
    _read,
    members=("me", "sender", "leader", "vote", "voters", "target", "former"),
    addressed=("voters", "target", "former"),
    model="raft",
    older={
        "etcd before 2.0, which Conclave does not read": (
            r": (?:(?:state|leader) changed from '.*' to '.*'|term #\d+ started)\."
        )
    },
)  # fmt: skip

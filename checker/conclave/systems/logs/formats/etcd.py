"""Parses the logs of etcd 2.3 to 3.6, at any level, into steps of ``models/raft.py``.

The patterns are those of its package ``raft``. A step is one call of ``raft.Step`` with a message, or one timeout. Raft
logs grow between elections; the lines about votes show how up to date they are.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any

from conclave.semantics.traces.trace_text import join_with_and
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import SEEN, FactKind, Logs
from conclave.systems.logs.event_parser import RAFT, RaftParser, build_logs, parse_members
from conclave.systems.logs.format import (
    IRRELEVANT,
    Fields,
    LogEntry,
    LogFormat,
    MemberLogs,
    Mention,
    finder,
    mention_finder,
)
from conclave.systems.logs.formats.etcd_acts import clusters, evidence
from conclave.systems.logs.log_line import Line

KINDS = {"MsgVote": "VOTE", "MsgPreVote": "PRE_VOTE", "MsgApp": "APP", "MsgHeartbeat": "APP", "MsgSnap": "APP"}
"""Message kinds in the model. Any other message with a higher term only shows that its sender reached that term."""

ME = r"\b(?P<me>[0-9a-f]+) "
OWN_LOG = r"\[logterm: (?P<logterm>\d+), index: (?P<index>\d+)"
LOG_END_FIELDS = (("logterm", "index"), ("its_logterm", "its_index"))
"""The fields with the last log entry of the member, and of a candidate."""

PATTERNS = {
    "start": r"newRaft (?P<me>\w+) \[(?:peers: \[(?P<voters>[0-9a-f,]*)\])?.*?term: (?P<term>\d+)",
    "members": ME + r"switched to configuration voters=\((?P<voters>[\d ]*)\)",
    "time_out": ME + r"is starting a new election at term (?P<term>\d+)",
    "take_over": ME + r"\[term:? (?P<term>\d+)\] received MsgTimeoutNow from (?P<sender>\w+)",
    "hand_over": ME + r"(?:sen[dt]s? MsgTimeoutNow to (?P<target>\w+)|\[term \d+\] starts to transfer leadership to )",
    "lose_quorum": ME + r"stepped down to follower since quorum is not active",
    "higher": ME + r"\[term: (?P<old>\d+)\] received a (?P<kind>\w+) message with higher term from "
    r"(?P<sender>\w+) \[term: (?P<term>\d+)\]",
    "lower": ME + r"\[term: (?P<term>\d+)\] ignored a \w+ message with lower term from (?P<sender>\w+) ",
    "request": ME + OWN_LOG + r", vote: (?P<vote>\w+)\] (?P<what>cast|voted|rejected|ignored) (?:(?P<kind>\w+) )?"
    r"(?:for|from) (?P<sender>\w+) \[logterm: (?P<its_logterm>\d+), index: (?P<its_index>\d+)\] "
    r"at term (?P<term>\d+)",
    "ask": ME + OWN_LOG + r"\] sent (?:\w+ |vote )?request to (?P<target>\w+) at term (?P<term>\d+)",
    "refusal": ME + r"received (?P<kind>\w+) rejection from (?P<sender>\w+) at term (?P<term>\d+)",
    "vote": ME + r"received (?P<kind>\w+) from (?P<sender>\w+) at term (?P<term>\d+)",
    "role": ME + r"became (?P<role>follower|candidate|pre-candidate|leader) at term (?P<term>\d+)",
    "leader": r"raft\.node: " + ME + r"(?:elected leader|changed leader from (?P<former>\w+) to) (?P<leader>\w+) "
    r"at term (?P<term>\d+)",
    "no_leader": r"raft\.node: " + ME + r"lost leader (?P<leader>\w+) at term (?P<term>\d+)",
    "forget": ME + r"forgetting leader \w+ at term (?P<term>\d+)",
    "quorum": ME + r"\[q(?:uorum)?: ?(?P<needed>\d+)\] has received \d+",
    IRRELEVANT: r"[mM]sgApp\b|[mM]sgAppResp\(|snapshot|dropping (?:proposal|\w+ \w+ msg)|but is not promotable|"
    + ME
    + r"(?:has received \d+|no leader at term|is unpromotable|ignoring MsgHup"
    r"|cannot campaign|\[term:? \d+(?: state \w+)?\] (?:ignored|transfer|abort|is already|no leader)"
    r"|\[commit: |\[logterm: \d+, index: \d+\] (?:rejected MsgApp|found)|initialized|restored|paused|resumed"
    r"|(?:failed|is going) to )",
}
_match = finder(PATTERNS)
RELEVANT = re.compile(
    r"\b(?:newRaft|raft\.node:) |(?:became|elected|lost|changed)\b.* at ter"
    r"|\b[0-9a-f]{8,16} (?:\[(?:log)?term|became (?!active|inactive)|received|sent|is starting|stepped|sends)"
)
RAFT_SOURCE_FILES = re.compile(r"raft/(?:raft|node)\.go|zap_raft\.go")
"""Identifies a truncated line that has lost its message."""


PEER_ID = r"[0-9a-f]{8,16}\b"
_mentions_in_text = mention_finder(
    rf"(?:[mM]sgApp|MsgTimeoutNow)\w*\b.* from (?P<sender>{PEER_ID})",
    rf"(?:leadership to|forwarding to leader|forgetting leader|progress of|replication messages to|send message to"
    rf"|snapshot.* to|connection with peer|health check for peer|streaming with peer) (?P<target>{PEER_ID})",
    rf"peer (?P<target>{PEER_ID}) became (?:in)?active",
)
CONNECTION = re.compile(r"peer became|streaming connection|prober detected|(?:started|added) remote peer")
"""The lines of the transport about a member. Others may be about a stranger."""


def _mentions(line: Line) -> Iterator[Mention]:
    yield from _mentions_in_text(line)
    peer = line.fields.get("remote-peer-id") or line.fields.get("peer-id")
    if isinstance(peer, str) and CONNECTION.search(line.message):
        yield Mention(peer)


def _lacks_voters(entries: Sequence[LogEntry]) -> bool:
    """A configuration lists all voters, and a candidate asks them all. Any other peer is then a learner."""
    return not any(entry.name == "ask" or entry.fields.get("voters") for entry in entries)


def _is_relevant(line: Line) -> bool:
    return bool(RELEVANT.search(line.message) or (line.is_malformed and RAFT_SOURCE_FILES.search(line.text)))


def _find(line: Line) -> tuple[str, Fields] | None:
    match = _match(line)
    if match is None:
        return None

    name, fields = match
    if name == "members":  # the only line that writes members in decimal
        fields = {**fields, "voters": " ".join(f"{int(voter):x}" for voter in fields["voters"].split())}
    if name == "start" and fields["voters"]:
        fields = {**fields, "voters": fields["voters"].replace(",", " ")}
    if name in ("request", "vote") and fields["kind"] in ("vote", None):  # up to 3.0
        fields = {**fields, "kind": "MsgVote" if name == "request" else "MsgVoteResp"}
    if name == "request" and fields["kind"] not in KINDS:
        return None
    return name, fields


UNKNOWN = 1 << 62
"""Stands for a term or time that no line shows. It is later than any that a line does show."""
SLACK_SECONDS = 1.0
"""Allowance for message delay and clock skew at the beginning of a log."""


TRANSFER_SECONDS = 2.0
"""A leader silently abandons a transfer after an election timeout, by default 1 s."""


class _EtcdParser(RaftParser):
    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        self.was_refused = False
        self.will_follow = False
        """Whether the previous line gave the reason for becoming a follower."""
        self.handed_by = ""
        self.asked: set[str] = set()
        self.role_is_logged = False
        """Whether the log contains the line in which the member took its current role."""
        self.step_down_reason = ""
        self.transfer_time = 0.0
        self.starts_as = "FOLLOWER"
        self.setup_line: Line | None = None
        """The role line that a member writes during initialization, before the start line."""

    def set_role(self, role: str, term: int) -> None:
        if self.role == "LEADER" and role != "LEADER":
            # A leader logs why it steps down. Otherwise lines are missing, such as those of a restart.
            is_explained = self.will_follow or self.step_down_reason == Ending.RESTARTED
            why = self.step_down_reason if is_explained else ""
            self.add_fact(FactKind.ENDS, self.term, why, is_late=not is_explained)
        self.role = role
        self.term = term
        self.was_refused = False
        self.will_follow = False
        if self.first_term is None:
            self.first_term = term

        self.overwrite(role=role)
        if role == "CANDIDATE":
            self.overwrite(term=term)  # a pre-vote may have happened in the previous term
        else:
            self.after(term=term)

    def on_start(self, fields: Fields) -> None:
        term = _term(fields["term"])
        self.step_down_reason = Ending.RESTARTED
        if self.role:
            self.drop_unpersisted_steps(term)
            self.begin("crash")
            self.begin("restart")
        else:
            self.observe(term=term, role="FOLLOWER", leader=None)
            if fields["term"] == "0":
                self.before(voted_for=None)
                self.first_term = 0

        if self.setup_line is not None:
            self.steps[-1].lines.insert(0, self.setup_line)
        self.add_fact(FactKind.STARTS, term, "" if fields["term"] == "0" else "again")
        self.set_role(self.starts_as, term)
        self.after(leader=None)

    def drop_unpersisted_steps(self, term: int) -> None:
        """Drop final steps in terms above ``term`` that no other member observed: a crash lost them."""
        while self.steps and isinstance(lost := self.steps[-1].has.get("term"), int) and lost > term:
            is_heard = self.cluster.heard.get((self.name, lost), self.entry.line.time) < self.entry.line.time
            if is_heard or self.steps[-1].has.get("leader"):
                return
            self.steps.pop()

    def on_members(self, fields: Fields) -> None:
        voters = len(fields["voters"].split())
        self.asked = set()
        if voters:
            self.observe().given["voters"] = voters

    def on_take_over(self, fields: Fields) -> None:
        self.on_time_out(fields)
        self.handed_by = fields["sender"]

    def on_time_out(self, fields: Fields) -> None:
        """Handle a timeout. Since etcd 3.5, a leadership transfer logs this line too."""
        term = _term(fields["term"])
        last = self.steps[-1] if self.steps else None
        if self.handed_by and last is not None and last.step == "early_timeout" and not last.has:
            self.extend()
            return
        self.handed_by = ""
        self.time_out()
        self.before(term=term)
        if not self.role:
            self.before(role="FOLLOWER")

    def on_hand_over(self, fields: Fields) -> None:
        self.step_down_reason = Ending.HANDED_OVER
        self.transfer_time = self.entry.line.time

    def on_lose_quorum(self, fields: Fields) -> None:
        self.time_out()
        self.will_follow = True
        self.before(role="LEADER")
        self.step_down_reason = Ending.LOST_MAJORITY

    def on_higher(self, fields: Fields) -> None:
        """Handle a message with a higher term. For a vote request, the next lines continue this step."""
        kind = KINDS.get(fields["kind"], "APP_RESP")
        term = _term(fields["term"])
        sender = fields["sender"]
        self.receive(sender, kind, term, kind == "APP_RESP" and self.cluster.terms.get(sender, 0) >= term)
        self.before(term=_term(fields["old"]))
        if self.first_term is None:
            self.first_term = _term(fields["old"])
        self.will_follow = True
        if self.step_down_reason != Ending.HANDED_OVER or self.entry.line.time > self.transfer_time + TRANSFER_SECONDS:
            self.step_down_reason = f"heard of a later term from {sender}"

    def on_lower(self, fields: Fields) -> None:
        self.observe(term=_term(fields["term"]))

    def on_request(self, fields: Fields) -> None:
        """Handle a vote request. A preceding line about its higher term belongs to the same step."""
        kind = KINDS[fields["kind"]]
        term = _term(fields["term"])
        vote = None if fields["vote"] == "0" else fields["vote"]
        is_cast = fields["what"] in ("cast", "voted")
        if fields["what"] == "ignored" or (kind == "PRE_VOTE" and not is_cast):
            self.observe(term=term, voted_for=vote)
            return
        last = self.steps[-1] if self.steps else None

        message = {"kind": kind, "term": term} if kind == "VOTE" else {"kind": kind}
        if kind == "PRE_VOTE" or last is None or last.message != message or last.sender != fields["sender"]:
            last = self.receive(fields["sender"], kind, term + (kind == "PRE_VOTE"))
            last.message = message
            self.forget_vote(vote, term)
            self.before(term=term, voted_for=vote)
        else:
            self.extend()
            if vote is not None:
                # No state has this value, so a vote that survives a new term leaves the step unexplained.
                self.after(voted_for="nobody, for the term is new")

        # The model compares Raft logs only by how up to date they are, so a rank stands for each.
        last.given["log"] = self.cluster.ranks[int(fields["logterm"]), int(fields["index"])]
        last.message = {**message, "log": self.cluster.ranks[int(fields["its_logterm"]), int(fields["its_index"])]}
        if is_cast:
            last.sent = {"kind": f"{kind}_RESP"}
        self.after(voted_for=fields["sender"] if is_cast and kind == "VOTE" else vote, term=term)

    def forget_vote(self, vote: str | None, term: int) -> None:
        """Allow for a vote cast just before a crash that reached neither the disk nor the candidate."""
        just_restarted = [step.step for step in self.steps[-3:-1]] == ["crash", "restart"]
        if vote is None and just_restarted and (self.name, term) not in self.cluster.counted:
            self.known.discard("voted_for")

    def on_ask(self, fields: Fields) -> None:
        """Record a vote request. A candidate asks every voter and no learner."""
        if self.role:
            self.extend().given["log"] = self.cluster.ranks[int(fields["logterm"]), int(fields["index"])]
            self.asked.add(fields["target"])

    def on_vote(self, fields: Fields) -> None:
        if fields["sender"] == self.name or not self.role:  # its own vote is part of the timeout step
            return

        is_vote = fields["kind"] == "MsgVoteResp"
        term = _term(fields["term"])
        kind = "VOTE_RESP" if is_vote else "PRE_VOTE_RESP"
        event = self.receive(fields["sender"], kind, term if is_vote else term + 1)
        if self.asked and self.role_is_logged:
            event.given["voters"] = len(self.asked) + 1
        self.before(term=term)

    def on_refusal(self, fields: Fields) -> None:
        self.was_refused = True

    def on_role(self, fields: Fields) -> None:
        role = fields["role"].upper().replace("-", "_")
        term = _term(fields["term"])
        if self.next_name == "start":
            self.starts_as = role
            self.setup_line = self.entry.line
            return

        if not self.role and not self.will_follow and (not self.steps or self.steps[-1].step != "early_timeout"):
            self.join(role, term)
        elif role == "FOLLOWER":
            self.follow(term)
        else:
            self.extend()
            if role == "CANDIDATE" and self.steps[-1].step == "early_timeout":
                self.steps[-1].overrides = {"prevote": False}

        if role.endswith("CANDIDATE") and self.role != "PRE_CANDIDATE":
            target_term = term + (role == "PRE_CANDIDATE")
            self.add_fact(FactKind.SEEKS, target_term, f"{self.handed_by} handed over" if self.handed_by else "")

        self.set_role(role, term)
        self.asked = set()
        self.role_is_logged = True
        if role == "LEADER":
            self.step_down_reason = ""
            self.add_fact(FactKind.LEADS, term)

    def join(self, role: str, term: int) -> None:
        """Initialize the state of a member whose log begins mid-run, from its first role line."""
        given: dict[str, Any] = {"role": role, "term": term}
        if role != "FOLLOWER":
            given["leader"] = self.name if role == "LEADER" else None
        if role in ("CANDIDATE", "LEADER"):
            given["voted_for"] = self.name
        if role.endswith("CANDIDATE"):
            given["votes"] = [self.name]

        self.observe().given.update(given)
        self.known.update(given)

    def follow(self, term: int) -> None:
        """Handle becoming a follower. Usually the previous line gave the reason."""
        if self.will_follow:
            self.extend()
            if "term" not in self.known:
                self.before(term=term)
            if self.steps[-1].step == "on_request" and self.next_name not in ("request", "role", "start", ""):
                self.after(voted_for=None)  # a vote would have left a line
        elif self.was_refused or (self.steps[-1].step in (SEEN, "restart") and term == 1):
            # A majority refused, or the member read its first configuration.
            self.observe().given.update(role="FOLLOWER", term=term, leader=None)
        else:
            self.receive(None, "APP", term)

    def on_leader(self, fields: Fields) -> None:
        leader = fields["leader"]
        term = _term(fields["term"])
        last = self.steps[-1] if self.steps else self.observe()
        if last.step == "on_answer" and last.sender == leader and last.message["kind"] == "APP_RESP":
            self.known.discard("leader")  # etcd up to 3.2 logs any member with a higher term as the leader
            return
        self.extend()
        is_same_step = last.step == "on_leader" and last.sender in (None, leader) and "leader" not in last.has
        if leader != self.name and not is_same_step:
            last.lines.remove(self.entry.line)
            if not last.lines:  # the log begins with this line
                self.steps.pop()
            last = self.receive(leader, "APP", term)
            self.before(term=term)
        if last.sender is None and leader != self.name:
            last.sender = leader

        if not self.role and leader == self.name:
            self.join("LEADER", term)
            self.set_role("LEADER", term)
            self.add_fact(FactKind.LEADS, term)
        if not self.role:
            self.set_role("FOLLOWER", term)

        self.overwrite(leader=leader)
        self.after(term=term)

    def on_forget(self, fields: Fields) -> None:
        """Handle the application's notice that the leader is gone."""
        self.observe().given["leader"] = None
        self.known.discard("leader")

    def on_no_leader(self, fields: Fields) -> None:
        if self.role:
            is_over = "leader" in self.extend().given  # the log begins after the step that has lost the leader
            if "leader" in self.known and not is_over:
                self.before(leader=fields["leader"])
            self.overwrite(leader=None)
            self.after(term=_term(fields["term"]))


class _Cluster:
    def __init__(self, members: MemberLogs) -> None:
        records = members.all_fields
        ends = {(int(fields[a]), int(fields[b])) for fields in records for a, b in LOG_END_FIELDS if fields.get(a)}
        self.ranks: Mapping[tuple[int, int], int] = {end: rank for rank, end in enumerate(sorted(ends))}
        self.names = [*members.entries, *members.missing]
        self.terms: dict[str, int] = {}
        self.counted: set[tuple[str, int]] = set()
        """Pairs of voter and term for the votes that candidates counted."""
        self.would_vote: set[tuple[str, str]] = set()
        """Pairs of voter and candidate for granted pre-votes."""
        self.heard: dict[tuple[str, int], float] = {}
        """For each member and term, when another member first heard from it."""
        for name, entries in members.entries.items():
            for entry in entries:
                if not entry.fields.get("term"):
                    continue
                term = _term(entry.fields["term"])
                peer = entry.fields.get("sender") or entry.fields.get("leader")
                self.terms[name] = max(self.terms.get(name, 0), term)
                if peer not in (None, name):
                    self.heard[peer, term] = min(self.heard.get((peer, term), entry.line.time), entry.line.time)

                if entry.name == "request" and (entry.fields["what"], entry.fields["kind"]) == ("cast", "MsgPreVote"):
                    self.would_vote.add((name, entry.fields["sender"]))
                if entry.name == "vote" and entry.fields["kind"] == "MsgVoteResp":
                    self.counted.add((entry.fields["sender"], _term(entry.fields["term"])))


def _term(text: str) -> int:
    """Parse a term. Term 0 counts as 1: it precedes the first configuration, and has no votes."""
    return max(int(text), 1)


def _mark_unlogged_messages(parsers: Sequence[_EtcdParser], cluster: _Cluster, members: MemberLogs) -> None:
    """Mark the received messages that the sender's log need not show, as when they predate that log."""
    first = {parser.name: UNKNOWN if parser.first_term is None else parser.first_term for parser in parsers}
    for event, term in (receipt for member in parsers for receipt in member.heard):
        event.unlogged |= event.sender in members.missing or (event.sender in first and term <= first[event.sender])
        if event.message["kind"] == "PRE_VOTE_RESP" and any(first.values()):  # its term is not that of its sender
            begins = members.entries[event.sender][0].line.time if event.sender in first else UNKNOWN
            event.unlogged |= (event.sender, event.node) in cluster.would_vote or event.time <= begins + SLACK_SECONDS
        if event.unlogged and event.message["kind"] == "PRE_VOTE":
            event.message["term"] = term + 1


def _read(unfiltered: MemberLogs) -> Logs:
    steps = {name: [line for line in entries if line.name != "quorum"] for name, entries in unfiltered.entries.items()}
    members = replace(unfiltered, entries=steps)
    cluster = _Cluster(members)
    parsers = parse_members(members, lambda name: _EtcdParser(name, cluster))
    _mark_unlogged_messages(parsers, cluster, unfiltered)

    prevote = any("PreVote" in (f.get("kind") or "") or f.get("role") == "pre-candidate" for f in members.all_fields)
    parameters = {**RAFT, "logs": max(len(cluster.ranks), 1), "prevote": prevote}

    groups = clusters(members)
    acts = replace(evidence(unfiltered), is_one_cluster=len(groups) < 2)
    logs = build_logs(parsers, members.missing, parameters, acts)
    if len(groups) > 1:
        named = "; ".join(map(join_with_and, groups))
        return replace(logs, hint=f"these are the logs of {len(groups)} clusters ({named}): give those of one")
    return logs


FORMAT = LogFormat(
    "etcd",
    (
        "raft", "newRaft", " term", " became ", "voters=", "MsgTimeoutNow", "transfer leadership",
        "quorum is not active", "] has received", " changed from '",
    ),
    _find,
    _is_relevant,
    _read,
    members=("me", "sender", "leader", "vote", "voters", "target", "former"),
    addressed=("voters", "target", "former"),
    model="raft",
    timed_model="etcd",
    mentions=_mentions,
    needs_mentions=_lacks_voters,
    older={
        "etcd before 2.0, which Conclave does not read": (
            r": (?:(?:state|leader) changed from '.*' to '.*'|term #\d+ started)\."
        )
    },
)  # fmt: skip

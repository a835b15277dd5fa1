"""Parses the logs of RabbitMQ's quorum queues, at any level, into steps of ``models/raft.py``.

Each queue is a separate Raft group of the library ``ra``. The metadata store is skipped, since each node starts with
one of its own. Voters log their votes. Candidacies are not logged, and are inferred from votes and victories.

A group is named after its queue: ``orders``, or ``tenant/orders`` in the virtual host ``tenant``. A node can log the
previous leader together with the new term; ``rabbitmq_acts.py`` decides whether a later line corrects that.
"""

import re
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import NamedTuple
from urllib.parse import unquote

from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import FactKind, Logs
from conclave.systems.logs.event_parser import RAFT, RaftParser, build_logs, parse_members
from conclave.systems.logs.format import IRRELEVANT, ByFile, Fields, LogEntry, LogFormat, MemberLogs, Mention, finder
from conclave.systems.logs.formats.rabbitmq_acts import evidence, step_down_reason
from conclave.systems.logs.log_line import Line

QUEUE = r"queue '(?P<queue>[^']*)' in vhost '(?P<vhost>[^']*)':? "
SERVER = r"\{'?[^,']*'?, ?'?(?P<sender>[^'}]+)'?\}"
PATTERNS = {
    IRRELEVANT: r"\[debug\]",
    "start": r" node +: (?P<me>\S+@\S+)",
    "stop": r"SIGTERM received|RabbitMQ is asked to stop",
    "vote": rf"{QUEUE}granting vote for {SERVER} .* for term (?P<term>\d+) previous term was (?P<old>\d+)",
    "refuse": rf"{QUEUE}declining vote (?P<how>for|to) {SERVER} for term (?P<term>\d+)",
    "win": rf"{QUEUE}candidate -> leader in term: (?P<term>\d+)",
    "resume": rf"{QUEUE}await_condition -> leader in term: (?P<term>\d+)",
    "hand_over": rf"{QUEUE}leader -> await_condition in term: (?P<term>\d+)",
    "end": rf"{QUEUE}leader -> (?!await_condition)\w+ in term: (?P<term>\d+)",
    "abdicate": rf"{QUEUE}leader saw \w+ (?:from {SERVER} )?for term (?P<term>\d+),? "
    r"abdicates term: (?P<old>\d+)",
    "give_up": rf"{QUEUE}candidate \w+ with higher term received (?P<old>\d+) -> (?P<term>\d+)",
    "leader": rf"{QUEUE}detected a new leader {SERVER} in term (?P<term>\d+)",
    "lost": rf"{QUEUE}Leader monitor down",
    "delete": rf"{QUEUE}terminating with reason 'delete'",
    "node": r"rabbit on node '?(?P<node>[^' ]+)'? (?:up|down)",
    "declare": r"ra: started cluster '?(?P<cluster>.+?)'? with (?P<size>\d+) servers",
    "others": rf"{QUEUE}(?:await_condition - |receive.snapshot|follower |term mismatch|leader not in new"
    r"|\w+: saw|saw |leader saw peer|.* unknown (?:peer|leader)|leader saw .* should not happen|handle_leader err"
    r"|transfer leadership|delivery_limit|terminating|Forcing|leader cast|command|\d+ comm|using recovery"
    r"|worker|aborting|send_pre|handle_event|cannot write|candidate received install|failed to|apply_with)",
}
_match = finder(PATTERNS)
RELEVANT = re.compile(QUEUE + r".*(?:vote|candidate|leader|\bterm\b|election)", re.IGNORECASE)


PEER = re.compile(
    rf"{QUEUE}.*(?:Requesting|Asking leader|append_entries_rpc from|info_rpc from|requested but member) {SERVER}"
)
"""The lines that are no steps, and name a leader or another voter."""


def _group(fields: Fields) -> str:
    return str(fields["queue"]) if fields["vhost"] == "/" else f"{fields['vhost']}/{fields['queue']}"


def _mentions(line: Line) -> Iterator[Mention]:
    if match := PEER.search(line.message):
        yield Mention(match["sender"], group=_group(match.groupdict()))


def _find(line: Line) -> tuple[str, Fields] | None:
    match = _match(line)
    if match is None:
        return None
    if line.fields.get("level") == "debug":
        return IRRELEVANT, {}

    name, fields = match
    if name == "declare":
        vhost, _, queue = fields["cluster"].partition("_")
        fields = {**fields, "vhost": unquote(vhost), "queue": queue}
    if fields.get("queue"):
        return (IRRELEVANT if name == "others" else name), {**fields, "group": _group(fields)}
    return name, fields


class _RabbitParser(RaftParser):
    """Parses the entries of one node about one queue."""

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        implied = ((term, min(times.values())) for (who, term), times in cluster.votes.items() if who == name)
        self.pending_candidacies = sorted(implied, reverse=True)
        """Term and time of each candidacy that others' votes imply, latest first."""

    def read(self, entries: Sequence[LogEntry]) -> None:
        first = next((entry for entry in entries if "term" in entry.fields), entries[0])
        self.entry = first
        self.term = self.cluster.first_terms[self.name]
        if "term" in first.fields and self.term == 0:
            self.add_fact(FactKind.STARTS)  # the queue is new

        is_leader = first.name in ("hand_over", "resume", "abdicate")
        named = next((entry.fields for entry in entries if entry.name == "leader"), None)
        if named is not None and (first.name == "leader" or self.cluster.names_stale_leader(self.name, named)):
            self.leader = named["sender"]

        event = self.observe()
        event.time = 0
        event.given.update(term=self.term, role="LEADER" if is_leader else "FOLLOWER", leader=None, voted_for=None)
        self.known.update(event.given)

        super().read(entries)
        self.infer_candidacies(inf)

    def infer_candidacies(self, until: float) -> None:
        while self.pending_candidacies and self.pending_candidacies[-1][0] <= until:
            self.become_candidate(*self.pending_candidacies.pop())

    def become_candidate(self, term: int, when: float) -> None:
        """Start an election in ``term``, only once. The node learned of skipped terms, or got no votes in them."""
        if term <= self.candidacy_term:
            return

        if self.term < term - 1:
            self.follow_in_term(term - 1)
            self.steps[-1].time = when
        if self.term < term:
            self.time_out().time = when
            self.term += 1
            self.overwrite(role="CANDIDATE", term=self.term)

        self.candidacy_term = term
        self.add_fact(FactKind.SEEKS, term, "start" if term == 1 else "")

    def follow_in_term(self, term: int, sender: str | None = None) -> None:
        self.hear_term(term, sender)
        self.overwrite(term=term, role="FOLLOWER", leader=None)

    def on_start(self, fields: Fields) -> None:
        if len(self.steps) > 1:
            self.restart()
        self.leader = None

    def on_stop(self, fields: Fields) -> None:
        self.end_lead(Ending.STOPPED)

    def on_delete(self, fields: Fields) -> None:
        self.end_lead(Ending.DELETED)

    def on_vote(self, fields: Fields) -> None:
        term = int(fields["term"])
        old = int(fields["old"])
        candidate = fields["sender"]
        self.infer_candidacies(old)
        if self.term < old:
            self.follow_in_term(old)

        self.receive(candidate, "VOTE", term, self.cluster.may_lack(candidate, term)).sent = {"kind": "VOTE_RESP"}
        self.before(term=old)
        self.overwrite(term=term, voted_for=candidate, role="FOLLOWER", leader=None)
        self.term = term

    def on_refuse(self, fields: Fields) -> None:
        """Handle a refused vote. The node still adopts the candidate's term."""
        term = int(fields["term"])
        self.infer_candidacies(term - 1)
        if term > self.term:
            self.follow_in_term(term, fields["sender"])
        else:
            self.observe()

    def on_win(self, fields: Fields) -> None:
        term = int(fields["term"])
        self.infer_candidacies(term)
        self.become_candidate(term, self.entry.line.time)

        votes = self.cluster.votes_for(self.name, term)
        for voter, is_logged in votes:
            self.receive(voter, "VOTE_RESP", term, unlogged=not is_logged)
        if not votes:
            self.extend()

        # The number of voters has to be in place for the first step that counts a vote.
        self.steps[-max(len(votes), 1)].given["voters"] = self.cluster.voters(self.name, term)
        self.overwrite(role="LEADER", term=term)
        self.win(term)

    def win(self, term: int) -> None:
        self.is_leader = True
        self.leader = self.name
        self.add_fact(FactKind.LEADS, term)

    def on_hand_over(self, fields: Fields) -> None:
        self.observe(role="LEADER", term=int(fields["term"]))
        self.end_lead(step_down_reason(self.entry))

    def on_resume(self, fields: Fields) -> None:
        """Handle a leadership transfer that nobody accepted."""
        self.observe(role="LEADER", term=int(fields["term"]))
        self.win(int(fields["term"]))

    def on_abdicate(self, fields: Fields) -> None:
        self.infer_candidacies(int(fields["old"]))
        self.follow_in_term(int(fields["term"]), fields.get("sender"))
        self.before(term=int(fields["old"]))
        self.end_lead(step_down_reason(self.entry))

    def on_give_up(self, fields: Fields) -> None:
        old = int(fields["old"])
        self.infer_candidacies(old)
        self.become_candidate(old, self.entry.line.time)
        self.follow_in_term(int(fields["term"]))
        self.before(term=old)
        self.add_fact(FactKind.GIVES_UP, old)

    def on_end(self, fields: Fields) -> None:
        self.extend()
        self.end_lead(step_down_reason(self.entry))

    def on_lost(self, fields: Fields) -> None:
        self.add_fact(FactKind.SEEKS, self.term + 1)

    def on_leader(self, fields: Fields) -> None:
        """Handle a new leader. The line may be stale, and name the node itself or the previous term's leader."""
        leader = fields["sender"]
        term = int(fields["term"])
        self.infer_candidacies(term - 1)
        if self.next_name != "lost":
            self.add_fact(FactKind.GIVES_UP, term)

        stale_leader = self.name if (leader, term) in self.cluster.won else self.leader
        if leader == stale_leader:
            self.observe(term=term)
            return

        self.receive(leader, "APP", term, unlogged=not self.cluster.must_log_win(leader, term))
        self.overwrite(term=term, leader=leader, role="FOLLOWER")
        self.leader = leader
        self.term = term


class _Cluster:
    def __init__(self, members: MemberLogs, size: int) -> None:
        self.missing = members.missing
        self.names = (*members.entries, *members.missing)
        self.won: dict[tuple[str, int], float] = {}
        self.votes: dict[tuple[str, int], dict[str, float]] = {}
        self.winners: dict[int, set[str]] = {}
        self.lost_leaders: dict[tuple[str, int], str] = {}
        """For each victory, the leader that the winner had just lost, and that is thus unlikely to have voted."""
        self.size = size

        for name, entries in members.entries.items():
            leader = previous = ""
            for entry in entries:
                term = int(entry.fields.get("term") or 0)
                if entry.name == "win":
                    self.won[name, term] = entry.line.time
                    self.winners.setdefault(term, set()).add(name)
                    self.lost_leaders[name, term] = leader if previous == "lost" else ""
                elif entry.name == "leader":
                    leader = entry.fields["sender"]
                previous = entry.name
                if entry.name == "vote":
                    self.votes.setdefault((entry.fields["sender"], term), {})[name] = entry.line.time

        self.first_terms = {name: self._first_term(entries) for name, entries in members.entries.items()}
        self.last_terms = {
            name: inf if log[-1].name == "stop" else max(int(entry.fields.get("term") or 0) for entry in log)
            for name, log in members.entries.items()
        }
        """The last logged term of each node, after which it may have been killed."""
        self.kills = {name: list(_kills(entries)) for name, entries in members.entries.items()}

    def _first_term(self, entries: Sequence[LogEntry]) -> int:
        first = next((entry for entry in entries if "term" in entry.fields), None)
        if first is None:
            return 0
        term = int(first.fields.get("old") or first.fields["term"])
        is_new = first.name == "leader" and term == 1 and entries[0].name == "start"
        return term - 1 if is_new or first.name in ("win", "refuse") else term

    def votes_for(self, name: str, term: int) -> list[tuple[str, bool]]:
        """Return the other members of the winner's majority, each with whether its vote must be logged."""
        needed = self.voters(name, term) // 2
        logged = [(voter, True) for voter in self.votes.get((name, term), ())]
        lost_leader = self.lost_leaders.get((name, term))
        silent = [(voter, False) for voter in self.names if voter != name and self._may_lack_support(voter, term, name)]
        silent = [vote for vote in silent if vote[0] != lost_leader or lost_leader in self.missing]
        fallback = [(voter, True) for voter in self.names if voter != name]

        # Logged votes come first, then members whose logs may lack the vote. Any other member must show a line for it.
        votes: dict[str, bool] = {}
        for voter, is_logged in (*logged, *silent, *fallback):
            votes.setdefault(voter, is_logged)
        return list(votes.items())[:needed]

    def voters(self, name: str, term: int) -> int:
        """Return the size of the queue's group in ``term``. It may start on one node and grow."""
        if term == 1 and self.size:
            return min(self.size, len(self.names))
        return len(self.names)

    def names_stale_leader(self, name: str, fields: Fields) -> bool:
        """Return whether a node pairs the leader from before its log with a term that another node won."""
        leader = fields["sender"]
        term = int(fields["term"])
        winners = self.winners.get(term, set())
        return self.first_terms[name] > 0 and bool(winners) and leader not in winners

    def must_log_win(self, name: str, term: int) -> bool:
        return (name, term) in self.won or not self._may_lack_support(name, term, name)

    def _may_lack_support(self, name: str, term: int, leader: str) -> bool:
        """Return whether a node's log may lack its support for ``leader`` in a term without rival candidates."""
        was_rival = name != leader and (name, term) in self.votes
        if was_rival or self.winners.get(term, set()) - {leader}:
            return False
        return self.may_lack(name, term)

    def may_lack(self, name: str, term: int) -> bool:
        """Return whether the node's log of ``term`` may be missing or incomplete."""
        if name in self.missing or term <= self.first_terms[name]:
            return True

        kills = self.kills[name]
        index = bisect_right(kills, term, key=lambda kill: kill.term_before) - 1
        if index < 0 or term > kills[index].term_after:
            return term > self.last_terms[name]
        won = (self.won[winner, term] for winner in self.winners.get(term, ()))
        return min(won, default=0) <= kills[index].restart_time


class _Kill(NamedTuple):
    """A restart without a shutdown. RabbitMQ flushes its log every 2 s, so the last lines may be lost."""

    term_before: int
    term_after: float
    restart_time: float


def _kills(entries: Sequence[LogEntry]) -> Iterator[_Kill]:
    term = 0
    last = "stop"
    up_at = None
    for entry in entries:
        if entry.name == "start" and last != "stop":
            up_at = entry.line.time
        last = entry.name

        if "term" in entry.fields:
            if up_at is not None:
                yield _Kill(term, int(entry.fields.get("old") or entry.fields["term"]), up_at)
            term = max(term, int(entry.fields["term"]))
            up_at = None
    if up_at is not None:
        yield _Kill(term, inf, up_at)


def _only_queues(files: ByFile) -> ByFile:
    """Drop the lines that declare Raft groups which are not queues."""
    queues = {None} | {e.fields.get("group") for entries in files.values() for e in entries if e.name != "declare"}
    return {file: [entry for entry in log if entry.fields.get("group") in queues] for file, log in files.items()}


def _read(members: MemberLogs) -> Logs:
    size = next((int(fields["size"]) for fields in members.all_fields if "size" in fields), 0)

    relevant = {name: [e for e in log if e.name not in ("node", "declare")] for name, log in members.entries.items()}
    steps = replace(members, entries={name: entries for name, entries in relevant.items() if entries})
    empty = [name for name in relevant if name not in steps.entries]

    cluster = _Cluster(replace(steps, missing=(*members.missing, *empty)), size)
    parsers = parse_members(steps, lambda name: _RabbitParser(name, cluster))
    logs = build_logs(parsers, cluster.missing, {**RAFT, "prevote": False}, evidence(members))
    return replace(logs, missing=members.missing)


FORMAT = LogFormat(
    "RabbitMQ",
    ("in vhost '", " node  ", "SIGTERM received", "is asked to stop", "rabbit on node", "started cluster"),
    _find,
    lambda line: bool(RELEVANT.search(line.message)),
    _read,
    members=("me", "sender"),
    model="raft",
    peers=lambda log, _: (entry.fields["sender"] for entry in log if entry.fields.get("sender")),
    prepare=_only_queues,
    mentions=_mentions,
)

"""Parses the logs of MongoDB 8 replica sets, at the default level, into steps of ``models/raft.py``.

Elections are Raft's with PreVote, which MongoDB calls a dry run. A dry run carries the old term, and members answer it
even if they hear from a primary. All members exchange heartbeats, which are logged only if they bring a new term or a
new primary.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import HEARD, FactKind, Logs
from conclave.systems.logs.event_parser import RAFT, RaftParser, build_logs, parse_members
from conclave.systems.logs.format import Fields, LogEntry, LogFormat, MemberLogs
from conclave.systems.logs.formats.mongodb_acts import evidence
from conclave.systems.logs.formats.mongodb_lines import (
    KEYWORDS,
    NUMBERED,
    OLDER,
    find,
    is_relevant,
    mentions,
    needs_mentions,
    prepare,
)


class _MongoParser(RaftParser):
    ignored = ("self", "unfit", "hand_over", "stored_term")

    def __init__(self, name: str, names: Sequence[str], voters: int) -> None:
        super().__init__(name, names)
        self.voters = min(voters, len(names))
        self.role = "FOLLOWER"
        self.is_starting = False
        """Whether the member has yet to read its term from disk."""
        self.reason = ""
        """The reason for its next candidacy."""

    def read(self, entries: Sequence[LogEntry]) -> None:
        self.term = next((term for term in map(_term_at, entries, [*entries[1:], None]) if term is not None), 0)

        self.election_terms: dict[int, int] = {}
        """For each answer in a dry run, by ``id``, the term of the election that follows."""
        term = None
        for entry in reversed(entries):
            if entry.name == "answer" and term is not None:
                self.election_terms[id(entry)] = term
            elif entry.name in ("run", "lose", "dry_run", "term", "start"):
                term = entry.fields["term"] if entry.name == "run" else None

        super().read(entries)

    def join(self, **given: Any) -> None:
        """Initialize the state of a member whose log begins mid-run."""
        if not self.steps:
            self.observe().given.update(term=self.term, **given)
            self.known.update(("term", *given))
        if self.first_term is None:
            self.first_term = self.term

    def on_start(self, fields: Fields) -> None:
        """Handle a start, which is recognizable as a restart only if the log file was appended to."""
        if self.is_starting and self.steps[-1].step == "restart":
            self.extend()
        elif self.steps:
            self.on_restart(fields)
        else:
            self.observe(term=0, role="FOLLOWER", leader=None, voted_for=None)
            self.first_term = -1
            self.term = 0
            self.is_starting = True
            self.add_fact(FactKind.STARTS)

    def on_restart(self, fields: Fields) -> None:
        self.join()
        self.restart()
        self.leader = None
        self.role = "FOLLOWER"
        self.is_starting = True
        self.overwrite(role="FOLLOWER", leader=None)

    def on_new(self, fields: Fields) -> None:
        """Handle a member without data: it is new, or about to do an initial sync."""
        self.observe().given.update(term=0, voted_for=None)
        self.term = 0

    def on_config(self, fields: Fields) -> None:
        self.voters = min(fields["voters"], len(self.names))

    def on_lose(self, fields: Fields) -> None:
        """Handle a lost election. In the model the member may remain a candidate."""
        self.role = "FOLLOWER"

    def on_term(self, fields: Fields) -> None:
        """Handle a term change. The term is stored only with a vote or a write, so a restart may lower it."""
        old = fields["old"]
        new = max(fields["term"], 0)
        self.join()

        if self.next_name == "stored_term" or (self.is_starting and old <= 0 and new < self.term):
            given = self.observe().given
            if new != self.term:
                given.update(term=new, voted_for=None)
            if self.first_term == -1 and new:
                self.first_term = new
        elif new in (0, self.term):
            self.extend()
        else:
            self.follow_in_term(new)
            before = {} if self.is_starting else {"term": max(old, 0)}
            self.before(**before)

        self.term = new
        self.is_starting = self.is_starting and not new

    def follow_in_term(self, term: int) -> None:
        self.hear_term(term)
        self.leader = None
        self.overwrite(term=term, role="FOLLOWER")

    def on_time_out(self, fields: Fields) -> None:
        self.join()
        self.time_out(given={"voters": max(self.voters, 2) if len(self.names) > 1 else 1})
        self.before(term=self.term)
        self.overwrite(role="PRE_CANDIDATE", leader=None)
        self.leader = None
        self.role = "PRE_CANDIDATE"
        if self.entry.name == "time_out":
            self.add_fact(FactKind.TIMES_OUT)
        self.add_fact(FactKind.SEEKS, self.term + 1, self.reason)
        self.reason = ""

    def on_dry_run(self, fields: Fields) -> None:
        if self.role != "PRE_CANDIDATE":
            self.on_time_out(fields)

    def on_take_over(self, fields: Fields) -> None:
        self.reason = "it has a higher priority"
        self.on_time_out(fields)

    def on_step_up(self, fields: Fields) -> None:
        self.reason = "it was asked to"
        self.on_time_out(fields)

    def on_run(self, fields: Fields) -> None:
        if not self.steps:
            self.term = fields["term"]
        self.join(role="CANDIDATE", leader=None, voted_for=self.name, votes=[self.name])
        self.extend()
        self.term = fields["term"]
        self.role = "CANDIDATE"
        self.overwrite(role="CANDIDATE", term=self.term, voted_for=self.name)

    def on_run_at_once(self, fields: Fields) -> None:
        """Handle a step-up without a dry run, after the primary has handed over."""
        if self.role != "PRE_CANDIDATE":
            self.on_step_up(fields)
        self.on_run(fields)
        self.steps[-1].overrides = {"prevote": False}

    def on_answer(self, fields: Fields) -> None:
        """Handle a vote response, which may arrive after the election is decided."""
        term = fields["term"]
        is_dry = fields["dry"]
        role = "PRE_CANDIDATE" if is_dry else "CANDIDATE"
        if not fields["granted"]:
            return
        if not self.steps:
            own_vote = {} if is_dry else {"voted_for": self.name}
            self.join(role=role, leader=None, votes=[self.name], **own_vote)

        # A dry run carries the old term, whereas a pre-vote of the model carries the next one.
        kind = "PRE_VOTE_RESP" if is_dry else "VOTE_RESP"
        event = self.receive(fields["sender"], kind, term + is_dry)
        event.given["voters"] = self.voters
        if is_dry and self.election_terms.get(id(self.entry)) != term + 1:
            event.step = HEARD  # the dry run fails anyway, or is over

    def on_request(self, fields: Fields) -> None:
        """Handle a vote request. A preceding line about its term belongs to the same step."""
        term = fields["term"]
        candidate = fields["sender"]
        if not fields["granted"]:
            return
        self.join()

        if fields["dry"]:
            event = self.receive(candidate, "PRE_VOTE", term + 1)
            event.sent = {"kind": "PRE_VOTE_RESP"}
            if term < self.term:
                event.step = HEARD  # the line is written late
            return

        last = self.steps[-1]
        if last.message == {"kind": "APP_RESP", "term": term}:
            self.extend()
            last.step = "on_request"
            last.sender = candidate
            last.unlogged = False
            last.message = {"kind": "VOTE", "term": term}
        else:
            last = self.receive(candidate, "VOTE", term)

        last.sent = {"kind": "VOTE_RESP"}
        self.overwrite(term=term, voted_for=candidate)

    def on_win(self, fields: Fields) -> None:
        self.join(role="LEADER", leader=self.name, voted_for=self.name)
        self.extend()
        self.is_leader = True
        self.leader = self.name
        self.overwrite(role="LEADER", leader=self.name, term=fields["term"])
        self.add_fact(FactKind.LEADS, fields["term"])

    def on_primary(self, fields: Fields) -> None:
        """Handle a heartbeat that names a primary; repetitions are ignored."""
        leader = fields["sender"]
        term = fields["term"]
        self.join()
        if (leader, term) == (self.leader, self.term) or term < self.term:
            return
        self.receive(leader, "APP", term)
        self.leader = leader
        self.term = term
        self.overwrite(leader=leader, term=term, role="FOLLOWER")

    def on_higher(self, fields: Fields) -> None:
        self.join(role="LEADER", leader=self.name)
        if fields["term"] > self.term:
            self.follow_in_term(fields["term"])
        self.end_lead("heard of a later term")

    def on_lose_quorum(self, fields: Fields) -> None:
        if self.is_leader or not self.steps:
            self.step_down(Ending.LOST_MAJORITY)

    def on_own_vote(self, fields: Fields) -> None:
        if len(self.steps) < 3 and self.role != "CANDIDATE":  # the log begins in the middle of its election
            self.term = fields["term"]
            self.role = "CANDIDATE"
            self.join()
            given = self.observe().given
            given.update(term=self.term, role=self.role, leader=None, voted_for=self.name, votes=[self.name])
            self.first_term = self.term
        self.extend()

    def on_state(self, fields: Fields) -> None:
        """Handle a state transition, which is a step of its own only if a primary was asked to step down."""
        if fields["old_state"] == "PRIMARY" and self.is_leader:
            self.step_down("stepped down")
        elif fields["new"] == "PRIMARY" and not self.is_leader and self.steps:
            self.observe().had["role"] = "LEADER"

    def step_down(self, why: str) -> None:
        self.join(role="LEADER", leader=self.name)
        self.time_out()
        self.before(role="LEADER")
        self.overwrite(role="FOLLOWER", leader=None)
        self.leader = None
        self.end_lead(why)


def _term_at(entry: LogEntry, following: LogEntry | None) -> int | None:
    """Return the member's term before ``entry``, if the line shows it."""
    fields = entry.fields
    match entry.name:
        case "term":
            is_stored = following is not None and following.name == "stored_term"
            return max(int(fields["term"] if is_stored else fields["old"]), 0)
        case "run" | "run_at_once":
            return max(int(fields["term"]) - 1, 0)
        case "answer" | "request" | "win" | "dry_run" | "own_vote" | "primary":
            return max(int(fields["term"]), 0)
    return None


def _peer_addresses(entries: Sequence[LogEntry], all_fields: Sequence[Fields]) -> Iterator[str]:
    """Yield members that cannot have written ``entries``: those that they name, and those that voted differently."""
    for entry in entries:
        if entry.name in ("answer", "request", "primary"):
            yield entry.fields.get("sender") or entry.fields["target"]
    entered = {entry.fields["term"] for entry in entries if entry.name == "term"}
    entered -= {entry.fields["term"] for entry in entries if entry.name == "request" and not entry.fields["dry"]}
    for fields in all_fields:
        if fields.get("granted") and "index" not in fields and not fields["dry"] and fields["term"] in entered:
            yield fields["sender"]


def _voters(members: MemberLogs) -> int:
    """Infer the number of voting members from the responses before victories; 0 if there are none."""
    granted = Counter(
        (name, entry.fields["term"], entry.fields["dry"])
        for name, entries in members.entries.items()
        for entry in entries
        if entry.name == "answer" and entry.fields["granted"]
    )
    won = {(name, e.fields["term"], False) for name, log in members.entries.items() for e in log if e.name == "win"}
    max_granted = max((granted[key] for key in won), default=0)
    if not max_granted:
        return 0
    return 2 * max_granted + 1  # with the winner's own vote, the granted ones are a bare majority


def _read(members: MemberLogs) -> Logs:
    names = [*members.entries, *members.missing]
    voters = next((int(f["voters"]) for f in members.all_fields if "voters" in f), 0) or _voters(members) or len(names)
    parsers = parse_members(members, lambda name: _MongoParser(name, names, voters))

    # A sender's log need not show a message of the term in which that log begins, or of an earlier one.
    first = {parser.name: parser.first_term for parser in parsers}
    for event, term in (receipt for member in parsers for receipt in member.heard):
        begins = first.get(event.sender)
        event.unlogged |= begins is None or term <= begins

    ambiguous = members.ambiguous | {name for name in members.missing if name.startswith(NUMBERED)}
    return build_logs(parsers, members.missing, {**RAFT, "prevote": True}, evidence(members, ambiguous))


FORMAT = LogFormat(
    "MongoDB",
    KEYWORDS,
    find,
    is_relevant,
    _read,
    members=("me", "sender", "target"),
    addressed=("target",),
    model="raft",
    peers=_peer_addresses,
    prepare=prepare,
    routine=lambda entry: entry.fields["why"] if entry.name == "unfit" else None,
    older=OLDER,
    mentions=mentions,
    needs_mentions=needs_mentions,
)

"""MongoDB's log as steps of ``models/raft.py``: replica sets of version 8, at the default level.

An election is Raft's with PreVote, which MongoDB calls a dry run.
It asks for votes in the old term, and members that hear from a primary answer like others. Heartbeats go between all
members, and leave no line unless they tell of a new term or a new primary.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from typing import Any

from conclave.systems.logs.event import HEARD, Logs, What
from conclave.systems.logs.format import Format, Found, Members, Told
from conclave.systems.logs.formats.mongodb_acts import evidence
from conclave.systems.logs.formats.mongodb_lines import NUMBERED, OLDER, WORDS, find, looks, prepare
from conclave.systems.logs.naming import named
from conclave.systems.logs.raft_member import RAFT, RaftMember
from conclave.systems.logs.telling import logs_of, read_each


class _Member(RaftMember):
    """Makes steps of the lines of one member."""

    ignored = ("self", "unfit", "hand_over", "stored_term")

    def __init__(self, name: str, names: Sequence[str], voters: int) -> None:
        super().__init__(name, names)
        self.voters = min(voters, len(names))
        self.role = "FOLLOWER"
        self.is_starting = False
        """Whether it has not read its term from the disk yet."""
        self.why = ""
        """Why the member leads no more, or seeks to."""

    def read(self, lines: Sequence[Found]) -> None:
        self.term = next((term for term in map(_term_at, lines, [*lines[1:], None]) if term is not None), 0)
        self.runs: dict[int, int] = {}
        """For each line with an answer, the term of the election that its dry run leads to."""
        term = None
        for one in reversed(lines):
            if one.name == "answer" and term is not None:
                self.runs[id(one)] = term
            elif one.name in ("run", "lose", "dry_run", "term", "start"):
                term = one.told["term"] if one.name == "run" else None
        super().read(lines)

    def join(self, **given: Any) -> None:
        """The log begins in the middle, and this line is the first to tell what the member is."""
        if not self.steps:
            self.seen().given.update(term=self.term, **given)
            self.known.update(("term", *given))
        if self.first_term is None:
            self.first_term = self.term

    def on_start(self, told: Told) -> None:
        """Only a log file to which lines are appended tells that this is a restart."""
        if self.is_starting and self.steps[-1].step == "restart":
            self.go_on()
        elif self.steps:
            self.on_restart(told)
        else:
            self.seen()
            self.before(term=0, role="FOLLOWER", leader=None, voted_for=None)
            self.first_term, self.term, self.is_starting = -1, 0, True
            self.tell(What.STARTS)

    def on_restart(self, told: Told) -> None:
        self.join()
        self.restart()
        self.leader, self.role, self.is_starting = None, "FOLLOWER", True
        self.then(role="FOLLOWER", leader=None)

    def on_new(self, told: Told) -> None:
        """The member has no data: it is new, or will copy that of another one."""
        self.seen().given.update(term=0, voted_for=None)
        self.term = 0

    def on_config(self, told: Told) -> None:
        self.voters = min(told["voters"], len(self.names))

    def on_lose(self, told: Told) -> None:
        """The member is a candidate no more; the model does not mind that it stays one."""
        self.role = "FOLLOWER"

    def on_term(self, told: Told) -> None:
        """A later term: in the member's own election, in that of another one, or by a heartbeat.

        A term is only stored with a vote or a write, so that a restart may lower it.
        """
        old, new = told["old"], max(told["term"], 0)
        self.join()
        if self.following == "stored_term" or (self.is_starting and old <= 0 and new < self.term):
            given = self.seen().given
            given.update({} if new == self.term else {"term": new, "voted_for": None})
            self.first_term = new if self.first_term == -1 and new else self.first_term
        elif new in (0, self.term):
            self.go_on()
        else:
            self.hear(new)
            self.before(**({} if self.is_starting else {"term": max(old, 0)}))
        self.term, self.is_starting = new, self.is_starting and not new

    def hear(self, term: int) -> None:
        """The member follows in a later term."""
        self.hear_term(term)
        self.leader = None
        self.then(term=term, role="FOLLOWER")

    def on_time_out(self, told: Told) -> None:
        self.join()
        self.time_out(given={"voters": max(self.voters, 2) if len(self.names) > 1 else 1})
        self.before(term=self.term)
        self.then(role="PRE_CANDIDATE", leader=None)
        self.leader, self.role = None, "PRE_CANDIDATE"
        self.tell(What.SEEKS, self.term + 1, self.why)
        self.why = ""

    def on_dry_run(self, told: Told) -> None:
        if self.role != "PRE_CANDIDATE":
            self.on_time_out(told)

    def on_take_over(self, told: Told) -> None:
        self.why = "it has a higher priority"
        self.on_time_out(told)

    def on_step_up(self, told: Told) -> None:
        self.why = "it was asked to"
        self.on_time_out(told)

    def on_run(self, told: Told) -> None:
        """A majority would vote for the member."""
        self.term = self.term if self.steps else told["term"]
        self.join(role="CANDIDATE", leader=None, voted_for=self.name, votes=[self.name])
        self.go_on()
        self.term, self.role = told["term"], "CANDIDATE"
        self.then(role="CANDIDATE", term=self.term, voted_for=self.name)

    def on_run_at_once(self, told: Told) -> None:
        """The primary hands over, and no dry run is needed."""
        if self.role != "PRE_CANDIDATE":
            self.on_step_up(told)
        self.on_run(told)
        self.steps[-1].under = {"prevote": False}

    def on_answer(self, told: Told) -> None:
        """An answer may come after the election is decided."""
        term, is_dry = told["term"], told["dry"]
        role = "PRE_CANDIDATE" if is_dry else "CANDIDATE"
        if not told["granted"]:
            return
        if not self.steps:
            self.join(role=role, leader=None, votes=[self.name], **({} if is_dry else {"voted_for": self.name}))
        kind = "PRE_VOTE_RESP" if is_dry else "VOTE_RESP"
        event = self.receive(told["sender"], kind, term + is_dry)
        event.given["voters"] = self.voters
        if is_dry and not self.runs_next(term + 1):
            event.step = HEARD  # the dry run fails all the same, or is over

    def runs_next(self, term: int) -> bool:
        """Whether the dry run that the line belongs to leads to an election."""
        return self.runs.get(id(self.found)) == term

    def on_request(self, told: Told) -> None:
        """The member is asked for its vote; the line before may have told that it follows in the term."""
        term, candidate = told["term"], told["sender"]
        if not told["granted"]:
            return
        if told["dry"]:
            self.join()
            event = self.receive(candidate, "PRE_VOTE", term + 1)
            event.sent = {"kind": "PRE_VOTE_RESP"}
            event.step = event.step if term >= self.term else HEARD  # the line is written late
            return
        self.join()
        last = self.steps[-1]
        if last.message == {"kind": "APP_RESP", "term": term}:
            self.go_on()
            last.step, last.sender, last.unlogged = "on_request", candidate, False
            last.message = {"kind": "VOTE", "term": term}
        else:
            last = self.receive(candidate, "VOTE", term)
        last.sent = {"kind": "VOTE_RESP"}
        self.then(term=term, voted_for=candidate)

    def on_win(self, told: Told) -> None:
        self.join(role="LEADER", leader=self.name, voted_for=self.name)
        self.go_on()
        self.leads, self.leader = True, self.name
        self.then(role="LEADER", leader=self.name, term=told["term"])
        self.tell(What.LEADS, told["term"])

    def on_primary(self, told: Told) -> None:
        """A heartbeat names a primary; a second one tells nothing new."""
        leader, term = told["sender"], told["term"]
        self.join()
        if (leader, term) == (self.leader, self.term) or term < self.term:
            return
        self.receive(leader, "APP", term)
        self.leader, self.term = leader, term
        self.then(leader=leader, term=term, role="FOLLOWER")

    def on_higher(self, told: Told) -> None:
        """A primary steps down for a later term."""
        self.join(role="LEADER", leader=self.name)
        if told["term"] > self.term:
            self.hear(told["term"])
        self.end("a later term began")

    def on_lose_quorum(self, told: Told) -> None:
        if self.leads or not self.steps:
            self.step_down("lost its majority")

    def on_own_vote(self, told: Told) -> None:
        if len(self.steps) < 3 and self.role != "CANDIDATE":  # the log begins in the middle of its election
            self.term, self.role = told["term"], "CANDIDATE"
            self.join()
            self.seen().given.update(
                term=self.term, role=self.role, leader=None, voted_for=self.name, votes=[self.name]
            )
            self.first_term = self.term
        self.go_on()

    def on_state(self, told: Told) -> None:
        """The line itself tells of a step only if a primary was asked to step down."""
        if told["old_state"] == "PRIMARY" and self.leads:
            self.step_down("was asked to step down")
        elif told["new"] == "PRIMARY" and not self.leads and self.steps:
            self.seen().had["role"] = "LEADER"

    def step_down(self, why: str) -> None:
        """A primary gives up in its term."""
        self.join(role="LEADER", leader=self.name)
        self.time_out()
        self.before(role="LEADER")
        self.then(role="FOLLOWER", leader=None)
        self.leader = None
        self.end(why)


def _term_at(found: Found, following: Found | None) -> int | None:
    """The term of a member before a line, if the line tells it."""
    told = found.told
    match found.name:
        case "term":
            is_stored = following is not None and following.name == "stored_term"
            return max(int(told["term"] if is_stored else told["old"]), 0)
        case "run" | "run_at_once":
            return max(int(told["term"]) - 1, 0)
        case "answer" | "request" | "win" | "dry_run" | "own_vote" | "primary":
            return max(int(told["term"]), 0)
    return None


def _others(lines: Sequence[Found], every: Sequence[Told]) -> Iterator[str]:
    """The members that have not written some lines: those that the lines name, and those that vote otherwise."""
    for one in lines:
        if one.name in ("answer", "request", "primary"):
            yield one.told.get("sender") or one.told["target"]
    entered = {one.told["term"] for one in lines if one.name == "term"}
    entered -= {one.told["term"] for one in lines if one.name == "request" and not one.told["dry"]}
    for told in every:
        if told.get("granted") and "index" not in told and not told["dry"] and told["term"] in entered:
            yield told["sender"]


def _voters(members: Members) -> int:
    """How many members vote, as far as the answers before a victory tell; 0 if they do not. Some may have no vote."""
    granted = Counter(
        (name, one.told["term"], one.told["dry"])
        for name, lines in members.found.items()
        for one in lines
        if one.name == "answer" and one.told["granted"]
    )
    won = {(name, one.told["term"], False) for name, own in members.found.items() for one in own if one.name == "win"}
    most = max((granted[key] for key in won), default=0)
    return most and 2 * most + 1


def _read(told: Members) -> Logs:
    members = named(told, lambda lines: _others(lines, told.told))
    names = [*members.found, *members.missing]
    voters = next((int(one["voters"]) for one in members.told if "voters" in one), 0) or _voters(members) or len(names)
    made = read_each(members, lambda name: _Member(name, names, voters))
    first = {one.name: one.first_term for one in made}
    for event, term in (one for member in made for one in member.heard):
        begins = first.get(event.sender)
        event.unlogged |= begins is None or term <= begins
    unsure = members.unsure | {name for name in members.missing if name.startswith(NUMBERED)}
    return logs_of(made, members.missing, {**RAFT, "prevote": True}, evidence(members, unsure))


FORMAT = Format(
    "MongoDB",
    WORDS,
    find,
    looks,
    _read,
    members=("me", "sender", "target"),
    addressed=("target",),
    model="raft",
    prepare=prepare,
    older=OLDER,
)

"""The log of RabbitMQ's quorum queues as steps of ``models/raft.py``, at any level.

Each queue is a Raft group of its own, by the library ``ra``; the metadata store, another one, is left out, as each node
begins with one of its own. Votes leave a line at the voter. Candidates leave none: that a node had stood shows when
another one votes for it, or when it has won.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf
from urllib.parse import unquote

from conclave.systems.logs.event import Line, Logs, What
from conclave.systems.logs.format import NOTHING, ByFile, Format, Found, Members, Told, matching
from conclave.systems.logs.formats.rabbitmq_acts import STEPS_DOWN, evidence
from conclave.systems.logs.naming import named
from conclave.systems.logs.raft_member import RAFT, RaftMember
from conclave.systems.logs.telling import logs_of, read_each

QUEUE = r"queue '(?P<queue>[^']*)' in vhost '(?P<vhost>[^']*)':? "
SERVER = r"\{'?[^,']*'?, ?'?(?P<sender>[^'}]+)'?\}"
PATTERNS = {
    name: re.compile(pattern)
    for name, pattern in {
        NOTHING: r"\[debug\]",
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
    }.items()
}
LOOKS = re.compile(QUEUE + r".*(?:vote|candidate|leader|\bterm\b|election)", re.IGNORECASE)


def _find(line: Line) -> tuple[str, Told] | None:
    found = _matching(line)
    if found is None or line.fields.get("level") == "debug":
        return found and (NOTHING, {})
    name, told = found
    if name == "declare":
        vhost, _, queue = told["cluster"].partition("_")
        told = {**told, "vhost": unquote(vhost), "queue": queue}
    if told.get("queue"):
        group = told["queue"] if told["vhost"] == "/" else f"{told['vhost']}/{told['queue']}"
        return (NOTHING if name == "others" else name), {**told, "group": group}
    return name, told


_matching = matching(PATTERNS)


class _Member(RaftMember):
    """Makes steps of the lines of one node about one queue."""

    def __init__(self, name: str, cluster: _Cluster) -> None:
        super().__init__(name, cluster.names)
        self.cluster = cluster
        self.to_stand = cluster.stood.get(name, [])[::-1]
        """When others will vote for it, and in which terms; the next one last."""

    def read(self, lines: Sequence[Found]) -> None:
        first = next((one for one in lines if "term" in one.told), lines[0])
        self.found, self.term = first, self.cluster.begins[self.name]
        if "term" in first.told and self.term == 0:
            self.tell(What.STARTS)  # the queue is new
        is_leader = first.name in ("hand_over", "resume", "abdicate")
        named = next((one.told for one in lines if one.name == "leader"), None)
        if named is not None and (first.name == "leader" or self.cluster.is_named_late(self.name, named)):
            self.leader = named["sender"]
        event = self.seen()
        event.time = 0
        event.given.update(term=self.term, role="LEADER" if is_leader else "FOLLOWER", leader=None, voted_for=None)
        self.known.update(event.given)
        super().read(lines)
        self.stand_until(None)

    def stand_until(self, term: int | None) -> None:
        """The node was a candidate, as others voted for it, before it wrote the line; term: that of the line."""
        while self.to_stand and (term is None or self.to_stand[-1][1] <= term):
            when, stood = self.to_stand.pop()
            if stood > self.stood:
                self.stand(stood, when)

    def stand(self, term: int, when: float) -> None:
        """The node begins a new term. It has heard of the terms before, or nobody has voted for it in them."""
        if self.term < term - 1:
            self.hear(term - 1)
            self.steps[-1].time = when
        if self.term < term:
            self.time_out().time = when
            self.term += 1
            self.then(role="CANDIDATE", term=self.term)
        self.stood = term
        self.tell(What.SEEKS, term, "start" if term == 1 else "")

    def hear(self, term: int, sender: str | None = None) -> None:
        """The node follows in a later term, of which anybody may have told it."""
        self.hear_term(term, sender)
        self.then(term=term, role="FOLLOWER", leader=None)

    def on_start(self, told: Told) -> None:
        if len(self.steps) > 1:
            self.restart()
        self.leader = None

    def on_stop(self, told: Told) -> None:
        self.end("was stopped")

    def on_delete(self, told: Told) -> None:
        self.end("was deleted")

    def on_vote(self, told: Told) -> None:
        term, old, candidate = int(told["term"]), int(told["old"]), told["sender"]
        self.stand_until(old)
        if self.term < old:
            self.hear(old)
        self.receive(candidate, "VOTE", term, self.cluster.may_lack(candidate, term)).sent = {"kind": "VOTE_RESP"}
        self.before(term=old)
        self.then(term=term, voted_for=candidate, role="FOLLOWER", leader=None)
        self.term = term

    def on_refuse(self, told: Told) -> None:
        """The node may follow in the candidate's term, though its log is fresher."""
        term = int(told["term"])
        self.stand_until(term - 1)
        if term > self.term:
            self.hear(term, told["sender"])
        else:
            self.seen()

    def on_win(self, told: Told) -> None:
        term = int(told["term"])
        self.stand_until(term)
        if self.stood < term:
            self.stand(term, self.found.line.time)
        votes = self.cluster.votes_for(self.name, term)
        for voter, is_told in votes:
            self.receive(voter, "VOTE_RESP", term, unlogged=not is_told)
        if not votes:
            self.go_on()
        self.steps[-max(len(votes), 1)].given["voters"] = self.cluster.voters(self.name, term)
        self.then(role="LEADER", term=term)
        self.win(term)

    def win(self, term: int) -> None:
        """The node leads."""
        self.leads, self.leader = True, self.name
        self.tell(What.LEADS, term)

    def on_hand_over(self, told: Told) -> None:
        self.seen()
        self.before(role="LEADER", term=int(told["term"]))
        self.end(STEPS_DOWN["hand_over"])

    def on_resume(self, told: Told) -> None:
        """Nobody has taken over."""
        self.seen()
        self.before(role="LEADER", term=int(told["term"]))
        self.win(int(told["term"]))

    def on_abdicate(self, told: Told) -> None:
        self.stand_until(int(told["old"]))
        self.hear(int(told["term"]), told.get("sender"))
        self.before(term=int(told["old"]))
        self.end(STEPS_DOWN["abdicate"])

    def on_give_up(self, told: Told) -> None:
        """A candidate follows in a later term."""
        old = int(told["old"])
        self.stand_until(old)
        if self.stood < old:
            self.stand(old, self.found.line.time)
        self.hear(int(told["term"]))
        self.before(term=old)
        self.tell(What.GIVES_UP, old)

    def on_end(self, told: Told) -> None:
        """The line before has told why."""
        self.go_on()
        self.end(STEPS_DOWN["end"])

    def on_lost(self, told: Told) -> None:
        """The node does not reach its leader any more."""
        self.tell(What.SEEKS, self.term + 1)

    def on_leader(self, told: Told) -> None:
        """A node may name itself after it has handed over, and after its vote the leader before, with the new term."""
        leader, term = told["sender"], int(told["term"])
        self.stand_until(term - 1)
        if self.following != "lost":
            self.tell(What.GIVES_UP, term)
        if leader == (self.name if (leader, term) in self.cluster.won else self.leader):
            self.seen()
            self.before(term=term)
            return
        self.receive(leader, "APP", term, unlogged=not self.cluster.tells_of_win(leader, term))
        self.then(term=term, leader=leader, role="FOLLOWER")
        self.leader, self.term = leader, term


class _Cluster:
    """What the lines of all nodes tell together."""

    def __init__(self, members: Members, size: int) -> None:
        self.found, self.missing = members.found, members.missing
        self.names = (*members.found, *members.missing)
        self.won: dict[tuple[str, int], float] = {}
        self.votes: dict[tuple[str, int], dict[str, float]] = {}
        self.stood: dict[str, list[tuple[float, int]]] = {}
        self.winners: dict[int, set[str]] = {}
        self.gone: dict[tuple[str, int], str] = {}
        """For each election that was won, the leader that the winner had lost just before: it has hardly voted."""
        self.size = size
        for name, lines in members.found.items():
            leader = before = ""
            for one in lines:
                term = int(one.told.get("term") or 0)
                if one.name == "win":
                    self.won[name, term] = one.line.time
                    self.winners.setdefault(term, set()).add(name)
                    self.gone[name, term] = leader if before == "lost" else ""
                leader, before = (one.told["sender"] if one.name == "leader" else leader), one.name
                if one.name == "vote":
                    self.votes.setdefault((one.told["sender"], term), {})[name] = one.line.time
        for (name, term), when in self.votes.items():
            self.stood.setdefault(name, []).append((min(when.values()), term))
        for stood in self.stood.values():
            stood.sort(key=lambda one: one[1])
        self.begins = {name: self._first_term(lines) for name, lines in members.found.items()}
        """The term of each node when its log begins."""
        self.ends = {
            name: inf
            if any(one.name == "stop" for one in lines[-1:])
            else max(int(one.told.get("term") or 0) for one in lines)
            for name, lines in members.found.items()
        }
        """The last term that the log of each node tells: it may have been killed afterwards."""
        self.killed = {name: list(_killed(lines)) for name, lines in members.found.items()}
        """Between which terms a node was killed. It saves its log every 2 s: the last lines may be missing."""

    def _first_term(self, lines: Sequence[Found]) -> int:
        """The term in which a node is when its log begins."""
        first = next((one for one in lines if "term" in one.told), None)
        if first is None:
            return 0
        term = int(first.told.get("old") or first.told["term"])
        is_new = first.name == "leader" and term == 1 and lines[0].name == "start"
        return term - 1 if is_new or first.name in ("win", "refuse") else term

    def votes_for(self, name: str, term: int) -> list[tuple[str, bool]]:
        """Who has voted for a node that has won, and whether a line tells so: a majority, less the node itself."""
        needed = self.voters(name, term) // 2
        told = [(voter, True) for voter in self.votes.get((name, term), ())]
        gone = self.gone.get((name, term))
        silent = [(voter, False) for voter in self.names if voter != name and self._may_have_lost(voter, term, name)]
        silent = [one for one in silent if one[0] != gone or gone in self.missing]
        others = [(voter, True) for voter in self.names if voter != name]
        votes: dict[str, bool] = {}
        for voter, is_told in (*told, *silent, *others):
            votes.setdefault(voter, is_told)
        return list(votes.items())[:needed]

    def voters(self, name: str, term: int) -> int:
        """How many members a queue had in a term: it may begin on one node, and grow."""
        return min(self.size or len(self.names), len(self.names)) if term == 1 else len(self.names)

    def is_named_late(self, name: str, told: Told) -> bool:
        """Whether a node names the leader from before its log begins, with the term that another one has won since."""
        leader, term = told["sender"], int(told["term"])
        has_won = self.winners.get(term, set())
        return self.begins[name] > 0 and bool(has_won) and leader not in has_won

    def tells_of_win(self, name: str, term: int) -> bool:
        """Whether a line should tell that a node has won."""
        return (name, term) in self.won or not self._may_have_lost(name, term, name)

    def _may_have_lost(self, name: str, term: int, leader: str) -> bool:
        """Whether a node's log may lack what it did in a term for a leader; not if it or another one stood as well."""
        has_stood = name != leader and (name, term) in self.votes
        if has_stood or self.winners.get(term, set()) - {leader}:
            return False
        return self.may_lack(name, term)

    def may_lack(self, name: str, term: int) -> bool:
        """Whether no log tells what a node did in a term, or not all of it."""
        if name in self.missing or term <= self.begins[name]:
            return True
        place = bisect_right(self.killed[name], term, key=lambda one: one[0])
        if place == 0 or term > self.killed[name][place - 1][1]:
            return term > self.ends[name]
        won = (self.won[winner, term] for winner in self.winners.get(term, ()))
        return min(won, default=0) <= self.killed[name][place - 1][2]


def _killed(lines: Sequence[Found]) -> Iterator[tuple[int, float, float]]:
    """The last term that a node told before it was killed, the first one afterwards, and when it was back."""
    term, last, back = 0, "stop", None
    for one in lines:
        back = one.line.time if one.name == "start" and last != "stop" else back
        last = one.name
        if "term" in one.told:
            yield from [(term, int(one.told.get("old") or one.told["term"]), back)] if back is not None else []
            term, back = max(term, int(one.told["term"])), None
    yield from [(term, inf, back)] if back is not None else []


def _of_queues(files: ByFile) -> ByFile:
    """Without the lines about the creation of what no other line calls a queue."""
    queues = {None} | {one.told.get("group") for lines in files.values() for one in lines if one.name != "declare"}
    return {file: [one for one in lines if one.told.get("group") in queues] for file, lines in files.items()}


def _others(lines: Sequence[Found]) -> Iterator[str]:
    """The other nodes that some lines name."""
    return (one.told["sender"] for one in lines if one.told.get("sender"))


def _read(told: Members) -> Logs:
    members = named(told, _others)
    size = next((int(one["size"]) for one in members.told if "size" in one), 0)
    own = {name: [one for one in lines if one.name not in ("node", "declare")] for name, lines in members.found.items()}
    steps = replace(members, found={name: lines for name, lines in own.items() if lines})
    empty = [name for name in own if name not in steps.found]
    cluster = _Cluster(replace(steps, missing=(*members.missing, *empty)), size)
    made = read_each(steps, lambda name: _Member(name, cluster))
    logs = logs_of(made, cluster.missing, {**RAFT, "prevote": False}, evidence(members))
    return replace(logs, missing=members.missing)


FORMAT = Format(
    "RabbitMQ",
    ("in vhost '", " node  ", "SIGTERM received", "is asked to stop", "rabbit on node", "started cluster"),
    _find,
    lambda line: bool(LOOKS.search(line.message)),
    _read,
    members=("me", "sender"),
    model="raft",
    prepare=_of_queues,
)

"""Extracts acts from the logs of Consul and Nomad."""

from collections.abc import Iterator, Sequence
from itertools import takewhile

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.log_line import Line

REFUSALS = {
    "leader": "it hears from a leader",
    "term": "the candidate's log is older",
    "index": "the candidate's log is older",
    "voter": "the candidate has no vote",
    "configuration": "the candidate is no member",
}

STEPS_DOWN = {"lose_quorum": Ending.LOST_MAJORITY, "stale": "heard of a later term", "leave": Ending.LEFT}


def step_down_reason(entry: LogEntry) -> str:
    peer = entry.fields.get("target")
    return f"{STEPS_DOWN[entry.name]} from {peer}" if peer else STEPS_DOWN[entry.name]


def evidence(members: MemberLogs, uses_pre_vote: bool) -> Evidence:
    logs_candidacies = members.has("stand")
    acts = {
        name: list(_CandidacyTracker(log, uses_pre_vote, logs_candidacies).acts())
        for name, log in members.entries.items()
    }
    return Evidence(acts, members.ambiguous)


class _CandidacyTracker:
    """Follows one server through its candidacies. ``logs_candidacies`` is false if a filter may have removed them."""

    def __init__(self, entries: Sequence[LogEntry], uses_pre_vote: bool, logs_candidacies: bool) -> None:
        self.entries = entries
        self.uses_pre_vote = uses_pre_vote
        self.logs_candidacies = logs_candidacies
        self.addresses: dict[str, str] = {e.fields["id"]: e.fields["target"] for e in entries if e.name == "ask"}
        self.voters = 0
        self.majority = 0
        """The last majority that any line has named."""

        self.candidacy: int | None = None
        """The term of its current candidacy."""
        self.needed = 0
        """The majority that a line about the pre-vote of this candidacy has named."""
        self.unreachable: set[str] = set()
        self.denied: set[str] = set()
        self.silent: set[str] = set()
        """The IDs of the voters that it has failed to contact, since its role or the configuration has changed."""

    def acts(self) -> Iterator[Act]:
        for index, entry in enumerate(self.entries):
            fields = entry.fields
            if entry.name in ("follow", "time_out", "refuse") and fields["leader"]:
                yield from _named_leader(self.entries, index)
            if majority := fields.get("votesNeeded") or fields.get("needed"):
                self.majority = int(majority)
                yield Act(ActKind.SIZE, entry.line, needed=self.majority)

            if entry.name in ("start", "configure", "follow", "lead"):
                self.silent = set()
            elif entry.name == "contact" and "server-id" in fields:
                self.silent.add(fields["server-id"])
                yield Act(ActKind.SIZE, entry.line, voters=len(self.silent) + 1)

            # Each kind of line belongs to at most one of the two.
            term = int(fields["term"]) if fields.get("term") else None
            yield from self.acts_of_member(entry, term)
            yield from self.acts_of_candidate(index, term)

    def acts_of_member(self, entry: LogEntry, term: int | None) -> Iterator[Act]:
        line = entry.line
        fields = entry.fields
        match entry.name:
            case "start":
                yield Act(ActKind.RESET if fields["index"] == "0" else ActKind.START, line)
                yield Act(ActKind.YIELD, line)
                self.candidacy = None
                self.voters = len(fields["voters"].split())
            case "configure":
                self.voters = len(fields["voters"].split())
            case "follow":
                yield Act(ActKind.YIELD, line)
                yield Act(ActKind.QUIT, line, why="it became a follower")
                self.candidacy = None
            case "lead":
                yield Act(ActKind.LEAD, line)
            case "lose_quorum" | "stale":
                yield Act(ActKind.IMPLY, line, why=step_down_reason(entry))
            case "peer" | "replicate" | "contact":  # only a leader replicates, and watches its followers
                yield Act(ActKind.IMPLY, line)
            case "has_voted":
                yield Act(ActKind.TERM, line, term)
            case "refuse" | "reject":
                why = REFUSALS[fields["since"]]
                yield Act(ActKind.REFUSE, line, other=fields["sender"], is_pre_vote="pre_vote" in fields, why=why)

    def acts_of_candidate(self, index: int, term: int | None) -> Iterator[Act]:
        entry = self.entries[index]
        line = entry.line
        fields = entry.fields
        match entry.name:
            case "stand" if term is not None:
                yield from self.stand(line, term)
            case "granted":
                yield Act(ActKind.COUNT, line, other=self.addresses.get(fields["id"]), votes=int(fields["tally"]))
            case "denied":
                yield from self.denial(entry, is_last_line=index == len(self.entries) - 1)
            case "no_answer" if self.candidacy is not None:
                self.unreachable.add(fields["target"])
                size = max(self.voters, len(self.unreachable) + 1)
                yield Act(ActKind.MISS, line, other=fields["target"], voters=size, why=NO_RESPONSE)
            case "would_win":
                self.needed = int(fields["votesNeeded"])
                yield Act(ActKind.WIN, line, term, is_pre_vote=True, votes=int(fields["tally"]), needed=self.needed)
            case "would_lose":
                self.needed = int(fields["votesNeeded"])
                size = max(self.voters, 2 * self.needed - 1)
                yield Act(ActKind.FAIL, line, votes=int(fields["tally"]), voters=size, why="lost the pre-vote")
            case "win":
                yield from self.win(index, term or self.candidacy)

    def stand(self, line: Line, term: int) -> Iterator[Act]:
        yield Act(ActKind.TERM, line, term - 1, is_implied=True)
        yield Act(ActKind.YIELD, line)
        yield Act(ActKind.STAND, line, term, is_pre_vote=self.uses_pre_vote)

        self.candidacy = term
        self.needed = 0
        self.unreachable = set()
        self.denied = set()

    def denial(self, entry: LogEntry, is_last_line: bool) -> Iterator[Act]:
        voter_id = entry.fields["id"]
        voter = self.addresses.get(voter_id) or str(voter_id)
        self.denied.add(voter)
        yield Act(ActKind.SIZE, entry.line, voters=len(self.denied) + 1)

        # A request that fails counts as denied, too. A voter without a known address may be any that was not reached.
        if voter_id in self.addresses:
            is_reached = voter not in self.unreachable
        else:
            is_reached = not self.unreachable
        if is_reached:
            size = len(self.denied | self.unreachable) + 1
            yield Act(ActKind.MISS, entry.line, other=voter, voters=size, why="denied the pre-vote")

        if is_last_line and len(self.denied) >= self.majority > 0:
            yield Act(ActKind.FAIL, entry.line, why="lost the pre-vote")  # the next line would say so

    def win(self, index: int, term: int | None) -> Iterator[Act]:
        entry = self.entries[index]
        if self.logs_candidacies and self.candidacy is None:
            yield Act(ActKind.LEAD, entry.line)

        size = len(self.unreachable | _replicas(self.entries, index)) + 1
        yield Act(ActKind.TERM, entry.line, term)
        yield Act(ActKind.WIN, entry.line, term, votes=int(entry.fields["tally"]), voters=size, needed=self.needed)
        self.candidacy = None


def _named_leader(entries: Sequence[LogEntry], index: int) -> Iterator[Act]:
    """Yield the acts of a line that names a leader. Only a candidacy in the next line shows a term for it."""
    entry = entries[index]
    next_term = None
    if index + 1 < len(entries) and entries[index + 1].name == "stand":
        next_term = int(entries[index + 1].fields["term"])

    yield Act(ActKind.IMPLY, entry.line, next_term, entry.fields["leader"])
    if next_term is not None and entry.name == "time_out":
        yield Act(ActKind.RECALL, entry.line, next_term - 1, entry.fields["leader"])


def _replicas(entries: Sequence[LogEntry], win_index: int) -> set[str]:
    """Return the voters to which a new leader replicates right after its victory."""
    later = (entries[k] for k in range(win_index + 1, len(entries)))
    first = takewhile(lambda entry: entry.name in ("lead", "replicate", "no_answer", "peer", "contact"), later)
    return {entry.fields["replica"] for entry in first if entry.name == "replicate"}

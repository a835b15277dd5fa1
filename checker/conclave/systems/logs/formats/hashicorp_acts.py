"""Extracts acts from the logs of Consul and Nomad."""

from collections.abc import Iterator, Sequence
from itertools import takewhile

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.format import LogEntry, MemberLogs

REFUSALS = {
    "leader": "it hears from a leader",
    "term": "its log is newer",
    "index": "its log is newer",
    "voter": "the candidate has no vote",
    "configuration": "the candidate is no member",
}

STEPS_DOWN = {"lose_quorum": "lost its majority", "stale": "heard of a later term", "leave": "left the cluster"}


def evidence(members: MemberLogs, uses_pre_vote: bool) -> Evidence:
    logs_candidacies = members.has("stand")
    acts = {name: list(_acts(entries, uses_pre_vote, logs_candidacies)) for name, entries in members.entries.items()}
    return Evidence(acts, members.ambiguous)


def _acts(entries: Sequence[LogEntry], uses_pre_vote: bool, logs_candidacies: bool) -> Iterator[Act]:
    """Yield one server's acts. ``logs_candidacies`` is false if such lines may have been filtered out."""
    candidacy: int | None = None
    needed = voters = refusals_needed = 0
    unreachable: set[str] = set()
    addresses: dict[str, str] = {entry.fields["id"]: entry.fields["target"] for entry in entries if entry.name == "ask"}
    denied: set[str] = set()

    for index, entry in enumerate(entries):
        line = entry.line
        fields = entry.fields
        term = int(fields["term"]) if fields.get("term") else None
        if entry.name in ("follow", "time_out", "refuse") and fields["leader"]:
            yield from _named_leader(entries, index)
        if majority := fields.get("votesNeeded") or fields.get("needed"):
            refusals_needed = int(majority)
            yield Act(ActKind.SIZE, line, needed=int(majority))

        match entry.name:
            case "start":
                yield Act(ActKind.RESET if fields["index"] == "0" else ActKind.START, line)
                yield Act(ActKind.YIELD, line)
                candidacy = None
                voters = len(fields["voters"].split())
            case "configure":
                voters = len(fields["voters"].split())
            case "follow":
                yield Act(ActKind.YIELD, line)
                yield Act(ActKind.QUIT, line, why="it became a follower")
                candidacy = None
            case "lose_quorum" | "stale":
                yield Act(ActKind.IMPLY, line, why=STEPS_DOWN[entry.name])
            case "peer" | "replicate":
                yield Act(ActKind.IMPLY, line)
            case "granted":
                yield Act(ActKind.COUNT, line, other=addresses.get(fields["id"]), votes=int(fields["tally"]))
            case "denied":
                voter = addresses.get(fields["id"]) or str(fields["id"])
                denied.add(voter)
                yield Act(ActKind.SIZE, line, voters=len(denied) + 1)
                is_reached = voter not in unreachable if fields["id"] in addresses else not unreachable
                if is_reached:  # a request that fails counts as denied, too
                    size = len(denied | unreachable) + 1
                    yield Act(ActKind.MISS, line, other=voter, voters=size, why="denied the pre-vote")
                if index == len(entries) - 1 and len(denied) >= refusals_needed > 0:
                    yield Act(ActKind.FAIL, line, why="lost the pre-vote")  # the next line would say so
            case "stand" if term is not None:
                yield Act(ActKind.TERM, line, term - 1)
                yield Act(ActKind.YIELD, line)
                yield Act(ActKind.STAND, line, term, is_pre_vote=uses_pre_vote)
                candidacy = term
                needed = 0
                unreachable = set()
                denied = set()
            case "would_win":
                needed = int(fields["votesNeeded"])
                yield Act(ActKind.WIN, line, term, is_pre_vote=True, votes=int(fields["tally"]), needed=needed)
            case "would_lose":
                votes = int(fields["tally"])
                needed = int(fields["votesNeeded"])
                yield Act(ActKind.FAIL, line, votes=votes, voters=max(voters, 2 * needed - 1), why="lost the pre-vote")
            case "no_answer" if candidacy is not None:
                unreachable.add(fields["target"])
                size = max(voters, len(unreachable) + 1)
                yield Act(ActKind.MISS, line, other=fields["target"], voters=size, why=NO_RESPONSE)
            case "win":
                if logs_candidacies and candidacy is None:
                    yield Act(ActKind.LEAD, line)
                size = len(unreachable | _replicas(entries, index)) + 1
                yield Act(ActKind.TERM, line, term or candidacy)
                yield Act(ActKind.WIN, line, term or candidacy, votes=int(fields["tally"]), voters=size, needed=needed)
                candidacy = None
            case "lead":
                yield Act(ActKind.LEAD, line)
            case "has_voted":
                yield Act(ActKind.TERM, line, term)
            case "refuse" | "reject":
                why = REFUSALS[fields["since"]]
                yield Act(ActKind.REFUSE, line, None, fields["sender"], "pre_vote" in fields, why=why)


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
    first = takewhile(lambda entry: entry.name in ("lead", "replicate", "no_answer", "peer"), later)
    return {entry.fields["replica"] for entry in first if entry.name == "replicate"}

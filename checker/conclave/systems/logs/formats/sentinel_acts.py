"""Extracts acts from the logs of Redis Sentinel.

A candidate requests votes in the latest epoch that it knows, which may be later than that of its candidacy.
"""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.event import Line
from conclave.systems.logs.format import LogEntry, MemberLogs

NO_MAJORITY = "had the quorum of {quorum} and still lost: it also needs a majority of all the sentinels that it knows"


def evidence(members: MemberLogs) -> Evidence:
    by_member = members.entries
    logs_votes = members.has("answer", "start")
    logs_failovers = members.has("stand")
    peers = {name: {e.fields["sender"] for e in log if e.name == "sentinel"} for name, log in by_member.items()}
    is_known = all(log[0].name == "start" and peers[name] == set(by_member) - {name} for name, log in by_member.items())

    acts = {name: list(_acts(name, entries, logs_votes, logs_failovers)) for name, entries in by_member.items()}
    always = frozenset({ActKind.VOTE} if members.has("vote") else ())
    voters = tuple(by_member) if is_known and not members.missing else ()
    return Evidence(acts, members.ambiguous, always, voters, term="epoch")


def _next_of_kinds(entries: Sequence[LogEntry], names: Sequence[str]) -> list[str]:
    """Return for each entry the name of the next entry that is in ``names``, or ""."""
    upcoming = [""]
    for entry in reversed(entries[1:]):
        upcoming.append(entry.name if entry.name in names else upcoming[-1])
    return upcoming[::-1]


def _acts(name: str, log: Sequence[LogEntry], logs_votes: bool, logs_failovers: bool) -> Iterator[Act]:
    """Yield one sentinel's acts. The flags are false if a log level or a filter may have removed such lines."""
    idle: Line | None = None  # the last line that shows no failover in progress; None during a failover
    epoch: int | None = None
    failover_epoch: int | None = None
    quorum = 0
    is_manual = False
    peers: set[str] = set()
    """Addresses of the known sentinels. A replaced sentinel keeps its address."""
    up_since: Line | None = None
    previous = ""
    agreeing = 0
    granted: set[str] = set()

    views = _next_of_kinds(log, ("down", "up", "odown", "switch", "start"))
    ends = _next_of_kinds(log, ("promote", "stand", "start"))
    for entry, view, end in zip(log, views, ends, strict=True):
        line = entry.line
        fields = entry.fields
        quorum = int(fields.get("quorum") or quorum)
        if fields.get("place"):
            peers.add(fields["place"])

        match entry.name:
            case "start":
                yield Act(ActKind.START, line)
                epoch = None
                failover_epoch = None
                peers = set()
                up_since = None
            case "reset":
                peers = set()
                up_since = None
            case "monitor" | "switch":
                up_since = line
                if entry.name == "switch":
                    yield Act(ActKind.FOLLOW, line, epoch)
            case "down" | "up" | "odown":
                up_since = None
                if entry.name == "odown":
                    agreeing = int(fields["agreeing"])
                    yield Act(ActKind.SIZE, line, voters=agreeing)
            case "epoch":
                epoch = int(fields["epoch"])
                yield Act(ActKind.TERM, line, epoch - 1)  # at most
                yield Act(ActKind.TERM, line, epoch)
            case "stand":
                failover_epoch = epoch if previous == "epoch" else None
                is_manual = fields["is_manual"] is not False
                granted = {name}
                needed = quorum if end == "promote" and not is_manual else 0
                yield Act(ActKind.STAND, line, failover_epoch, is_whole=logs_votes and not is_manual, needed=needed)
            case "vote" if fields.get("is_shared"):
                yield Act(ActKind.VOTE, line, int(fields["epoch"]))
            case "vote":
                term = int(fields["epoch"])
                yield Act(ActKind.TERM, line, term)
                yield Act(ActKind.VOTE, line, term, fields["leader"])
                if up_since is not None and fields["leader"] != name and view == "switch":
                    yield Act(ActKind.DISSENT, up_since, term, fields["leader"])
            case "answer" if fields["leader"] == name:
                if int(fields["epoch"]) == epoch:
                    granted.add(fields["sender"])
                vote_epoch = None if fields.get("is_shared") else int(fields["epoch"])
                yield Act(ActKind.COUNT, line, vote_epoch, fields["sender"])
            case "answer" if int(fields["epoch"]) == epoch:
                yield Act(ActKind.MISS, line, epoch, fields["sender"], why=f"voted for {fields['leader']}")
            case "win":
                if idle and logs_failovers:
                    yield Act(ActKind.YIELD, idle)
                    yield Act(ActKind.LEAD, line)
                # An operator's failover takes no votes, so it does not count as the victory in an epoch.
                is_plain = failover_epoch is not None and failover_epoch == epoch and not is_manual
                yield Act(ActKind.WIN, line, failover_epoch if is_plain else None, voters=len(peers) + 1, needed=quorum)
                failover_epoch = None
            case "abort":
                had_quorum = len(granted) >= quorum > 0
                why = NO_MAJORITY.format(quorum=quorum) if had_quorum else "was not elected in time"
                voters = max(len(peers) + 1, agreeing, len(granted) if agreeing else 0)
                yield Act(ActKind.FAIL, line, voters=voters, needed=quorum, why=why)
            case "promote":
                yield Act(ActKind.IMPLY, line, why="promoted a replica")
            case "no_replica":
                yield Act(ActKind.FAIL, line, why="was elected, and found no replica to promote")

        if entry.name == "stand":
            idle = None
        elif entry.name in ("start", "switch", "abort", "no_replica"):
            idle = line
        previous = entry.name

"""Extracts acts from the logs of Redis Sentinel.

A candidate requests votes in the latest epoch that it knows, which may be later than that of its candidacy.
"""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.log_line import Line

NO_MAJORITY = "had the quorum of {quorum} and still lost: it also needs a majority of all the sentinels that it knows"


def evidence(members: MemberLogs) -> Evidence:
    by_member = members.entries
    logs_votes = members.has("answer", "start")
    logs_failovers = members.has("stand")
    peers = {name: {e.fields["sender"] for e in log if e.name == "sentinel"} for name, log in by_member.items()}
    is_known = all(log[0].name == "start" and peers[name] == set(by_member) - {name} for name, log in by_member.items())

    acts = {name: list(_FailoverTracker(name, logs_votes, logs_failovers).acts(log)) for name, log in by_member.items()}
    always = frozenset({ActKind.VOTE} if members.has("vote") else ())
    voters = tuple(by_member) if is_known and not members.missing else ()
    return Evidence(acts, members.ambiguous, always, voters, term="epoch")


def _next_of_kinds(entries: Sequence[LogEntry], names: Sequence[str]) -> list[str]:
    """Return for each entry the name of the next entry that is in ``names``, or ""."""
    upcoming = [""]
    for entry in reversed(entries[1:]):
        upcoming.append(entry.name if entry.name in names else upcoming[-1])
    return upcoming[::-1]


class _FailoverTracker:
    """Follows one sentinel through its failovers. The flags are false if a filter may have removed such lines."""

    def __init__(self, name: str, logs_votes: bool, logs_failovers: bool) -> None:
        self.name = name
        self.logs_votes = logs_votes
        self.logs_failovers = logs_failovers

        self.epoch: int | None = None
        self.quorum = 0
        self.peers: set[str] = set()
        """Addresses of the known sentinels. A replaced sentinel keeps its address."""
        self.up_since: Line | None = None
        """The line that named the primary, as long as no later line gives a view of it."""
        self.agreeing = 0
        """How many sentinels saw the primary down."""

        self.idle: Line | None = None
        """The last line that shows that no failover is in progress; None during a failover."""
        self.failover_epoch: int | None = None
        self.is_manual = False
        self.granted: set[str] = set()

    def acts(self, log: Sequence[LogEntry]) -> Iterator[Act]:
        views = _next_of_kinds(log, ("down", "up", "odown", "switch", "start"))
        ends = _next_of_kinds(log, ("promote", "stand", "start"))

        previous = ""
        for entry, view, end in zip(log, views, ends, strict=True):
            self.quorum = int(entry.fields.get("quorum") or self.quorum)
            if entry.fields.get("place"):
                self.peers.add(entry.fields["place"])

            match entry.name:
                case "stand":
                    yield self.stand(entry, follows_new_epoch=previous == "epoch", will_promote=end == "promote")
                case "vote":
                    yield from self.vote(entry, will_switch=view == "switch")
                case "answer":
                    yield from self.answer(entry)
                case "win":
                    yield from self.win(entry.line)
                case "abort":
                    yield self.abort(entry.line)
                case "promote":
                    yield Act(ActKind.IMPLY, entry.line, why=Ending.PROMOTED)
                case "no_replica":
                    yield Act(ActKind.FAIL, entry.line, why="was elected, and found no replica to promote")
                case _:
                    yield from self.monitor(entry)

            if entry.name in ("start", "switch", "abort", "no_replica"):
                self.idle = entry.line
            previous = entry.name

    def monitor(self, entry: LogEntry) -> Iterator[Act]:
        """Yield the acts of a line that is not part of a failover."""
        line = entry.line
        match entry.name:
            case "start":
                yield Act(ActKind.START, line)
                self.epoch = None
                self.failover_epoch = None
                self.peers = set()
                self.up_since = None
            case "reset":
                self.peers = set()
                self.up_since = None
            case "monitor":
                self.up_since = line
            case "switch":
                self.up_since = line
                yield Act(ActKind.FOLLOW, line, self.epoch)
            case "down" | "up":
                self.up_since = None
            case "odown":
                self.up_since = None
                self.agreeing = int(entry.fields["agreeing"])
                yield Act(ActKind.SIZE, line, voters=self.agreeing)
            case "epoch":
                self.epoch = int(entry.fields["epoch"])
                yield Act(ActKind.TERM, line, self.epoch - 1, is_implied=True)
                yield Act(ActKind.TERM, line, self.epoch)

    def stand(self, entry: LogEntry, follows_new_epoch: bool, will_promote: bool) -> Act:
        self.idle = None
        self.failover_epoch = self.epoch if follows_new_epoch else None
        self.is_manual = entry.fields["is_manual"] is not False  # if no line shows it, an operator may have asked
        self.granted = {self.name}

        needed = self.quorum if will_promote and not self.is_manual else 0
        is_whole = self.logs_votes and not self.is_manual
        return Act(ActKind.STAND, entry.line, self.failover_epoch, is_whole=is_whole, needed=needed)

    def vote(self, entry: LogEntry, will_switch: bool) -> Iterator[Act]:
        epoch = int(entry.fields["epoch"])
        if entry.fields.get("is_shared"):
            yield Act(ActKind.VOTE, entry.line, epoch)
            return

        leader = entry.fields["leader"]
        yield Act(ActKind.TERM, entry.line, epoch)
        yield Act(ActKind.VOTE, entry.line, epoch, leader)

        # The primary is replaced although this sentinel never saw it down.
        if self.up_since is not None and leader != self.name and will_switch:
            yield Act(ActKind.DISSENT, self.up_since, epoch, leader)

    def answer(self, entry: LogEntry) -> Iterator[Act]:
        fields = entry.fields
        epoch = int(fields["epoch"])
        if fields["leader"] == self.name:
            if epoch == self.epoch:
                self.granted.add(fields["sender"])
            vote_epoch = None if fields.get("is_shared") else epoch
            yield Act(ActKind.COUNT, entry.line, vote_epoch, fields["sender"])
        elif epoch == self.epoch:
            yield Act(ActKind.MISS, entry.line, epoch, fields["sender"], why=f"voted for {fields['leader']}")

    def win(self, line: Line) -> Iterator[Act]:
        if self.idle and self.logs_failovers:
            yield Act(ActKind.YIELD, self.idle)
            yield Act(ActKind.LEAD, line)

        # An operator's failover takes no votes, so it does not count as the victory in an epoch.
        is_plain = self.failover_epoch == self.epoch and not self.is_manual
        epoch = self.failover_epoch if is_plain else None
        yield Act(ActKind.WIN, line, epoch, voters=len(self.peers) + 1, needed=self.quorum)
        self.failover_epoch = None

    def abort(self, line: Line) -> Act:
        had_quorum = len(self.granted) >= self.quorum > 0
        why = NO_MAJORITY.format(quorum=self.quorum) if had_quorum else "was not elected in time"

        voters = len(self.peers) + 1
        if self.agreeing:
            voters = max(voters, self.agreeing, len(self.granted))
        return Act(ActKind.FAIL, line, voters=voters, needed=self.quorum, why=why)

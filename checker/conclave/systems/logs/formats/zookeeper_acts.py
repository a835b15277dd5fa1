"""Extracts acts from the logs of ZooKeeper.

Rounds restart with a server, and two servers may be LEADING in one round. The term is therefore the epoch, which a
leader starts once a quorum follows it. The table of leaders has rounds, and so may show one twice.

Quorums count as majorities unless a line shows weights, which a server logs only when it starts.
"""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.format import Fields, LogEntry, MemberLogs


def evidence(members: MemberLogs) -> Evidence:
    by_majority = not members.has("weights")
    acts = {name: list(_ElectionTracker(name, log, by_majority).acts()) for name, log in members.entries.items()}
    return Evidence(acts, members.ambiguous, term="epoch")


def parse_hex(text: str) -> int:
    """Parse a 64-bit hexadecimal number. A negative one means "none yet", and becomes 0."""
    value = int(text, 16)
    return 0 if value >> 63 else value


class _ElectionTracker:
    """Follows one server through its elections."""

    def __init__(self, name: str, entries: Sequence[LogEntry], by_majority: bool) -> None:
        self.name = name
        self.entries = entries
        self.by_majority = by_majority
        self.logs_leave = any(entry.name == "leave" for entry in entries)
        self.queue_is_complete = False
        """Whether the log contains every notification that the server can process in this election."""
        self.supporters: dict[str, set[str]] = {}
        """The servers that have voted for each leader."""
        self.last: Fields | None = None
        """The last notification, which may stay in the queue when an election ends."""
        self.voters = {name}
        self.is_looking = False
        self.initial_vote: tuple[int, int] | None = None
        """The epoch and zxid with which it started the election."""
        self.vote = name

    def acts(self) -> Iterator[Act]:
        leading: Act | None = None  # a notification may be stale, so it only counts if the server then follows
        for entry in self.entries:
            line = entry.line
            fields = entry.fields
            match entry.name:
                case "start":
                    yield Act(ActKind.START, line)
                    self.end()
                case "look":
                    yield Act(ActKind.STAND, line)
                    self.is_looking = True
                    self.initial_vote = None
                    self.vote = self.name
                    leading = None
                case "send" if self.is_looking:
                    yield from self.send(entry)
                case "hear" | "count":
                    ballot = fields["leader"], parse_hex(fields["zxid"]), parse_hex(fields["round"])
                    kind = ActKind.HEAR if entry.name == "hear" else ActKind.COUNT
                    yield Act(kind, line, other=fields["sender"], ballot=ballot)
                    self.supporters.setdefault(fields["leader"], set()).add(fields["sender"])
                    if fields.get("state") == "LEADING" and self.is_looking:
                        leading = Act(ActKind.IMPLY, line, other=fields["leader"])
                    if entry.name == "hear":
                        self.last = fields
                case "no_answer" if self.is_looking:
                    self.voters.add(fields["target"])
                    yield Act(ActKind.MISS, line, other=fields["target"], voters=len(self.voters), why=NO_RESPONSE)
                case "leave":
                    yield self.win(entry, fields["leader"])
                    yield Act(ActKind.IMPLY, line, other=fields["leader"])
                    if fields["state"] == "LEADING":
                        yield Act(ActKind.LEAD, line)
                case "state" if fields["state"] != "LOOKING":
                    if leading and fields["state"] == "FOLLOWING" and not self.logs_leave:
                        yield leading
                    if not self.logs_leave or (self.is_looking and self.initial_vote is None):
                        yield self.win(entry, self.name if fields["state"] == "LEADING" else None)
                    elif fields["state"] == "LEADING":
                        yield Act(ActKind.LEAD, line)
                    self.queue_is_complete = True
                case "serve":
                    epoch = parse_hex(fields["first"]) >> 32  # the upper half of a zxid
                    yield Act(ActKind.WIN, line, epoch)

        if self.is_looking:
            yield self.unfinished_election()

    def unfinished_election(self) -> Act:
        heard = {sender for senders in self.supporters.values() for sender in senders}
        votes = len(self.supporters.get(self.vote, set()) | {self.name})
        voters = len(self.voters | heard)
        why = "has no leader when its log ends"
        return Act(ActKind.FAIL, self.entries[-1].line, votes=votes, voters=voters, why=why)

    def send(self, entry: LogEntry) -> Iterator[Act]:
        """Yield the acts of a sent notification. The first one of an election is a vote for the server itself."""
        fields = entry.fields
        vote = parse_hex(fields["epoch"]), parse_hex(fields["zxid"])
        self.voters.add(fields["target"])

        if self.initial_vote is None:
            self.initial_vote = vote
            if any(vote):
                yield Act(ActKind.TERM, entry.line, vote[0])
            else:  # neither an epoch nor a transaction: its storage is empty
                yield Act(ActKind.RESET, entry.line)
            yield Act(ActKind.YIELD, entry.line)
        elif fields["leader"] != self.vote:
            yield Act(ActKind.VOTE, entry.line, other=fields["leader"], voter_log=self.initial_vote, ballot=vote)
        self.vote = fields["leader"]

    def win(self, entry: LogEntry, leader: str | None) -> Act:
        """End the election. During a reconfiguration, half of the contacted servers may be a quorum."""
        is_countable = self.queue_is_complete and self.is_looking and self.by_majority and self.supporters
        votes = None
        if is_countable and leader is not None:
            votes = len(self.supporters.get(leader, set()) | {self.name})

        act = Act(ActKind.WIN, entry.line, other=leader, votes=votes, needed=(len(self.voters) + 1) // 2)
        self.end()
        return act

    def end(self) -> None:
        self.supporters = {} if self.last is None else {self.last["leader"]: {self.last["sender"]}}
        self.queue_is_complete = True
        self.is_looking = False
        self.voters = {self.name}

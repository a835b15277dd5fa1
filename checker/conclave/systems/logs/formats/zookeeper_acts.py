"""Extracts acts from the logs of ZooKeeper.

Rounds restart with a server, and two servers may be LEADING in one round. The term is therefore the epoch, which a
leader starts once a quorum follows it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members, Told


def evidence(members: Members) -> Evidence:
    by_majority = not members.has("weights")
    acts = {name: list(_Server(name, entries, by_majority).acts()) for name, entries in members.found.items()}
    return Evidence(acts, members.unsure, term="epoch")


def number(text: str) -> int:
    """Parse a 64-bit hexadecimal number. A negative one means "none yet", and becomes 0."""
    value = int(text, 16)
    return 0 if value >> 63 else value


class _Server:
    """Follows one server through its elections."""

    def __init__(self, name: str, entries: Sequence[Found], by_majority: bool) -> None:
        self.name, self.lines, self.by_majority = name, entries, by_majority
        self.tells_end = any(entry.name == "leave" for entry in entries)
        self.is_whole = False
        """Whether the log contains every notification that the server can process in this election."""
        self.named: dict[str, set[str]] = {}
        """The servers that have voted for each leader."""
        self.last: Told | None = None
        """The last notification, which may stay in the queue when an election ends."""
        self.voters = {name}
        self.looks = False
        self.own: tuple[int, int] | None = None
        """The epoch and zxid with which it started the election."""
        self.vote = name

    def acts(self) -> Iterator[Act]:
        leading: Act | None = None  # a notification may be stale, so it only counts if the server then follows
        for entry in self.lines:
            line, fields = entry.line, entry.told
            match entry.name:
                case "start":
                    yield Act(Does.START, line)
                    self.end()
                case "look":
                    yield Act(Does.STAND, line)
                    self.looks, self.own, self.vote = True, None, self.name
                    leading = None
                case "send" if self.looks:
                    yield from self.send(entry)
                case "hear" | "count":
                    ballot = fields["leader"], number(fields["zxid"]), number(fields["round"])
                    yield Act(
                        Does.HEAR if entry.name == "hear" else Does.COUNT, line, other=fields["sender"], its=ballot
                    )
                    self.named.setdefault(fields["leader"], set()).add(fields["sender"])
                    if fields.get("state") == "LEADING" and self.looks:
                        leading = Act(Does.IMPLY, line, other=fields["leader"])
                    self.last = fields if entry.name == "hear" else self.last
                case "no_answer" if self.looks:
                    self.voters.add(fields["target"])
                    yield Act(Does.MISS, line, other=fields["target"], voters=len(self.voters), why=SILENT)
                case "leave":
                    yield self.win(entry, fields["leader"])
                    yield Act(Does.IMPLY, line, other=fields["leader"])
                    yield from [Act(Does.LEAD, line)] if fields["state"] == "LEADING" else []
                case "state" if fields["state"] != "LOOKING":
                    yield from [leading] if leading and fields["state"] == "FOLLOWING" and not self.tells_end else []
                    if not self.tells_end or (self.looks and self.own is None):
                        yield self.win(entry, self.name if fields["state"] == "LEADING" else None)
                    elif fields["state"] == "LEADING":
                        yield Act(Does.LEAD, line)
                    self.is_whole = True
                case "serve":
                    yield Act(Does.WIN, line, number(fields["first"]) >> 32)
        if self.looks:
            heard = {sender for senders in self.named.values() for sender in senders}
            votes, voters = len(self.named.get(self.vote, set()) | {self.name}), len(self.voters | heard)
            yield Act(Does.FAIL, self.lines[-1].line, votes=votes, voters=voters, why="has no leader when its log ends")

    def send(self, entry: Found) -> Iterator[Act]:
        """Yield the acts of a sent notification. The first one of an election is a vote for the server itself."""
        fields = entry.told
        vote = number(fields["epoch"]), number(fields["zxid"])
        self.voters.add(fields["target"])
        if self.own is None:
            self.own = vote
            yield Act(Does.TERM, entry.line, vote[0]) if any(vote) else Act(Does.RESET, entry.line)
            yield Act(Does.YIELD, entry.line)
        elif fields["leader"] != self.vote:
            yield Act(Does.VOTE, entry.line, other=fields["leader"], own=self.own, its=vote)
        self.vote = fields["leader"]

    def win(self, entry: Found, leader: str | None) -> Act:
        """End the election. During a reconfiguration, half of the contacted servers may be a quorum."""
        is_countable = self.is_whole and self.looks and self.by_majority and leader is not None and bool(self.named)
        votes = len(self.named.get(leader or "", set()) | {self.name}) if is_countable else None
        act = Act(Does.WIN, entry.line, other=leader, votes=votes, needed=(len(self.voters) + 1) // 2)
        self.end()
        return act

    def end(self) -> None:
        self.named = {} if self.last is None else {self.last["leader"]: {self.last["sender"]}}
        self.is_whole, self.looks, self.voters = True, False, {self.name}

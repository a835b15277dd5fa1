"""What the lines of ZooKeeper say, for the rules of an election.

Rounds begin anew after a restart, and two servers may be LEADING in one round. The term is the epoch, which a leader
begins once a quorum follows it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members, Told


def evidence(members: Members) -> Evidence:
    """The acts of all servers that vote."""
    by_majority = not members.has("weights")
    acts = {name: list(_Server(name, lines, by_majority).acts()) for name, lines in members.found.items()}
    return Evidence(acts, members.unsure, term="epoch")


def number(told: str) -> int:
    """A number in hexadecimal; a negative one tells that there is none yet."""
    found = int(told, 16)
    return 0 if found >> 63 else found


class _Server:
    """Follows one server through its elections."""

    def __init__(self, name: str, lines: Sequence[Found], by_majority: bool) -> None:
        self.name, self.lines, self.by_majority = name, lines, by_majority
        self.tells_end = any(one.name == "leave" for one in lines)
        self.is_whole = False
        """Whether the log has all notifications that the server can deal with in this election."""
        self.named: dict[str, set[str]] = {}
        """The servers that have named each leader."""
        self.last: Told | None = None
        """The last notification, which may stay in the queue when an election ends."""
        self.voters = {name}
        self.looks = False
        self.own: tuple[int, int] | None = None
        """The epoch and the log with which it began the election."""
        self.vote = name

    def acts(self) -> Iterator[Act]:
        """All of them."""
        leading: Act | None = None  # a notification may be stale, so it only counts if the server then follows
        for one in self.lines:
            line, told = one.line, one.told
            match one.name:
                case "start":
                    yield Act(Does.START, line)
                    self.end()
                case "look":
                    yield Act(Does.STAND, line)
                    self.looks, self.own, self.vote = True, None, self.name
                    leading = None
                case "send" if self.looks:
                    yield from self.send(one)
                case "hear" | "count":
                    ballot = told["leader"], number(told["zxid"]), number(told["round"])
                    yield Act(Does.HEAR if one.name == "hear" else Does.COUNT, line, other=told["sender"], its=ballot)
                    self.named.setdefault(told["leader"], set()).add(told["sender"])
                    if told.get("state") == "LEADING" and self.looks:
                        leading = Act(Does.IMPLY, line, other=told["leader"])
                    self.last = told if one.name == "hear" else self.last
                case "no_answer" if self.looks:
                    self.voters.add(told["target"])
                    yield Act(Does.MISS, line, other=told["target"], voters=len(self.voters), why=SILENT)
                case "leave":
                    yield self.win(one, told["leader"])
                    yield Act(Does.IMPLY, line, other=told["leader"])
                    yield from [Act(Does.LEAD, line)] if told["state"] == "LEADING" else []
                case "state" if told["state"] != "LOOKING":
                    yield from [leading] if leading and told["state"] == "FOLLOWING" and not self.tells_end else []
                    if not self.tells_end or (self.looks and self.own is None):
                        yield self.win(one, self.name if told["state"] == "LEADING" else None)
                    elif told["state"] == "LEADING":
                        yield Act(Does.LEAD, line)
                    self.is_whole = True
                case "serve":
                    yield Act(Does.WIN, line, number(told["first"]) >> 32)
        if self.looks:
            heard = {sender for senders in self.named.values() for sender in senders}
            votes, voters = len(self.named.get(self.vote, set()) | {self.name}), len(self.voters | heard)
            yield Act(Does.FAIL, self.lines[-1].line, votes=votes, voters=voters, why="has no leader when its log ends")

    def send(self, found: Found) -> Iterator[Act]:
        """The first notification of an election is for the server itself."""
        told = found.told
        vote = number(told["epoch"]), number(told["zxid"])
        self.voters.add(told["target"])
        if self.own is None:
            self.own = vote
            yield Act(Does.TERM, found.line, vote[0]) if any(vote) else Act(Does.RESET, found.line)
            yield Act(Does.YIELD, found.line)
        elif told["leader"] != self.vote:
            yield Act(Does.VOTE, found.line, other=told["leader"], own=self.own, its=vote)
        self.vote = told["leader"]

    def win(self, found: Found, leader: str | None) -> Act:
        """The election ends. While the configuration changes, half of the servers that are asked may be enough."""
        is_told = self.is_whole and self.looks and self.by_majority and leader is not None and bool(self.named)
        votes = len(self.named.get(leader or "", set()) | {self.name}) if is_told else None
        act = Act(Does.WIN, found.line, other=leader, votes=votes, needed=(len(self.voters) + 1) // 2)
        self.end()
        return act

    def end(self) -> None:
        """Nothing that was heard counts any more."""
        self.named = {} if self.last is None else {self.last["leader"]: {self.last["sender"]}}
        self.is_whole, self.looks, self.voters = True, False, {self.name}

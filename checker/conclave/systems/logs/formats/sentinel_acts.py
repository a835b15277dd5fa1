"""What the lines of Redis Sentinel say, for the rules of an election.

A candidate asks for votes in the latest epoch that it knows of, which may be later than the one in which it stood.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.event import Line
from conclave.systems.logs.format import Found, Members

NO_MAJORITY = "had the quorum of {quorum} and still lost: it also needs a majority of all the sentinels that it knows"


def evidence(members: Members) -> Evidence:
    """The acts of all sentinels."""
    found = members.found
    counts, stands = members.has("answer", "start"), members.has("stand")
    met = {name: {one.told["sender"] for one in lines if one.name == "sentinel"} for name, lines in found.items()}
    is_known = all(lines[0].name == "start" and met[name] == set(found) - {name} for name, lines in found.items())
    acts = {name: list(_acts(name, lines, counts, stands)) for name, lines in found.items()}
    always = frozenset({Does.VOTE} if members.has("vote") else ())
    voters = tuple(found) if is_known and not members.missing else ()
    return Evidence(acts, members.unsure, always, voters, term="epoch")


def _next(lines: Sequence[Found], names: Sequence[str]) -> list[str]:
    """For each line, which of some kinds of lines comes next; nothing if none does."""
    found = [""]
    for one in reversed(lines[1:]):
        found.append(one.name if one.name in names else found[-1])
    return found[::-1]


def _acts(name: str, lines: Sequence[Found], counts: bool, stands: bool) -> Iterator[Act]:
    """counts, stands: whether the logs have such lines, which a level or a filter may leave out."""
    idle: Line | None = None
    epoch: int | None = None
    stood: int | None = None
    quorum, is_manual = 0, False
    places: set[str] = set()
    """Where it knows other sentinels to be: one that is replaced keeps its address."""
    up_since: Line | None = None
    before = ""
    agreeing = 0
    granted: set[str] = set()
    views, ends = _next(lines, ("down", "up", "odown", "switch", "start")), _next(lines, ("promote", "stand", "start"))
    for one, view, end in zip(lines, views, ends, strict=True):
        line, told = one.line, one.told
        quorum = int(told.get("quorum") or quorum)
        places |= {told["place"]} if told.get("place") else set()
        match one.name:
            case "start":
                yield Act(Does.START, line)
                epoch, stood, places, up_since = None, None, set(), None
            case "reset":
                places, up_since = set(), None
            case "monitor" | "switch":
                up_since = line
                if one.name == "switch":
                    yield Act(Does.FOLLOW, line, epoch)
            case "down" | "up" | "odown":
                up_since = None
                if one.name == "odown":
                    agreeing = int(told["agreeing"])
                    yield Act(Does.SIZE, line, voters=agreeing)
            case "epoch":
                epoch = int(told["epoch"])
                yield Act(Does.TERM, line, epoch - 1)  # at most
                yield Act(Does.TERM, line, epoch)
            case "stand":
                stood, is_manual = (epoch if before == "epoch" else None), told["is_manual"] is not False
                granted = {name}
                needed = quorum if end == "promote" and not is_manual else 0
                yield Act(Does.STAND, line, stood, is_whole=counts and not is_manual, needed=needed)
            case "vote" if told.get("is_shared"):
                yield Act(Does.VOTE, line, int(told["epoch"]))
            case "vote":
                term = int(told["epoch"])
                yield Act(Does.TERM, line, term)
                yield Act(Does.VOTE, line, term, told["leader"])
                if up_since is not None and told["leader"] != name and view == "switch":
                    yield Act(Does.DISSENT, up_since, term, told["leader"])
            case "answer" if told["leader"] == name:
                granted |= {told["sender"]} if int(told["epoch"]) == epoch else set()
                yield Act(Does.COUNT, line, None if told.get("is_shared") else int(told["epoch"]), told["sender"])
            case "answer" if int(told["epoch"]) == epoch:
                yield Act(Does.MISS, line, epoch, told["sender"], why=f"voted for {told['leader']}")
            case "win":  # an operator's failover takes no votes
                yield from [Act(Does.YIELD, idle), Act(Does.LEAD, line)] if idle and stands else []
                is_plain = stood is not None and stood == epoch and not is_manual
                yield Act(Does.WIN, line, stood if is_plain else None, voters=len(places) + 1, needed=quorum)
                stood = None
            case "abort":
                why = NO_MAJORITY.format(quorum=quorum) if len(granted) >= quorum > 0 else "was not elected in time"
                yield Act(
                    Does.FAIL,
                    line,
                    voters=max(len(places) + 1, agreeing, len(granted) if agreeing else 0),
                    needed=quorum,
                    why=why,
                )
            case "promote":
                yield Act(Does.IMPLY, line, why="promoted a replica")
            case "no_replica":
                yield Act(Does.FAIL, line, why="was elected, and found no replica to promote")
        if one.name in ("start", "switch", "abort", "no_replica", "stand"):
            idle = None if one.name == "stand" else line
        before = one.name

"""What the lines of Consul and Nomad say, for the rules of an election."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members

REFUSALS = {
    "leader": "it hears from a leader",
    "term": "its log is newer",
    "index": "its log is newer",
    "voter": "the candidate has no vote",
    "configuration": "the candidate is no member",
}
"""Why a server refuses its vote, by a word of its message."""

STEPS_DOWN = {"lose_quorum": "lost its majority", "stale": "heard of a later term", "leave": "left the cluster"}


def evidence(members: Members, asks_first: bool) -> Evidence:
    """The acts of all servers. asks_first: whether they may hold pre-votes."""
    stands = members.has("stand")
    acts = {name: list(_acts(lines, asks_first, stands)) for name, lines in members.found.items()}
    return Evidence(acts, members.unsure)


def _acts(lines: Sequence[Found], asks_first: bool, stands: bool) -> Iterator[Act]:
    """stands: whether the logs have lines about candidates, which somebody may have filtered out."""
    stood: int | None = None
    needed = voters = refusals_needed = 0
    unreachable: set[str] = set()
    addresses: dict[str, str] = {found.told["id"]: found.told["target"] for found in lines if found.name == "ask"}
    denied: set[str] = set()
    for place, one in enumerate(lines):
        line, told = one.line, one.told
        term = int(told["term"]) if told.get("term") else None
        if one.name in ("follow", "time_out", "refuse") and told["leader"]:
            next_terms = [found.told["term"] for found in lines[place + 1 : place + 2] if found.name == "stand"]
            yield Act(Does.IMPLY, line, int(next_terms[0]) if next_terms else None, told["leader"])
            if next_terms and one.name == "time_out":
                yield Act(Does.RECALL, line, int(next_terms[0]) - 1, told["leader"])
        if majority := told.get("votesNeeded") or told.get("needed"):
            refusals_needed = int(majority)
            yield Act(Does.SIZE, line, needed=int(majority))
        match one.name:
            case "start":
                yield Act(Does.RESET if told["index"] == "0" else Does.START, line)
                yield Act(Does.YIELD, line)
                stood, voters = None, len(told["voters"].split())
            case "configure":
                voters = len(told["voters"].split())
            case "follow":
                yield Act(Does.YIELD, line)
                yield Act(Does.QUIT, line, why="it became a follower")
                stood = None
            case "lose_quorum" | "stale":
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[one.name])
            case "peer" | "replicate":
                yield Act(Does.IMPLY, line)
            case "granted":
                yield Act(Does.COUNT, line, other=addresses.get(told["id"]), votes=int(told["tally"]))
            case "denied":
                voter = addresses.get(told["id"]) or str(told["id"])
                denied.add(voter)
                yield Act(Does.SIZE, line, voters=len(denied) + 1)
                is_reached = voter not in unreachable if told["id"] in addresses else not unreachable
                if is_reached:  # a request that fails counts as denied, too
                    yield Act(
                        Does.MISS, line, other=voter, voters=len(denied | unreachable) + 1, why="denied the pre-vote"
                    )
                if place == len(lines) - 1 and len(denied) >= refusals_needed > 0:
                    yield Act(Does.FAIL, line, why="lost the pre-vote")  # the next line would say so
            case "stand" if term is not None:
                yield Act(Does.TERM, line, term - 1)
                yield Act(Does.YIELD, line)
                yield Act(Does.STAND, line, term, is_trial=asks_first)
                stood, needed, unreachable, denied = term, 0, set(), set()
            case "would_win":
                needed = int(told["votesNeeded"])
                yield Act(Does.WIN, line, term, is_trial=True, votes=int(told["tally"]), needed=needed)
            case "would_lose":
                votes, needed = int(told["tally"]), int(told["votesNeeded"])
                yield Act(Does.FAIL, line, votes=votes, voters=max(voters, 2 * needed - 1), why="lost the pre-vote")
            case "no_answer" if stood is not None:
                unreachable.add(told["target"])
                yield Act(Does.MISS, line, other=told["target"], voters=max(voters, len(unreachable) + 1), why=SILENT)
            case "win":
                yield from [Act(Does.LEAD, line)] if stands and stood is None else []
                known = len(unreachable | _replicas(lines, place)) + 1
                yield Act(Does.TERM, line, term or stood)
                yield Act(Does.WIN, line, term or stood, votes=int(told["tally"]), voters=known, needed=needed)
                stood = None
            case "lead":
                yield Act(Does.LEAD, line)
            case "has_voted":
                yield Act(Does.TERM, line, term)
            case "refuse" | "reject":
                yield Act(Does.REFUSE, line, None, told["sender"], "pre_vote" in told, why=REFUSALS[told["since"]])


def _replicas(lines: Sequence[Found], won: int) -> set[str]:
    """The voters to which a new leader replicates, before anything changes."""
    found = set()
    for place in range(won + 1, len(lines)):
        one = lines[place]
        if one.name not in ("lead", "replicate", "no_answer", "peer"):
            break
        if one.name == "replicate":
            found.add(one.told["replica"])
    return found

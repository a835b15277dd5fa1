"""Extracts acts from the logs of MongoDB.

A member logs its vote late, and stores its term only with a vote or a write.
"""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.elections import NO_RESPONSE
from conclave.systems.logs.endings import Ending
from conclave.systems.logs.format import LogEntry, MemberLogs

MAX_REASON_LENGTH = 120

MAX_VOTERS = 7
"""MongoDB allows no more voting members in a replica set."""

STEPS_DOWN = {"higher": "heard of a later term", "lose_quorum": Ending.LOST_MAJORITY, "hand_over": Ending.HANDED_OVER}


def evidence(members: MemberLogs, ambiguous: frozenset[str]) -> Evidence:
    """Return the acts of all members. ``ambiguous`` holds the names that no line ties to an address."""
    always = {ActKind.VOTE: "request", ActKind.STAND: "run", ActKind.WIN: "run"}
    acts = {name: list(_acts(name, entries, members.has("answer"))) for name, entries in members.entries.items()}
    return Evidence(acts, ambiguous, frozenset(kind for kind, name in always.items() if members.has(name)))


def _acts(name: str, entries: Sequence[LogEntry], logs_votes: bool) -> Iterator[Act]:
    voters = 0
    candidacy_term = None
    asked: set[str] = set()

    for entry, following in zip(entries, [*(entry.name for entry in entries[1:]), ""], strict=False):
        line = entry.line
        fields = entry.fields
        term = entry.fields.get("term")
        sender = fields.get("sender") or fields.get("target")

        match entry.name:
            case "start" | "restart":
                yield Act(ActKind.START, line)
                yield Act(ActKind.YIELD, line)
                voters = 0
            case "new":
                yield Act(ActKind.RESET, line)
            case "config":
                voters = fields["voters"]
            case "term":
                is_stored = fields["old"] == 0 and (fields["term"] > 1 or following in ("stored_term", ""))
                yield Act(ActKind.TERM, line, None if is_stored or fields["old"] < 0 else fields["old"])
                yield Act(ActKind.TERM, line, term)
            case "dry_run":
                # A dry run asks for votes in the next term, without entering it.
                yield Act(ActKind.STAND, line, fields["term"] + 1, is_pre_vote=True, is_whole=logs_votes, voters=voters)
                asked = set()
            case "run" | "run_at_once":
                yield Act(ActKind.YIELD, line)
                yield Act(ActKind.STAND, line, term, is_whole=logs_votes, voters=voters)
                asked = set()
                candidacy_term = term
            case "own_vote":
                if candidacy_term != term:
                    yield Act(ActKind.STAND, line, term)
                yield Act(ActKind.VOTE, line, term, name)
            case "answer":
                asked.add(sender or "")
                if fields["granted"]:
                    yield Act(ActKind.COUNT, line, term, sender, fields["dry"])
                else:
                    why = f"refused ({fields['why'][:MAX_REASON_LENGTH]})" if fields["why"] else NO_RESPONSE
                    yield Act(ActKind.MISS, line, term, sender, voters=len(asked) + 1, why=why)
            case "request":
                if fields["addresses"] and not voters:  # the status does not show which members are non-voting
                    yield Act(ActKind.SIZE, line, voters=min(len(fields["addresses"]), MAX_VOTERS))
                kind = ActKind.VOTE if fields["granted"] else ActKind.REFUSE
                why = fields["why"][:MAX_REASON_LENGTH]
                yield Act(kind, line, fields["term"] + fields["dry"], sender, fields["dry"], why=why)
            case "win":
                yield Act(ActKind.WIN, line, term, voters=max(voters, len(asked) + 1))
            case "state" if fields["new"] == "PRIMARY":
                yield Act(ActKind.LEAD, line)
            case "state" if fields["old_state"] == "PRIMARY":
                yield Act(ActKind.IMPLY, line, why="stepped down")
            case "higher" | "lose_quorum" | "hand_over":
                yield Act(ActKind.IMPLY, line, why=STEPS_DOWN[entry.name])
            case "primary":
                yield Act(ActKind.FOLLOW, line, term, sender)
            case "unfit" | "lose":
                yield Act(ActKind.FAIL, line, why=fields["why"][:MAX_REASON_LENGTH])

"""Extracts acts from the logs of MongoDB.

A member logs its vote late, and stores its term only with a vote or a write.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members

LONGEST = 120

MOST_VOTERS = 7

STEPS_DOWN = {"higher": "heard of a later term", "lose_quorum": "lost its majority", "hand_over": "handed over"}


def evidence(members: Members, ambiguous: frozenset[str]) -> Evidence:
    """Return the acts of all members. ``ambiguous`` holds the names that no line ties to an address."""
    always = {Does.VOTE: "request", Does.STAND: "run", Does.WIN: "run"}
    acts = {name: list(_acts(name, entries, members.has("answer"))) for name, entries in members.found.items()}
    return Evidence(acts, ambiguous, frozenset(kind for kind, name in always.items() if members.has(name)))


def _acts(name: str, entries: Sequence[Found], logs_votes: bool) -> Iterator[Act]:
    voters, candidacy_term = 0, None
    asked: set[str] = set()
    for entry, following in zip(entries, [*(entry.name for entry in entries[1:]), ""], strict=False):
        line, fields, term, sender = (
            entry.line,
            entry.told,
            entry.told.get("term"),
            entry.told.get("sender") or entry.told.get("target"),
        )
        match entry.name:
            case "start" | "restart":
                yield Act(Does.START, line)
                yield Act(Does.YIELD, line)
                voters = 0
            case "new":
                yield Act(Does.RESET, line)
            case "config":
                voters = fields["voters"]
            case "term":
                is_stored = fields["old"] == 0 and (fields["term"] > 1 or following in ("stored_term", ""))
                yield Act(Does.TERM, line, None if is_stored or fields["old"] < 0 else fields["old"])
                yield Act(Does.TERM, line, term)
            case "dry_run":
                yield Act(Does.STAND, line, fields["term"] + 1, is_trial=True, is_whole=logs_votes, voters=voters)
                asked = set()
            case "run" | "run_at_once":
                yield Act(Does.YIELD, line)
                yield Act(Does.STAND, line, term, is_whole=logs_votes, voters=voters)
                asked, candidacy_term = set(), term
            case "own_vote":
                yield from [] if candidacy_term == term else [Act(Does.STAND, line, term)]
                yield Act(Does.VOTE, line, term, name)
            case "answer":
                asked.add(sender or "")
                if fields["granted"]:
                    yield Act(Does.COUNT, line, term, sender, fields["dry"])
                else:
                    why = f"refused ({fields['why'][:LONGEST]})" if fields["why"] else SILENT
                    yield Act(Does.MISS, line, term, sender, voters=len(asked) + 1, why=why)
            case "request":
                if fields["addresses"] and not voters:  # the status does not show which members are non-voting
                    yield Act(Does.SIZE, line, voters=min(len(fields["addresses"]), MOST_VOTERS))
                kind = Does.VOTE if fields["granted"] else Does.REFUSE
                yield Act(
                    kind, line, fields["term"] + fields["dry"], sender, fields["dry"], why=fields["why"][:LONGEST]
                )
            case "win":
                yield Act(Does.WIN, line, term, voters=max(voters, len(asked) + 1))
            case "state" if fields["new"] == "PRIMARY":
                yield Act(Does.LEAD, line)
            case "state" if fields["old_state"] == "PRIMARY":
                yield Act(Does.IMPLY, line, why="stepped down")
            case "higher" | "lose_quorum" | "hand_over":
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[entry.name])
            case "primary":
                yield Act(Does.FOLLOW, line, term, sender)
            case "unfit" | "lose":
                yield Act(Does.FAIL, line, why=fields["why"][:LONGEST])

"""What the lines of MongoDB say, for the rules of an election.

A member writes the line about a vote late, and stores its term only with a vote or a write.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.elections import SILENT
from conclave.systems.logs.format import Found, Members

LONGEST = 120
"""Characters of a reason that are kept."""

MOST_VOTERS = 7
"""The maximum number of voting members in a replica set."""

STEPS_DOWN = {"higher": "heard of a later term", "lose_quorum": "lost its majority", "hand_over": "handed over"}


def evidence(members: Members, unsure: frozenset[str]) -> Evidence:
    """The acts of all members. unsure: the names that no line ties to an address."""
    always = {Does.VOTE: "request", Does.STAND: "run", Does.WIN: "run"}
    acts = {name: list(_acts(name, lines, members.has("answer"))) for name, lines in members.found.items()}
    return Evidence(acts, unsure, frozenset(does for does, name in always.items() if members.has(name)))


def _acts(name: str, lines: Sequence[Found], counts: bool) -> Iterator[Act]:
    voters, stood = 0, None
    asked: set[str] = set()
    for one, following in zip(lines, [*(one.name for one in lines[1:]), ""], strict=False):
        line, told, term, sender = (
            one.line,
            one.told,
            one.told.get("term"),
            one.told.get("sender") or one.told.get("target"),
        )
        match one.name:
            case "start" | "restart":
                yield Act(Does.START, line)
                yield Act(Does.YIELD, line)
                voters = 0
            case "new":
                yield Act(Does.RESET, line)
            case "config":
                voters = told["voters"]
            case "term":
                is_stored = told["old"] == 0 and (told["term"] > 1 or following in ("stored_term", ""))
                yield Act(Does.TERM, line, None if is_stored or told["old"] < 0 else told["old"])
                yield Act(Does.TERM, line, term)
            case "dry_run":
                yield Act(Does.STAND, line, told["term"] + 1, is_trial=True, is_whole=counts, voters=voters)
                asked = set()
            case "run" | "run_at_once":
                yield Act(Does.YIELD, line)
                yield Act(Does.STAND, line, term, is_whole=counts, voters=voters)
                asked, stood = set(), term
            case "own_vote":
                yield from [] if stood == term else [Act(Does.STAND, line, term)]
                yield Act(Does.VOTE, line, term, name)
            case "answer":
                asked.add(sender or "")
                if told["granted"]:
                    yield Act(Does.COUNT, line, term, sender, told["dry"])
                else:
                    why = f"refused ({told['why'][:LONGEST]})" if told["why"] else SILENT
                    yield Act(Does.MISS, line, term, sender, voters=len(asked) + 1, why=why)
            case "request":
                if told["addresses"] and not voters:  # the status does not tell which members have no vote
                    yield Act(Does.SIZE, line, voters=min(len(told["addresses"]), MOST_VOTERS))
                does = Does.VOTE if told["granted"] else Does.REFUSE
                yield Act(does, line, told["term"] + told["dry"], sender, told["dry"], why=told["why"][:LONGEST])
            case "win":
                yield Act(Does.WIN, line, term, voters=max(voters, len(asked) + 1))
            case "state" if told["new"] == "PRIMARY":
                yield Act(Does.LEAD, line)
            case "state" if told["old_state"] == "PRIMARY":
                yield Act(Does.IMPLY, line, why="stepped down")
            case "higher" | "lose_quorum" | "hand_over":
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[one.name])
            case "primary":
                yield Act(Does.FOLLOW, line, term, sender)
            case "unfit" | "lose":
                yield Act(Does.FAIL, line, why=told["why"][:LONGEST])

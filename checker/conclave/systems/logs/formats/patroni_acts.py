"""What the lines of Patroni say, for the rules of an election. There are no votes and no terms, only the lock."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.format import Found, Members

SILENCE = 15.0
"""So many seconds without a line, and an agent may hang: by default it writes every 10."""

REASONS = {
    "unreachable": "does not reach the store",
    "not_renewed": "cannot renew its lock",
    "behind": "is not the healthiest member",
    "unfit": "is not healthy enough",
    "barred": "is not allowed to promote",
}
"""Why a member does not try to get the lock."""

STEPS_DOWN = {
    **dict.fromkeys(("offline", "DCS is not"), "did not reach etcd"),
    **dict.fromkeys(("demote", "failed to update"), "could not renew its lock"),
    "do not have": "had lost the lock",
    "release": "handed over",
}
"""Why a leader steps down, by the name of its line or by the cause in that line."""


def evidence(members: Members) -> Evidence:
    """The acts of all members."""
    return Evidence({name: list(_acts(lines)) for name, lines in members.found.items()}, has_votes=False)


def _acts(lines: Sequence[Found]) -> Iterator[Act]:
    last: Found | None = None
    for one in lines:
        line = one.line
        is_prompt = last is not None and 0 <= line.time - last.line.time <= SILENCE
        match one.name:
            case "start":
                yield Act(Does.START, line)
            case "take" | "resume" | "lead":
                if one.name != "lead":
                    yield Act(Does.WIN, line)
                elif is_prompt and last is not None and last.name == "follow":
                    yield Act(Does.YIELD, last.line)
                    yield Act(Does.LEAD, line)
                if is_prompt:  # after a pause, the line may tell of a time long ago
                    yield Act(Does.HOLD, line, is_whole=one.name == "lead")
                else:
                    yield Act(Does.DROP, line)
            case "follow":
                yield Act(Does.FOLLOW, line, other=one.told["leader"])
            case "offline" | "demote" | "release":
                yield Act(Does.DROP, line)
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[one.name])
            case "demoted":
                yield Act(Does.DROP, line)
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[one.told["cause"]])
            case "renewal_fails":
                yield Act(Does.IMPLY, line)
                continue  # this line is only the first half of a loop
            case "owner" if one.told["owner"] != "None":
                yield Act(Does.IMPLY, line, other=one.told["owner"])
            case "lose":
                yield Act(Does.STAND, line)
                yield Act(Does.FAIL, line, why="another member got the lock first")
            case name if name in REASONS:
                yield Act(Does.FAIL, line, why=REASONS[name])
        last = one

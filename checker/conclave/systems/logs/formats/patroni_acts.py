"""Extracts acts from the logs of Patroni, which has a lock instead of votes and terms."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, Does, Evidence
from conclave.systems.logs.format import Found, Members

SILENCE = 15.0
"""An agent that is silent for this long may hang; by default it logs every 10 seconds."""

REASONS = {
    "unreachable": "does not reach the store",
    "not_renewed": "cannot renew its lock",
    "behind": "is not the healthiest member",
    "unfit": "is not healthy enough",
    "barred": "is not allowed to promote",
}

STEPS_DOWN = {
    **dict.fromkeys(("offline", "DCS is not"), "did not reach etcd"),
    **dict.fromkeys(("demote", "failed to update"), "could not renew its lock"),
    "do not have": "had lost the lock",
    "release": "handed over",
}
"""Reasons for stepping down, by pattern name or by the logged cause."""


def evidence(members: Members) -> Evidence:
    return Evidence({name: list(_acts(entries)) for name, entries in members.found.items()}, has_votes=False)


def _acts(entries: Sequence[Found]) -> Iterator[Act]:
    last: Found | None = None
    for entry in entries:
        line = entry.line
        is_timely = last is not None and 0 <= line.time - last.line.time <= SILENCE
        match entry.name:
            case "start":
                yield Act(Does.START, line)
            case "take" | "resume" | "lead":
                if entry.name != "lead":
                    yield Act(Does.WIN, line)
                elif is_timely and last is not None and last.name == "follow":
                    yield Act(Does.YIELD, last.line)
                    yield Act(Does.LEAD, line)
                if is_timely:  # after a pause, the line may be stale
                    yield Act(Does.HOLD, line, is_whole=entry.name == "lead")
                else:
                    yield Act(Does.DROP, line)
            case "follow":
                yield Act(Does.FOLLOW, line, other=entry.told["leader"])
            case "offline" | "demote" | "release":
                yield Act(Does.DROP, line)
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[entry.name])
            case "demoted":
                yield Act(Does.DROP, line)
                yield Act(Does.IMPLY, line, why=STEPS_DOWN[entry.told["cause"]])
            case "renewal_fails":
                yield Act(Does.IMPLY, line)
                continue  # this line is only the first half of a loop
            case "owner" if entry.told["owner"] != "None":
                yield Act(Does.IMPLY, line, other=entry.told["owner"])
            case "lose":
                yield Act(Does.STAND, line)
                yield Act(Does.FAIL, line, why="another member got the lock first")
            case name if name in REASONS:
                yield Act(Does.FAIL, line, why=REASONS[name])
        last = entry

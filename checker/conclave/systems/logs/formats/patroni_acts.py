"""Extracts acts from the logs of Patroni, which has a lock instead of votes and terms."""

from collections.abc import Iterator, Sequence

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.format import LogEntry, MemberLogs

HANG_SECONDS = 15.0
"""An agent that is silent for this long may hang; by default it logs every 10 seconds."""

HOLDS = ("take", "resume", "lead")
"""The lines in which a member says that it has the lock."""

ASIDES = ("reason", "demoting", "promoting", "unlocked", "failsafe", "left_running", "stopped")
"""The lines that are neither steps nor acts. Notes and findings quote them."""

REASONS = {
    "unreachable": "does not reach the store",
    "not_renewed": "cannot renew its lock",
    "behind": "is not the healthiest member",
    "unfit": "is not healthy enough",
    "barred": "is not allowed to promote",
}


def evidence(members: MemberLogs) -> Evidence:
    return Evidence({name: list(_acts(entries)) for name, entries in members.entries.items()}, has_votes=False)


def _acts(entries: Sequence[LogEntry]) -> Iterator[Act]:
    last: LogEntry | None = None
    for entry in entries:
        line = entry.line
        is_timely = last is not None and 0 <= entry.pause_since(last) <= HANG_SECONDS

        match entry.name:
            case "start":
                yield Act(ActKind.START, line)
            case "take" | "resume" | "lead":
                if entry.name != "lead":
                    yield Act(ActKind.WIN, line)
                elif is_timely and last is not None and last.name == "follow":
                    yield Act(ActKind.YIELD, last.line)
                    yield Act(ActKind.LEAD, line)
                if is_timely:  # after a pause, the line may be stale
                    yield Act(ActKind.HOLD, line, is_whole=entry.name == "lead")
                else:
                    yield Act(ActKind.DROP, line)
            case "follow":
                yield Act(ActKind.FOLLOW, line, other=entry.fields["leader"])
            case "offline" | "demote" | "release" | "demoted":
                yield Act(ActKind.DROP, line)
            case "renewal_fails":
                continue  # this line is only the first half of a loop
            case name if name in ASIDES:
                continue
            case "lose":
                yield Act(ActKind.STAND, line)
                yield Act(ActKind.FAIL, line, why="failed to obtain the lock")
            case name if name in REASONS:
                yield Act(ActKind.FAIL, line, why=REASONS[name])

        last = entry

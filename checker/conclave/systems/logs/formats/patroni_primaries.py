"""Finds the primaries of Patroni that go on without renewing the lock.

The model has no pause and no failsafe mode, which allow that.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from conclave.systems.logs.event import Logs
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.formats.patroni_acts import HOLDS
from conclave.systems.logs.formats.patroni_periods import Period, describe_line
from conclave.systems.logs.formats.patroni_roles import Role, role_of

_UNLOCKED = (
    "{node} may be primary without the lock from {place} on, which the model does not allow: check PostgreSQL's log"
)


def _begins_as_primary(node: str, members: MemberLogs) -> bool:
    """Return whether another member was last seen to follow this one when the log of this one begins."""
    begins = min((entry.line.time for entry in members.entries[node]), default=-inf)
    others = (entry for other, log in members.entries.items() if other != node for entry in log)
    earlier = (entry for entry in others if entry.name in ("follow", *HOLDS) and entry.line.time <= begins)
    last = max(earlier, key=lambda entry: entry.line.time, default=None)
    return last is not None and last.fields.get("leader") in (node, members.ids.get(node, node))


def _unrenewed_primaries(node: str, entries: Sequence[LogEntry], is_primary: bool) -> Iterator[Period]:
    """Yield the periods in which a member stays primary although it does not renew the lock."""
    current: Period | None = None
    for entry in entries:
        is_cut_off_in_pause = entry.name == "unreachable" and "PAUSE: " in entry.line.message
        is_left_alone = is_cut_off_in_pause or entry.name == "left_running"
        if entry.name in ("unlocked", "failsafe") or (is_primary and is_left_alone):
            current = current or Period(node, [])
            current.entries.append(entry)
        elif (role := role_of(entry)) not in (None, Role.WILL_DEMOTE):
            is_primary = role in (Role.PRIMARY, Role.PROMOTES)
            if current is not None:
                yield replace(current, after=entry)
            current = None
    if current is not None:
        yield current


def with_unlocked_primaries(logs: Logs, members: MemberLogs) -> Logs:
    """Report each primary that says that it has no lock, or that is not stopped before another member has it."""
    holds = [(node, entry.line) for node, log in members.entries.items() for entry in log if entry.name in HOLDS]
    for node, entries in members.entries.items():
        for period in _unrenewed_primaries(node, entries, _begins_as_primary(node, members)):
            # Once the agent has left PostgreSQL running, no line would show that it stops.
            until = period.last.time
            if period.entries[-1].name == "left_running":
                until = period.after.line.time if period.after else inf
            elif period.after and role_of(period.after) is Role.DEMOTES:  # so it was the primary until then
                until = period.after.line.time
            rivals = [
                (other, line) for other, line in holds if other != node and period.first.time <= line.time <= until
            ]

            if any(entry.name == "unlocked" for entry in period.entries):
                finding = f"{node} runs as primary without the lock {period.text}"
            elif rivals:
                finding = f"{node} leaves its primary running, and does not renew the lock, {period.text}"
            else:
                continue
            for other, line in rivals[:1]:
                finding += f"; {other} leads with the lock at {describe_line(line)}"
            hint = _UNLOCKED.format(node=node, place=period.first.location)
            logs = replace(logs, findings=(*logs.findings, finding), hint=logs.hint or hint)
    return logs

"""Finds the times in which the holder of Patroni's lock is not the primary, or another member is.

In the model, a member is the primary from the step in which it takes the lock. A real promotion takes time, and may
fail. The model has no pause and no failsafe mode, in which a primary goes on without renewing its lock.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from math import inf

from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.event import Fact, FactKind, Logs
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.formats.patroni_acts import HANG_SECONDS, HOLDS
from conclave.systems.logs.formats.patroni_lines import CANCELLED
from conclave.systems.logs.formats.patroni_periods import Period, describe_line
from conclave.systems.logs.log_line import Line

_SAYS_CANCELLED = re.compile(rf"{CANCELLED}|lost leader before promote")
_DEMOTES = ("offline", "demote", "demoted")
_NOT_PRIMARY = ("follow", "follow_owner", "release", *_DEMOTES)

_NOT_PROMOTED = (
    "{node} may never have become primary after {place}, where the model promotes it at once: check PostgreSQL's log"
)
_UNLOCKED = (
    "{node} may be primary without the lock from {place} on, which the model does not allow: check PostgreSQL's log"
)


def _promotions(node: str, entries: Sequence[LogEntry]) -> Iterator[Period]:
    """Yield the promotions. Each ends at the line that shows the member as the primary, or without the lock."""
    current: Period | None = None
    for entry in entries:
        is_pending = entry.fields.get("is_pending") or entry.name == "resume"
        is_cancelled = _SAYS_CANCELLED.search(entry.line.message)
        if current is not None and is_pending and entry.name != "take":
            current.entries.append(entry)
            continue
        if current is not None and (is_cancelled or entry.name in (*HOLDS, *_NOT_PRIMARY, "start")):
            yield replace(current, after=entry)
            current = None
        if is_pending or (entry.name == "take" and "promoted self" in entry.line.message):
            current = Period(node, [entry])
    if current is not None:
        yield current


def with_slow_promotions(logs: Logs, members: MemberLogs) -> Logs:
    """Report each promotion that outlasts a loop, is cancelled, or is said to be pending when the log ends."""
    for node, entries in members.entries.items():
        for promotion in _promotions(node, entries):
            after = promotion.after
            is_cancelled = after is not None and bool(_SAYS_CANCELLED.search(after.line.message))
            is_slow = promotion.last.time - promotion.first.time > HANG_SECONDS
            is_pending = any(entry.fields.get("is_pending") for entry in promotion.entries)
            if not is_cancelled and not (is_pending and (is_slow or after is None)):
                continue

            finding = f"{node} has the lock, and is not yet primary, {promotion.text}"
            if after is not None and after.name == "lead":
                logs = _postponed(logs, promotion, after.line)
            elif after is not None and is_cancelled:
                logs = _postponed(logs, promotion, None)
                finding += f"; the promotion is cancelled at {describe_line(after.line)}"
            else:
                hint = _NOT_PROMOTED.format(node=node, place=promotion.first.location)
                logs = replace(_postponed(logs, promotion, None), hint=logs.hint or hint)
                finding += "; no line shows that the promotion ends"
            logs = replace(logs, findings=(*logs.findings, finding))
    return logs


def _postponed(logs: Logs, promotion: Period, finished: Line | None) -> Logs:
    """Move the beginning of a leadership from that of its promotion to the line that shows it finished, if any."""
    node = promotion.node
    lines = {entry.line for entry in promotion.entries}
    facts = [
        Fact(FactKind.SEEKS, node, fact.line) if fact.kind is FactKind.LEADS and fact.line in lines else fact
        for fact in logs.facts
    ]
    if finished is not None:
        facts.append(Fact(FactKind.LEADS, node, finished, is_late=True))

    # Meanwhile, the lines that name the holder of the lock imply no primary.
    since = promotion.first.time - HANG_SECONDS
    until = promotion.after.line.time + HANG_SECONDS if promotion.after else inf

    def is_kept(writer: str, act: Act) -> bool:
        return act.kind is not ActKind.IMPLY or (act.other or writer) != node or not since <= act.line.time <= until

    evidence = logs.evidence or Evidence()
    acts = {writer: [act for act in log if is_kept(writer, act)] for writer, log in evidence.acts.items()}
    return replace(logs, facts=tuple(facts), evidence=replace(evidence, acts=acts))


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
        elif entry.name in (*HOLDS, *_NOT_PRIMARY):
            is_primary = entry.name in HOLDS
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
            elif period.after and period.after.name in _DEMOTES:  # so it was the primary until then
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

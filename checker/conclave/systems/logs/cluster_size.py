"""Infers the size of a cluster. Lines may imply more members than they name."""

from __future__ import annotations

from dataclasses import replace

from conclave.base.errors import UsageError
from conclave.systems.logs.acts import Act, ActKind, Evidence
from conclave.systems.logs.event import FactKind, Logs
from conclave.systems.logs.format import UNNAMED, LogFormat, MemberLogs

MAX_IMPLIED_SIZE = 15
"""The largest size that is taken from a number in a line, so that a damaged number cannot make the model huge."""


def read_all_members(log_format: LogFormat, members: MemberLogs, chosen: int | None) -> Logs:
    """Read the logs, and add the members that no line names. ``chosen`` is the size that the user gave."""
    logs = log_format.read(members)
    if logs.evidence is None:
        return logs
    named = len({*logs.nodes, *logs.missing})
    sizes = [act for acts in logs.evidence.acts.values() for act in acts if act.kind is ActKind.SIZE]
    largest = max(sizes, key=_min_size, default=None)
    size, notes, reason = named, logs.notes, f"the logs name {named} members"
    if largest is not None and _min_size(largest) > named:
        size = min(_min_size(largest), MAX_IMPLIED_SIZE)
        reason = f"{largest.line.location} implies at least {_min_size(largest)} members"
        notes = (*notes, reason)
    if chosen is not None and chosen < size:
        raise UsageError(f"n={chosen} is too small: {reason}. Leave out n, or give n={size} or more")
    if largest is not None and largest.needed and size > named:
        size |= 1  # a majority fits two sizes, and the odd one is the usual one
    size = chosen or size
    if size > named:
        first = len(members.entries) + len(members.missing)
        extra = sum(name.startswith(UNNAMED) for name in logs.missing)
        unnamed = [f"{UNNAMED}{first + k + 1}" for k in range(size - named + extra)]
        logs = log_format.read(replace(members, missing=(*members.missing, *unnamed)))
    return replace(logs, notes=notes, is_size_unknown=size == 1 and chosen is None and not _is_alone(logs))


def _min_size(act: Act) -> int:
    return max(act.voters, 2 * act.needed - 2)


def _is_alone(logs: Logs) -> bool:
    """Whether the only member wins an election in which its own vote is known to be the only one."""
    evidence = logs.evidence or Evidence()
    if not evidence.has_votes:
        return any(fact.kind is FactKind.LEADS and not fact.is_implied for fact in logs.facts)
    sees_all_votes = bool(evidence.voters)
    for act in (act for acts in evidence.acts.values() for act in acts):
        if act.kind is ActKind.STAND:
            sees_all_votes |= act.is_whole or act.voters == 1
        elif act.kind is ActKind.WIN and not act.is_pre_vote and (sees_all_votes or act.votes == 1):
            return True
    return False

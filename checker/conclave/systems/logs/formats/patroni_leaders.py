"""The facts of Patroni for the table of leaders. A member leads while its database is the primary.

A member's own lines decide (``patroni_roles.py``). Those of its followers count only where it has no log.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby, takewhile
from math import inf
from typing import NamedTuple

from conclave.systems.logs.endings import Ending
from conclave.systems.logs.event import Fact, FactKind
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.formats.patroni_acts import HANG_SECONDS, HOLDS
from conclave.systems.logs.formats.patroni_promotions import promotions
from conclave.systems.logs.formats.patroni_roles import Role, role_of
from conclave.systems.logs.log_line import Line

_CAUSES = {
    "offline": Ending.NO_STORE,
    "DCS is not": Ending.NO_STORE,
    "failed to update": Ending.NOT_RENEWED,
    "Lost lock": Ending.NOT_RENEWED,
    "do not have": "had lost the lock",
    "lost leader lock": "had lost the lock",
    "trying and failing": "failed to obtain the lock",
    "am not the healthiest": "was not the healthiest member",
    "am not allowed": "was not allowed to be primary",
}
"""The reasons for a demotion, by the words in which a line gives them."""


def leader_facts(members: MemberLogs) -> tuple[Fact, ...]:
    named = list(_named_by_followers(members))
    own: list[Fact] = []
    for node, entries in members.entries.items():
        own += _own_facts(node, entries, any(fact.node == node and goes_on for fact, goes_on in named))
    facts = [*(fact for fact, _ in named), *(fact for fact in own if not fact.is_implied)]

    # A member may learn late that it was replaced, so a log that begins with a demotion shows the earliest leader.
    earliest = min((fact.line.time for fact in facts if fact.kind is FactKind.LEADS), default=inf)
    implied = (fact for fact in own if fact.is_implied)
    return (*(replace(fact, line=replace(fact.line, time=min(fact.line.time, earliest))) for fact in implied), *facts)


def _own_facts(node: str, entries: Sequence[LogEntry], is_leading: bool) -> Iterator[Fact]:
    prompt = {promotion.first for promotion in promotions(node, entries) if promotion.is_prompt}
    is_promoting = False
    last: LogEntry | None = None
    restart: Line | None = None
    for index, entry in enumerate(entries):
        line = entry.line
        role = role_of(entry)
        if entry.name == "start":
            restart = restart or line
            is_promoting = False
            yield Fact(FactKind.STARTS, node, line)
        if role is None or (is_promoting and role is Role.PENDING):
            continue

        if role is Role.PRIMARY:
            if not is_leading:
                is_new_cluster = bool(entry.fields.get("is_new"))
                yield Fact(FactKind.LEADS, node, line, is_late=not is_new_cluster)
            is_leading = True
        elif role is Role.WILL_DEMOTE:
            if last is None and not is_leading:
                yield Fact(FactKind.LEADS, node, line, is_implied=True)
                is_leading = True
        elif role is Role.DEMOTES:
            if not is_leading and (last is None or is_promoting):
                yield Fact(FactKind.LEADS, node, line, is_late=True, is_implied=last is None)
                is_leading = True
            if is_leading:
                yield Fact(FactKind.ENDS, node, line, why=_cause_of_demotion(entries, index))
            is_leading = False
        elif not (is_promoting and role is Role.PROMOTES and entry.name == "resume"):
            if is_leading:
                yield _end(node, entry, last, restart)
            is_leading = line in prompt
            if is_leading:
                yield Fact(FactKind.LEADS, node, line)

        is_promoting = role in (Role.PROMOTES, Role.PENDING)
        last = entry
        restart = None


def _cause_of_demotion(entries: Sequence[LogEntry], index: int) -> str:
    """Return the reason that a line of this demotion gives. The first line often has none."""
    later = (entries[k] for k in range(index, len(entries)))
    own = takewhile(lambda entry: role_of(entry) in (Role.DEMOTES, None) and entry.name != "start", later)
    return next((_CAUSES[cause] for entry in own if (cause := entry.fields.get("cause"))), "demoted itself")


def _end(node: str, entry: LogEntry, last: LogEntry | None, restart: Line | None) -> Fact:
    """Return the end of a leadership, given the first entry that shows the member in another role."""
    if restart is not None:
        return Fact(FactKind.ENDS, node, restart, why=Ending.RESTARTED)
    if role_of(entry) is Role.RELEASES:
        return Fact(FactKind.ENDS, node, entry.line, why=Ending.RELEASED)

    why = ""
    if entry.name == "release":
        why = Ending.RELEASED
    elif cause := entry.fields.get("cause"):
        why = _CAUSES[cause]
    elif last is not None and role_of(last) is Role.WILL_DEMOTE:
        why = "demoted itself"
    elif entry.name == "follow":
        why = f"followed {entry.fields['leader']}"
    elif entry.fields.get("is_down"):
        why = Ending.DATABASE_DOWN
    return Fact(FactKind.ENDS, node, entry.line, why=why, is_late=True)


def _named_by_followers(members: MemberLogs) -> Iterator[tuple[Fact, bool]]:
    """Yield the leaders that only other members show, each with whether it has the lock until its own log begins."""
    own = {node: [entry for entry in entries if role_of(entry)] for node, entries in members.entries.items()}
    claims = sorted(_claims(members), key=lambda claim: claim.entry.line.time)
    stretches = [list(stretch) for _, stretch in groupby(claims, key=lambda claim: claim.owner)]
    ends = [*(stretch[0].entry.line.time for stretch in stretches[1:]), inf]
    for stretch, until in zip(stretches, ends, strict=False):
        owner = stretch[0].owner
        others = [claim.entry for claim in stretch if claim.writer != owner]
        if not others:
            continue

        line = others[0].line
        is_implied = all(entry.name == "owner" for entry in others)
        fact = Fact(FactKind.LEADS, owner, line, is_implied=is_implied, is_late=True, is_hearsay=True)
        log = own.get(owner)
        if not log or until <= log[0].line.time or line.time > log[-1].line.time + HANG_SECONDS:
            yield fact, False
        elif _may_have_led(log[0], line):
            yield fact, True


class _Claim(NamedTuple):
    """A line of ``writer`` by which ``owner`` has the lock."""

    owner: str
    writer: str
    entry: LogEntry


def _claims(members: MemberLogs) -> Iterator[_Claim]:
    nodes = {own_id: node for node, own_id in members.ids.items()}
    for writer, entries in members.entries.items():
        for entry in entries:
            owner = writer if entry.name in HOLDS else entry.fields.get("leader") or entry.fields.get("owner", "None")
            if owner != "None":
                yield _Claim(owner if owner in members.entries else nodes.get(owner, owner), writer, entry)


def _may_have_led(first: LogEntry, named: Line) -> bool:
    """Return whether a follower's line adds an earlier leadership to a log whose first role is that of ``first``."""
    role = role_of(first)
    if role in (Role.PRIMARY, Role.PENDING, Role.CANCELS):
        return False
    margin = 0 if role in (Role.WILL_DEMOTE, Role.DEMOTES, Role.RELEASES) else HANG_SECONDS
    return named.time < first.line.time - margin

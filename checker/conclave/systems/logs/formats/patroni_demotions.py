"""Finds the primaries of Patroni that are slow to demote themselves, or never finish.

In the model a demotion is one step, at its first line. A real one lasts until PostgreSQL has stopped.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.base.numerals import plural
from conclave.systems.logs.event import Fact, FactKind, Logs
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.formats.patroni_acts import HANG_SECONDS
from conclave.systems.logs.formats.patroni_periods import Period, describe_line
from conclave.systems.logs.formats.patroni_roles import Role, role_of
from conclave.systems.logs.log_line import Line

_LEFT_OUT = "{node} may have stayed primary after {place}, where the model demotes it at once: check PostgreSQL's log"


class _Demotion(Period):
    """A period in which a member says that it demotes itself."""

    @property
    def renewals(self) -> list[Line]:
        return [entry.line for entry in self.entries if entry.fields.get("renews")]

    @property
    def is_finished(self) -> bool:
        """Patroni says "demoted" in each loop in which it has found a primary, so only a single such line counts."""
        return self.after is not None or sum("demoted self" in entry.line.message for entry in self.entries) == 1


def _demotions(node: str, entries: Sequence[LogEntry]) -> Iterator[_Demotion]:
    current: _Demotion | None = None
    may_be_primary = True
    for entry in entries:
        role = role_of(entry)
        # A graceful demotion is still "in progress" after the release of the lock, while the standby starts.
        if role is Role.DEMOTES or (role is Role.WILL_DEMOTE and (current or may_be_primary)):
            current = current or _Demotion(node, [])
            current.entries.append(entry)
        elif current is not None and (role or entry.name in ("unreachable", "start")):
            yield replace(current, after=entry)
            current = None
        if role is not None:
            may_be_primary = role in (Role.PRIMARY, Role.PROMOTES)
    if current is not None:
        yield current


def with_slow_demotions(logs: Logs, members: MemberLogs) -> Logs:
    """Report each demotion that outlasts a loop or the log, or during which another member takes the lock."""
    takes = [(node, entry.line) for node, log in members.entries.items() for entry in log if entry.name == "take"]
    for node, entries in members.entries.items():
        for demotion in _demotions(node, entries):
            first = demotion.first
            last = demotion.last
            rivals = [(other, line) for other, line in takes if other != node and first.time < line.time < last.time]
            is_only_announced = demotion.after is None and role_of(demotion.entries[-1]) is Role.WILL_DEMOTE
            if rivals or is_only_announced or len(demotion.renewals) > 1 or demotion.seconds > HANG_SECONDS:
                is_doubtful = rivals or not demotion.is_finished
                logs = replace(
                    logs,
                    facts=(*_corrected(logs.facts, demotion),),
                    findings=(*logs.findings, _describe(demotion, rivals[:1])),
                    hint=logs.hint or (_LEFT_OUT.format(node=node, place=first.location) if is_doubtful else ""),
                )
    return logs


def _corrected(facts: Sequence[Fact], demotion: _Demotion) -> Iterator[Fact]:
    """Move the end of the leadership from the beginning of a demotion to the line that shows it finished."""
    lines = {entry.line for entry in demotion.entries}
    for fact in facts:
        if fact.kind is not FactKind.ENDS or fact.node != demotion.node or fact.line not in lines:
            yield fact
        elif demotion.is_finished:
            yield replace(fact, line=demotion.after.line if demotion.after else demotion.last, is_late=True)
    yield from (Fact(FactKind.HOLDS, demotion.node, line) for line in demotion.renewals)


def _describe(demotion: _Demotion, rivals: Sequence[tuple[str, Line]]) -> str:
    parts = [f"{demotion.node} is demoting itself {demotion.text}"]
    if demotion.renewals:
        parts.append(f"it renews its lock {plural(len(demotion.renewals), 'time')} meanwhile")
    parts += [f"{node} takes the lock at {describe_line(line)}" for node, line in rivals]
    if not demotion.is_finished:
        parts.append("no line shows that the demotion ends")
    return "; ".join(parts)

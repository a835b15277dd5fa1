"""Finds the promotions of Patroni that are slow, or never end.

In the model, a member is the primary from the step in which it takes the lock. A real promotion takes time, and may
fail: Patroni logs "promoted self" when it has only asked for it.
"""

from collections.abc import Iterator, Sequence
from dataclasses import replace

from conclave.systems.logs.event import Logs
from conclave.systems.logs.format import LogEntry, MemberLogs
from conclave.systems.logs.formats.patroni_acts import HANG_SECONDS
from conclave.systems.logs.formats.patroni_periods import Period, describe_line
from conclave.systems.logs.formats.patroni_roles import Role, role_of

PROMPT_SECONDS = 2.0
"""A promotion that no line shows pending for longer than this is dated by its first line."""

_NOT_PROMOTED = (
    "{node} may never have become primary after {place}, where the model promotes it at once: check PostgreSQL's log"
)


class Promotion(Period):
    """A period in which a member has taken the lock, and is not yet primary."""

    @property
    def outcome(self) -> Role | None:
        return role_of(self.after) if self.after else None

    @property
    def has_succeeded(self) -> bool:
        return self.outcome in (Role.PRIMARY, Role.DEMOTES)

    @property
    def has_failed(self) -> bool:
        """Whether the member says, as the owner of the lock, that it is still a standby and will stay one."""
        is_owner = self.after is not None and self.after.name in ("release", "not_renewed")
        return self.outcome is Role.CANCELS or (is_owner and self.outcome is Role.STANDBY)

    @property
    def is_prompt(self) -> bool:
        """Whether the first line says that the member is promoted, and no other casts doubt on that."""
        if role_of(self.entries[0]) is not Role.PROMOTES or self.has_failed:
            return False
        return len(self.entries) == 1 or (self.has_succeeded and self.seconds <= PROMPT_SECONDS)


def promotions(node: str, entries: Sequence[LogEntry]) -> Iterator[Promotion]:
    """Yield the promotions. Each ends at a restart, or at the next line that shows the member in another role."""
    current: Promotion | None = None
    for entry, following in zip(entries, [*entries[1:], None], strict=False):
        role = role_of(entry)
        is_promoting = role in (Role.PROMOTES, Role.PENDING)
        if current is not None and is_promoting and entry.name != "take":
            current.entries.append(entry)
            continue
        if current is not None and (role or entry.name == "start"):
            is_explained_next = role is Role.RELEASES and following is not None and role_of(following) is Role.CANCELS
            yield replace(current, after=following if is_explained_next else entry)
            current = None
        if is_promoting:
            current = Promotion(node, [entry])
    if current is not None:
        yield current


def with_slow_promotions(logs: Logs, members: MemberLogs) -> Logs:
    """Report each promotion that outlasts a loop, fails, or is pending and never shown to end."""
    for node, entries in members.entries.items():
        for promotion in promotions(node, entries):
            if promotion.is_prompt or (promotion.has_succeeded and promotion.seconds <= HANG_SECONDS):
                continue
            logs = replace(logs, findings=(*logs.findings, _describe(promotion)))
            if not promotion.has_succeeded and not promotion.has_failed:
                logs = replace(logs, hint=logs.hint or _NOT_PROMOTED.format(node=node, place=promotion.first.location))
    return logs


def _describe(promotion: Promotion) -> str:
    after = promotion.after
    ending = "" if promotion.has_succeeded else "; no line shows that the promotion ends"
    if after is not None and promotion.outcome is Role.CANCELS:
        ending = f"; the promotion is cancelled at {describe_line(after.line)}"
    elif after is not None and promotion.has_failed:
        promotion = replace(promotion, entries=[*promotion.entries, after])
        ending = f"; it then {'gives up' if after.name == 'release' else 'cannot renew'} the lock, still as a standby"
    state = "is promoting" if any(entry.fields.get("lacks_lock") for entry in promotion.entries) else "has the lock"
    return f"{promotion.node} {state}, and is not yet primary, {promotion.text}{ending}"

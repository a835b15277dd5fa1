"""The entries of a slice, and the rules that order them.

An entry says what it is and how far it is from the property. Only ``precedence`` decides what that is worth.

1. A choice of initial values takes a row if the run, taken again with another choice, does not fail. A condition that
   reads only parameters takes none.
2. Each leader gets its condition, the older leader first. A model that extends a shipped one gets two of its own lines.
3. In a lasso, the loop has the first eight rows: the timeouts that drive it, and the refusals that repeat in it.
4. The rest is ordered by the number of links from the property, innermost condition first. A link leads to a value, a
   write, a send, or what stops a step.
5. A message, a reset or a skipped branch, even in a step that changes something else, counts as one link nearer than a
   disabled step or another write. Absences and repeated lines only fill the first eight rows.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum, auto

from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine


class Kind(IntEnum):
    """What an entry tells. Of entries that are equally near, the earlier kind comes first."""

    CHOICE = auto()
    """Initial values that the run needs."""
    LEADER = auto()
    LOOP = auto()
    """A timeout or a setback that repeats in the loop of a lasso."""
    SETBACK = auto()
    """A step has skipped a branch, reset a value or outdated a condition; a message is lost; or a timer is late."""
    MESSAGE = auto()
    GUARD = auto()
    """A step is disabled."""
    WRITE = auto()
    ABSENCE = auto()
    """Nothing has happened: no message comes, a node is down, or a step is not taken."""


class Role(IntEnum):
    """What a line is to its entry."""

    REQUIRED = auto()
    """It is shown wherever its entry stands."""
    MAIN = auto()
    """The innermost condition on the state, or the write that the entry is about."""
    CONDITION = auto()
    """Another condition on the state."""
    SUPPORT = auto()
    """A line that is a link away, such as that of a helper, or an earlier write of the step."""
    ROUTINE = auto()
    """It is shown only if its heading would be bare without it."""


@dataclass(eq=False)
class Entry:
    """A finding that competes for a place in brief output.

    distance: the number of links from what the property reads. A link leads to a write, a send or an obstacle.
    step: the first step that the text names, or 0. An entry that is folded shows only its node and this step.
    node: the node that the entry is about, if entries about other nodes may be folded into it.
    parent: the entry that it explains.
    roles: those of the lines that brief output may show. Of lines with equal roles, the first is preferred.
    subject: a step or a node about which one entry is enough.
    is_link: whether it only leads to its children, and takes no row.
    """

    text: str
    kind: Kind = Kind.WRITE
    distance: int = 0
    step: int = 0
    node: Plain | None = None
    parent: Entry | None = None
    lines: list[DecidingLine] = field(default_factory=list)
    roles: dict[DecidingLine, Role] = field(default_factory=dict)
    subject: Hashable = None
    is_link: bool = False

    def child(self, text: str, kind: Kind, step: int, node: Plain | None = None) -> Entry:
        return Entry(text, kind, self.distance + 1, step, node, self)

    def add_line(self, line: DecidingLine, role: Role) -> None:
        """Add a line, or raise the role of one that is there."""
        if line not in self.lines:
            self.lines.append(line)
        if not line.is_detail:
            self.roles[line] = min(role, self.roles.get(line, role))


def precedence(
    entry: Entry, role: Role = Role.MAIN, is_repeated: bool = False, favors_loop: bool = False
) -> tuple[int, ...]:
    """Return the key by which lines are chosen, lowest first.

    is_repeated: whether the line has a row already, with the same result.
    favors_loop: whether the rows that are reserved for the loop of a lasso are being filled.
    """
    links = entry.distance + (role >= Role.SUPPORT)
    if entry.kind is Kind.LOOP and favors_loop and role is Role.MAIN:
        links = 0
    elif entry.kind >= Kind.GUARD and entry.distance:
        links += 2 if entry.kind is Kind.ABSENCE else 1
    return role is not Role.REQUIRED, is_repeated, links, role, entry.kind, entry.distance


def depth_first(entries: Sequence[Entry], parent: Entry | None = None) -> Iterator[Entry]:
    """Yield each entry below ``parent``, followed by those that explain it."""
    for entry in entries:
        if entry.parent is parent:
            yield entry
            yield from depth_first(entries, entry)

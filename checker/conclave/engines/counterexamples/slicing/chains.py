"""Follows obstacles from one to the next, and ranks them by their distance from the goal."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.aims import Aim
from conclave.engines.counterexamples.slicing.selection import Entry
from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine

# What an obstacle adds to the rank of the one that leads to it.
EVENT = 0.3
SKIPPED = 0.4
"""A step that has run and left a line out says more than its guard does afterwards."""
CONDITION = 0.5
PAST = 1.0
REMOTE = 2.0

_FURTHER_LINE = 0.2
_NOTABLE_SHARE = 0.4


@dataclass(eq=False)
class Obstacle:
    """A fact of the run, with its lines.

    further: what explains it in turn. It is read at most once.
    starts_with_main: whether its first line matters most. Otherwise the last one does.
    is_notable: whether the links that lead to it count less, as for a timer or an ignored message.
    awaits_message: whether it only says that a handler gets no message.
    subject, is_link, step: see ``Entry``.
    """

    text: str
    lines: list[DecidingLine] = field(default_factory=list)
    node: Plain = None
    distance: float = CONDITION
    further: Iterable["Aim | Obstacle"] = ()
    starts_with_main: bool = False
    is_notable: bool = False
    awaits_message: bool = False
    subject: Hashable = None
    is_link: bool = False
    step: int = 0

    def entry(self, parent: Entry | None) -> Entry:
        rank = self.distance + (parent.rank if parent else 0)
        shown = [line for line in self.lines if not line.is_detail]
        by_weight = shown if self.starts_with_main else shown[::-1]
        further_line = _FURTHER_LINE * (_NOTABLE_SHARE if self.is_notable else 1)
        penalties = {line: place * further_line for place, line in enumerate(by_weight)}
        is_link = self.is_link and parent is not None
        return Entry(self.text, self.lines, rank, self.node, parent, penalties, self.subject, is_link, step=self.step)


def follow_chains(
    starts: Iterable[Aim | Obstacle],
    obstacles_to: Callable[[Aim], Iterable[Obstacle]],
    depth: int,
    parent: Entry | None,
    is_spent: Callable[[], bool],
) -> list[Entry]:
    """Follow the lowest rank first, so that a fact stands where it is nearest. Each entry is followed by its children.

    is_spent: once it is true, no further link is followed.
    """
    queue = [(start, parent, 1) for start in starts]
    seen: set[object] = set()
    found: dict[Entry, Obstacle] = {}
    while queue:
        queue.sort(key=lambda link: link[1].rank if link[1] else 0)
        item, above, links = queue.pop(0)
        if item in seen or (links > 1 and is_spent()):
            continue
        seen.add(item)
        obstacles = obstacles_to(item) if isinstance(item, Aim) else [item]
        for obstacle in sorted(obstacles, key=lambda obstacle: obstacle.distance):
            check_deadlines()
            if not seen.issuperset(facts := _facts(obstacle)):
                seen.update(facts)
                entry = obstacle.entry(above)
                found[entry] = obstacle
                if links < depth and not is_spent():
                    queue += ((further, entry, links + 1) for further in obstacle.further)

    _promote_notable(found, parent.rank if parent else 0)
    if depth > 1:
        _demote_dead_ends(list(found))
    _skip_relays(found)
    return list(_descendants(parent, list(found)))


def _skip_relays(found: dict[Entry, Obstacle]) -> None:
    """Of messages that are missing for want of each other, show only what stops the first."""
    waiting = {entry for entry, obstacle in found.items() if obstacle.awaits_message}
    nearest_child = {entry.parent: entry for entry in sorted(found, key=lambda entry: -entry.rank)}
    for entry in waiting:
        child = nearest_child.get(entry)
        is_explained = child in nearest_child and nearest_child[child] not in waiting
        entry.is_link = entry.parent in waiting or (child in waiting and is_explained)


def _facts(obstacle: Obstacle) -> list[object]:
    return [(obstacle.node, line.position, line.result) for line in obstacle.lines] or [obstacle.text]


def _demote_dead_ends(entries: list[Entry]) -> None:
    """Move back the entries that neither show a new line nor lead to one."""
    seen: set[object] = set()
    useful: set[Entry | None] = set()
    for entry in sorted(entries, key=lambda entry: entry.rank):
        shown = {(line.position, line.result) for line in entry.lines if not line.is_detail}
        if shown - seen or not entry.lines:
            useful.add(entry)
        seen |= shown
    for entry in reversed(entries):
        if entry in useful:
            useful.add(entry.parent)
        else:
            entry.rank += REMOTE


def _promote_notable(found: dict[Entry, Obstacle], base: float) -> None:
    """Bring the notable entries, and those that lead to them, nearer to the rank ``base``."""
    promoted: set[Entry | None] = set()
    for entry, obstacle in reversed(found.items()):
        if obstacle.is_notable or entry in promoted:
            entry.rank = base + (entry.rank - base) * _NOTABLE_SHARE
            promoted.add(entry.parent)


def _descendants(parent: Entry | None, entries: Sequence[Entry]) -> Iterator[Entry]:
    for entry in sorted((entry for entry in entries if entry.parent is parent), key=lambda entry: entry.rank):
        yield entry
        yield from _descendants(entry, entries)

"""Follows obstacles from one to the next, away from the goal."""

from collections.abc import Callable, Hashable, Iterable
from dataclasses import dataclass, field
from operator import itemgetter

from conclave.base.deadline import check_deadlines
from conclave.engines.counterexamples.slicing.aims import Aim
from conclave.engines.counterexamples.slicing.entries import Entry, Kind, Role, depth_first, precedence
from conclave.language.data.types import Plain
from conclave.semantics.results.deciding_lines import DecidingLine


@dataclass(eq=False)
class Obstacle:
    """A fact of the run, with its lines.

    further: what explains it in turn. It is read at most once.
    starts_with_main: whether its first line matters most. Otherwise the last one does.
    awaits_message: whether it only says that a handler gets no message. The way to the sender is then a single link.
    node, subject, is_link, step: see ``Entry``.
    """

    text: str
    lines: list[DecidingLine] = field(default_factory=list)
    node: Plain = None
    kind: Kind = Kind.GUARD
    further: Iterable["Aim | Obstacle"] = ()
    starts_with_main: bool = False
    awaits_message: bool = False
    subject: Hashable = None
    is_link: bool = False
    step: int = 0

    @property
    def links_beyond(self) -> int:
        """The links to what explains it. Behind a write, they lead over the values that it has read."""
        return 0 if self.awaits_message else 1 + (self.kind is Kind.WRITE)

    def entry(self, parent: Entry | None, distance: int) -> Entry:
        shown = [line for line in self.lines if not line.is_detail]
        inside_out = shown if self.starts_with_main else shown[::-1]
        roles = {line: Role.CONDITION if place else Role.MAIN for place, line in enumerate(inside_out)}
        is_link = self.is_link and (parent is not None or not shown)
        return Entry(
            self.text, self.kind, distance, self.step, self.node, parent, self.lines, roles, self.subject, is_link
        )


def follow_chains(
    starts: Iterable[Aim | Obstacle],
    obstacles_to: Callable[[Aim], Iterable[Obstacle]],
    depth: int,
    parent: Entry | None,
    is_spent: Callable[[], bool],
) -> list[Entry]:
    """Follow the nearest first, so that a fact stands where it is nearest. Each entry is followed by its children.

    is_spent: once it is true, no further link is followed.
    """
    queue = [(parent.distance + 1 if parent else 1, start, parent, 1) for start in starts]
    seen: set[object] = set()
    found: list[Entry] = []
    while queue:
        queue.sort(key=itemgetter(0))
        distance, item, above, links = queue.pop(0)
        if item in seen or (links > 1 and is_spent()):
            continue
        seen.add(item)
        obstacles = obstacles_to(item) if isinstance(item, Aim) else [item]
        for obstacle in sorted(obstacles, key=lambda obstacle: obstacle.kind):
            check_deadlines()
            if not seen.issuperset(facts := _facts(obstacle)):
                seen.update(facts)
                entry = obstacle.entry(above, distance)
                found.append(entry)
                if links < depth and not is_spent():
                    beyond = distance + obstacle.links_beyond
                    queue += ((beyond, further, entry, links + 1) for further in obstacle.further)
    return list(depth_first(_best_first(found), parent))


def _best_first(entries: list[Entry]) -> list[Entry]:
    """Sort entries, of which parents precede their children, by the best entry that each leads to."""
    best = {entry: precedence(entry) for entry in entries}
    for entry in reversed(entries):
        if entry.parent is not None and entry.parent in best:
            best[entry.parent] = min(best[entry.parent], best[entry])
    return sorted(entries, key=best.__getitem__)


def _facts(obstacle: Obstacle) -> list[object]:
    return [(obstacle.node, line.position, line.result) for line in obstacle.lines] or [obstacle.text]

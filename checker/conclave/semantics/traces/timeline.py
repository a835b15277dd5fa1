"""A run of programs as people read it: in seconds, with the lines of the programs' own source.

``systems/programs/timeline/`` makes a timeline of a trace, and ``command/reports/timeline/`` shows it.
"""

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from enum import Enum
from itertools import groupby
from typing import NamedTuple

from conclave.base.errors import Position
from conclave.base.numerals import plural
from conclave.semantics.traces.trace_text import printable


class Direction(Enum):
    """How the message of an entry travels between its process and its peers."""

    OUT = "out"
    IN = "in"
    BOTH = "both"
    LOST = "lost"


class Standing(NamedTuple):
    """Whom a node takes for the leader, and in which term."""

    leader: int | None = None
    term: int = 0


@dataclass(eq=False)
class TimelineEntry:
    """One line of a timeline.

    steps: the numbers of the steps that it stands for.
    process: the node or party that acts; None for the network, or if it ``is_clock``.
    outcome: what changes in the election, such as "leads".
    details: further lines: output, choices and variables.
    leaders, down, paused: the processes that are so after the entry.
    threads: where each thread and task of each process waits after the entry, as far as that is known.
    lines: the lines of the program's own source that run in these steps.
    """

    milliseconds: int
    steps: list[int]
    process: int | None
    text: str
    position: Position | None = None
    peers: tuple[int, ...] = ()
    direction: Direction | None = None
    unreached: frozenset[int] = frozenset()
    """The peers at which nothing arrives that the process sends them, whatever the direction."""
    standing: Standing | None = None
    """The new standing of the process, if it changes."""
    outcome: str = ""
    details: list[str] = field(default_factory=list)
    is_fault: bool = False
    is_error: bool = False
    is_clock: bool = False
    is_folded: bool = False
    is_in_loop: bool = False
    leaders: frozenset[int] = frozenset()
    down: frozenset[int] = frozenset()
    paused: frozenset[int] = frozenset()
    threads: dict[int, Sequence[tuple[str, Position]]] = field(default_factory=dict)
    lines: list[tuple[str, int]] = field(default_factory=list)

    @property
    def time(self) -> str:
        return format_seconds(self.milliseconds)

    @property
    def takes_lead(self) -> bool:
        return self.standing is not None and self.standing.leader == self.process

    @property
    def place(self) -> str:
        position = self.position
        return "" if position is None else printable(f"{os.path.basename(position.file)}:{position.line}")


class Fold(NamedTuple):
    """Consecutive entries that are left out. ``is_repetition`` says whether they repeat entries that are shown."""

    entries: Sequence[TimelineEntry]
    is_repetition: bool = True

    @property
    def text(self) -> str:
        first = self.entries[0].time
        last = self.entries[-1].time
        interval = f"at {first}" if first == last else f"from {first} to {last}"
        return f"{plural(len(self.entries), 'line')}{' like those above' if self.is_repetition else ''}, {interval}"


@dataclass(frozen=True)
class Timeline:
    """``names`` has the nodes, then the parties. ``ending`` says how a lasso goes on."""

    names: Sequence[str]
    entries: Sequence[TimelineEntry]
    ending: str = ""
    folds_only_repetitions: bool = True

    def name_of(self, entry: TimelineEntry) -> str:
        if entry.is_clock:
            return "clock"
        return "network" if entry.process is None else self.names[entry.process]

    def rows(self) -> Iterator[TimelineEntry | Fold]:
        for is_folded, entries in groupby(self.entries, key=lambda entry: entry.is_folded):
            if is_folded:
                yield Fold(list(entries), self.folds_only_repetitions)
            else:
                yield from entries

    @property
    def loop_entry(self) -> TimelineEntry | None:
        """The first entry of a lasso's loop."""
        return next((entry for entry in self.entries if entry.is_in_loop), None)


LOOP_HEADING = "from here on, forever:"


def format_seconds(milliseconds: int) -> str:
    return f"{milliseconds / 1000:.3f}".rstrip("0").removesuffix(".") + " s"

"""Coverage: the lines of a model's rules that no reachable step executes."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import NamedTuple

from conclave.base.errors import Position
from conclave.base.text import Summarized
from conclave.semantics.traces.trace_text import format_position

_MAX_SHOWN = 8
"""Maximum number of line ranges in the note."""


@dataclass(frozen=True, order=True)
class UnreachedLines:
    """Consecutive lines of a file, from ``first`` to ``last`` inclusive."""

    file: str
    first: int
    last: int


type Line = tuple[str, int]
"""A file, and the number of a line in it."""


@dataclass(frozen=True)
class DeadCode:
    """The lines that a complete search has not run, also those that the parameters switch off.

    notable: those in rules, hooks and functions that ran. Other functions may be called outside the search.
    """

    lines: frozenset[Line]
    notable: frozenset[Line]


class UnreachedCode(NamedTuple):
    """The lines for the note on one result, and the dead code, from which suites tell what none of theirs runs."""

    noted: tuple[UnreachedLines, ...] = ()
    dead_code: DeadCode | None = None


def lines_of(ranges: Iterable[UnreachedLines]) -> frozenset[Line]:
    return frozenset((one.file, number) for one in ranges for number in range(one.first, one.last + 1))


def describe_lines(unreached: Sequence[UnreachedLines], of_others: str = "") -> str:
    """Return a text such as "bully.py:31-33, 40". ``of_others`` follows the number of those that are left out."""
    spans = []
    for file, ranges in groupby(unreached[:_MAX_SHOWN], key=lambda lines: lines.file):
        for index, lines in enumerate(ranges):
            # Only the first range of a file names it.
            start = str(lines.first) if index else format_position(Position(file, lines.first, 1))
            spans.append(start if lines.first == lines.last else f"{start}-{lines.last}")

    lines_text = ", ".join(spans)
    if len(unreached) > _MAX_SHOWN:
        lines_text += f" and {len(unreached) - _MAX_SHOWN} more{of_others}"
    return lines_text


def coverage_note(unreached: Sequence[UnreachedLines]) -> str:
    lines_text = describe_lines(unreached, " (see --json)")
    return Summarized(f"lines that no reachable step ran, and so not checked: {lines_text}", f"never ran: {lines_text}")

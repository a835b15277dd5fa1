"""Coverage: the lines of a model's rules that no reachable step executes."""

from collections.abc import Sequence
from dataclasses import dataclass
from itertools import groupby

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


def coverage_note(unreached: Sequence[UnreachedLines]) -> str:
    spans = []
    for file, ranges in groupby(unreached[:_MAX_SHOWN], key=lambda lines: lines.file):
        for index, lines in enumerate(ranges):
            # Only the first range of a file names it.
            start = str(lines.first) if index else format_position(Position(file, lines.first, 1))
            spans.append(start if lines.first == lines.last else f"{start}-{lines.last}")

    lines_text = ", ".join(spans)
    if len(unreached) > _MAX_SHOWN:
        lines_text += f" and {len(unreached) - _MAX_SHOWN} more (see --json)"
    return Summarized(f"lines that no reachable step ran, and so not checked: {lines_text}", f"never ran: {lines_text}")

"""The table of ``conclave run --plan``: a row for each search and each batch of random runs, and the other time."""

from collections.abc import Mapping, Sequence

from conclave.base.numerals import plural
from conclave.checking.asking.log import Entry
from conclave.language.data.lifted_bounds import (
    CHOSEN_BOUND,
    IN_PLACE_OF_BOUNDS,
    KNOWN_PROGRESS,
    LIFTED_LINE,
    SATURATED,
    WIDENED,
)
from conclave.language.timeouts.clock import EXTRA_STALL
from conclave.language.timeouts.expansion import LASTING_FAULTS, ONLY_UNTIED
from conclave.specs.election import LASTING_LEADER

_HEADINGS = ("question", "engine", "searched", "time", "", "answer", "with")
_ALIGNMENTS = "<<>><<<"
_BACKGROUND = "*"

_MARKS = (
    KNOWN_PROGRESS,
    SATURATED,
    LASTING_LEADER,
    IN_PLACE_OF_BOUNDS,
    LIFTED_LINE,
    LASTING_FAULTS,
    ONLY_UNTIED,
    WIDENED,
    EXTRA_STALL,
)


def plan_table(entries: Sequence[Entry], activities: Mapping[str, float], total: float) -> str:
    searches = sum(entry.seconds for entry in entries if not entry.is_in_background)
    times = {**activities, "the rest": max(0.0, total - searches - sum(activities.values())), "in all": total}
    rows = [_HEADINGS, *(_row(entry, entries[0]) for entry in entries)]
    rows += ((name, "", "", f"{seconds:.1f} s", "", "", "") for name, seconds in times.items())
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    formats = [f"{alignment}{width}" for alignment, width in zip(_ALIGNMENTS, widths, strict=True)]
    lines = ["  ".join(map(format, row, formats)).rstrip() for row in rows]
    if any(entry.is_in_background for entry in entries):
        lines.append(f"{_BACKGROUND} in another process, beside other rows")
    return "\n".join(lines)


def _row(entry: Entry, first: Entry) -> tuple[str, ...]:
    states = "" if entry.states is None else plural(entry.states, entry.unit)
    mark = _BACKGROUND if entry.is_in_background else ""
    answer = entry.answer or "no answer"
    return entry.question, entry.engine, states, f"{entry.seconds:.1f} s", mark, answer, _variant(entry, first)


def _variant(entry: Entry, first: Entry) -> str:
    """Name the parameters that differ from the user's, and the sizes."""
    parts = [f"{name}={value}" for name, value in entry.parameters.items() if value != first.parameters.get(name)]
    if entry.sizes.get(WIDENED, 1) > 1:  # its other marks follow from the question
        return ", ".join(parts)
    for name, value in entry.sizes.items():
        if name == SATURATED and value and not any(other.startswith(CHOSEN_BOUND) for other in entry.sizes):
            parts.append(f"gaps up to {value}")
        elif name.startswith(CHOSEN_BOUND):
            parts.append(f"a {name} at {value}")
        elif value and not name.startswith(_MARKS):
            parts.append(f"{name} of size {value}")
    return ", ".join(parts)

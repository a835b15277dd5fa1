"""The tables of ``conclave run --plan``: the searches and the time, their reductions, and the marks they have set."""

from collections.abc import Mapping, Sequence

from conclave.base.numerals import plural
from conclave.semantics.results.verdict import Run
from conclave.workers.log import PlanEntry, note_marks

_HEADINGS = ("question", "engine", "searched", "time", "", "answer", "with")
_ALIGNMENTS = "<<>><<<"
_IN_WORKER = "*"


def plan_table(entries: Sequence[PlanEntry], activities: Mapping[str, float], total: float) -> str:
    searches = sum(entry.seconds for entry in entries if not entry.is_in_worker)
    times = {**activities, "the rest": max(0.0, total - searches - sum(activities.values())), "in all": total}
    rows = [_HEADINGS, *(_row(entry, entries[0]) for entry in entries)]
    rows += ((name, "", "", f"{seconds:.1f} s", "", "", "") for name, seconds in times.items())
    lines = _align(rows, _ALIGNMENTS)
    if any(entry.is_in_worker for entry in entries):
        lines.append(f"{_IN_WORKER} in a worker, so its time overlaps that of other rows")
    return "\n".join(lines)


def reductions_table(entries: Sequence[PlanEntry]) -> str:
    """Return what the last search of zones for the user's question has used, and why not the rest; "" without one."""
    asked = [entry.reductions for entry in entries if entry.question == "as given" and entry.reductions]
    return "\n".join(_align([("reduction", "as given"), *asked[-1].items()], "<<")) if asked else ""


def marks_table(result: Run) -> str:
    """Return a row for each property, such as "recovery  ✓  any stall  ◐ as given"."""
    changes = note_marks(result, "the end of the check").mark_changes
    rows = [("property", "mark", "last changed by", "earlier marks")]
    for verdict in result.verdicts:
        *earlier, last = (change for change in changes if change.property == verdict.property)
        history = ", ".join(f"{change.sign} {change.question}" for change in earlier)
        rows.append((verdict.property, last.sign, last.question, history))
    return "\n".join(_align(rows, "<<<<"))


def _align(rows: Sequence[Sequence[str]], alignments: str) -> list[str]:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    formats = [f"{alignment}{width}" for alignment, width in zip(alignments, widths, strict=True)]
    return ["  ".join(map(format, row, formats)).rstrip() for row in rows]


def _row(entry: PlanEntry, first: PlanEntry) -> tuple[str, ...]:
    states = "" if entry.states is None else plural(entry.states, entry.unit)
    mark = _IN_WORKER if entry.is_in_worker else ""
    answer = entry.answer or "no answer"
    return entry.question, entry.engine, states, f"{entry.seconds:.1f} s", mark, answer, _variant(entry, first)


def _variant(entry: PlanEntry, first: PlanEntry) -> str:
    """Name the parameters that differ from the user's, the sizes, and the limits of growing numbers."""
    parts = [f"{name}={value}" for name, value in entry.parameters.items() if value != first.parameters.get(name)]
    variant = entry.variant
    if variant.widening not in (None, 1):  # its limits follow from the question
        return ", ".join(parts)
    parts += (f"{name} of size {value}" for name, value in entry.sizes.items() if value)
    parts += (f"a bound of {slot} at {bound}" for slot, bound in variant.chosen_bounds)
    if variant.gap_limit and not variant.chosen_bounds:
        parts.append(f"gaps up to {variant.gap_limit}")
    if variant.tick_parts > 1 and entry is first:
        parts.append(f"ticks {variant.tick_parts} times as fine")
    if variant.lifted_room:
        parts.append(f"lifted bounds of size {variant.lifted_room}")
    return ", ".join(parts)

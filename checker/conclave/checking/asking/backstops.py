"""Says in a result that unasked work has ended by the clock (``base/work.py``), as it may not on another machine."""

from collections.abc import Callable, Iterable
from dataclasses import replace

from conclave.base.work import Allowance, recording_backstops
from conclave.semantics.results.notes import BackstopNote
from conclave.semantics.results.verdict import Run


def with_backstop_notes(check: Callable[[], Run]) -> Run:
    with recording_backstops() as overdue:
        result = check()
    return with_notes_on(overdue, result)


def with_notes_on(overdue: Iterable[Allowance], result: Run) -> Run:
    """Add a note for each allowance that ``recording_backstops`` has collected."""
    notes = [note for note in dict.fromkeys(map(backstop_note, overdue)) if note not in result.notes]
    return replace(result, notes=(*result.notes, *notes)) if notes else result


def backstop_note(allowance: Allowance) -> BackstopNote:
    limit = f"its time limit of {allowance.backstop_seconds:.0f} s"
    return BackstopNote(f"{allowance.purpose} stopped at {limit}, so a faster machine may get further")

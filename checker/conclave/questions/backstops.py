"""Says in a result that unasked work has ended by the clock (``base/work.py``), as it may not on another machine.

Mostly a note suffices. But a ◐ becomes unknown if that work could have refuted it, or have widened its limits.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.base.work import Allowance, recording_backstops
from conclave.semantics.results.cutoffs import describe_cutoffs
from conclave.semantics.results.notes import BackstopNote
from conclave.semantics.results.reasons import WIDER, with_remedies
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.verdicts.evidence import Doubt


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


def doubts_after(note: BackstopNote, proofs: Iterable[Verdict]) -> Iterator[Doubt]:
    """Yield a doubt about each of these ◐, since the work that ``note`` names has not looked beyond their limits."""
    for proof in proofs:
        problem = Text(f"no violation {describe_cutoffs(proof.bounded_by)}, but ", note)
        yield Doubt([proof.property], Stop(Cause.TIME, with_remedies(problem, "run it on an idle machine", WIDER)))

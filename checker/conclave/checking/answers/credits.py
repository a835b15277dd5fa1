"""Says what the engines beside the explorer have decided."""

from conclave.semantics.results.notes import DetailNote
from conclave.semantics.results.scope_text import Method
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def credits_of(result: Run) -> list[str]:
    """Return a note for each such engine, with the scope of its proofs. A verdict that was overturned earns none."""
    by_credit: dict[str, list[str]] = {}
    for verdict in result.verdicts:
        if verdict.is_beside_explorer and verdict.outcome is not Outcome.UNKNOWN and not verdict.beyond:
            by_credit.setdefault(_credit(verdict), []).append(verdict.property)
    return [DetailNote(f"{', '.join(names)}: {credit}") for credit, names in by_credit.items()]


def _credit(verdict: Verdict) -> str:
    credit = f"decided by {verdict.engine}, which searched beside the explorer"
    if verdict.outcome is not Outcome.HOLDS or verdict.has_witness:
        return credit

    details = [*verdict.extent.details, *verdict.extent.restrictions]
    if verdict.extent.method is Method.EVERY_N:
        details.insert(0, "for every n")
    return f"{credit}: {', '.join(details)}"

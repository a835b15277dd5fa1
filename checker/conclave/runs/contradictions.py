"""Finds verdicts of different engines that cannot both be right."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from conclave.language.properties import NO_MODEL_ERROR, Scope
from conclave.runs.covering import covers
from conclave.runs.property_selection import state_properties
from conclave.runs.scope_text import Method
from conclave.runs.verdict import Outcome, Run, Verdict


class Contradiction(NamedTuple):
    """Two verdicts on a property that cannot both be right."""

    property: str
    first: Verdict
    second: Verdict


def contradictions(result: Run, cross_checks: Sequence[Verdict]) -> Iterator[Contradiction]:
    """Yield all pairs of verdicts of which one must be wrong.

    Definite outcomes must agree on whether the property holds. "Violated" is compatible with "model error": a run may
    violate a property and fail later. No counterexample to a state property may be shorter than a shortest one.
    """
    primary = {verdict.property: verdict for verdict in result.verdicts}
    scopes = {prop.name: prop.scope for prop in state_properties(result.model)}
    by_property: dict[str, list[Verdict]] = {}
    for verdict in cross_checks:
        by_property.setdefault(verdict.property, []).append(verdict)

    error = primary.get(NO_MODEL_ERROR.name)
    for name, verdicts in by_property.items():
        group = [primary[name], *verdicts] if name in primary else verdicts
        if error is not None and error.outcome is Outcome.MODEL_ERROR and name in scopes:
            group.append(error)  # proving a state property also proves the absence of model errors
        for k, later in enumerate(group):
            for earlier in group[:k]:
                if _contradict(later, earlier, scopes.get(name)):
                    yield Contradiction(name, earlier, later)


def _contradict(a: Verdict, b: Verdict, scope: Scope | None) -> bool:
    if not covers(a, [b]) or not covers(b, [a]):
        return False
    if a.beyond or b.beyond:  # only a proof that is about all runs speaks of one beyond the horizon
        return any(v.outcome is Outcome.HOLDS and v.extent.method is Method.EVERY_N and not v.horizon for v in (a, b))
    if (a.outcome is Outcome.HOLDS) != (b.outcome is Outcome.HOLDS):
        return True

    if scope is None or a.outcome is not Outcome.VIOLATED or b.outcome is not Outcome.VIOLATED:
        return False
    if a.trace is None or b.trace is None or len(a.trace) == len(b.trace):
        return False
    longer = a if len(a.trace) > len(b.trace) else b
    return longer.is_shortest

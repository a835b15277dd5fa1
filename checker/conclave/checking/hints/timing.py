"""Names the timing that each *holds* assumes, if a model has written it by hand or left it out."""

from collections.abc import Iterator

from conclave.checking.timing.urgency import assumed_urgency
from conclave.checking.timing.without_durations import assumed_expiries, assumed_waiting
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.verdict import Run, Verdict


def with_timing_notes(request: Request, result: Run) -> Run:
    if not Traits.of(result.model).has_editable_rules or not any(verdict.is_proof for verdict in result.verdicts):
        return result

    model = result.model
    temporal = {prop.name for prop, _ in request.selection.temporal}
    of_all = [*assumed_urgency(model)]

    def assumptions_of(verdict: Verdict) -> Iterator[Assumption]:
        yield from of_all
        if verdict.property in temporal:
            yield from assumed_expiries(model)
        if any(one.kind is AssumptionKind.EARLY_TIMEOUTS for one in verdict.assumptions):
            yield from assumed_waiting(model)

    return result.with_assumptions(assumptions_of)

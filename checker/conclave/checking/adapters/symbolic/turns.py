"""Lets zones and single ticks take turns on the state properties, for ``induction`` and ``pdr``.

Zones prove what depends on the durations, but list every location. A short proof in ticks does neither.
"""

from collections.abc import Callable
from dataclasses import replace

from conclave.base.deadline import Cause, OutOfTime, deadline_scope
from conclave.base.work import Allowance, spending
from conclave.checking import budgets
from conclave.checking.asking.unknown import all_unknown
from conclave.engines.smt.effort import INDUCTION
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Stop

Prover = Callable[[Request], Run]


def prove_in_turns(request: Request, by_zones: Prover, by_short_proofs: Prover) -> Run:
    """Try few zones, short proofs, and then all zones, each on what is still undecided."""
    result = _within_work(request, by_zones, budgets.FIRST_ZONES_WORK)
    if result is None:
        return by_zones(request)
    if rest := _rest(request, result, Cause.TIME, Cause.MEMORY, Cause.INCONCLUSIVE):
        result = _with_decisions(result, _within_work(rest, by_short_proofs, budgets.SHORT_PROOFS_WORK))
    if rest := _rest(request, result, Cause.TIME):
        result = _merged(result, by_zones(rest))
    return result


def with_quick_liveness(request: Request, of_states: Run, by_lemmas: Prover) -> Run:
    """Add the temporal properties that are proved with little work, and say how to ask for the others."""
    reason = f"no quick proof in single ticks; name the property with --property, or use --engine {EXPLORER}"
    unknown = all_unknown(request, INDUCTION, Stop(Cause.INCONCLUSIVE, reason))
    temporal = {prop.name for prop, _ in request.selection.temporal}
    untried = (verdict for verdict in unknown.verdicts if verdict.property in temporal)
    result = replace(of_states, verdicts=(*of_states.verdicts, *untried))
    return _with_decisions(result, _within_work(request, by_lemmas, budgets.UNNAMED_LIVENESS_WORK))


def _within_work(request: Request, prover: Prover, work: float) -> Run | None:
    """Return what a prover finds in so many nominal seconds, or None if these end before it has any result."""
    with spending(Allowance(work, "an attempt at a quick proof"), request.deadline.seconds) as deadline:
        deadline.started = request.deadline.started
        try:
            with deadline_scope(request.deadline), deadline_scope(deadline):
                return prover(request.until(deadline))
        except OutOfTime:
            return None


def _with_decisions(result: Run, attempt: Run | None) -> Run:
    """Add what a further attempt has decided. The reason for an *unknown* stays that of ``result``."""
    if attempt is None:
        return result
    if attempt.interrupted:
        return _merged(result, attempt)
    decided = tuple(verdict for verdict in attempt.verdicts if verdict.outcome is not Outcome.UNKNOWN)
    return _merged(result, replace(attempt, verdicts=decided))


def _merged(earlier: Run, later: Run) -> Run:
    verdicts = {verdict.property: verdict for verdict in (*earlier.verdicts, *later.verdicts)}
    return replace(
        earlier,
        verdicts=tuple(verdicts.values()),
        notes=later.notes,
        interrupted=later.interrupted,
        starvation=later.starvation or earlier.starvation,
    )


def _rest(request: Request, result: Run, *causes: Cause) -> Request | None:
    """Return the request for the properties that are unknown for these causes, or None if no turn can help."""
    has_error = any(verdict.outcome is Outcome.MODEL_ERROR for verdict in result.verdicts)
    names = [verdict.property for verdict in result.verdicts if verdict.cause in causes]
    if not names or has_error or result.interrupted or request.deadline.is_over:
        return None
    return request.for_properties(names)

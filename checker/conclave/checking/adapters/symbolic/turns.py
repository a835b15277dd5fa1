"""Lets zones and single ticks take turns on the state properties, for ``induction`` and ``pdr``.

Zones prove what depends on the durations, but list every location. A short proof in ticks does neither.
"""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from functools import partial

from conclave.base import budgets
from conclave.base.deadline import Cause, OutOfTime, under_deadline
from conclave.base.work import Allowance, spending
from conclave.engines.smt.effort import INDUCTION
from conclave.questions.search_sequence import SearchSequence, StandInSearch
from conclave.questions.unknown import all_unknown
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Run, Stop, Verdict
from conclave.verdicts.evidence import Relation, StandIn

Prover = Callable[[Request], Run]

_TURN = StandIn(Relation.EQUIVALENT)


def prove_in_turns(request: Request, by_zones: Prover, by_short_proofs: Prover) -> Run:
    """Try few zones, short proofs, and then all zones, each on what is still undecided."""
    sequence = SearchSequence(request)
    first_zones = partial(_within_work, by_zones, budgets.FIRST_ZONES_WORK)
    short_proofs = partial(_within_work, by_short_proofs, budgets.SHORT_PROOFS_WORK)

    # A generator, and not a list: the sequence runs each turn before it asks for the next one, so that the conditions
    # see the results of all earlier turns.
    def turns() -> Iterator[StandInSearch]:
        yield StandInSearch(_TURN, first_zones, _lacked_time)
        if sequence.results and not sequence.has_model_error:
            yield StandInSearch(_TURN, short_proofs, _may_have_short_proof)
        if not sequence.has_model_error:
            yield StandInSearch(_TURN, by_zones, _lacked_time, has_last_word=True)

    return _result_of(sequence, turns())


def with_quick_liveness(request: Request, of_states: Run, by_lemmas: Prover) -> Run:
    """Add the temporal properties that are proved with little work, and say how to ask for the others."""
    reason = f"no quick proof in single ticks; name the property with --property, or use --engine {EXPLORER}"
    unknown = all_unknown(request, INDUCTION, Stop(Cause.INCONCLUSIVE, reason))
    temporal = {prop.name for prop, _ in request.selection.temporal}
    untried = (verdict for verdict in unknown.verdicts if verdict.property in temporal)
    result = replace(of_states, verdicts=(*of_states.verdicts, *untried))
    # The invariants may serve as lemmas, so it gets the whole request.
    quick = StandInSearch(_TURN, lambda _: _within_work(by_lemmas, budgets.UNNAMED_LIVENESS_WORK, request))
    return _result_of(SearchSequence(request, result), [quick])


def _within_work(prover: Prover, work: float, request: Request) -> Run | None:
    """Return what a prover finds in so many nominal seconds, or None if these end before it has any result."""
    with spending(Allowance(work, "an attempt at a quick proof"), request.deadline.seconds) as deadline:
        deadline.started = request.deadline.started
        try:
            with under_deadline(request.deadline), under_deadline(deadline):
                return prover(request.until(deadline))
        except OutOfTime:
            return None


def _result_of(sequence: SearchSequence, turns: Iterable[StandInSearch]) -> Run:
    """Return the result with the notes of the last turn, which state the time of all."""
    result = sequence.run_all(turns)
    for found in sequence.results:
        starvation = result.starvation if found.starvation is None else found.starvation
        result = replace(result, notes=found.notes, starvation=starvation)
    return result


def _lacked_time(verdict: Verdict) -> bool:
    return verdict.cause is Cause.TIME


def _may_have_short_proof(verdict: Verdict) -> bool:
    return verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INCONCLUSIVE)

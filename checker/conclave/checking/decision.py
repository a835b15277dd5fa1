"""Turns evidence into verdicts. Once an engine has answered the user's question, nothing else changes one.

A property *holds* if an engine has a proof, of the model or of a variant that has all its runs, and no question of
``plan.py`` has a counterexample. The search itself may show that the proof says too little: runs reach the horizon in
vain, ties go on, or a timeout starves. The property is then *unknown*.

It gets a ✓ if no artificial limit may have cut off a step, and otherwise a ◐ that names each limit (``cutoffs.py``).
Work beyond a limit may refute with a replayed run, prove, or widen the scope of a ◐. It never casts a doubt.

Both marks name what the questions have assumed. A witness for ``@reachable`` is a run, and needs none of this.
No artificial limit gives a ✗: if one may have cut off the run that a property needs, that property is *unknown*.
"""

from collections.abc import Iterable
from dataclasses import replace
from functools import reduce

from conclave.checking.evidence import (
    Answer,
    Assumed,
    BoundedBy,
    Carries,
    CoveredBy,
    CutShort,
    Doubt,
    Evidence,
    Figure,
    Guarded,
    HoldsToHorizon,
    LookedBeyond,
    Ran,
    SkippedNearTies,
    Unreached,
    Vacuous,
    Weaker,
    Widened,
    WidenedByDrift,
)
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.missing_run import stop_for_missing_run
from conclave.semantics.results.notes import NeverEnabledNote
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def covered(answered: Run) -> Run:
    """Return the first verdicts of a check, from an engine's answer."""
    return replace(answered, verdicts=withdraw_uncovered(answered.verdicts))


def decide(result: Run, evidence: Iterable[Evidence]) -> Run:
    """Return the verdicts that follow from ``result`` and further evidence, in its order."""
    return reduce(_with_evidence, evidence, result)


def carries_over(answer: Answer) -> bool:
    verdict, carries = answer
    if verdict.overflow is not None:  # the sizes were chosen for the model, and not for the variant
        return False
    if verdict.outcome is Outcome.UNKNOWN:
        return Carries.DOUBTS in carries and verdict.trace is not None
    return (Carries.RUNS if has_run(verdict) else Carries.PROOFS) in carries


def has_run(verdict: Verdict) -> bool:
    """Return whether a run decides the property. No proof can take that away."""
    is_decided = verdict.outcome is not Outcome.UNKNOWN
    return verdict.outcome is Outcome.MODEL_ERROR or (is_decided and verdict.trace is not None)


def _with_evidence(result: Run, evidence: Evidence) -> Run:
    result = replace(result, verdicts=tuple(_revised(verdict, evidence) for verdict in result.verdicts))
    match evidence:
        case Answer(found) if found.outcome is Outcome.MODEL_ERROR and carries_over(evidence):
            # A model error is reported even if nobody has asked for it.
            is_listed = any(verdict.property == found.property for verdict in result.verdicts)
            return result if is_listed else replace(result, verdicts=(found, *result.verdicts))
        case Widened(proof, factor, is_demanded) if not has_run(known := result.verdict(proof.property)):
            first = known if known.narrower is None else known.narrower
            return result.with_proof(replace(proof, widening=factor, narrower=None if is_demanded else first))
        case CoveredBy(found):
            own = {verdict.property: verdict for verdict in result.verdicts}
            verdicts = tuple(own[verdict.property] for verdict in found.verdicts if verdict.property in own)
            return replace(found, verdicts=verdicts, interrupted=result.interrupted)
        case Ran(found):
            kept = (note for note in result.notes if not isinstance(note, NeverEnabledNote))
            notes = (*kept, *(note for note in found.notes if isinstance(note, NeverEnabledNote)))
            return replace(result, notes=notes, unreached=found.unreached)
        case Assumed(name, assumptions):
            return result.with_assumptions(lambda proof: assumptions if proof.property == name else ())
        case LookedBeyond(names, holding, _, search):
            looked = result.looked_beyond.union(names)
            return replace(result, looked_beyond=looked, holding_with_counters=holding, counted=search)
        case Unreached(lines):
            return replace(result, unreached=lines)
        case CutShort(is_interrupted):
            return replace(result, is_cut_short=True, interrupted=result.interrupted or is_interrupted)
        case str():
            return replace(result, notes=(*result.notes, evidence))
    return result


def _revised(verdict: Verdict, evidence: Evidence) -> Verdict:
    match evidence:
        case Answer(found) if found.property == verdict.property and carries_over(evidence) and not has_run(verdict):
            return found
        case Doubt(names, stop, None) if verdict.property in names:
            return verdict.as_unknown(stop)
        case Doubt(names, stop, Verdict(trace=trace, beyond=beyond)) if verdict.property in names:
            is_about_errors = verdict.property == NO_MODEL_ERROR.name  # its run would be taken for one
            return replace(verdict, trace=trace, beyond=beyond).as_unknown(stop, keeps_trace=not is_about_errors)
        case HoldsToHorizon(answer) if answer.property == verdict.property:
            proof = replace(answer, outcome=Outcome.HOLDS, reason="", safeguards=frozenset())
            return replace(proof, extent=verdict.extent, scope=verdict.scope)
        case Guarded(verdict.property, safeguards):
            return replace(verdict, safeguards=verdict.safeguards.union(safeguards))
        case BoundedBy(verdict.property, cutoffs) if verdict.is_proof:
            return replace(verdict, bounded_by=cutoffs)
        case BoundedBy(verdict.property, cutoffs) if cutoffs:
            return verdict.as_unknown(stop_for_missing_run(verdict, cutoffs), keeps_trace=False)
        case SkippedNearTies(names) if verdict.property in names:
            return replace(verdict, skips_near_ties=True)
        case Vacuous(verdict.property, reason) if verdict.is_proof:
            return replace(verdict, vacuous=verdict.vacuous or reason)
        case Weaker(verdict.property, answers, reason) if verdict.outcome is Outcome.UNKNOWN:
            return replace(verdict, weaker=answers, reason=reason)
        case LookedBeyond(proved=proved) if verdict.property in proved and verdict.is_proof:
            return verdict.as_proved_beyond()
        case Figure(failover) if verdict.failover is not None:
            return replace(verdict, failover=failover)
        case Limit() if evidence not in verdict.limits:
            return verdict.with_limit(evidence)
        case WidenedByDrift():
            return _for_real_clocks(verdict, evidence)
    return verdict


def _for_real_clocks(verdict: Verdict, widened: WidenedByDrift) -> Verdict:
    """Keep what a verdict says about all runs, and take back whatever says that a run exists."""
    is_existential = verdict.property in widened.existential
    if has_run(verdict):
        return verdict.as_unknown(widened.border, keeps_trace=False)
    if verdict.outcome is Outcome.UNKNOWN:
        holding = tuple(answer for answer in verdict.weaker if answer.holds and not is_existential)
        return replace(verdict, trace=None, is_hint=False, weaker=holding)
    # Zones prove such a formula by claims about all runs; see ``adapters/explorer/zones/hulls.py``.
    if is_existential and not (verdict.is_proof and verdict.extent.unit == "zone"):
        return verdict.as_unknown(widened.existential[verdict.property])
    narrower = None if verdict.narrower is None else _for_real_clocks(verdict.narrower, widened)
    return replace(verdict, failover=verdict.failover and verdict.failover.as_upper_bound(), narrower=narrower)

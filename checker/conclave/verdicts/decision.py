"""Turns evidence into verdicts. Once an engine has answered the user's question, nothing else changes one.

A property *holds* if an engine has a proof, of the model or of a variant that has all its runs, and no question of
``checking/plan.py`` has a counterexample. The search itself may show that the proof says too little: runs reach the
horizon in vain, ties go on, or a timeout starves. The property is then *unknown*.

It gets a ✓ if no artificial limit may have cut off a step, and otherwise a ◐ that names each limit. ``cutoffs.py``
lists the limits of a search, but only ``revise_limits`` changes those of a proof, and so turns a ◐ into a ✓.
Work beyond a limit may refute with a replayed run, prove, or widen the scope of a ◐. It never casts a doubt.

Both marks name what the questions have assumed. A witness for ``@reachable`` is a run, and needs none of this.
No artificial limit gives a ✗: if one may have cut off the run that a property needs, that property is *unknown*.

Most searches are of a *stand-in*, which has more runs than the model, fewer, or the same. ``carries_of`` says what
carries over from each.
"""

from collections.abc import Iterable
from dataclasses import replace
from functools import reduce
from typing import TYPE_CHECKING

from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.covering import withdraw_uncovered
from conclave.semantics.results.cutoffs import CutoffKind, describe_cutoffs
from conclave.semantics.results.limits import Limit
from conclave.semantics.results.missing_run import stop_for_missing_run
from conclave.semantics.results.notes import NeverEnabledNote
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.verdicts.evidence import (
    Assumed,
    BoundedBy,
    Carries,
    CoveredBy,
    CutShort,
    Doubt,
    Evidence,
    Figure,
    ForAnyStall,
    Guarded,
    HoldsToHorizon,
    LookedBeyond,
    OfStandIn,
    Ran,
    RelatedAnswer,
    Relation,
    SimplerRun,
    SkippedNearTies,
    StandIn,
    Tried,
    Unasked,
    Unreached,
    Vacuous,
    Weakened,
    Weaker,
    Widened,
)

if TYPE_CHECKING:
    from conclave.semantics.results.assumptions import Assumption
    from conclave.semantics.results.outage import Failover


def covered(answered: Run) -> Run:
    """Return the first verdicts of a check, from an engine's answer."""
    return replace(answered, verdicts=withdraw_uncovered(answered.verdicts))


def decide(result: Run, evidence: Iterable[Evidence]) -> Run:
    """Return the verdicts that follow from ``result`` and further evidence, in its order."""
    return reduce(_with_evidence, evidence, result)


def revise_limits(known: Verdict, evidence: BoundedBy | ForAnyStall | Widened | OfStandIn) -> Verdict:
    """Return the proof with the limits that the evidence leaves. Without any, a ◐ has become a ✓.

    For example, *recovery* holds "for stalls up to 651" after the first search, and ``ForAnyStall`` removes that limit.
    """
    match evidence:
        case BoundedBy(_, cutoffs):
            return known.revise_proof(bounded_by=cutoffs)
        case ForAnyStall(folded, assumptions):  # the proof keeps what the other questions have assumed
            others = tuple(cutoff for cutoff in known.bounded_by if cutoff.kind is not CutoffKind.STALL)
            extent = replace(folded.extent, limits=known.limits)
            wider = _with_weaker_assumptions(known, assumptions)
            wider = replace(wider, scope=folded.scope, extent=extent, vacuous=folded.vacuous)
            wider = wider.revise_proof(bounded_by=others, failover=folded.failover, weak_suffices_for=frozenset())
            return revise_limits(known, Widened(wider, 1))
        case Widened(wider, factor, is_demanded):  # a whole check has listed the limits of this proof
            first = known if known.narrower is None else known.narrower
            return wider.revise_proof(narrower=None if is_demanded else first).revise_search(widening=factor)
        case OfStandIn():  # it has more runs, so the proof keeps what the real runs of the known one show
            wider = carried(evidence)
            failover = _below(wider.failover, known.failover)
            return wider.revise_proof(may_be_vacuous=known.may_be_vacuous, failover=failover)


def carries_over(answer: RelatedAnswer) -> bool:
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
        case RelatedAnswer(found) if found.outcome is Outcome.MODEL_ERROR and carries_over(evidence):
            # A model error is reported even if nobody has asked for it.
            is_listed = any(verdict.property == found.property for verdict in result.verdicts)
            return result if is_listed else replace(result, verdicts=(found, *result.verdicts))
        case Widened(proof) | ForAnyStall(proof) if not has_run(known := result.verdict(proof.property)):
            return result.with_proof(revise_limits(known, evidence))
        case OfStandIn(verdict=found) if all(verdict.property != found.property for verdict in result.verdicts):
            return replace(result, verdicts=(*result.verdicts, carried(evidence)))
        case OfStandIn(verdict=found):
            known = result.verdict(found.property)
            return result.with_proof(_resting_on(_with_stand_in(known, evidence), known, found))
        case CoveredBy(found):
            own = {verdict.property: verdict for verdict in result.verdicts}
            verdicts = tuple(own[verdict.property] for verdict in found.verdicts if verdict.property in own)
            return replace(found, verdicts=verdicts, interrupted=result.interrupted, mark_changes=result.mark_changes)
        case Unasked(name):
            return replace(result, verdicts=tuple(verdict for verdict in result.verdicts if verdict.property != name))
        case Ran(found):
            kept = (note for note in result.notes if not isinstance(note, NeverEnabledNote))
            notes = (*kept, *(note for note in found.notes if isinstance(note, NeverEnabledNote)))
            return replace(result, notes=notes, unreached=found.unreached, dead_code=None)
        case Assumed(name, assumptions):
            return result.with_assumptions(lambda proof: assumptions if proof.property == name else ())
        case Weakened(name, assumptions):
            return result.with_proof(_with_weaker_assumptions(result.verdict(name), assumptions))
        case LookedBeyond(names, holding, _, search):
            looked = result.looked_beyond.union(names)
            return replace(result, looked_beyond=looked, holding_with_counters=holding, counted=search)
        case Unreached(lines):
            return replace(result, unreached=lines, dead_code=None)
        case CutShort(is_interrupted):
            return replace(result, is_cut_short=True, interrupted=result.interrupted or is_interrupted)
        case str():
            return replace(result, notes=(*result.notes, evidence))
    return result


def _revised(verdict: Verdict, evidence: Evidence) -> Verdict:
    match evidence:
        case RelatedAnswer(found) if (
            found.property == verdict.property and carries_over(evidence) and not has_run(verdict)
        ):
            return found
        case RelatedAnswer(found) if found.property == verdict.property:
            return _resting_on(verdict, found)
        case SimplerRun(found) if found.property == verdict.property and found.outcome is verdict.outcome:
            return found
        case Doubt(names, stop, None) if verdict.property in names:
            return verdict.as_unknown(stop)
        case Doubt(names, stop, Verdict(trace=trace, beyond=beyond)) if verdict.property in names:
            is_about_errors = verdict.property == NO_MODEL_ERROR.name  # its run would be taken for one
            return replace(verdict, trace=trace, beyond=beyond).as_unknown(stop, keeps_trace=not is_about_errors)
        case HoldsToHorizon(answer) if answer.property == verdict.property:
            proof = replace(answer, outcome=Outcome.HOLDS, reason="").revise_undecided(safeguards=frozenset())
            return replace(proof, extent=verdict.extent, scope=verdict.scope)
        case Guarded(verdict.property, safeguards):
            return verdict.revise_undecided(safeguards=verdict.safeguards.union(safeguards))
        case BoundedBy(verdict.property) if verdict.is_proof:
            return revise_limits(verdict, evidence)
        case BoundedBy(verdict.property, cutoffs) if cutoffs:
            return verdict.as_unknown(stop_for_missing_run(verdict, cutoffs), keeps_trace=False)
        case SkippedNearTies(names) if verdict.property in names:
            return verdict.revise_search(skips_near_ties=True)
        case Vacuous(verdict.property, reason) if verdict.is_proof:
            return replace(verdict, vacuous=verdict.vacuous or reason)
        case Weaker(verdict.property, answers, reason) if verdict.outcome is Outcome.UNKNOWN:
            return replace(verdict, reason=reason).revise_undecided(weaker=answers)
        case Tried(verdict.property, trial) if verdict.outcome is Outcome.UNKNOWN:
            return verdict.revise_undecided(tried=(*verdict.tried, trial))
        case LookedBeyond(_, holding, proved) if verdict.property in proved and verdict.is_proof:
            return _resting_on(verdict.as_proved_beyond(), holding[verdict.property])
        case Figure(failover) if verdict.failover is not None:
            return verdict.revise_proof(failover=failover)
        case Limit() if evidence not in verdict.limits:
            return verdict.with_limit(evidence)
    return verdict


def _with_weaker_assumptions(proof: Verdict, assumptions: Iterable[Assumption]) -> Verdict:
    """Replace each assumption of a proof by the given one of the same kind, if there is one."""
    weaker = {one.kind: one for one in assumptions}
    return proof.revise_proof(assumptions=tuple(weaker.get(one.kind, one) for one in proof.assumptions))


def _resting_on(verdict: Verdict, *others: Verdict) -> Verdict:
    """A proof may also cover the runs of other proofs, so it does without only what each of them does without."""
    claims = [other for other in others if other.is_proof or other.lacks_witness]
    unused = verdict.unused_rules.intersection(*(claim.unused_rules for claim in claims))
    weak = verdict.weak_suffices_for.intersection(*(claim.weak_suffices_for for claim in claims))
    if unused == verdict.unused_rules and weak == verdict.weak_suffices_for:
        return verdict
    return verdict.revise_proof(unused_rules=unused, weak_suffices_for=weak)


# Stand-ins.


def carries_of(stand_in: StandIn) -> Carries:
    """Return the claims about a stand-in that are true of the model."""
    if stand_in.names_limit:
        return ~Carries.NOTHING
    match stand_in.relation:
        case Relation.OVER_APPROXIMATION:  # what all runs do
            return Carries.PROOFS | Carries.UPPER_BOUNDS | stand_in.confirms
        case Relation.UNDER_APPROXIMATION:  # what some run does
            return Carries.RUNS | Carries.NON_VACUITY | Carries.LOWER_BOUNDS | stand_in.confirms
        case Relation.EQUIVALENT:
            return ~Carries.NOTHING


def carried(evidence: OfStandIn) -> Verdict:
    """Return what a verdict about a stand-in says of the model."""
    stand_in, verdict, claims, _ = evidence
    carries = carries_of(stand_in)
    missing = claims & ~carries
    if verdict.is_proof and stand_in.cutoffs is not None:
        listed = {cutoff.kind for cutoff in verdict.bounded_by}
        added = (cutoff for cutoff in stand_in.cutoffs if cutoff.kind not in listed)
        return revise_limits(verdict, BoundedBy(verdict.property, (*verdict.bounded_by, *added)))
    if carries == ~Carries.NOTHING:
        return verdict
    if not verdict.is_final or Carries.DOUBTS in missing:
        verdict = verdict.revise_undecided(weaker=tuple(one for one in verdict.weaker if one.holds and not missing))
        return verdict if Carries.DOUBTS in carries else replace(verdict, trace=None).revise_undecided(is_hint=False)
    if missing & ~Carries.NON_VACUITY:
        return verdict.as_unknown(stand_in.explain(verdict, missing), keeps_trace=False)
    return verdict.revise_proof(
        may_be_vacuous=Carries.NON_VACUITY in missing,
        failover=_carried_time(verdict.failover, carries),
        narrower=None if verdict.narrower is None else carried(evidence._replace(verdict=verdict.narrower)),
    )


def carried_result(found: Run, evidence: Iterable[OfStandIn]) -> Run:
    """Return the first verdicts of a check that begins with a stand-in."""
    return replace(found, verdicts=tuple(map(carried, evidence)))


def extends(wider: Verdict, known: Verdict) -> bool:
    """Return whether a proof for more runs replaces a known one. What is vacuous within a limit keeps its name."""
    return not known.vacuous or bool(wider.vacuous)


def _carried_time(failover: Failover | None, carries: Carries) -> Failover | None:
    if failover is None or Carries.UPPER_BOUNDS | Carries.LOWER_BOUNDS in carries:
        return failover
    return failover.as_upper_bound() if Carries.UPPER_BOUNDS in carries else failover.as_lower_bound()


def _with_stand_in(known: Verdict, evidence: OfStandIn) -> Verdict:
    """Return what is known of a property after one more stand-in."""
    answer = carried(evidence)
    found = evidence.verdict
    if has_run(known):
        return known
    if known.is_proof and found.is_proof and not (found.vacuous and evidence.has_last_word):
        if Carries.NON_VACUITY in carries_of(evidence.stand_in):
            return _with_real_runs(known, found, evidence.stand_in)
        return revise_limits(known, evidence) if answer.is_proof and extends(answer, known) else known
    is_better = has_run(answer) or (answer.is_final and not known.is_proof)
    return answer if is_better or evidence.has_last_word else known


def _with_real_runs(proof: Verdict, real: Verdict, stand_in: StandIn) -> Verdict:
    """Add to a proof what only real runs show: whether they put it to the test, and how long they lack a leader."""
    if proof.narrower is not None:
        proof = proof.revise_proof(narrower=_with_real_runs(proof.narrower, real.narrower or real, stand_in))
    if proof.failover is None and proof.engine == real.engine:
        carries = carries_of(replace(stand_in, names_limit=False))  # the proof does not name that limit
        proof = proof.revise_proof(failover=_carried_time(real.failover, carries))
    if not proof.may_be_vacuous or real.may_be_vacuous:
        return proof
    if not real.vacuous or stand_in.relation is Relation.EQUIVALENT:
        return replace(proof, vacuous=real.vacuous).revise_proof(may_be_vacuous=bool(real.vacuous))
    if stand_in.scope:
        reason = f"{real.vacuous}, {stand_in.scope}"
        if own_limits := [cutoff for cutoff in real.bounded_by if cutoff not in proof.bounded_by]:
            reason += f", {describe_cutoffs(own_limits)}"
        return replace(proof, vacuous=reason)
    return proof


def _below(upper: Failover | None, known: Failover | None) -> Failover | None:
    """Return a time for more runs. The known one stays exact if it attains their upper bound."""
    if known is None or known.time is None or (upper is not None and upper.time == known.time):
        return known
    if known.is_upper_bound:
        return None if upper is None else replace(known, time=upper.time)
    return known.as_lower_bound()

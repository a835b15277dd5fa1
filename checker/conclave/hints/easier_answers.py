"""Words what the easier scopes have answered: as a line while the check goes on, and beside an *unknown*.

Start with ``evidence_for_unknowns``. Its evidence applies only to an unknown, which stays one.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial

from conclave.base.exact import Time
from conclave.base.text import map_parts
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.parameters import LONGEST_STALL, SLOW_LINKS
from conclave.questions.unknown import NO_STALLS, SMALLER
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.cutoffs import CutoffKind, describe_cutoffs
from conclave.semantics.results.election_properties import MAIN_PROPERTIES
from conclave.semantics.results.reasons import Remedies, detail
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import WeakerAnswer
from conclave.semantics.traces.trace_text import join_with_and
from conclave.verdicts.decision import revise_limits
from conclave.verdicts.evidence import BoundedBy, Tried, Weaker

Changes = dict[str, Time]
"""The parameters that are lower than the user's."""


def evidence_for_unknowns(
    model: Model,
    unknown: Sequence[Verdict],
    weaker: Mapping[str, list[WeakerAnswer]],
    trials: Iterable[Tried],
    answered: Collection[str],
) -> Iterator[Weaker | Tried]:
    """Yield the strongest answers and the trials of each unknown. The ``answered`` ones need no remedy."""
    tried = _best_remedy(model, weaker, {verdict.property for verdict in unknown}.difference(answered))
    for verdict in unknown:
        answers = weaker.get(verdict.property, [])
        strongest = tuple(one for k, one in enumerate(answers) if _is_strongest(one, answers[:k], answers))
        reason = verdict.reason if tried is None else map_parts(partial(_with_tried_remedy, tried), verdict.reason)
        yield Weaker(verdict.property, strongest, reason)
    yield from trials


def _best_remedy(
    model: Model, weaker: Mapping[str, list[WeakerAnswer]], unknown: Collection[str]
) -> WeakerAnswer | None:
    """Return the answer to recommend: if possible, a violation of an unknown property.

    A shorter stall is never recommended. It would give a ✓ only because the timeouts outlast it. Nor is a
    proof without a fault that the user has asked about.
    """
    answers = [(name, one) for name, some in weaker.items() for one in some if LONGEST_STALL not in one.parameters]
    violations = [one for name, one in answers if name in unknown and not one.holds]
    proofs = [one for _, one in answers if one.holds and not _drops_asked_fault(model, one)]
    return next(iter(violations or proofs), None)


def _drops_asked_fault(model: Model, answer: WeakerAnswer) -> bool:
    """Return whether the scope of an answer lacks a fault, other than those that Conclave adds by itself."""
    unasked = {SLOW_LINKS, EARLY_TIMEOUTS}.difference(model.__given__)
    return any(value == 0 and name not in unasked for name, value in answer.parameters.items())


def _with_tried_remedy(tried: WeakerAnswer, part: str) -> str:
    """Give the parameters that are known to have an answer, if this part of a reason has the general remedies."""
    if not isinstance(part, Remedies) or SMALLER not in part.options:
        return part
    general = {SMALLER, NO_STALLS} if SLOW_LINKS in tried.parameters or not tried.holds else {SMALLER}
    others = (option for option in part.options if option not in general)
    finding = "an answer" if tried.holds else "a counterexample"
    return Remedies(*others, f"give {tried.assignments}, which has {finding}")


def _is_strongest(answer: WeakerAnswer, later: list[WeakerAnswer], answers: Iterable[WeakerAnswer]) -> bool:
    if any(other.parameters == answer.parameters for other in later):
        return False
    others = (other for other in answers if other.parameters != answer.parameters and other.holds == answer.holds)
    return not any(is_within(answer.parameters, other.parameters) for other in others)


def is_within(easier: Changes, harder: Changes) -> bool:
    lowered = {LONGEST_STALL: 0, **easier} if easier.get(SLOW_LINKS) == 0 else easier
    return all(name in lowered and lowered[name] <= value for name, value in harder.items())


def weaker_answers(changes: Changes, found: Run) -> list[tuple[str, WeakerAnswer]]:
    decided = (verdict for verdict in found.verdicts if verdict.outcome in (Outcome.HOLDS, Outcome.VIOLATED))
    return [(verdict.property, _weaker_answer(changes, verdict)) for verdict in decided]


def _weaker_answer(changes: Changes, verdict: Verdict) -> WeakerAnswer:
    """The answer names the parameters of its scope, so its qualifier leaves them out."""
    if EARLY_TIMEOUTS in changes:
        others = (one for one in verdict.assumptions if one.kind is not AssumptionKind.EARLY_TIMEOUTS)
        verdict = verdict.revise_proof(assumptions=tuple(others))
    if LONGEST_STALL in changes:
        limits = tuple(cutoff for cutoff in verdict.bounded_by if cutoff.kind is not CutoffKind.STALL)
        verdict = revise_limits(verdict, BoundedBy(verdict.property, limits))
    whole = "; ".join(filter(None, (verdict.short_qualifier, _describe_failover(verdict))))
    qualifier = detail(whole, _limits_of(verdict))
    return WeakerAnswer(changes, verdict.outcome is Outcome.HOLDS, qualifier)


def _limits_of(verdict: Verdict) -> str:
    """Return the limits of a verdict, and which runs it leaves out, apart from those with endless ties."""
    assumptions = tuple(one for one in verdict.assumptions if one.kind is not AssumptionKind.TIES_STOP)
    return verdict.revise_proof(assumptions=assumptions).short_qualifier


def describe_answers(title: str, verdicts: Sequence[Verdict], unit: str | None = None) -> str:
    """Return a line on what an easier scope has decided, or "". It names a minor property only if that fails."""
    shown = [verdict for verdict in verdicts if verdict.property in MAIN_PROPERTIES] or verdicts
    clauses = [f"{one.property} is violated" for one in verdicts if one.outcome is Outcome.VIOLATED]
    clauses += ["a model error" for one in verdicts if one.outcome is Outcome.MODEL_ERROR][:1]
    holding: dict[str, list[str]] = {}
    for verdict in (verdict for verdict in shown if verdict.outcome is Outcome.HOLDS):
        limits = [cutoff for cutoff in verdict.bounded_by if cutoff.kind is not CutoffKind.STALL]
        chance = " with probability 1" if verdict.is_almost_sure else ""
        holding.setdefault(f"{chance} {describe_cutoffs(limits)}" if limits else chance, []).append(verdict.property)
    clauses += [f"{join_with_and(names)} hold{'s' * (len(names) == 1)}{limit}" for limit, names in holding.items()]
    clauses += filter(None, (_describe_failover(verdict, unit) for verdict in shown))
    return f"{title}: {'; '.join(clauses)}" if clauses else ""


def describe_random_violation(verdict: Verdict) -> str:
    return f"in a random run: {verdict.sign} {verdict.property} is violated"


def _describe_failover(verdict: Verdict, unit: str | None = None) -> str:
    return "" if verdict.failover is None else f"longest time without a leader: {verdict.failover.text_in(unit)}"


def describe_verdict(verdict: Verdict) -> str:
    if not verdict.is_proof:
        return f"{verdict.sign} {verdict.property} is violated"
    limits = " with probability 1" if verdict.is_almost_sure else ""
    if verdict.bounded_by:
        limits += f" {describe_cutoffs(verdict.bounded_by)}"
    return f"{verdict.sign} {verdict.property} holds{', but vacuously' if verdict.vacuous else limits}"

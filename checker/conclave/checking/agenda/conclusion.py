"""Adds what the attempts have found to the result of the user's question, however that has ended."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import partial

from conclave.base.deadline import Cause
from conclave.base.exact import exact_text
from conclave.base.text import map_parts
from conclave.checking.agenda.standing import Standing
from conclave.checking.scopes.sequence import is_within
from conclave.deciding.asking.ledger import KeptVerdict
from conclave.deciding.asking.log import note_marks
from conclave.deciding.asking.simplest import supersedes
from conclave.deciding.asking.unknown import NO_STALLS, SMALLER
from conclave.deciding.decision import decide
from conclave.deciding.evidence import Carries, CoveredBy, Evidence, RelatedAnswer, SimplerRun, Weaker, Widened
from conclave.deciding.questions import longest_stall
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS
from conclave.language.timeouts.parameters import LONGEST_STALL, SLOW_LINKS
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import Remedies
from conclave.semantics.results.verdict import ALL_DECIDED, Run, Stop, Verdict
from conclave.semantics.results.weaker import Trial, TrialKind, WeakerAnswer, delays_of


def concluded(request: Request, result: Run, standing: Standing, stop: Stop | None) -> Run:
    """Return the final result. ``stop`` says why the agenda has abandoned the user's question, if it has."""
    ledger = standing.ledger
    finished = standing.finished if stop is ALL_DECIDED else ()  # a wider proof may have replaced that of the goal
    of_goals = {name: entry for name, entry in ledger.proofs.items() if entry.is_about_goal or name in finished}
    of_scopes = {name: entry for name, entry in ledger.proofs.items() if name not in of_goals}
    is_unbounded = any(verdict.cause is Cause.UNBOUNDED for verdict in result.verdicts)
    is_cut_short = result.lacked_resources or result.interrupted or is_unbounded

    runs = [entry.verdict for entry in ledger.runs.values() if entry.finder or is_cut_short or stop is not None]
    before = result
    if is_cut_short and stop is not ALL_DECIDED:
        result = decide(result, _for_open_verdicts(result, standing, of_scopes))
    result = decide(result, [RelatedAnswer(run, Carries.RUNS) for run in runs])
    result = _note_finders(before, result, of_scopes | ledger.runs)
    result = decide(result, _simpler_runs(result, ledger.runs))
    for entry in of_goals.values():  # they are about the user's own scope, whatever its question has met after the goal
        from conclave.checking.scopes.until_goal import proofs_of_goals

        result = note_marks(decide(result, proofs_of_goals(request, result, entry.verdict)), entry.finder)
    return decide(result, _notes_on_stalls(request.model, result, of_scopes.values()))


def _note_finders(before: Run, result: Run, entries: Mapping[str, KeptVerdict]) -> Run:
    """Attribute each new mark to its attempt, for ``--plan``."""
    signs = {verdict.property: verdict.sign for verdict in before.verdicts}
    for verdict in result.verdicts:
        entry = entries.get(verdict.property) if verdict.sign != signs.get(verdict.property) else None
        result = note_marks(result, entry.finder if entry and entry.finder else "as given", [verdict])
    return result


def _simpler_runs(result: Run, runs: Mapping[str, KeptVerdict]) -> Iterator[Evidence]:
    for verdict in result.verdicts:
        if verdict.property in runs and supersedes(simpler := runs[verdict.property].verdict, verdict):
            yield SimplerRun(simpler)


def _notes_on_stalls(model: Model, result: Run, proofs: Iterable[KeptVerdict]) -> Iterator[str]:
    shorter = {proof.verdict.bounded_by for proof in proofs if proof.stand_in.cutoffs}
    if any(verdict.bounded_by in shorter for verdict in result.bounded.values()):
        stall = f"{LONGEST_STALL}={exact_text(longest_stall(model))}"
        yield f"the search of longer {delays_of(model).name} has not ended; to go on with them, give {stall}"


def _for_open_verdicts(result: Run, standing: Standing, entries: Mapping[str, KeptVerdict]) -> Iterator[Evidence]:
    """Fill in what the user's question has had no time or memory for."""
    unknown = [verdict for verdict in result.verdicts if _was_cut_short(verdict, result)]
    proofs = [entries[one.property].verdict for one in unknown if one.property in entries]
    if standing.widest is not None and proofs and not any(verdict.is_proof for verdict in result.verdicts):
        yield CoveredBy(standing.widest)
    yield from (Widened(proof, 1, is_demanded=True) for proof in proofs)

    weaker = standing.weaker_answers()
    tried = _best_remedy(result.model, weaker, {verdict.property for verdict in unknown} - standing.answered)
    for verdict in unknown:
        answers = weaker.get(verdict.property, [])
        strongest = tuple(one for k, one in enumerate(answers) if _is_strongest(one, answers[:k], answers))
        reason = verdict.reason if tried is None else map_parts(partial(_with_tried_remedy, tried), verdict.reason)
        yield Weaker(verdict.property, strongest, reason)
    yield from (one for one in standing.trials() if not _is_outdone(one.trial, weaker.get(one.name, ())))


def _is_outdone(trial: Trial, answers: Iterable[WeakerAnswer]) -> bool:
    """Without stalls, an answer for the cold start says more than one from a settled cluster."""
    is_answered = any(answer.parameters.keys() <= {SLOW_LINKS, LONGEST_STALL} for answer in answers)
    return is_answered and trial.kind is TrialKind.SETTLED_WITHOUT_STALL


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


def _was_cut_short(verdict: Verdict, result: Run) -> bool:
    """What the horizon leaves unknown, a search that was cut short might have decided."""
    is_stopped = verdict.lacked_resources or verdict.cause in (Cause.INTERRUPT, Cause.UNBOUNDED)
    return is_stopped or (verdict.cause is Cause.HORIZON and result.is_cut_short)


def _is_strongest(answer: WeakerAnswer, later: list[WeakerAnswer], answers: Iterable[WeakerAnswer]) -> bool:
    if any(other.parameters == answer.parameters for other in later):
        return False
    others = (other for other in answers if other.parameters != answer.parameters and other.holds == answer.holds)
    return not any(is_within(answer.parameters, other.parameters) for other in others)

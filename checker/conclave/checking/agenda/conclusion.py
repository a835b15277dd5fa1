"""Adds what the attempts have found to the result of the user's question, however that has ended."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.base.exact import exact_text
from conclave.checking.agenda.standing import Standing
from conclave.checking.further.changing_leaders import MAY_TAKE_TURNS
from conclave.hints.easier_answers import evidence_for_unknowns
from conclave.language.model import Model
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.questions.ledger import KeptVerdict
from conclave.questions.simplest import supersedes
from conclave.semantics.requests.questions import has_default_stall, longest_stall
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import ALL_DECIDED, Run, Stop, Verdict
from conclave.semantics.results.weaker import delays_of
from conclave.specs.election import takes_turns_by_default
from conclave.verdicts.decision import decide
from conclave.verdicts.evidence import THE_MODEL, Carries, CoveredBy, Evidence, RelatedAnswer, SimplerRun, Widened
from conclave.workers.log import note_marks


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
    timely = {proof.property: proof for report in standing.all_reports for proof in report.timely}
    result = replace(result, timely_proofs=timely)
    result = decide(result, _note_on_turns(request.model, result, of_scopes.get("recovery")))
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


def _note_on_turns(model: Model, result: Run, recovery: KeptVerdict | None) -> Iterator[str]:
    """Only a shorter stall was asked whether the leader changes forever, but a folded proof is about any stall."""
    if (
        recovery is None
        or recovery.stand_in != THE_MODEL
        or not has_default_stall(model)
        or MAY_TAKE_TURNS in result.notes
    ):
        return
    is_shown = any(verdict.property == "recovery" and verdict.is_proof for verdict in result.verdicts)
    if is_shown and not result.verdict("recovery").reason and takes_turns_by_default(model):
        yield MAY_TAKE_TURNS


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

    yield from evidence_for_unknowns(
        result.model, unknown, standing.weaker_answers(), standing.trials(), standing.answered
    )


def _was_cut_short(verdict: Verdict, result: Run) -> bool:
    """What the horizon leaves unknown, a search that was cut short might have decided."""
    is_stopped = verdict.lacked_resources or verdict.cause in (Cause.INTERRUPT, Cause.UNBOUNDED)
    return is_stopped or (verdict.cause is Cause.HORIZON and result.is_cut_short)

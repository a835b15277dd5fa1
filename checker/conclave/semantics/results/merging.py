"""Merges the answers of engines that have worked on the same question."""

from collections.abc import Sequence
from dataclasses import replace

from conclave.base.errors import InternalError
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.contradictions import contradictions, is_beyond_search
from conclave.semantics.results.covering import covers
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def merge(result: Run, others: Sequence[Verdict]) -> Run:
    """Return the result of a search, with the best of the other verdicts for each property that it has left open.

    The order of ``others`` changes nothing. Raise ``InternalError`` if two answers contradict each other.
    """
    answers = [_file_model_error(verdict) for verdict in others if covers(verdict)]
    if any(verdict.outcome is Outcome.MODEL_ERROR for verdict in (*result.verdicts, *answers)):
        # The explorer proves nothing of such a model, so a proof would depend on who was faster. A run stays a run.
        answers = [verdict for verdict in answers if verdict.trace is not None]

    for name, first, second in contradictions(result, answers):
        raise InternalError(f"{first.engine} and {second.engine} contradict each other about {name}")

    def best(own: Verdict) -> Verdict:
        rivals = [verdict for verdict in answers if verdict.property == own.property]
        if own.is_final:
            is_refutable = own.is_proof or own.outcome is Outcome.UNKNOWN
            rivals = [verdict for verdict in rivals if is_refutable and is_beyond_search(verdict, own)]
        return min(rivals, key=_rank, default=own)

    return replace(result, verdicts=tuple(map(best, result.verdicts)))


def _rank(verdict: Verdict) -> tuple[int, bool, bool, int, str]:
    """Put the shortest run first, or the proof that says most."""
    return len(verdict.trace or ()), not verdict.vacuous, bool(verdict.horizon), len(verdict.limits), verdict.engine


def _file_model_error(verdict: Verdict) -> Verdict:
    """File a model error under ``NO_MODEL_ERROR``, as the explorer does, whichever property was being checked."""
    if verdict.outcome is not Outcome.MODEL_ERROR:
        return verdict
    return replace(verdict, property=NO_MODEL_ERROR.name, doc=NO_MODEL_ERROR.doc)

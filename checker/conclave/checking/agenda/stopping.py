"""The rule by which the attempts end a check before the user's question has ended."""

from conclave.base import budgets
from conclave.base.deadline import Cause
from conclave.checking.agenda.standing import Standing
from conclave.language.timeouts.timing import timing_of
from conclave.questions.ledger import names_stall
from conclave.questions.time_method import time_method
from conclave.questions.unknown import STOPPED_AT_VIOLATION
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO
from conclave.semantics.results.verdict import ALL_DECIDED, Outcome, Stop, Verdict

ANSWERED = Stop(Cause.TIME, "the easier scopes have answered")


def reason_to_stop(request: Request, engine: str, standing: Standing) -> Stop | None:
    """Return None if the check goes on."""
    if request.question.wider > 1 or request.tactics.widening_seconds == 0:  # the user has chosen the limits
        return None
    if _are_easier_scopes_enough(request, standing):
        return ANSWERED

    finished = standing.finished
    by_attempts = {*finished, *standing.sampled, *(name for name, run in standing.ledger.runs.items() if run.finder)}
    is_by_zones = time_method(request).is_by_zones  # a search of ticks is left to find its shortest counterexamples
    if by_attempts and request.selection.names <= {*by_attempts, *standing.ledger.runs} and (finished or is_by_zones):
        return ALL_DECIDED

    is_default = engine == AUTO and not request.options and request.deadline.seconds is None
    has_time = is_by_zones or timing_of(request.model).has_durations
    is_impatient = is_default and request.question.is_interactive and has_time
    if standing.refuted_at is None or standing.stood_at is not None or not is_impatient:
        return None
    # A late violation may come from the finished graph, whose other verdicts are near.
    is_late = standing.work > standing.refuted_at + max(budgets.WORK_AFTER_VIOLATION, standing.refuted_at)
    return STOPPED_AT_VIOLATION if is_late else None


def _are_easier_scopes_enough(request: Request, standing: Standing) -> bool:
    """Return whether each property has an answer to which a longer stall would add nothing, or too late."""
    ledger = standing.ledger
    has_error = any(run.finder and run.verdict.outcome is Outcome.MODEL_ERROR for run in ledger.runs.values())
    if has_error and standing.asked:
        return True  # that has to be fixed first
    unrefuted = standing.asked - {*ledger.runs, *standing.sampled}
    if standing.stood_at is None or not unrefuted <= ledger.proofs.keys():
        return False

    proofs = (ledger.proofs[name].verdict for name in unrefuted)
    # The default stall needs several times the work of the one that is enough, so only folding can use more.
    earned = standing.stood_at if standing.has_earlier_question else 0.0
    end = standing.stood_at + max(earned, budgets.LEAST_WORK_AFTER_ANSWERS)
    if request.question.wants_proof:
        end = max(end, budgets.WORK_FOR_REQUIRED_PROOF)
    is_all_refuted = request.selection.names <= standing.refuted and not request.selection.errors
    return standing.work > end or is_all_refuted or all(map(_is_for_any_stall, proofs))


def _is_for_any_stall(proof: Verdict) -> bool:
    return not names_stall(proof) and (proof.failover is None or proof.failover.is_exact)

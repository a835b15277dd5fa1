"""The rule by which the attempts end a check before the user's question has ended."""

from conclave.base.deadline import Cause
from conclave.checking.agenda.standing import Standing
from conclave.deciding import budgets
from conclave.deciding.asking.ledger import names_stall
from conclave.deciding.asking.unknown import STOPPED_AT_VIOLATION
from conclave.deciding.time_method import time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO
from conclave.semantics.results.verdict import ALL_DECIDED, Outcome, Stop, Verdict

ANSWERED = Stop(Cause.TIME, "the easier scopes have answered")


def reason_to_stop(request: Request, engine: str, standing: Standing) -> Stop | None:
    """Return None if the check goes on."""
    if request.question.wider > 1 or request.tactics.widening_seconds == 0:  # the user has chosen the limits
        return None
    if _are_easier_scopes_enough(standing):
        return ANSWERED

    finished = standing.finished
    by_attempts = {*finished, *standing.sampled, *(name for name, run in standing.ledger.runs.items() if run.finder)}
    is_by_zones = time_method(request).is_by_zones  # a search of ticks is left to find its shortest counterexamples
    if by_attempts and request.selection.names <= {*by_attempts, *standing.ledger.runs} and (finished or is_by_zones):
        return ALL_DECIDED

    is_default = engine == AUTO and not request.options and request.deadline.seconds is None
    if standing.refuted_at is None or not (is_default and request.question.is_interactive and is_by_zones):
        return None
    # A late violation may come from the finished graph, whose other verdicts are near.
    is_late = standing.work > max(budgets.ZONE_WORK_WITH_VIOLATION, 2 * standing.refuted_at)
    return STOPPED_AT_VIOLATION if is_late else None


def _are_easier_scopes_enough(standing: Standing) -> bool:
    """Return whether each property has an answer to which a longer stall would add nothing, or too late."""
    names = {name for report in standing.all_reports for name in report.suffices_for}
    if not names:
        return False
    ledger = standing.ledger
    if any(run.finder and run.verdict.outcome is Outcome.MODEL_ERROR for run in ledger.runs.values()):
        return True  # that has to be fixed first
    is_late = standing.work > budgets.ENOUGH_WORK
    proved = (name for name, proof in ledger.proofs.items() if is_late or _is_for_any_stall(proof.verdict))
    return names <= {*proved, *ledger.runs}


def _is_for_any_stall(proof: Verdict) -> bool:
    return not names_stall(proof) and (proof.failover is None or proof.failover.is_exact)

"""Says if a leader can lead forever beside its successor, which no property that is claimed by default forbids.

Uniqueness allows two leaders in different terms, and recovery excuses a rival that cannot hear the leader. So the
question arises only with terms and with links that stay broken.
The note rests on a replayed run, and changes no verdict.
"""

from collections.abc import Iterator

from conclave.base.extras import extra
from conclave.base.work import Allowance, spending
from conclave.checking import budgets
from conclave.checking.asking.follow_up import follow_up
from conclave.checking.asking.search import Check, sample, search
from conclave.checking.evidence import CutShort, Evidence
from conclave.language.data.variant import variant_of
from conclave.language.election import Election, has_lasting_cuts
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.election_properties import NO_STALE_LEADER
from conclave.semantics.results.model_properties import has_own_property
from conclave.semantics.results.verdict import UNIQUENESS, Outcome, Run

STALE_LEADER = "a leader can lead forever beside its successor; to see the run: --property no_stale_leader"


def stale_leader(check: Check) -> Iterator[Evidence]:
    if not _is_open(check):
        return
    with extra("the search for a stale leader"):
        found = _search(check)
        if found.interrupted:
            yield CutShort(is_interrupted=True)
        if any(v.property == NO_STALE_LEADER and v.outcome is Outcome.VIOLATED for v in found.verdicts):
            yield STALE_LEADER


def _is_open(check: Check) -> bool:
    model = check.request.model
    if not isinstance(model, Election) or not has_lasting_cuts(model) or not Traits.of(model).has_compiled_steps:
        return False
    if variant_of(model).clocks is not None or variant_of(model).barred:  # its runs may not be those of the model
        return False
    if NO_STALE_LEADER in check.request.selection.names or has_own_property(model, NO_STALE_LEADER):
        return False
    proved = {proof.property for proof in check.proofs}
    is_excluded = UNIQUENESS in proved and type(model).term_of is Election.term_of
    return "recovery" in proved and not (is_excluded or check.result.refuted or check.result.interrupted)


def _search(check: Check) -> Run:
    """Search the states again if they are few, and else take random runs."""
    request = check.request
    figures = check.result.figures
    is_small = figures is not None and figures.states <= budgets.STALE_LEADER_STATES
    allowance = Allowance(budgets.STALE_LEADER_WORK, "the search for a stale leader")
    with spending(allowance, request.deadline.remaining) as deadline:
        question = follow_up(request, check.result.model, [NO_STALE_LEADER]).until(deadline)
        return search(check.ask, question) if is_small else sample(check.ask, question)

"""Says if a leader can lead forever beside its successor, which no property that is claimed by default forbids.

Uniqueness allows two leaders in different terms, and recovery excuses a rival that cannot hear the leader. So the
question arises only with terms and with links that stay broken.
The note rests on a replayed run, and changes no verdict.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base import budgets
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.extras import extra
from conclave.base.work import Allowance, spending
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.election import Election
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.questions.follow_up import Ask, follow_up, with_limits_of
from conclave.questions.search import search_or_sample
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.election_properties import NO_STALE_LEADER
from conclave.semantics.results.model_properties import has_own_property
from conclave.semantics.results.verdict import UNIQUENESS, Outcome, Run
from conclave.verdicts.evidence import CutShort, Evidence

STALE_LEADER = "a leader can lead forever beside its successor; to see the run: --property no_stale_leader"


def stale_leader(request: Request, result: Run, ask: Ask) -> Iterator[Evidence]:
    if request.deadline.is_over or not _is_open(request, result):
        return
    with extra("the search for a stale leader"), suppress(ModelMistake, UsageError):  # it may refuse to lack stalls
        found = _search(request, result, ask)
        if found.interrupted:
            yield CutShort(is_interrupted=True)
        if any(v.property == NO_STALE_LEADER and v.outcome is Outcome.VIOLATED for v in found.verdicts):
            yield STALE_LEADER


def _is_open(request: Request, result: Run) -> bool:
    model = request.model
    if not isinstance(model, Election) or not Traits.of(model).has_compiled_steps:
        return False
    if variant_of(model).clocks is not None or variant_of(model).barred:  # its runs may not be those of the model
        return False
    if NO_STALE_LEADER in request.selection.names or has_own_property(model, NO_STALE_LEADER):
        return False
    proved = {verdict.property for verdict in result.verdicts if verdict.is_proof}
    is_excluded = UNIQUENESS in proved and type(model).term_of is Election.term_of
    return "recovery" in proved and not (is_excluded or result.refuted or result.interrupted)


def _search(request: Request, result: Run, ask: Ask) -> Run:
    """Leave out stalls, which multiply the states. If these are still too many, take random runs."""
    model = result.model
    if request.model.parameters.get(SLOW_LINKS):
        model = with_limits_of(model, copy_model(request.model, parameters={SLOW_LINKS: 0}, keeps_sizes=False))
    allowance = Allowance(budgets.STALE_LEADER_WORK, "the search for a stale leader")
    with spending(allowance, request.deadline.remaining) as deadline:
        question = follow_up(request, model, [NO_STALE_LEADER], budgets.STALE_LEADER_STATES)
        return search_or_sample(ask, question.until(deadline))

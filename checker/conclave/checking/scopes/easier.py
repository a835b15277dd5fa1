"""Asks the easier scopes: shorter stalls, fewer nodes, and the other smaller configurations.

A run counts once it is one of the user's model. A proof counts if its stall is enough, or if it covers any stall. Any
other answer only accompanies an *unknown*.
"""

from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer, replayed
from conclave.checking.scopes.sequence import EasierScope, shorter_stalls, without_stalls
from conclave.hints.easier_answers import describe_answers, is_within, weaker_answers
from conclave.language.model import Model
from conclave.language.units import with_unit
from conclave.questions.follow_up import as_search
from conclave.questions.ledger import Ledger
from conclave.questions.search import FoldedSearch
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run, Verdict
from conclave.semantics.results.weaker import delays_of, describe_scope
from conclave.verdicts.cutoffs import stall_cutoffs
from conclave.verdicts.decision import has_run
from conclave.verdicts.evidence import Carries, Relation, StandIn
from conclave.workers.log import asking_all

SHORTER_STALL = StandIn(Relation.UNDER_APPROXIMATION, confirms=Carries.PROBABILITY | Carries.TIES)
"""A longer stall adds choices of the scheduler, but none of chance. A proof needs the limit from ``_of_stall``."""


def ask_scopes(scopes: Callable[[Model], list[EasierScope]], request: Request, check: CheckScope) -> Iterator[Report]:
    known = Ledger(request)
    too_large: list[EasierScope] = []
    delays = delays_of(request.model)
    for scope in scopes(request.model):
        if any(is_within(other.changes, scope.changes) for other in too_large):
            continue
        with suppress(UsageError, ModelMistake, ModelFault):  # a model need not accept these parameters
            question = request.about(scope.model(request.model))
            title = describe_scope(scope.changes, delays)
            is_in_order = scope in shorter_stalls(request.model)  # else one that is too large must leave time
            with asking_all(title):
                found = check(question if is_in_order else as_search(question), FoldedSearch())
            if any(verdict.lacked_resources for verdict in found.verdicts):
                too_large.append(scope)
            if not (line := describe_answers(title, found.verdicts, delays.unit)):
                continue

            answers = [answer for verdict in found.verdicts for answer in _answers(known, scope, found, verdict)]
            names = [verdict.property for verdict in found.verdicts] if is_in_order else []
            report = Report(line, answers, weaker_answers(scope.changes, found), suffices_for=names)
            if scope in without_stalls(request.model):
                proofs = (verdict for verdict in found.verdicts if verdict.is_proof)
                report = report._replace(timely=[proof.revise_proof(failover=None) for proof in proofs])
            yield report if scope.stall is None else report._replace(found=found)


def _answers(known: Ledger, scope: EasierScope, found: Run, verdict: Verdict) -> list[StandInAnswer]:
    """Return what one verdict adds to the ``known`` ones."""
    request = known.request
    if scope.stall is not None:
        answer = _of_stall(request.model, scope, verdict)
        if known.offer(*answer) is not None:
            return [answer]
    # The run of a CTL formula also says what cannot follow it, so it needs a replay even from a shorter stall.
    answers = [] if verdict.property in known.runs else replayed(request, found, verdict)
    return [answer for answer in answers if known.offer(*answer) is not None]


def _of_stall(model: Model, scope: EasierScope, verdict: Verdict) -> StandInAnswer:
    """The limit of a proof comes from the user's model and the scope, whatever the searched copy says of itself."""
    assert scope.stall is not None
    if has_run(verdict):  # a longer stall may allow a shorter one
        return StandInAnswer(SHORTER_STALL, verdict.revise_search(is_shortest=False))
    cutoffs = stall_cutoffs(model, with_unit(model, scope.stall), verdict)
    limits = tuple(replace(cutoff, stall=scope.stall) for cutoff in cutoffs)
    return StandInAnswer(replace(SHORTER_STALL, cutoffs=limits), verdict)

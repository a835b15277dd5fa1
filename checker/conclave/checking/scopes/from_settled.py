"""Asks the user's question from a settled cluster (``settled_start.py``), first without stalls.

It refutes. Its proofs only accompany an *unknown*, since they leave out the cold start.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.race_limit import can_stall
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer, replayed
from conclave.checking.scopes.sequence import EasierScope
from conclave.checking.settled_start import from_settled, with_room_for_ties
from conclave.deciding.asking.ledger import Ledger, is_finding
from conclave.deciding.asking.log import asking_all
from conclave.deciding.asking.search import FoldedSearch
from conclave.deciding.evidence import Carries, Relation, StandIn, Tried
from conclave.diagnosing.easier_answers import describe_answers
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.units import time_unit_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Run
from conclave.semantics.results.weaker import Trial, TrialKind

SETTLED_START = StandIn(Relation.UNDER_APPROXIMATION, confirms=Carries.CTL | Carries.PROBABILITY | Carries.TIES)
"""Its runs begin with one of the model, and each of its states has all the steps that the model has there."""

FROM_SETTLED_CLUSTER = "from a settled cluster"


def search_from_settled(request: Request, check: CheckScope) -> Iterator[Report]:
    known = Ledger(request)
    for kind in [TrialKind.SETTLED_WITHOUT_STALL] * can_stall(request.model) + [TrialKind.SETTLED]:
        if (found := _check(request, kind, check)) is None:
            return
        answers = [answer for answer in _runs(known, found, kind) if known.offer(*answer) is not None]
        line = describe_answers(FROM_SETTLED_CLUSTER, [answer.verdict for answer in answers])
        yield Report(line, answers, tried=[*_trials(request, found, kind)])
        if found.lacked_resources or request.deadline.is_over:
            return


def _check(request: Request, kind: TrialKind, check: CheckScope) -> Run | None:
    """Return None if the model is invalid, which the user's question reports, or needs its stalls."""
    with suppress(UsageError, ModelMistake, ModelFault, GaveUp), asking_all(FROM_SETTLED_CLUSTER):
        model = request.model if kind is TrialKind.SETTLED else EasierScope({SLOW_LINKS: 0}).model(request.model)
        return check(from_settled(with_room_for_ties(request.about(model))), FoldedSearch())
    return None


def _runs(known: Ledger, found: Run, kind: TrialKind) -> Iterator[StandInAnswer]:
    request = known.request
    for verdict in found.verdicts:
        if verdict.property not in known.runs and is_finding(request.about(found.model), verdict):
            has_stalls = kind is TrialKind.SETTLED
            yield from [StandInAnswer(SETTLED_START, verdict)] if has_stalls else replayed(request, found, verdict)


def _trials(request: Request, found: Run, kind: TrialKind) -> Iterator[Tried]:
    """What is true at once or vacuously is no evidence."""
    unit = time_unit_of(type(request.model))
    for verdict in found.verdicts:
        if verdict.is_proof and not verdict.vacuous and not verdict.is_met_initially:
            failover = verdict.failover and replace(verdict.failover, trace=None, explanation="")
            yield Tried(verdict.property, Trial(kind, 1, verdict.short_qualifier, failover, unit))

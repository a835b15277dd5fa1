"""The side search that asks the user's question from a settled cluster (``settled_start.py``), first without stalls.

It refutes. Its proofs only accompany an *unknown*, since they leave out the cold start.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.deadline import GaveUp
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.work import Allowance, spending
from conclave.checking import budgets
from conclave.checking.asking.findings import is_finding
from conclave.checking.asking.log import asking_all
from conclave.checking.asking.search import FoldedSearch
from conclave.checking.evidence import Tried
from conclave.checking.race_limit import can_stall
from conclave.checking.scopes.answers import SideAnswers, describe_answers
from conclave.checking.scopes.easier import SHORTER_STALLS
from conclave.checking.scopes.random_runs import RANDOM_RUNS
from conclave.checking.scopes.sequence import EasierScope
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.checking.settled_start import from_settled, refusal_to_settle, with_room_for_ties
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.units import time_unit_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import EXPLORER
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import Trial, TrialKind

_NAME = "from a settled cluster"


def _need(situation: Situation) -> Need:
    """If a cold start without stalls has its answer, this one adds little, and waits until an unknown is likely."""
    if situation.progress is None:
        return Need.NOW
    latest = budgets.LATEST_SHARE * (situation.time_limit or budgets.ENOUGH_SECONDS)
    begin = 0.0
    if SHORTER_STALLS.name in situation.reporting:
        begin = latest
    elif RANDOM_RUNS.name in situation.silent and situation.cores < budgets.CORES_FOR_ALL_SEARCHES:
        begin = min(latest, budgets.SECONDS_FOR_TIMED_RUNS)  # they find most violations, so they get the core first
    return Need.NOW if situation.elapsed > max(begin, budgets.SECONDS_BEFORE_SETTLED) else Need.NONE


def _work(request: Request, check: CheckScope) -> Iterator[Report | Verdict]:
    from conclave.checking.asking.serialization import to_bytes

    answers = SideAnswers()
    allowance = Allowance(budgets.SETTLED_WORK, f"the search {_NAME}")
    kinds = [TrialKind.SETTLED_WITHOUT_STALL] * can_stall(request.model) + [TrialKind.SETTLED]
    for kind in kinds:
        if (found := _answer(request, kind, check, allowance)) is None:
            return
        known = {*answers.runs}
        for verdict in found.verdicts:
            _take(request, found, verdict, kind, answers)
        new = [run for name, run in answers.runs.items() if name not in known]
        yield from new
        report = to_bytes(SideAnswers(tried=answers.tried)), to_bytes(None), answers.refuted
        yield Report(describe_answers(_NAME, new), set(), set(), *report)
        if found.lacked_resources or allowance.is_spent():
            return


def _answer(request: Request, kind: TrialKind, check: CheckScope, allowance: Allowance) -> Run | None:
    """Return None if the model is invalid, which the user's question reports, or needs its stalls."""
    with (
        suppress(UsageError, ModelMistake, ModelFault, GaveUp),
        spending(allowance, request.deadline.remaining) as deadline,
        asking_all(_NAME),
    ):
        model = request.model if kind is TrialKind.SETTLED else EasierScope({SLOW_LINKS: 0}).model(request.model)
        return check(from_settled(with_room_for_ties(request.about(model))).until(deadline), FoldedSearch())
    return None


def _take(request: Request, found: Run, verdict: Verdict, kind: TrialKind, answers: SideAnswers) -> None:
    """Keep a run of the user's model, or a proof as a trial. What is true at once or vacuously is no evidence."""
    name = verdict.property
    if verdict.is_proof and not verdict.vacuous and not verdict.is_met_initially:
        failover = verdict.failover and replace(verdict.failover, trace=None, explanation="")
        trial = Trial(kind, 1, verdict.short_qualifier, failover, time_unit_of(type(request.model)))
        answers.tried.append(Tried(name, trial))
    elif name in answers.runs or not is_finding(request.about(found.model), verdict):
        return
    elif kind is TrialKind.SETTLED:
        answers.add_run(verdict)
    elif verdict.outcome is Outcome.VIOLATED:
        answers.add_replayed(request, found, verdict)


SETTLED = SideSearch(
    _NAME,
    need=_need,
    work=_work,
    applies=lambda request: not refusal_to_settle(request, EXPLORER),
    memory_share=budgets.SETTLED_MEMORY_SHARE,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
    has_same_scope=True,
)

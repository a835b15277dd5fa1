"""The side searches that ask the easier scopes: shorter stalls, fewer nodes, and the other smaller configurations.

Their answers have to be there when the time ends, and must not delay a search that ends in time.
"""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.base.thresholds import threshold
from conclave.checking import budgets
from conclave.checking.asking.follow_up import as_search
from conclave.checking.asking.log import asking_all
from conclave.checking.asking.search import FoldedSearch
from conclave.checking.decision import decide
from conclave.checking.scopes.answers import SideAnswers, describe_answers
from conclave.checking.scopes.sequence import EasierScope, fewer_nodes, is_within, shorter_stalls, smaller_scopes
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.semantics.results.weaker import delays_of, describe_scope


def _need_of_stalls(situation: Situation) -> Need:
    return Need.NOW if situation.progress is None or _is_long(situation) else Need.NOT_YET


def _need_of_smaller(situation: Situation) -> Need:
    if SHORTER_STALLS.name in situation.reporting:
        return Need.NONE
    if situation.progress is None:
        return Need.NONE if situation.has_violation else Need.NOW

    limit = situation.time_limit
    if limit is not None and is_unlikely_to_end(situation.progress, situation.elapsed, limit):
        return Need.NOW
    if SHORTER_STALLS.name in situation.silent:
        return Need.NOW if situation.elapsed > budgets.SECONDS_WITHOUT_ANSWER else Need.NOT_YET
    return Need.SOON if limit is not None and _is_long(situation) else Need.NOT_YET


def _need_of_fewer_nodes(situation: Situation) -> Need:
    if situation.progress is None:
        return Need.NONE if situation.has_violation else Need.NOW
    limit = situation.time_limit
    if limit is not None and is_unlikely_to_end(situation.progress, situation.elapsed, limit):
        return Need.NOW
    if FEWER_NODES.name in situation.reporting:  # the next scope may take as long as the user's
        return Need.NONE
    return Need.NOW if situation.elapsed > budgets.SECONDS_WITHOUT_ANSWER else Need.NOT_YET


def _is_long(situation: Situation) -> bool:
    return situation.elapsed > threshold(budgets.SECONDS_ALONE, low=0.0)


def is_unlikely_to_end(progress: Progress, elapsed: float, limit: float) -> bool:
    is_hopeless = not progress.will_fit or progress.expected_seconds > limit
    return elapsed > limit * (budgets.SHARE_IF_HOPELESS if is_hopeless else budgets.LATEST_SHARE)


SHORTER_STALLS = SideSearch(
    "shorter stalls",
    need=_need_of_stalls,
    work=lambda request, check: _answer(request, shorter_stalls(request.model), check),
    applies=lambda request: bool(shorter_stalls(request.model)),
    may_end_check=True,
)
FEWER_NODES = SideSearch(
    "fewer nodes",
    need=_need_of_fewer_nodes,
    work=lambda request, check: _answer(request, fewer_nodes(request.model), check),
    applies=lambda request: bool(fewer_nodes(request.model)),
    memory_share=budgets.SMALLER_SCOPES_MEMORY_SHARE,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
)
SMALLER_SCOPES = SideSearch(
    "smaller scopes",
    need=_need_of_smaller,
    work=lambda request, check: _answer(request, smaller_scopes(request.model), check),
    memory_share=budgets.SMALLER_SCOPES_MEMORY_SHARE,
    seconds_afterwards=budgets.SECONDS_AFTERWARDS,
)


def _answer(request: Request, scopes: list[EasierScope], check: CheckScope) -> Iterator[Report | Verdict]:
    from conclave.checking.asking.serialization import to_bytes
    from conclave.checking.scopes.any_stall import any_stall

    answers = SideAnswers()
    folded = FoldedSearch()
    too_large: list[EasierScope] = []

    def report(scope: EasierScope, found: Run, line: str) -> Iterator[Report | Verdict]:
        known = answers.runs.copy()
        answers.add(request, scope, found)
        yield from (run for name, run in answers.runs.items() if name in answers.refuted and run is not known.get(name))
        names = {verdict.property for verdict in found.verdicts}
        if any(verdict.outcome is Outcome.MODEL_ERROR for verdict in answers.runs.values()):
            names = set()  # that has to be fixed first
        data = to_bytes(answers), to_bytes(folded.result)
        yield Report(line, names - answers.answered, names - answers.settled, *data, answers.refuted)

    for scope in scopes:
        if any(is_within(other.changes, scope.changes) for other in too_large):
            continue
        with suppress(UsageError, ModelMistake, ModelFault):  # a model need not accept these parameters
            question = request.about(scope.model(request.model))
            title = describe_scope(scope.changes, delays_of(request.model))
            # The smaller ones are not in order, so one that is too large must leave time for the next.
            with asking_all(title):
                found = check(question if scope in shorter_stalls(request.model) else as_search(question), folded)
            if any(verdict.lacked_resources for verdict in found.verdicts):
                too_large.append(scope)
            if line := describe_answers(title, found.verdicts, delays_of(request.model).unit):
                yield from report(scope, found, line)
            if line and scope.stall is not None:
                yield from report(scope, decide(found, any_stall(request, found, folded, budgets.MAX_FOLDED_ZONES)), "")

"""Takes random runs of the user's model, and of one with fewer nodes.

They run on the tables (``refuting/table_runs/``), and for other models in machine code (``refuting/timed/``).
"""

from collections.abc import Generator, Iterable, Iterator
from contextlib import suppress
from itertools import count

from conclave.base import budgets
from conclave.base.deadline import interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer
from conclave.checking.scopes.sequence import EasierScope, fewer_nodes, shorter_stalls
from conclave.hints.easier_answers import describe_answers, describe_random_violation
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.simulation_options import SEED
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.results.weaker import WeakerAnswer, describe_scope
from conclave.verdicts.evidence import THE_MODEL, Tried

_LATER_ROUNDS = 7
"""Each takes about a second with three nodes, and ends with a report of the counts."""


def take_random_runs(request: Request, check: CheckScope) -> Iterator[Report]:
    from conclave.engines.search.restored_runs import FullLink
    from conclave.engines.zones.undecided import NeverSettles, UnsupportedTime

    # The user's question reports an invalid model, and may well get along with its own sizes and memory.
    with suppress(ModelMistake, MemoryError, UnsupportedTime, NeverSettles, FullLink), interruptible(request.deadline):
        if not (yield from _on_tables(request)):
            yield from _Rounds(request).take()


def _on_tables(request: Request) -> Generator[Report, None, bool]:
    """Return False if compiled runs have to take over: the tables do not fit, or a growing loop has no proof."""
    from conclave.refuting.table_runs.table_runs import TableRuns, Unfit

    if request.policy.is_settled:
        return False
    with suppress(Unfit):
        runs = TableRuns(request, seed=1 + request.option(SEED))  # the first runs of the check had the default
        runs.skip(request.tactics.refuted)
        for number in count():
            yield from map(_of_run, runs.logged_verdicts(budgets.TABLE_ROUND_WORK))
            yield Report(tried=[Tried(name, trial) for name, trial in runs.trials().items()])
            if runs.unproved & runs.open or runs.is_finished:
                return not runs.unproved & runs.open
            for scope in _scopes_for_lassos(request) if number == 0 and runs.open_claims else ():
                with suppress(UsageError, ModelMistake, ModelFault, Unfit):  # a model need not accept these parameters
                    smaller = TableRuns(request.about(scope.model(request.model)).for_properties(runs.open_claims))
                    yield from _of_fewer_nodes(scope, smaller.verdicts(budgets.TABLE_ROUND_WORK))
    return False


def _of_run(verdict: Verdict) -> Report:
    line = describe_random_violation(verdict) if verdict.outcome is Outcome.VIOLATED else ""
    return Report(line, [StandInAnswer(THE_MODEL, verdict)])


def _scopes_for_lassos(request: Request) -> list[EasierScope]:
    """Among fewer nodes, a rare interleaving is far more likely, and its run is shorter.

    A search copes with the smallest scope, and with all of them if no link stalls.
    """
    return fewer_nodes(request.model)[1:] if shorter_stalls(request.model) else []


def _of_fewer_nodes(scope: EasierScope, verdicts: Iterable[Verdict]) -> Iterator[Report]:
    for verdict in verdicts:
        if verdict.outcome is Outcome.VIOLATED:
            line = describe_answers(describe_scope(scope.changes), [verdict])
            yield Report(line, weaker=[(verdict.property, WeakerAnswer(scope.changes, holds=False, qualifier=""))])


class _Rounds:
    """The compiled runs for one check. ``TimedRuns`` replays each violation in the model."""

    def __init__(self, request: Request) -> None:
        from conclave.refuting.timed.timed_runs import TimedRuns

        self._request = request
        self._runs = TimedRuns(request)

    def take(self) -> Iterator[Report]:
        steps = (self._runs.default_steps - budgets.FIRST_TIMED_RUN_STEPS) // _LATER_ROUNDS
        yield from self._as_given(budgets.FIRST_TIMED_RUN_STEPS)
        yield from self._with_fewer_nodes(2 * steps)  # these steps cost a third
        for _ in range(_LATER_ROUNDS):
            if not self._runs.is_finished:
                yield from self._as_given(steps)

    def _as_given(self, steps: int) -> Iterator[Report]:
        yield from map(_of_run, self._runs.verdicts(steps=steps))
        yield Report(tried=[Tried(name, trial) for name, trial in self._runs.trials().items()])

    def _with_fewer_nodes(self, steps: int) -> Iterator[Report]:
        from conclave.refuting.timed.timed_runs import TimedRuns

        request = self._request
        if not self._runs.open_claims or self._runs.is_finished:
            return
        for scope in _scopes_for_lassos(request):
            with suppress(UsageError, ModelMistake, ModelFault):  # a model need not accept these parameters
                smaller = request.about(scope.model(request.model)).for_properties(self._runs.open_claims)
                yield from _of_fewer_nodes(scope, TimedRuns(smaller).verdicts(steps=steps))

"""Takes random runs (``refuting/timed/timed_runs.py``) of the user's model, and then of one with fewer nodes."""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import interruptible
from conclave.base.errors import ModelFault, ModelMistake, UsageError
from conclave.checking.scopes.report import CheckScope, Report, StandInAnswer
from conclave.checking.scopes.sequence import fewer_nodes, shorter_stalls
from conclave.deciding import budgets
from conclave.deciding.evidence import THE_MODEL, Tried
from conclave.diagnosing.easier_answers import describe_answers, describe_random_violation
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.results.weaker import WeakerAnswer, describe_scope

_LATER_ROUNDS = 7
"""Each takes about a second with three nodes, and ends with a report of the counts."""


def take_random_runs(request: Request, check: CheckScope) -> Iterator[Report]:
    from conclave.engines.search.restored_runs import FullLink
    from conclave.engines.zones.undecided import NeverSettles, UnsupportedTime

    # The user's question reports an invalid model, and may well get along with its own sizes and memory.
    with suppress(ModelMistake, MemoryError, UnsupportedTime, NeverSettles, FullLink), interruptible(request.deadline):
        yield from _Rounds(request).take()


class _Rounds:
    """The runs for one check. ``TimedRuns`` replays each violation in the model."""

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
        for verdict in self._runs.verdicts(steps=steps):
            line = describe_random_violation(verdict) if verdict.outcome is Outcome.VIOLATED else ""
            yield Report(line, [StandInAnswer(THE_MODEL, verdict)])
        yield Report(tried=[Tried(name, trial) for name, trial in self._runs.trials().items()])

    def _with_fewer_nodes(self, steps: int) -> Iterator[Report]:
        """Look for lassos among fewer nodes, where a rare interleaving is far more likely, and its run is shorter."""
        from conclave.refuting.timed.timed_runs import TimedRuns

        request = self._request
        # A search copes with the smallest, and with all of them if no link stalls.
        scopes = fewer_nodes(request.model)[1:] if shorter_stalls(request.model) else []
        if not self._runs.open_claims or self._runs.is_finished:
            return
        for scope in scopes:
            with suppress(UsageError, ModelMistake, ModelFault):  # a model need not accept these parameters
                smaller = request.about(scope.model(request.model)).for_properties(self._runs.open_claims)
                for verdict in TimedRuns(smaller).verdicts(steps=steps):
                    if verdict.outcome is Outcome.VIOLATED:
                        line = describe_answers(describe_scope(scope.changes), [verdict])
                        answer = WeakerAnswer(scope.changes, holds=False, qualifier="")
                        yield Report(line, weaker=[(verdict.property, answer)])

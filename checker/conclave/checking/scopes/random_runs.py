"""The side search that takes random runs (``timed_runs.py``) beside a long search of zones."""

from collections.abc import Iterator
from contextlib import suppress
from math import inf

from conclave.base.deadline import interruptible
from conclave.base.errors import ModelMistake
from conclave.checking import budgets
from conclave.checking.evidence import Tried
from conclave.checking.scopes.answers import Answers
from conclave.checking.scopes.side_search import CheckScope, Need, Report, SideSearch, Situation
from conclave.checking.time_method import time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.results.weaker import Trial

_LATER_ROUNDS = 7
"""Each takes about a second with three nodes, and ends with a report of the counts."""


def _applies(request: Request) -> bool:
    return time_method(request).is_by_zones


def _need(situation: Situation) -> Need:
    elapsed = inf if situation.progress is None else situation.elapsed
    rounds = situation.reporting.get(RANDOM_RUNS.name, 0)
    if not rounds:
        return Need.NOW if elapsed > _start_time(situation) else Need.NOT_YET
    # Between the rounds, a search that ends soon gets the core.
    is_due = situation.cores > 1 and elapsed > rounds * budgets.SECONDS_PER_ROUND_OF_RUNS
    return Need.NOW if is_due or situation.has_violation or elapsed > budgets.ENOUGH_SECONDS else Need.NONE


def _start_time(situation: Situation) -> float:
    if situation.cores > 1:
        return budgets.SECONDS_ALONE
    return min(budgets.SECONDS_BEFORE_RUNS_ON_ONE_CORE, (situation.time_limit or inf) / 2)


def _work(request: Request, check: CheckScope) -> Iterator[Report | Verdict]:
    from conclave.checking.scopes.timed_runs import TimedRuns
    from conclave.engines.zones.undecided import UnsupportedTime

    runs = TimedRuns(request)
    later_steps = (runs.default_steps - budgets.FIRST_TIMED_RUN_STEPS) // _LATER_ROUNDS
    refuted: set[str] = set()
    # The user's question reports an invalid model, and may well get along with its own sizes and memory.
    with suppress(ModelMistake, MemoryError, UnsupportedTime), interruptible(request.deadline):
        for steps in (budgets.FIRST_TIMED_RUN_STEPS, *[later_steps] * _LATER_ROUNDS):
            for verdict in runs.verdicts(steps=steps):
                if not verdict.has_witness:
                    refuted.add(verdict.property)
                yield verdict
                if verdict.outcome is Outcome.VIOLATED:
                    line = f"in a random run: {verdict.sign} {verdict.property} is violated"
                    yield _report(line, refuted, runs.trials())
            yield _report("", refuted, runs.trials())
            if runs.is_finished:
                return


def _report(line: str, refuted: set[str], trials: dict[str, Trial]) -> Report:
    from conclave.checking.asking.serialization import to_bytes

    answers = Answers(tried=[Tried(name, trial) for name, trial in trials.items()])
    return Report(line, set(), set(), to_bytes(answers), to_bytes(None), frozenset(refuted))


RANDOM_RUNS = SideSearch(
    "in a random run", need=_need, work=_work, applies=_applies, seconds_afterwards=budgets.SECONDS_AFTERWARDS
)

"""Collects the suggestions for a result, has them tried, and returns the results."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base import budgets
from conclave.base.deadline import Cause, OutOfTime, under_deadline
from conclave.base.errors import ConclaveError
from conclave.base.work import Allowance, spending
from conclave.explaining.advice import settings, terms, timing
from conclave.explaining.advice.suggestion import Suggestion
from conclave.explaining.advice.trials import AdviceTrial, run_trials
from conclave.language.timeouts.timing import timing_of
from conclave.questions.extras import with_overtime
from conclave.semantics.requests.request import Request
from conclave.semantics.results.statements import in_words
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.workers.runner import Runner

_FOR_OWN_RULES = (timing.break_ties, timing.declare_timeout, terms.declare_term)
_FOR_ALL_SUBJECTS = (settings.change_setting,)
_MINOR = ("no dead leader", "agreement", "no stuck state", "no dead end")
"""These mostly fail along with termination or recovery, and for the same reason."""


def with_advice(request: Request, result: Run) -> Run:
    """Add the advice as notes."""
    return replace(result, notes=(*result.notes, *advise(request, result)))


def advise(request: Request, result: Run) -> list[str]:
    work = budgets.TIMED_TRIAL_WORK if timing_of(result.model).has_durations else budgets.TRIAL_WORK
    if not work or result.interrupted:
        return []
    runner = Runner.of(request)
    deadline = with_overtime(request.deadline)
    with under_deadline(deadline):
        trials = list(_trials(request.with_resources(memory=runner.search_memory), result))
    for trial in trials:
        trial.work = work * budgets.FULL_TRIALS / max(len(trials), budgets.FULL_TRIALS)

    with runner.in_charge():
        outcomes = run_trials(trials, deadline, runner)
    return [in_words([one]) for one in outcomes]


def _failures(result: Run) -> list[Verdict]:
    failed = [v for v in result.with_traces if v.outcome is Outcome.VIOLATED or v.cause is Cause.HORIZON]
    if any(verdict.property in ("termination", "recovery") for verdict in failed):
        return [verdict for verdict in failed if verdict.property not in _MINOR]
    return failed


def _trials(request: Request, result: Run) -> Iterator[AdviceTrial]:
    """Yield the first suggestion of each kind, for all the verdicts that call for one."""
    sized = request.about(result.model)
    failures = _failures(result)
    for suggest in (*(_FOR_OWN_RULES if timing.is_editable(result.model) else ()), *_FOR_ALL_SUBJECTS):
        made: list[tuple[Suggestion, Verdict]] = []
        allowance = Allowance(budgets.SUGGESTION_WORK)
        for verdict in failures:
            assert verdict.trace is not None
            # The model may fail off the counterexample.
            with suppress(ConclaveError, OutOfTime), spending(allowance) as deadline, under_deadline(deadline):
                made += [(suggestion, verdict) for suggestion in suggest(result, verdict, verdict.trace)]
        if made:
            yield AdviceTrial(sized, made[0][0], [*{verdict.property: verdict for _, verdict in made}.values()])

"""Collects the suggestions for a result, has them tried, and words those that remain."""

from collections.abc import Iterator
from contextlib import suppress

from conclave.base.deadline import Cause, Deadline, OutOfTime, deadline_scope
from conclave.base.errors import ConclaveError
from conclave.base.work import Allowance, spending
from conclave.checking import budgets
from conclave.checking.advice import remarks, settings, terms, timing
from conclave.checking.advice.suggestion import Suggestion
from conclave.checking.advice.trials import Trial, run_trials
from conclave.checking.asking.supervisor import Supervisor
from conclave.language.classes.bytecode import is_user_class
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run, Verdict

_FOR_OWN_RULES = (
    timing.break_ties,
    remarks.name_repeated_durations,
    timing.give_durations,
    timing.declare_timeout,
    timing.restart_timers,
    timing.add_timeout,
    terms.declare_term,
)
_FOR_ALL_SUBJECTS = (settings.change_setting, remarks.name_repeated_draw, remarks.name_stall)
_MINOR = ("no dead leader", "agreement", "no stuck state", "no dead end")
"""These mostly fail along with termination or recovery, and for the same reason."""


def advise(request: Request, result: Run) -> list[str]:
    work = budgets.TIMED_TRIAL_WORK if timing_of(result.model).has_durations else budgets.TRIAL_WORK
    supervisor = Supervisor.of(request)
    deadline = _with_overtime(request.deadline)
    with deadline_scope(deadline):
        trials = list(_trials(request.with_resources(memory=supervisor.search_memory), result))
    count = sum(trial.suggestion.change is not None for trial in trials)
    for trial in trials:
        trial.work = work * budgets.FULL_TRIALS / max(count, budgets.FULL_TRIALS)

    if work and not result.interrupted:
        with supervisor.supervising():
            run_trials(trials, deadline, supervisor)
    return [trial.advice for trial in trials if trial.advice]


def _with_overtime(deadline: Deadline) -> Deadline:
    if deadline.seconds is None:
        return Deadline()
    return Deadline(deadline.seconds + budgets.ADVICE_OVERTIME_SECONDS, deadline.started)


def _failures(result: Run) -> list[Verdict]:
    failed = [v for v in result.with_traces if v.outcome is Outcome.VIOLATED or v.cause is Cause.HORIZON]
    if any(verdict.property in ("termination", "recovery") for verdict in failed):
        return [verdict for verdict in failed if verdict.property not in _MINOR]
    return failed


def _trials(request: Request, result: Run) -> Iterator[Trial]:
    """Yield the first suggestion of each kind, for all the verdicts that call for one."""
    sized = request.about(result.model)
    is_editable = Traits.of(result.model).has_editable_rules and is_user_class(type(result.model))
    failures = _failures(result)
    for suggest in (*(_FOR_OWN_RULES if is_editable else ()), *_FOR_ALL_SUBJECTS):
        made: list[tuple[Suggestion, Verdict]] = []
        allowance = Allowance(budgets.SUGGESTION_WORK)
        for verdict in failures:
            assert verdict.trace is not None
            # The model may fail off the counterexample.
            with suppress(ConclaveError, OutOfTime), spending(allowance) as deadline, deadline_scope(deadline):
                made += [(suggestion, verdict) for suggestion in suggest(result, verdict, verdict.trace)]
        if made:
            first = made[0][0]
            yield Trial(sized, first, [verdict for _, verdict in made], _without_verdict(first))


def _without_verdict(suggestion: Suggestion) -> str:
    if suggestion.is_guess:
        return ""
    return suggestion.text if suggestion.change is None else f"{suggestion.text}. Its trial gave no verdict in time"

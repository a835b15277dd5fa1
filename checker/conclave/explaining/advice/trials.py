"""Checks the models that suggestions describe, as tasks of the runner.

A trial has all the faults that the user asked for. It drops its suggestion unless a property then holds, and also if
one holds vacuously: such a change passes the check by leaving it nothing to test.
"""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace

from conclave.base import budgets
from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.extras import extra
from conclave.base.work import Allowance, spending, unmetered
from conclave.checking.run_engine import run_engine
from conclave.explaining.advice.suggestion import Suggestion
from conclave.explaining.shrinking.changes import Change
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of, has_unstated_budget
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.questions import FIRST_BUDGET
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.cutoffs import CutoffKind, describe_cutoffs
from conclave.semantics.results.trial_results import TrialResult
from conclave.semantics.results.verdict import Verdict
from conclave.semantics.traces.trace_text import join_with_and
from conclave.workers.log import recording
from conclave.workers.runner import Runner

_NAMED_BY_ADVICE = (AssumptionKind.EARLY_TIMEOUTS, AssumptionKind.TIES_STOP, AssumptionKind.PROMPT)
"""The parameters, ``random=True`` and ``prompt=True`` state these."""


@dataclass
class AdviceTrial:
    """A suggestion for the verdicts ``failed`` of a request. It was made for the first of them."""

    request: Request
    suggestion: Suggestion
    failed: list[Verdict]
    work: float = 0.0
    """Its own budget in nominal seconds, so that the number of cores does not decide which trials end."""

    def run(self) -> Iterator[TrialResult]:
        """Yield the result, unless the model does not accept the change, or the resources end."""
        results = []
        with extra("a trial of advice"), suppress(UsageError, ModelMistake, GaveUp, MemoryError):
            results = self._tried()
        if not results and self.suggestion.fallback is not None:
            results = [*replace(self, suggestion=self.suggestion.fallback).run()]
        yield from results

    def _tried(self) -> list[TrialResult]:
        with spending(Allowance(self.work, "a trial of advice")) as deadline:
            with interruptible(deadline):  # binding actors executes their code
                model = self.suggestion.change.bind(self._failing_model())
                if self._still_fails(model):
                    return []
            verdicts = self._check(model, deadline)
        holding = [verdict for verdict in verdicts if verdict.is_proof]
        if deadline.is_over or not holding or any(verdict.vacuous for verdict in verdicts):
            return []
        is_confirmed = any(verdict.property == self.failed[0].property for verdict in holding)
        sums = self.suggestion.sums if is_confirmed else ""
        return TrialResult.of_check(self._describe_change(model), holding, _describe_scope(holding), sums)

    def _failing_model(self) -> Model:
        """A counterexample may have more early timeouts than the first search, or other nodes."""
        model = self.request.model
        traces = [verdict.trace for verdict in self.failed if verdict.trace is not None]
        others = tuple(item for trace in traces for item in _differences(model, trace.model).items())
        return Change(others).bind(model) if others else model

    def _still_fails(self, model: Model) -> bool:
        """Return whether runs on the tables violate all the properties, which spares the trial its compilation."""
        if not timing_of(model).has_durations or any(verdict.is_from_settled for verdict in self.failed):
            return False
        from conclave.refuting.table_runs.table_runs import TableRuns, Unfit

        names = [verdict.property for verdict in self.failed]
        with suppress(Unfit), unmetered():  # the check keeps its budget
            return TableRuns(Request(model, properties=names)).suspects(budgets.TABLE_TRIAL_WORK) >= {*names}
        return False

    def _check(self, model: Model, deadline: Deadline) -> list[Verdict]:
        names = [verdict.property for verdict in self.failed]
        request = Request(
            model,
            properties=names,
            memory=self.request.memory,
            deadline=deadline,
            threads=1,
            is_bounded=not any(verdict.beyond for verdict in self.failed),
            wider=max(verdict.widening for verdict in self.failed),
            is_settled=any(verdict.is_from_settled for verdict in self.failed),
            widening_seconds=0,
            max_states=budgets.TRIAL_STATES,
        )
        return [verdict for verdict in run_engine(request).verdicts if verdict.property in names]

    def _describe_change(self, model: Model) -> str:
        given = dict(self.suggestion.change.budgets)
        others = {name: value for name, value in _differences(self.request.model, model).items() if name not in given}
        if has_unstated_budget(model) or (has_unstated_budget(self.request.model) and budget_of(model) == FIRST_BUDGET):
            others[EARLY_TIMEOUTS] = FIRST_BUDGET  # unlike a check, a trial does not go on with more
        assignments = [f"{name}={model.declared_parameters[name].show(value)}" for name, value in others.items()]
        return f"with {join_with_and([self.suggestion.label, *assignments])}"


def _describe_scope(holding: Sequence[Verdict]) -> str:
    cutoffs = [*dict.fromkeys(cutoff for verdict in holding for cutoff in verdict.bounded_by)]
    cutoffs = [cutoff for cutoff in cutoffs if cutoff.kind is not CutoffKind.EARLY_TIMEOUTS]  # they are assigned
    limit = f" {describe_cutoffs(cutoffs)}" if cutoffs else ""
    if any(verdict.is_almost_sure for verdict in holding):
        limit = f" with probability 1{limit}"
    assumed = (one for verdict in holding for one in verdict.assumptions if one.kind not in _NAMED_BY_ADVICE)
    if conditions := dict.fromkeys(one.condition for one in assumed if one.condition):
        limit += f" in runs with {join_with_and(conditions)}"
    return limit


def _differences(model: Model, other: Model) -> dict[str, int]:
    shared = (name for name in model.declared_parameters if name in other.parameters)
    return {name: other.parameters[name] for name in shared if other.parameters[name] != model.parameters[name]}


def run_trials(trials: Sequence[AdviceTrial], deadline: Deadline, runner: Runner) -> list[TrialResult]:
    """Return the results that arrive by the deadline. The cores go to the trials in turn."""
    tasks = [runner.task(trial.run, trial.request.model) for trial in trials]
    results: list[TrialResult] = []
    with recording():  # their searches are no questions of the plan
        with suppress(GaveUp), interruptible(deadline):
            runner.finish(tasks)
        for task in tasks:
            runner.release(task)
            results += task.values
    return results

"""Checks the models that suggestions describe, in workers, since a compilation cannot be interrupted in time.

A trial first allows only the faults of the counterexamples. That search is small, so it often ends when the whole one
does not. It also shows that a change removes one bug if further faults lead to another.
"""

from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from contextvars import Context
from dataclasses import dataclass

from conclave.base.channel import Channel
from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, interruptible
from conclave.base.errors import ConclaveError, InternalError
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.advice.suggestion import Price, Suggestion
from conclave.checking.questions import FIRST_BUDGET
from conclave.checking.run_engine import run_engine
from conclave.checking.shrinking.changes import Change
from conclave.checking.shrinking.fault_counts import count_faults, limited_to
from conclave.language.model import Model
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of, has_unstated_budget
from conclave.semantics.requests.request import Request
from conclave.semantics.results.assumptions import AssumptionKind
from conclave.semantics.results.cutoffs import CutoffKind, describe_cutoffs
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace_text import join_with_and

_MAX_STATES = 500_000
"""Bounds the memory of a trial. Its deadline mostly comes first, so no test depends on the value."""
_NAMED_BY_ADVICE = (AssumptionKind.EARLY_TIMEOUTS, AssumptionKind.TIES_STOP, AssumptionKind.PROMPT)
"""The parameters, ``random=True`` and ``prompt=True`` state these."""


@dataclass(frozen=True)
class Finding:
    """What a trial has shown of the suggestion with this ``text``.

    result: a sentence on the properties that hold; empty if the change does not help, None if that is unknown.
    cured: those that hold with all the faults that were asked for.
    """

    text: str
    result: str | None = None
    cured: frozenset[str] = frozenset()


@dataclass
class Trial:
    """A suggestion for the verdicts ``failed`` of a request."""

    request: Request
    suggestion: Suggestion
    failed: list[Verdict]
    finding: Finding

    def serve(self, channel: Channel) -> None:
        for finding in self._findings(self.suggestion):
            channel.send(finding)

    def _findings(self, suggestion: Suggestion) -> Iterator[Finding]:
        """Yield findings, each of which replaces the one before."""
        assert suggestion.change is not None
        whole = suggestion.change.bind(self._failing_model())
        fewer = self._fewer_faults(whole)
        in_part = ""
        for model in (fewer.bind(whole), whole) if fewer.budgets else (whole,):
            verdicts = self._check(model)
            if holding := [verdict for verdict in verdicts if verdict.outcome is Outcome.HOLDS]:
                in_part = self._describe(suggestion, model, holding)
                cured = frozenset(verdict.property for verdict in holding if model is whole)
                yield Finding(suggestion.text, in_part, cured)
                continue

            if not verdicts or not all(verdict.is_final for verdict in verdicts):
                return
            other = None if suggestion.retry is None else suggestion.retry(verdicts[0])
            if other is not None:
                yield Finding(other.text)
                yield from self._findings(other)
            elif in_part and suggestion.price is Price.NOTHING:
                yield Finding(suggestion.text, f"{in_part}, but not yet with more faults")
            else:
                yield Finding(suggestion.text, "")
            return

    def _failing_model(self) -> Model:
        """A counterexample may have more early timeouts than the first search, or other nodes."""
        model = self.request.model
        traces = [verdict.trace for verdict in self.failed if verdict.trace is not None]
        others = tuple(item for trace in traces for item in _differences(model, trace.model).items())
        return Change(others).bind(model) if others else model

    def _fewer_faults(self, changed: Model) -> Change:
        counts = Counter[str]()
        for verdict in self.failed:
            assert verdict.trace is not None
            trace = verdict.trace
            counts |= count_faults(trace)
        budgets = limited_to(counts, trace, self.failed[0].property).budgets
        return Change(tuple((name, count) for name, count in budgets if changed.parameters[name]))

    def _check(self, model: Model) -> list[Verdict]:
        names = [verdict.property for verdict in self.failed]
        request = Request(
            model,
            properties=names,
            memory=self.request.memory,
            threads=1,
            is_bounded=not any(verdict.beyond for verdict in self.failed),
            wider=max(verdict.widening for verdict in self.failed),
            widening_seconds=0,
            max_states=_MAX_STATES,
        )
        return [verdict for verdict in run_engine(request).verdicts if verdict.property in names]

    def _describe(self, suggestion: Suggestion, model: Model, holding: Sequence[Verdict]) -> str:
        assert suggestion.change is not None
        given = dict(suggestion.change.budgets)
        others = {name: value for name, value in _differences(self.request.model, model).items() if name not in given}
        if has_unstated_budget(model) or (has_unstated_budget(self.request.model) and budget_of(model) == FIRST_BUDGET):
            others[EARLY_TIMEOUTS] = FIRST_BUDGET  # unlike a check, a trial does not go on with more
        assignments = [f"{name}={model.declared_parameters[name].show(value)}" for name, value in others.items()]
        names = join_with_and(verdict.property for verdict in holding)
        verb = "holds" if len(holding) == 1 else "hold"
        cutoffs = [*dict.fromkeys(cutoff for verdict in holding for cutoff in verdict.bounded_by)]
        cutoffs = [cutoff for cutoff in cutoffs if cutoff.kind is not CutoffKind.EARLY_TIMEOUTS]  # they are assigned
        limit = f" {describe_cutoffs(cutoffs)}" if cutoffs else ""
        if any(verdict.is_almost_sure for verdict in holding):
            limit = f" with probability 1{limit}"
        assumed = (one for verdict in holding for one in verdict.assumptions if one.kind not in _NAMED_BY_ADVICE)
        if conditions := dict.fromkeys(one.condition for one in assumed if one.condition):
            limit += f" in runs with {join_with_and(conditions)}"
        if vacuous := [verdict.property for verdict in holding if verdict.vacuous]:
            limit += f" ({join_with_and(vacuous)} vacuously)"
        return f"with {join_with_and([suggestion.label, *assignments])}, {names} {verb}{limit}"


def _differences(model: Model, other: Model) -> dict[str, int]:
    shared = (name for name in model.declared_parameters if name in other.parameters)
    return {name: other.parameters[name] for name in shared if other.parameters[name] != model.parameters[name]}


def run_trials(trials: Sequence[Trial], deadline: Deadline) -> None:
    """Note the findings that arrive by the deadline. The cores go to the trials in turn, and to guesses last."""
    waiting = [trial for trial in trials if trial.suggestion.change is not None]
    waiting.sort(key=lambda trial: trial.suggestion.is_guess)
    running: dict[Worker, Trial] = {}
    with suppress(GaveUp, OSError), ExitStack() as workers, interruptible(deadline):  # OSError: no process can start
        while waiting or running:
            deadline.check_time()
            if waiting and len(running) < (waiting[0].request.threads or usable_cores()):
                trial = waiting.pop(0)
                running[workers.enter_context(_start(trial))] = trial
                continue

            wait_for_message(running)
            for worker, trial in running.items():
                _collect(worker, trial)
            running = {worker: trial for worker, trial in running.items() if not worker.is_finished}


def _collect(worker: Worker, trial: Trial) -> None:
    try:
        for finding in worker.messages():
            trial.finding = finding
    except InternalError as bug:  # advice must not cost the verdicts, but the bug has to show
        problem = str(bug).strip().splitlines()[-1]
        trial.finding = Finding(trial.finding.text, f"its trial met a bug in Conclave, please report it: {problem}")
    except (ConclaveError, GaveUp):  # the model need not accept the change
        pass


def _start(trial: Trial) -> Worker:
    return Worker("a trial of advice", lambda channel: Context().run(trial.serve, channel))

"""Checks single settings as ``conclave run`` does, without its advice and explanations, in a worker on each core.

A worker takes one setting after another, so it imports and starts the engines only once.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from fractions import Fraction
from functools import partial
from math import inf

from conclave.base.channel import Channel
from conclave.base.cores import usable_cores
from conclave.base.deadline import Cause, Deadline, GaveUp, without_deadlines
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.work import Allowance, remaining_work, spending, unmetered
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.run_engine import run_engine
from conclave.checking.settings.scope import covered_runs
from conclave.hints.idle_parameters import with_idle_parameters
from conclave.language.data.variant import copy_model
from conclave.language.diagnostics.warnings import ModelWarning
from conclave.language.model import Model
from conclave.language.units import time_unit_of
from conclave.questions.extras import without_new_proofs
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import SavedRun, has_counterexample, save
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.checker import Checker
from conclave.semantics.requests.request import Request
from conclave.semantics.results.covering import shared_cutoffs
from conclave.semantics.results.cutoffs import Cutoff
from conclave.semantics.results.engine_names import AUTO
from conclave.semantics.results.verdict import Outcome, Run, Verdict
from conclave.workers.serialization import from_bytes, to_bytes

Setting = tuple[Fraction, ...]

_MIN_WORKER_BYTES = 512 << 20
_SHARE_OF_RUNS = 1 / 12
"""Of the whole time or work, for one setting that only random runs can check. They would never end by themselves."""
_MAX_RUN_SECONDS = 20.0


@dataclass(frozen=True)
class SettingResult:
    """The result at one setting, as plain data.

    reason: why it is unknown or vacuous.
    is_untested: uniqueness is among the vacuous properties.
    failure: a violation or a model error, which ``unpack_failure`` turns into its verdict.
    is_unrefuted: it is unknown, since only random runs can check it, and these have found nothing.
    refusal: why Conclave cannot check this setting.
    cost: the nominal seconds of the check if it had a budget of work, and else its time.
    """

    outcome: Outcome
    reason: str = ""
    cause: Cause | None = None
    bounded_by: tuple[Cutoff, ...] = ()
    is_vacuous: bool = False
    is_untested: bool = False
    failure: bytes | SavedRun = b""
    failover: str = ""
    scope: str = ""
    assumptions: tuple[str, ...] = ()
    warnings: tuple[ModelWarning, ...] = ()
    refusal: UsageError | ModelMistake | None = None
    cost: float = 0.0
    proviso: str = ""
    is_unrefuted: bool = False


class SampleChecks:
    """The workers, which exist during a ``with`` block. ``model_at`` binds the model of the request to a setting."""

    def __init__(self, request: Request, model_at: Callable[[Setting], Model]) -> None:
        self.capacity = max(1, min(usable_cores(), request.memory // _MIN_WORKER_BYTES))
        self.findings: dict[Setting, SettingResult] = {}
        share = request.with_resources(memory=request.memory // self.capacity, threads=1, has_company=True)
        self._request = share.with_policy(may_use_hulls=True).silent()
        self._model_at = model_at
        self.budget = remaining_work()
        """The work for all settings, which is infinite under a time limit."""
        self._idle: list[Worker] = []
        self._busy: dict[Setting, tuple[Worker, Deadline]] = {}

    def __enter__(self) -> SampleChecks:
        return self

    def __exit__(self, *problem: object) -> None:
        for worker in (*self._idle, *(worker for worker, _ in self._busy.values())):
            worker.stop()

    @property
    def running(self) -> list[Setting]:
        return [*self._busy]

    def start(self, settings: Sequence[Setting], patience: float | None) -> None:
        """Start the first of the settings, as far as there are free cores. ``patience`` limits the cost of each."""
        for setting in settings:
            if setting not in self._busy and len(self._busy) < self.capacity:
                worker = self._idle.pop() if self._idle else Worker("the check of a setting", self._serve)
                self._busy[setting] = worker, Deadline()
                worker.send((setting, patience))

    def wait(self, patience: float | None) -> None:
        """Wait until a check has ended, or has taken longer than ``patience``, or it is time to poll the deadlines."""
        wait_for_message(worker for worker, _ in self._busy.values())
        for setting, (worker, clock) in [*self._busy.items()]:
            finding = next(self._messages(worker), None)
            if finding is None and self.budget == inf and patience is not None and clock.elapsed > patience:
                worker.stop()
                reason = f"out of time after {clock.elapsed:.0f} s; give more --seconds, or a narrower range"
                finding = SettingResult(Outcome.UNKNOWN, reason, Cause.TIME)
            if finding is not None:
                self.findings[setting] = replace(finding, cost=clock.elapsed) if self.budget == inf else finding
                del self._busy[setting]
                self._idle += [] if worker.is_finished else [worker]

    def _messages(self, worker: Worker) -> Iterator[SettingResult]:
        try:
            yield from worker.messages()
        except GaveUp as loss:
            yield SettingResult(Outcome.UNKNOWN, str(loss), loss.cause)
        except (UsageError, ModelMistake) as refusal:
            yield SettingResult(Outcome.UNKNOWN, " ".join(str(refusal).split()), Cause.UNSUPPORTED, refusal=refusal)

    def _serve(self, channel: Channel) -> None:
        with without_deadlines(), unmetered():
            while True:
                setting, patience = channel.receive()
                request = self._request.about(self._model_at(setting)).until(Deadline())
                if self.budget == inf:
                    channel.send(_check(request.until(self._limit_of(request))))
                else:
                    channel.send(self._check_within(request, patience or self.budget))

    def _check_within(self, request: Request, work: float) -> SettingResult:
        has_only_runs = Checker.of(request.model).has_only_runs()
        allowance = Allowance(self.budget * _SHARE_OF_RUNS if has_only_runs else work)
        with spending(allowance) as deadline:
            finding = _check(request.until(deadline))
        return replace(finding, cost=allowance.seconds if finding.is_unrefuted else allowance.spent)

    def _limit_of(self, request: Request) -> Deadline:
        seconds = self._request.deadline.seconds
        if seconds is None or not Checker.of(request.model).has_only_runs():
            return Deadline()
        return Deadline(min(seconds * _SHARE_OF_RUNS, _MAX_RUN_SECONDS))


def _check(request: Request) -> SettingResult:
    result = run_engine(request, AUTO)
    return _finding_of(without_new_proofs(result, with_idle_parameters(result)))


def _finding_of(result: Run) -> SettingResult:
    finding = partial(SettingResult, warnings=result.warnings)
    verdicts = {verdict.outcome: verdict for verdict in reversed(result.verdicts)}
    if (failure := verdicts.get(Outcome.VIOLATED, verdicts.get(Outcome.MODEL_ERROR))) is not None:
        return finding(failure.outcome, failure=_pack_failure(result, failure))
    if (unknown := verdicts.get(Outcome.UNKNOWN)) is not None:
        is_unrefuted = bool(result.search_obstacle) and unknown.cause is Cause.INCONCLUSIVE
        return finding(Outcome.UNKNOWN, str(unknown.reason), unknown.cause, is_unrefuted=is_unrefuted)
    for name in result.unchecked:
        return finding(Outcome.UNKNOWN, f"{name} is not checked: {result.left_out[name]}", Cause.UNSUPPORTED)

    vacuous = [f"{one.property}: {one.vacuous}" for one in result.verdicts if one.vacuous]
    assumed = (one for verdict in result.verdicts for one in verdict.assumptions if one.phrase)
    return finding(
        Outcome.HOLDS,
        "; ".join(vacuous),
        bounded_by=shared_cutoffs(result.verdicts),
        is_vacuous=bool(vacuous),
        is_untested=bool(result.empty_uniqueness),
        failover=str(result.failover.text_in(time_unit_of(type(result.model)))) if result.failover else "",
        scope=covered_runs(result),
        assumptions=tuple(dict.fromkeys(one.phrase for one in assumed)),
        proviso=next((verdict.proviso for verdict in result.verdicts if verdict.proviso), ""),
    )


def _pack_failure(result: Run, failure: Verdict) -> bytes | SavedRun:
    """The states of actors, programs and executable nodes mean nothing in another process, but a saved run does."""
    if has_counterexample(failure) and not Traits.of(result.model).has_portable_states:
        return save(result, failure)
    return to_bytes(failure)


def unpack_failure(failure: bytes | SavedRun, model: Model) -> Verdict:
    """Return the verdict that a worker has found for a model. Raise ``UsageError`` if its run does not repeat."""
    if isinstance(failure, bytes):
        verdict: Verdict = from_bytes(failure, lambda: model)
        return verdict

    replayed = replay_saved(copy_model(model), failure)
    if replayed.verdict is None:
        problem = f"a run that violates {failure.property} does not repeat: {replayed.reason}"
        raise UsageError(f"{problem}\n    make sure that the same events always lead the nodes to the same steps")
    return replayed.verdict

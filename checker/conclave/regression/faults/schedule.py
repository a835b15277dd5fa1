"""Shares the cores and the time among the rows of the table of faults.

Nobody knows in advance which rows are cheap: a violation may take a second, and a proof an hour. In sequence, one large
row would use up the time; with equal slices, the time of the quick rows would be lost. So each job is a process, and
they take turns (``base/scheduler.py``).

A row of a program has two jobs: live runs, which find most violations within seconds, and a search for the proof.
"""

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace

from conclave.base import budgets
from conclave.base.channel import Channel
from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ConclaveError, ModelMistake, UsageError
from conclave.base.extras import extra
from conclave.base.scheduler import FIRST_TURN_SECONDS, Scheduler
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.isolated_failover import isolated_failover
from conclave.hints.faults import faults
from conclave.language.parameter_text import instantiate
from conclave.language.timeouts.timing import timing_of
from conclave.language.units import time_unit_of
from conclave.regression.faults.job import FaultTableQuestion, Report, RowCheck, import_engines
from conclave.regression.faults.plan import FaultPlan
from conclave.regression.faults.quotas import quotas
from conclave.regression.faults.rows import FaultRow, FaultTable
from conclave.regression.faults.table import build_table, final_row
from conclave.regression.faults.trial import Job, RowState, RowTrial
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.request import Request
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome

# These decide only which rows stay unknown if time or memory is short. No test or benchmark depends on the values.

_MIN_JOB_BYTES = 512 << 20
"""Limits the number of processes. With less, searches run out of memory; with more, paused jobs must start again."""
_PROVING_PART = 0.3
"""After this part of the time, the proofs of a program wait for the sweeps. With more, some rows get no sweep."""
_FIRST_PROOF_PART = 0.25
"""The search without faults has this part of the time all the same. With less, it is cut off, and no row is proved."""
_STARTING_PART = 0.5
"""Every row should begin within this part of the time. With more, slow start-ups leave the last rows no time."""

_LEAST_WORK = 1e-6
"""A quota must exceed the work of a job by more than a rounding error."""

_VIOLATION_WAIT_SECONDS = 10.0
"""A violated row waits so long for the rows above it, which may take all the time, and then is shown out of turn."""


def without_long_starts(ready: dict[Job, RowTrial], cores: int, seconds: float) -> dict[Job, RowTrial]:
    """While some row has hardly begun, leave out the jobs that have had their share of the time limit.

    Turns count processor time, so the first turns of all rows may take longer than the limit.
    """
    rows = {*ready.values()}
    share = _STARTING_PART * seconds * cores / max(len(rows), 1)
    if all(row.wall_seconds >= min(share, FIRST_TURN_SECONDS) for row in rows):
        return ready

    wanted = [job for job, row in ready.items() if row.is_refuted or not job.covered or job.wall_seconds < share]
    return {job: ready[job] for job in wanted}


class FaultSchedule:
    """One table of faults. Raise ``UsageError`` or ``ModelMistake`` if the model cannot be checked at all.

    counts_work: whether a budget of work limits the table, since the user has given no time limit.
    """

    def __init__(
        self, question: FaultTableQuestion, pairs: bool, memory: int, threads: int | None, counts_work: bool
    ) -> None:
        if threads is not None and not (isinstance(threads, int) and threads >= 1):
            raise UsageError(f"--threads takes a number of at least 1, not {threads!r}")
        self._question = question
        self._cores = threads or usable_cores()
        self._memory = memory
        self._max_processes = max(self._cores, memory // _MIN_JOB_BYTES)

        self.plan = FaultPlan(question, pairs)
        self._first = self.plan.first
        self._has_live_runs = Traits.of(self.plan.model).has_live_runs
        work = budgets.FAULT_PAIRS_WORK if pairs else budgets.FAULT_TABLE_WORK
        self._budget = work * len(self._first.jobs) if counts_work else None
        self._scheduler = Scheduler(self._cores)
        self._on_row: Callable[[FaultRow], None] = lambda row: None
        self._unshown: dict[int, float] = {}  # by the place of a final row, the time since which it waits
        import_engines()

    def run(
        self,
        deadline: Deadline,
        on_row: Callable[[FaultRow], None] = lambda row: None,
        on_status: Callable[[int, int], None] = lambda done, total: None,
    ) -> FaultTable:
        """Check the rows until all are decided, the time or the work is spent, or the user interrupts.

        on_row: receives the final rows in the order of the table, but no violation waits long for its turn.
        on_status: receives the numbers of final rows and of all rows, several times a second.
        """
        self._on_row = on_row
        is_cut_short = True
        try:
            with suppress(GaveUp), interruptible(deadline), Rebinder.of(self.plan.model).preloaded():
                while self.plan.open_trials():
                    check_deadlines()
                    if not self._give_turns(deadline):
                        break
                    self._listen()
                    self._show_rows()
                    tried = self.plan.wanted_trials()
                    on_status(sum(trial.is_final for trial in tried), len(tried))
                else:
                    is_cut_short = False
        finally:
            for trial in self.plan.trials:
                trial.end()

        for trial in self.plan.wanted_trials():
            has_work_ended = self._budget is not None and all(job.work == job.spent for job in trial.jobs)
            limit = "out of work" if has_work_ended else "out of time"
            self._finalize(trial, "interrupted" if deadline.is_interrupted else limit)
        self._show_rows()
        if timing_of(self.plan.model).has_durations:
            for trial in self.plan.trials:
                if trial.is_listed and trial.row.outcome is not Outcome.MODEL_ERROR:
                    self._measure_isolation(trial, deadline)
        return build_table(self.plan, deadline, is_cut_short)

    def _measure_isolation(self, trial: RowTrial, deadline: Deadline) -> None:
        """This comes after all verdicts, so that it takes no time from them."""
        question = self._question
        try:
            model = instantiate(question.cls, {**question.values, **trial.fault.values})
        except ConclaveError:  # the row says so
            return
        request = Request(model, question.name, question.properties, self._memory, deadline)
        with extra("the time without a working leader"):
            try:
                figure = isolated_failover(request)
            except KeyboardInterrupt as ending:
                deadline.is_interrupted = deadline.is_ctrl_c(ending)
                figure = isolated_failover(request)  # it says at once why it is not decided
            trial.row = replace(trial.row, isolated_failover=figure, time_unit=time_unit_of(question.cls))

    def _give_turns(self, deadline: Deadline) -> bool:
        """Return whether any job may still work."""
        # A pair says more if each of its faults alone is survived.
        trials = sorted(self.plan.open_trials(), key=lambda trial: any(part.is_refuted for part in trial.parts))
        ready = {job: trial for trial in trials for job in self._ready_jobs(trial)}
        if self._budget is not None:
            ready = self._within_quota(ready, self._budget)
        elif self._has_live_runs and deadline.seconds:
            ready = without_long_starts(ready, self._cores, deadline.seconds)
        for job in self._scheduler.give_turns(self._competing_jobs(ready, deadline)):
            if job.worker is None:
                self._start(ready[job], job, rows=len(trials))
        return bool(ready) or self._budget is None

    def _within_quota(self, ready: dict[Job, RowTrial], budget: float) -> dict[Job, RowTrial]:
        others = [job for trial in self.plan.trials for job in trial.jobs if job not in ready]
        quota = quotas(budget, ready, others)
        return {job: trial for job, trial in ready.items() if job.spent < quota[job] - _LEAST_WORK}

    def _competing_jobs(self, ready: dict[Job, RowTrial], deadline: Deadline) -> list[Job]:
        """If a program's time is getting short, return only the urgent jobs, and others for the cores that are left."""
        seconds = deadline.seconds
        if not self._has_live_runs or not seconds or deadline.elapsed <= _PROVING_PART * seconds:
            return list(ready)

        urgent = [job for job, trial in ready.items() if trial.is_urgent(job)]
        first = self._first.search
        if first in ready and first not in urgent and first.seconds < _FIRST_PROOF_PART * seconds:
            urgent.append(first)
        others = sorted((job for job in ready if job not in urgent), key=lambda job: job.rank)
        return urgent + others[: max(self._cores - len(urgent), 0)]

    def _ready_jobs(self, trial: RowTrial) -> list[Job]:
        """A fault only adds states. So while a program has no proof without faults, live runs get the time."""
        jobs = [job for job in trial.jobs if not job.is_over]
        return jobs if trial is self._first or self._first.search.is_over else jobs[:1]

    def _start(self, trial: RowTrial, job: Job, rows: int) -> None:
        started = [other for one in self.plan.trials for other in one.jobs if other.worker is not None]
        if len(started) >= self._max_processes:  # the job whose turn comes last makes room
            paused = [other for other in reversed(started) if not other.is_running]
            max(paused, key=lambda other: other.rank).release()

        memory = self._memory // min(rows, self._max_processes)
        threads = max(self._cores // rows, 1)

        def work(channel: Channel) -> None:
            RowCheck(self._question, trial.fault, job.engine, channel).run(
                memory, threads, self._shares_plain_run(trial)
            )

        job.start(Worker(f"the row {job.name}", work, is_scheduled=True, is_quiet=False))

    def _shares_plain_run(self, trial: RowTrial) -> bool:
        """Return whether a row may skip the long run without faults that tests a proof beyond the last tick.

        If the first row holds, it has passed that run. But a parameter of the user's own may change the run.
        """
        first = self._first.row
        has_last_tick = any(limit.kind is LimitKind.LAST_TICK for limits in first.limits.values() for limit in limits)
        is_general = all(part.fault in faults.GENERAL for part in trial.parts or [trial])
        return self._first.search.is_over and first.outcome is Outcome.HOLDS and has_last_tick and is_general

    def _listen(self) -> None:
        trials = self.plan.open_trials()
        wait_for_message(job.worker for trial in trials for job in trial.jobs if job.worker is not None)
        for trial in trials:
            for job in trial.jobs:
                self._listen_to(trial, job)
            if (trial.is_due or trial.is_over) and not trial.no_effect:
                self._conclude(trial)

    def _listen_to(self, trial: RowTrial, job: Job) -> None:
        if job.worker is None:
            return
        try:
            for message in job.worker.messages():
                if isinstance(message, Report):
                    self._receive(trial, job, message)
                else:
                    job.work += message
        except GaveUp as loss:
            job.end()
            trial.losses.append(str(loss))
            # What a lost search has reported to hold was never audited, and must not be shown.
            if not trial.is_final and not trial.is_refuted and job is trial.search:
                trial.row = self._question.row(trial.fault, Outcome.UNKNOWN)
        except (UsageError, ModelMistake) as mistake:
            # A model may be invalid with one fault only, as if a program then calls what the virtual machine refuses.
            if trial is self._first:
                raise
            trial.end()
            if not trial.is_refuted:
                trial.row = self._question.row(trial.fault, Outcome.MODEL_ERROR, " ".join(str(mistake).split()))

    def _receive(self, trial: RowTrial, job: Job, report: Report) -> None:
        trial.take(job, report)
        if report.idle is not None:
            self.plan.keep_idle(report.idle)
        if not report.is_last:
            return

        job.end()
        if job is self._first.search and trial.state is RowState.OPEN and self._has_live_runs:
            # A search with a fault would meet the same obstacle.
            for other in self.plan.trials:
                other.search.end()

    def _conclude(self, trial: RowTrial) -> None:
        """Make the row final. Only a search that a suite needs goes on."""
        self._finalize(trial)
        for job in trial.jobs:
            if job is not trial.search or not self._question.records:
                job.end()

    def _finalize(self, trial: RowTrial, stop: str = "") -> None:
        """Make a row final. ``stop`` says why its jobs end early."""
        if trial.is_final:
            return
        trial.finalize(final_row(self.plan, trial, stop))
        self._scheduler.note(f"{trial.fault.name}: {trial.row.outcome.value}")
        if trial.is_listed:
            self._unshown[self.plan.trials.index(trial)] = time.monotonic()

    def _show_rows(self) -> None:
        trials = self.plan.trials
        open_places = (k for k, trial in enumerate(trials) if not trial.is_final and not self.plan.why_skipped(trial))
        first_open = next(open_places, len(trials))
        for place, since in sorted(self._unshown.items()):
            is_overdue = trials[place].is_refuted and time.monotonic() - since >= _VIOLATION_WAIT_SECONDS
            if place < first_open or is_overdue:
                del self._unshown[place]
                self._on_row(trials[place].row)

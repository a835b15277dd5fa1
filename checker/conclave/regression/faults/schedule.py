"""Shares the cores and the time among the rows of the table of faults.

A row of a program has two jobs: live runs, which find most violations within seconds, and a search for the proof.

A row has no fault of timing, or else an algorithm that relies on timing would fail in all of them. But ``conclave run``
has such faults by default. So if a model survives them alone, each row that it survives is checked again with them.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace

from conclave.base.channel import Channel
from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.base.scheduler import Scheduler
from conclave.base.worker import Worker, wait_for_message
from conclave.checking.questions import default_timing
from conclave.language.diagnostics.warnings import sorted_warnings
from conclave.language.parameter_text import format_title, instantiate
from conclave.language.timeouts.clock import clock_of
from conclave.language.timeouts.rivals import rival_timing
from conclave.regression.faults import faults
from conclave.regression.faults.faults import NO_FAULT, NO_FURTHER_FAULT, Fault
from conclave.regression.faults.job import RECORD, Question, Report, RowCheck, import_engines
from conclave.regression.faults.rows import FaultRow, FaultTable, telling
from conclave.regression.faults.trial import SWEEP_SHARE, Job, Trial
from conclave.semantics.interpreter.rebinder import Rebinder
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome

_MIN_JOB_BYTES = 512 << 20
_FIRST_ROW_SHARE = 4 * SWEEP_SHARE
"""The other rows of a program say little until the one without faults is decided."""
_PROVING_PART = 0.3
"""After this part of the time, the proofs of a program wait until each row has had its sweep."""
_FIRST_PROOF_PART = 0.25
"""The search without faults does not wait before it has had this part of the time."""
_TIMING_SHARE = 0.25
"""A row that is checked again with the default timing must leave time for those that have no answer yet."""
_NO_SWITCH = "it is never enabled with these parameters; give those that allow it"


def default_seconds(pairs: bool) -> float:
    return 300.0 if pairs else 60.0


class FaultSchedule:
    """One table of faults. Raise ``UsageError`` or ``ModelMistake`` if the model cannot be checked at all."""

    def __init__(self, question: Question, pairs: bool, memory: int, threads: int | None) -> None:
        if threads is not None and not (isinstance(threads, int) and threads >= 1):
            raise UsageError(f"--threads takes a number of at least 1, not {threads!r}")
        self._question = question
        self._cores = threads or usable_cores()
        self._memory = memory
        self._max_processes = max(self._cores, memory // _MIN_JOB_BYTES)

        # This also fills the caches that all jobs inherit, such as that of a program's compiled modules.
        self._model = instantiate(question.cls, question.values)
        select_properties(self._model, question.checked)
        import_engines()
        self._traits = Traits.of(self._model)
        self._advisor = Advisor.of(self._model)
        self._idle = self._advisor.idle_faults()

        self._first = self._new_trial(self._first_fault())
        if self._traits.has_live_runs:
            for job in self._first.jobs:
                job.share = _FIRST_ROW_SHARE
        singles = [self._new_trial(fault) for fault in self._single_faults()]
        if self._traits.has_compiled_steps:
            for trial in singles:
                trial.no_effect = faults.why_refused(question.cls, question.values, trial.fault)
        self._trials = [self._first, *singles, *(self._pairs(singles) if pairs else ())]
        self._add_default_timing(singles)
        self._scheduler = Scheduler(self._cores)
        self._on_row: Callable[[FaultRow], None] = lambda row: None

    @property
    def title(self) -> str:
        values = {name: value for name, value in self._question.values.items() if name in self._question.given}
        if "n" in self._model.parameters:
            values = {"n": self._model.parameters["n"], **values}
        return format_title(self._question.name, self._question.as_text(values))

    @property
    def has_outages(self) -> bool:
        """Whether rows may tell the longest time without a leader."""
        has_time = self._traits.has_live_runs or clock_of(self._model) is not None
        return has_time and self._advisor.leaderless_advice() is not None

    @property
    def candidates(self) -> list[FaultRow]:
        """The rows that the table may get."""
        return [trial.row for trial in self._trials if not trial.no_effect and not trial.awaited]

    # The rows

    def _new_trial(self, fault: Fault, *parts: Trial) -> Trial:
        if self._traits.has_live_runs:
            jobs = [Job(f"{fault.name} (live runs)", SWEEP_SHARE, engine=SIMULATE), Job(f"{fault.name} (search)")]
        else:
            jobs = [Job(fault.name, engine=EXPLORER if self._question.records else AUTO)]
        return Trial(fault, jobs, self._question.row(fault, Outcome.UNKNOWN), parts)

    def _first_fault(self) -> Fault:
        if self._given_faults() or faults.permanent_faults(self._model):
            return NO_FURTHER_FAULT
        return NO_FAULT

    def _given_faults(self) -> list[str]:
        off = faults.switched_off(self._question.cls)
        return [name for name, value in off.items() if self._model.parameters[name] != value]

    def _single_faults(self) -> list[Fault]:
        """Return the faults that the user has left open. Beside ``crashes=2``, a restart is one."""
        is_on = self._given_faults()
        singles: list[Fault] = []
        for fault in faults.faults_of(self._question.cls):
            values = {name: value for name, value in fault.values.items() if name not in is_on}
            is_refused = self._advisor.refused_faults & values.keys()
            is_new = all(values != known.values for known in singles)
            if values and is_new and not self._question.given & values.keys() and not is_refused:
                singles.append(faults.in_units_of(self._model, replace(fault, values=values)))
        return [fault for fault in singles if self._is_accepted(fault)]

    def _is_accepted(self, fault: Fault) -> bool:
        declared = self._question.cls.declared_parameters
        return all(faults.accepts(declared[name], value) for name, value in fault.values.items())

    def _pairs(self, singles: list[Trial]) -> list[Trial]:
        possible = {trial.fault.name: trial for trial in singles if not trial.no_effect}
        pairs = faults.pairs_of([trial.fault for trial in possible.values()])
        return [
            self._new_trial(pair, possible[first.name], possible[second.name])
            for pair, first, second in pairs
            if self._is_accepted(pair)
        ]

    def _add_default_timing(self, singles: list[Trial]) -> None:
        question = self._question
        names = {name for name, value in default_timing(question.cls).items() if value}
        timing = [trial for trial in singles if names & trial.fault.values.keys() and not trial.no_effect]
        for plain in [self._first, *singles] if timing else []:
            trial = self._new_trial(faults.with_default_timing(question.cls, plain.fault, question.given))
            if plain.no_effect or any(trial.row.parameters == known.row.parameters for known in self._trials):
                continue
            trial.awaited = (plain, *timing)
            self._trials.append(trial)
            if plain is self._first:
                timing.append(trial)
            else:
                trial.search.share = _TIMING_SHARE

    def _why_idle(self, trial: Trial) -> str:
        """Return why a row is not checked, as far as is known. Any job may yet show that its fault matters."""
        if any(other.is_refuted or self._why_idle(other) for other in trial.awaited):
            return "it would add nothing"
        reasons = (self._idle[name] for name in trial.fault.values if name in self._idle)
        of_parts = (part.no_effect for part in trial.parts if part.fault.is_variant and part.no_effect)
        return trial.no_effect or next(reasons, "") or next(of_parts, "")

    def _open_trials(self) -> list[Trial]:
        due = (trial for trial in self._trials if all(other.is_shown for other in trial.awaited))
        return [trial for trial in due if not self._why_idle(trial) and not trial.is_over]

    # The turns

    def run(
        self,
        deadline: Deadline,
        on_row: Callable[[FaultRow], None] = lambda row: None,
        on_status: Callable[[int, int], None] = lambda done, total: None,
    ) -> FaultTable:
        """Check the rows until all are decided, the time is up, or the user interrupts.

        on_row: receives each row as soon as it is final.
        on_status: receives the numbers of final rows and of all rows, several times a second.
        """
        self._on_row = on_row
        try:
            with suppress(GaveUp), interruptible(deadline), Rebinder.of(self._model).preloaded():
                while self._open_trials():
                    check_deadlines()
                    self._give_turns(deadline)
                    self._listen()
                    tried = [trial for trial in self._trials if not self._why_idle(trial)]
                    on_status(sum(trial.is_shown for trial in tried), len(tried))
        finally:
            for trial in self._trials:
                trial.end()

        for trial in self._trials:
            if not self._why_idle(trial):
                self._show(trial, "interrupted" if deadline.is_interrupted else "out of time")
        return self._table(deadline)

    def _give_turns(self, deadline: Deadline) -> None:
        # A pair says more if each of its faults alone is survived.
        trials = sorted(self._open_trials(), key=lambda trial: any(part.is_refuted for part in trial.parts))
        ready = {job: trial for trial in trials for job in self._ready_jobs(trial)}
        seconds = deadline.seconds or math.inf
        is_late = self._traits.has_live_runs and deadline.elapsed > _PROVING_PART * seconds
        for job in self._scheduler.give_turns(self._urgent_jobs(ready, seconds) if is_late else ready):
            if job.worker is None:
                self._start(ready[job], job, rows=len(trials))

    def _urgent_jobs(self, ready: dict[Job, Trial], seconds: float) -> list[Job]:
        """Return the jobs that cannot wait, and others for the cores that these leave free."""
        urgent = [job for job, trial in ready.items() if trial.is_urgent(job)]
        first = self._first.search
        if first in ready and first not in urgent and first.seconds < _FIRST_PROOF_PART * seconds:
            urgent.append(first)
        others = sorted((job for job in ready if job not in urgent), key=lambda job: job.rank)
        return urgent + others[: max(self._cores - len(urgent), 0)]

    def _ready_jobs(self, trial: Trial) -> list[Job]:
        """A fault only adds states. So while a program has no proof without faults, live runs get the time."""
        jobs = [job for job in trial.jobs if not job.is_over]
        return jobs if trial is self._first or self._first.search.is_over else jobs[:1]

    def _start(self, trial: Trial, job: Job, rows: int) -> None:
        started = [other for one in self._trials for other in one.jobs if other.worker is not None]
        if len(started) >= self._max_processes:  # the job whose turn comes last makes room
            paused = [other for other in reversed(started) if not other.is_running]
            max(paused, key=lambda other: other.rank).release()

        memory = self._memory // min(rows, self._max_processes)
        threads = max(self._cores // rows, 1)

        def work(channel: Channel) -> None:
            RowCheck(self._question, trial.fault, job.engine, channel).run(
                memory, threads, self._shares_plain_run(trial)
            )

        job.worker = Worker(f"the row {job.name}", work, is_scheduled=True, is_quiet=False)
        job.worker.set_paused(False)
        if not job.seconds:  # its first turn is lengthened until it reports
            job.expected_seconds = 0

    def _shares_plain_run(self, trial: Trial) -> bool:
        """The first row holds up to the last tick only after that run. A parameter of the user's own may change it."""
        first = self._first.row
        has_last_tick = any(limit.kind is LimitKind.LAST_TICK for limits in first.limits.values() for limit in limits)
        is_general = all(part.fault in faults.GENERAL for part in trial.parts or [trial])
        return self._first.search.is_over and first.outcome is Outcome.HOLDS and has_last_tick and is_general

    def _listen(self) -> None:
        trials = self._open_trials()
        wait_for_message(job.worker for trial in trials for job in trial.jobs if job.worker is not None)
        for trial in trials:
            for job in trial.jobs:
                self._listen_to(trial, job)
            if (trial.is_decided or trial.is_over) and not trial.no_effect:
                self._conclude(trial)

    def _listen_to(self, trial: Trial, job: Job) -> None:
        if job.worker is None:
            return
        try:
            for report in job.worker.messages():
                self._receive(trial, job, report)
        except GaveUp as loss:
            job.end()
            trial.losses.append(str(loss))
            if not trial.is_shown and not trial.is_refuted and job is trial.search:  # its audit has not ended
                trial.row = self._question.row(trial.fault, Outcome.UNKNOWN)
        except (UsageError, ModelMistake) as mistake:
            # A model may be invalid with one fault only, as if a program then calls what the virtual machine refuses.
            if trial is self._first:
                raise
            trial.end()
            if not trial.is_refuted:
                trial.row = self._question.row(trial.fault, Outcome.MODEL_ERROR, " ".join(str(mistake).split()))

    def _receive(self, trial: Trial, job: Job, report: Report) -> None:
        trial.take(job, report)
        if report.idle is not None:
            self._idle = {name: reason for name, reason in self._idle.items() if name in report.idle}
        if not report.is_last:
            return

        job.end()
        if job is self._first.search and not trial.has_answer and self._traits.has_live_runs:
            # A search with a fault would meet the same obstacle.
            for other in self._trials:
                other.search.end()

    def _conclude(self, trial: Trial) -> None:
        """Show the row. Only a search that a suite needs goes on."""
        self._show(trial)
        for job in trial.jobs:
            if job is not trial.search or not self._question.records:
                job.end()

    # The result

    def _show(self, trial: Trial, stop: str = "") -> None:
        """Make a row final. ``stop`` says why its jobs end early."""
        if trial.is_shown:
            return
        row = replace(trial.row, swept=trial.swept, outage=trial.outage or trial.row.outage)
        self._scheduler.note(f"{trial.fault.name}: {row.outcome.value}")
        if row.outcome is Outcome.UNKNOWN:
            row = replace(row, reason=trial.why_unknown(stop), is_endless=bool(trial.endless_growth))

        if trial is self._first and self._own_faults_of_first_row():
            row = replace(row, fault=NO_FURTHER_FAULT.name)

        # What the first row violates, too, says nothing about this fault.
        known = self._first.row.violated if trial is not self._first else {}
        named = telling(self._question.cls, [name for name in row.violated if name not in known])
        named += telling(self._question.cls, [name for name in row.violated if name in known])
        violations = [row.violated[name] for name in named]
        violations += [replace(one, is_telling=False) for one in row.violations if one.property not in named]
        if violations:
            row = replace(row, violations=tuple(violations), command=violations[0].command)

        trial.row = row
        trial.is_shown = True
        if trial.is_listed:
            self._on_row(row)

    def _table(self, deadline: Deadline) -> FaultTable:
        rows = []
        for trial in self._trials:
            if trial.is_listed:
                rows.append(replace(trial.row, rendered={**trial.row.rendered, RECORD: trial.record}))

        singles = [trial for trial in self._trials if not (trial.parts or trial.awaited or trial.is_shown)]
        not_tried = {trial.fault.name: self._why_idle(trial) for trial in singles if not trial.fault.is_variant}
        not_tried |= dict.fromkeys(self._faults_without_switch(), _NO_SWITCH)
        warnings = sorted_warnings(warning for row in rows[:1] for warning in row.warnings)
        notes = tuple(self._notes(rows))
        return FaultTable(
            self.title, tuple(rows), not_tried, notes, warnings, deadline.elapsed, deadline.is_interrupted
        )

    def _own_faults_of_first_row(self) -> list[str]:
        """Return the model's own faults that happen although their supposed switches are off."""
        return sorted({trial.fault.rule for trial in self._trials}.intersection(self._first.enabled or ()))

    def _faults_without_switch(self) -> list[str]:
        """Return the model's own faults for which there is no row, and which no search has found enabled."""
        if self._first.enabled is None:
            return []
        seen = {name for trial in self._trials for name in (trial.fault.rule, *(trial.enabled or ()))}
        return [name.replace("_", " ") for name in faults.permanent_faults(self._model) if name not in seen]

    def _notes_on_timing(self) -> Iterator[str]:
        again = [trial for trial in self._trials if trial.is_shown and not trial.is_listed]
        for outcome, words in ((Outcome.HOLDS, "no violation"), (Outcome.UNKNOWN, "not decided")):
            if names := [trial.awaited[0].fault.name for trial in again if trial.row.outcome is outcome]:
                yield f"{words} with the faults of timing that conclave run adds: {', '.join(names)}"
        for name, value in rival_timing(self._model).items():
            setting = f"{name}={self._model.declared_parameters[name].show(value)}"
            yield f"conclave run also lets candidates compete; for that in every row, add {setting}"

    def _notes(self, rows: list[FaultRow]) -> list[str]:
        notes = list(self._notes_on_timing())
        if len(self._trials) == 1 and not self._given_faults():
            notes.append("the model has no parameter for a fault; derive it from Crashes, or see conclave help faults")
        if rows[0].violations and len(rows) > 1:
            notes.append(f"violated already with {rows[0].fault}: {', '.join(rows[0].violated)}")
        enabled = self._first.enabled
        if enabled is None and any(self._idle.keys() & trial.fault.values.keys() for trial in self._trials):
            notes.append(f"the search with {rows[0].fault} has not ended, so a fault that was not tried may yet matter")

        permanent = [name for name in faults.permanent_faults(self._model) if enabled is None or name in enabled]
        permanent += [name for name in self._own_faults_of_first_row() if name not in permanent]
        if permanent and not self._given_faults():
            notes.append(f"every row has these faults, for which Conclave finds no parameter: {', '.join(permanent)}")

        is_shipped = self._question.cls.__module__.startswith("conclave.models.")  # the user cannot edit it
        if not is_shipped and (immortal := faults.immortal_parties(self._model)):
            remedy = "declare reboots = Param(0), and write Party(..., crashes=reboots, restarts=reboots)"
            notes.append(f"{' and '.join(immortal)} cannot crash; to try that, {remedy}")
        return notes

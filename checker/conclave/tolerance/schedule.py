"""Shares the cores and the time among the rows of the table of faults.

Jobs take turns. All get a short one before any gets a longer one, so a row that cannot be decided delays the others
only a little. A job that is not at work waits in its process, and loses nothing.

A row of a program has two jobs: live runs, which find most violations within seconds, and a search for the proof.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass, field, replace
from multiprocessing.connection import wait
from typing import Any

from conclave.base.cores import usable_cores
from conclave.base.deadline import Deadline, GaveUp, check_deadlines, interruptible
from conclave.base.errors import ModelMistake, UsageError
from conclave.language.diagnostics.warnings import sorted_warnings
from conclave.language.parameter_text import format_title, instantiate
from conclave.runs.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.runs.property_selection import select_properties
from conclave.runs.subject import subject_of
from conclave.runs.verdict import Outcome
from conclave.tolerance import faults
from conclave.tolerance.faults import NO_FAULT, NO_FURTHER_FAULT, Fault
from conclave.tolerance.job import RECORD, JobProcess, Question, Report, import_engines
from conclave.tolerance.rows import FaultRow, FaultTable, telling

_FIRST_TURN = 1.5
"""In seconds, without the start-up of the job."""
_GROWTH = 4
"""Each turn of a job is so many times as long as its last one. Equal turns would make all jobs end late."""
_MAX_SILENCE = 10.0
"""A job can pause only when it reports. After so many seconds without a report, the next one starts beside it."""
_MIN_JOB_BYTES = 512 << 20
_POLL_SECONDS = 0.1
_KILLED = "its process was killed, by the system if memory was short: give less with --memory"
_NO_SWITCH = "it is never enabled with these parameters; give those that allow it"


def default_seconds(pairs: bool) -> float:
    return 300.0 if pairs else 60.0


@dataclass(eq=False)
class _Job:
    engine: str
    turns: int = 0
    process: JobProcess | None = None
    is_working: bool = False
    is_over: bool = False
    heard_at: float = 0.0
    covered: str = ""


@dataclass(eq=False)
class _Trial:
    """The work on one row. ``row`` has what is known so far, and ``is_shown`` tells whether that is final."""

    fault: Fault
    jobs: list[_Job]
    parts: tuple[_Trial, ...] = ()
    """For a pair, its two faults."""
    row: FaultRow | None = None
    is_shown: bool = False
    no_effect: str = ""
    enabled: frozenset[str] | None = None
    """See ``Report``."""
    record: Any = field(default=None, repr=False)

    @property
    def is_refuted(self) -> bool:
        return self.row is not None and bool(self.row.violations)

    @property
    def search(self) -> _Job:
        return self.jobs[-1]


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
        self._subject = subject_of(self._model)
        self._idle = self._subject.idle_faults()

        self._first = self._new_trial(self._first_fault())
        singles = [self._new_trial(fault) for fault in self._single_faults()]
        if self._subject.has_compiled_steps:
            for trial in singles:
                trial.no_effect = faults.why_refused(question.cls, question.values, trial.fault)
        self._trials = [self._first, *singles, *(self._pairs(singles) if pairs else ())]
        self._first_turn = _FIRST_TURN
        self._on_row: Callable[[FaultRow], None] = lambda row: None

    @property
    def title(self) -> str:
        values = {name: value for name, value in self._question.values.items() if name in self._question.given}
        if "n" in self._model.parameters:
            values = {"n": self._model.parameters["n"], **values}
        return format_title(self._question.name, self._question.as_text(values))

    @property
    def candidates(self) -> list[FaultRow]:
        """The rows that the table may get, all unknown."""
        return [self._question.row(trial.fault, Outcome.UNKNOWN) for trial in self._trials if not trial.no_effect]

    # The rows

    def _new_trial(self, fault: Fault, *parts: _Trial) -> _Trial:
        if self._subject.has_live_runs:
            return _Trial(fault, [_Job(SIMULATE), _Job(EXPLORER, turns=1)], parts)
        return _Trial(fault, [_Job(EXPLORER if self._question.records else AUTO)], parts)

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
            is_refused = self._subject.refused_faults & values.keys()
            is_new = all(values != known.values for known in singles)
            if values and is_new and not self._question.given & values.keys() and not is_refused:
                singles.append(replace(fault, values=values))
        return [fault for fault in singles if self._is_accepted(fault)]

    def _is_accepted(self, fault: Fault) -> bool:
        declared = self._question.cls.declared_parameters
        return all(faults.accepts(declared[name], value) for name, value in fault.values.items())

    def _pairs(self, singles: list[_Trial]) -> list[_Trial]:
        possible = {trial.fault.name: trial for trial in singles if not trial.no_effect}
        pairs = faults.pairs_of([trial.fault for trial in possible.values()])
        return [
            self._new_trial(pair, possible[first.name], possible[second.name])
            for pair, first, second in pairs
            if self._is_accepted(pair)
        ]

    def _why_idle(self, trial: _Trial) -> str:
        """Return why a row is not checked, as far as is known. Any job may yet show that its fault matters."""
        reasons = (self._idle[name] for name in trial.fault.values if name in self._idle)
        of_parts = (part.no_effect for part in trial.parts if part.fault.is_variant and part.no_effect)
        return trial.no_effect or next(reasons, "") or next(of_parts, "")

    def _open_trials(self) -> list[_Trial]:
        return [t for t in self._trials if not self._why_idle(t) and not all(job.is_over for job in t.jobs)]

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
        if deadline.seconds is not None:  # the first turns of all rows take at most a third of the time
            share = deadline.seconds * self._cores / (3 * len(self._open_trials()))
            self._first_turn = min(_FIRST_TURN, share)

        try:
            with suppress(GaveUp), interruptible(deadline):
                while self._open_trials():
                    check_deadlines()
                    self._give_turns()
                    self._listen()
                    tried = [trial for trial in self._trials if not self._why_idle(trial)]
                    on_status(sum(trial.is_shown for trial in tried), len(tried))
        finally:
            for trial in self._trials:
                for job in trial.jobs:
                    self._release(job)

        for trial in self._trials:
            if not self._why_idle(trial):
                self._show(trial, "interrupted" if deadline.is_interrupted else "out of time")
        return self._table(deadline)

    def _give_turns(self) -> None:
        jobs = [(trial, job) for trial in self._open_trials() for job in trial.jobs if not job.is_over]
        busy = sum(job.is_working and time.monotonic() - job.heard_at < _MAX_SILENCE for _, job in jobs)
        waiting = sorted((pair for pair in jobs if not pair[1].is_working and self._may_work(*pair)), key=self._rank)

        for trial, job in waiting[: max(self._cores - busy, 0)]:
            if job.process is None:
                # The job whose turn comes last makes room, and begins again then.
                paused = [other for _, other in waiting if other.process is not None and not other.is_working]
                if sum(other.process is not None for _, other in jobs) >= self._max_processes:
                    if not paused:
                        return
                    self._release(paused[-1])

                searches = len({trial for trial, _ in jobs})
                memory = self._memory // min(searches, self._max_processes)
                threads = max(self._cores // searches, 1)
                job.process = JobProcess(self._question, trial.fault, job.engine, memory, threads)

            job.process.give_turn(self._first_turn * _GROWTH**job.turns)
            job.is_working = True
            job.heard_at = time.monotonic()

    def _may_work(self, trial: _Trial, job: _Job) -> bool:
        """A fault only adds states. So while a program has no proof without faults, live runs get the time."""
        has_live_runs = job is not trial.jobs[0] and not trial.jobs[0].is_over
        return not has_live_runs or trial is self._first or self._first.search.is_over

    def _rank(self, pair: tuple[_Trial, _Job]) -> tuple[int, bool, bool, bool]:
        """Order the jobs. A pair says more if each of its faults alone is survived."""
        trial, job = pair
        return job.turns, bool(trial.parts), any(part.is_refuted for part in trial.parts), job.engine == SIMULATE

    def _listen(self) -> None:
        jobs = {job.process.connection: (t, job) for t in self._trials for job in t.jobs if job.process is not None}
        for connection in wait(list(jobs), _POLL_SECONDS):
            trial, job = jobs[connection]
            if job.process is not None:  # unless the other job of its row has just ended it
                killed = Report(row=self._question.row(trial.fault, Outcome.UNKNOWN, _KILLED), is_last=True)
                self._receive(trial, job, job.process.receive() or killed)

    def _receive(self, trial: _Trial, job: _Job, report: Report) -> None:
        job.heard_at = time.monotonic()
        job.covered = report.covered or job.covered
        if report.idle is not None:
            self._idle = {name: reason for name, reason in self._idle.items() if name in report.idle}
        if report.enabled is not None:
            trial.enabled = report.enabled
        if report.is_paused:
            job.is_working = False
            job.turns += 1
        if report.is_last:
            self._end(job)

        if report.row is not None:
            trial.record = report.row.rendered.get(RECORD, trial.record)
            if not trial.is_shown and (report.row.violations or not trial.is_refuted):
                trial.row = report.row if report.is_last else replace(report.row, reason="")

        if report.problem is not None:
            self._fail(trial, report.problem)
        elif report.no_effect:
            trial.no_effect = report.no_effect
            self._end(*trial.jobs)
        elif self._is_decided(trial, job, report):
            self._show(trial)
            self._end(*(one for one in trial.jobs if one is not trial.search or not self._question.records))
        elif report.is_last and job is self._first.search:
            self._end(*(other.search for other in self._trials if len(other.jobs) > 1))

        if not trial.no_effect and all(one.is_over for one in trial.jobs):
            self._show(trial)

    def _is_decided(self, trial: _Trial, job: _Job, report: Report) -> bool:
        """After a violation, live runs look for others until their turn ends, and a search until its second does."""
        if trial.row is None:
            return False
        if trial.is_refuted:
            has_had_time = job.engine == SIMULATE or job.turns > 1
            return report.is_last or (report.is_paused and has_had_time)
        return report.is_last and (trial.row.outcome is Outcome.HOLDS or bool(trial.row.holding))

    def _fail(self, trial: _Trial, problem: Exception) -> None:
        """A model may be invalid with one fault only, as if a program then calls what the virtual machine refuses."""
        if trial is self._first or not isinstance(problem, UsageError | ModelMistake):
            raise problem
        if not trial.is_refuted:
            trial.row = self._question.row(trial.fault, Outcome.MODEL_ERROR, " ".join(str(problem).split()))
        self._end(*trial.jobs)

    def _end(self, *jobs: _Job) -> None:
        for job in jobs:
            job.is_over = True
            self._release(job)

    def _release(self, job: _Job) -> None:
        if job.process is not None:
            job.process.stop()
        job.process = None
        job.is_working = False

    # The result

    def _show(self, trial: _Trial, stop: str = "") -> None:
        """Make a row final. ``stop`` says why its jobs end early."""
        if trial.is_shown:
            return
        row = trial.row or self._question.row(trial.fault, Outcome.UNKNOWN)

        if row.outcome is Outcome.UNKNOWN and stop:
            covered = " and ".join(job.covered for job in trial.jobs if job.covered)
            if row.holding:
                reason = f"{stop} for {', '.join(row.undecided)}; the other properties hold{row.caveat}"
            elif covered:
                reason = f"no violation in {covered}"
            else:
                reason = f"{stop} before anything was checked"
            if row.reason:
                reason += f". No proof: {row.reason}"
            row = replace(row, reason=reason)

        if trial is self._first and self._own_faults_of_first_row():
            row = replace(row, fault=NO_FURTHER_FAULT.name)

        # What the first row violates, too, says nothing about this fault.
        known = self._first.row.violated if self._first.row and trial is not self._first else {}
        named = telling(self._question.cls, [name for name in row.violated if name not in known])
        named += telling(self._question.cls, [name for name in row.violated if name in known])
        violations = [row.violated[name] for name in named]
        violations += [replace(one, is_telling=False) for one in row.violations if one.property not in named]
        if violations:
            row = replace(row, violations=tuple(violations), command=violations[0].command)

        trial.row = row
        trial.is_shown = True
        self._on_row(row)

    def _table(self, deadline: Deadline) -> FaultTable:
        rows = []
        for trial in self._trials:
            if trial.is_shown and trial.row is not None:
                rows.append(replace(trial.row, rendered={**trial.row.rendered, RECORD: trial.record}))

        singles = [trial for trial in self._trials if not trial.parts and not trial.is_shown]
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

    def _notes(self, rows: list[FaultRow]) -> list[str]:
        notes = []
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

"""What is known of one row of the table of faults, and when that is enough. It runs nothing itself.

A ``RowTrial`` takes the reports of the row's jobs, and keeps the one with the most violations. After a counterexample,
the row gets a *grace period* in which other properties may fail, too. Ending at once would often name only a minor
property, and searching to the end would take the time of rows that have no answer yet.

The live runs of a program begin with a *sweep*, which injects the fault at each place in turn. Then they go on at
random. ``schedule.py`` gives the turns.
"""

import math
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Any

from conclave.base.scheduler import FIRST_TURN_SECONDS, TRUST, Contender
from conclave.base.text import Text, join_clauses
from conclave.base.work import BACKSTOP_FACTOR, BACKSTOP_MARGIN_SECONDS
from conclave.base.worker import Worker
from conclave.hints.faults.faults import Fault
from conclave.regression.faults.job import RECORD, Report
from conclave.regression.faults.rows import FaultRow
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.outage import Outage
from conclave.semantics.results.verdict import Outcome

# These decide how much a table says within its time, never whether that is true. No benchmark measures them, and
# ``tests/regression/faults/test_trial.py`` checks only which job comes first.

_GRACE_SECONDS = 6 * FIRST_TURN_SECONDS
"""Nominal seconds. With less, a violated row has more undecided properties. With more, other rows stay unknown."""
_LIVE_GRACE_SECONDS = FIRST_TURN_SECONDS
"""The grace period if live runs have found the violation. They prove nothing, so a longer one would decide little."""
SWEEP_SHARE = 8.0
"""The time of a sweep relative to that of a search. With less, searches delay the runs that find most violations."""
TICKS_SHARE = 1 / 32
"""For a row that needs fine ticks. With more, it takes the time of the rows that zones can decide."""
_RANDOM_RUNS_SHARE = 0.25
"""The same after the sweep. These runs never end, so with more they take the time of the proofs."""


class JobState(Enum):
    NEW = auto()
    STARTING = auto()
    """Its process loads and compiles the model, and has not reported yet."""
    WORKING = auto()
    OVER = auto()


@dataclass(eq=False)
class Job(Contender):
    """One engine on one row. ``covered`` says what it has explored, such as "120 states".

    work: the nominal seconds that it has reported.
    """

    engine: str = EXPLORER
    covered: str = ""
    state: JobState = JobState.NEW
    work: float = 0.0

    @property
    def spent(self) -> float:
        """Its work, or on a machine that is too slow for that, the work whose backstop it has reached."""
        return max(self.work, (self.wall_seconds - BACKSTOP_MARGIN_SECONDS) / BACKSTOP_FACTOR)

    @property
    def is_over(self) -> bool:
        return self.state is JobState.OVER

    @property
    def makes_live_runs(self) -> bool:
        return self.engine == SIMULATE

    @property
    def rank(self) -> float:
        """Start-up has a longer turn. Otherwise each row would compile in part before any row has a result."""
        if self.state is JobState.STARTING and self.share > TICKS_SHARE:
            return min(super().rank, self.seconds / TRUST)
        return super().rank

    def start(self, worker: Worker) -> None:
        self.worker = worker
        worker.set_paused(False)
        if self.state is JobState.NEW:
            self.state = JobState.STARTING

    def note_report(self, covered: str) -> None:
        if self.state is JobState.STARTING:
            self.state = JobState.WORKING
            self.seconds = 0  # start-up shows nothing, so it does not count
        self.covered = covered or self.covered

    def release(self) -> None:
        """Free its memory. With another turn, it begins again."""
        if self.worker is not None:
            self.worker.stop()
        self.worker = None

    def end(self) -> None:
        self.state = JobState.OVER
        self.release()


class RowState(Enum):
    OPEN = auto()
    ANSWERED = auto()
    """It has a proof or a counterexample, and may be in its grace period."""
    FINAL = auto()
    """The user may have seen it, so no report changes it. Its search may go on, to record a suite."""


@dataclass(eq=False)
class RowTrial:
    """The work on one row.

    jobs: the search, preceded by live runs if the model is a program.
    row: what is known so far.
    parts: for a pair, its two faults.
    awaited: if this repeats a row with the default timing, the rows that must end without a violation first.
    no_effect: why the fault cannot happen, if that is known.
    enabled: the rules of faults that are enabled in some state; None without a complete search.
    swept: the places and durations that the sweep has covered; None until it has ended.
    growth: names a number that keeps growing in the search.
    outage: the longest time without a leader in the live runs.
    record: the row's entry for a suite.
    losses: why jobs have ended without an answer.
    """

    fault: Fault
    jobs: list[Job]
    row: FaultRow
    parts: tuple[RowTrial, ...] = ()
    awaited: tuple[RowTrial, ...] = ()
    state: RowState = RowState.OPEN
    no_effect: str = ""
    enabled: frozenset[str] | None = None
    swept: str | None = None
    growth: str = ""
    outage: Outage | None = None
    record: Any = field(default=None, repr=False)
    losses: list[str] = field(default_factory=list)
    _end_of_grace: float = field(default=0.0, init=False)
    """In the state ``ANSWERED``, the value of ``spent`` at which the row ends."""

    @property
    def seconds(self) -> float:
        return sum(job.seconds for job in self.jobs)

    @property
    def spent(self) -> float:
        return sum(job.spent for job in self.jobs)

    @property
    def wall_seconds(self) -> float:
        return sum(job.wall_seconds for job in self.jobs)

    @property
    def search(self) -> Job:
        return self.jobs[-1]

    @property
    def endless_growth(self) -> str:
        """What keeps growing, unless the search has got through all the same."""
        return "" if self.row.checked else self.growth

    @property
    def is_refuted(self) -> bool:
        return bool(self.row.violations)

    @property
    def is_final(self) -> bool:
        return self.state is RowState.FINAL

    @property
    def is_listed(self) -> bool:
        """Whether the table has this row. A repetition with the default timing is listed only if it fails."""
        return self.is_final and (not self.awaited or self.row.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR))

    @property
    def is_over(self) -> bool:
        return all(job.is_over for job in self.jobs)

    @property
    def is_due(self) -> bool:
        """Whether the row should become final, even if some of its jobs could go on."""
        if self.state is not RowState.ANSWERED:
            return False
        # A row that holds waits a little for its sweep, which measures the time without a leader.
        awaits_sweep = self.row.outcome is Outcome.HOLDS and any(map(self._is_sweeping, self.jobs))
        return self.spent >= self._end_of_grace + (_GRACE_SECONDS if awaits_sweep else 0)

    def is_urgent(self, job: Job) -> bool:
        """Return whether the row needs a job for the least that it should say: a violation, or a sweep."""
        return self.is_refuted or self._is_sweeping(job)

    def _is_sweeping(self, job: Job) -> bool:
        return job.makes_live_runs and not job.is_over and self.swept is None

    def end(self) -> None:
        for job in self.jobs:
            job.end()

    def finalize(self, row: FaultRow) -> None:
        self.row = row
        self.state = RowState.FINAL

    def take(self, job: Job, report: Report) -> None:
        job.note_report(report.covered)
        self.growth = report.growth or self.growth
        self.outage = report.outage or self.outage
        if report.swept is not None:
            self.swept = report.swept
        if report.enabled is not None:
            self.enabled = report.enabled
        if report.no_effect:
            self.no_effect = report.no_effect
            self.end()
        if report.row is not None:
            self._take_row(job, report.row, report.is_last)

        has_last_turn = self.is_refuted and self._end_of_grace <= self.spent + _LIVE_GRACE_SECONDS
        if job.makes_live_runs and has_last_turn:
            job.share = math.inf  # a counterexample that is known must not wait for the turns of all other rows
        elif report.swept is not None:
            job.share = _RANDOM_RUNS_SHARE

    def _take_row(self, job: Job, row: FaultRow, has_ended: bool) -> None:
        """Keep the row with the most violations. Rows cannot be merged, since their runs stay in the workers."""
        self.record = row.rendered.get(RECORD, self.record)
        if self.is_final or _weight(row) < _weight(self.row):
            return

        # While a job works, its only reason for an unknown is that it has not ended.
        self.row = row if has_ended else replace(row, reason="")
        if not _is_answer(row, has_ended):
            return

        # In its first turn, a search reports by the clock.
        begin = self.spent if has_ended or job.makes_live_runs else max(self.spent, FIRST_TURN_SECONDS)
        end = begin + _grace_seconds(row, job, has_ended)
        if self.state is RowState.OPEN or end < self._end_of_grace:  # further violations do not prolong the period
            self._end_of_grace = end
        self.state = RowState.ANSWERED

    def why_unknown(self, stop: str) -> str:
        """Say what was tried. ``stop`` says why the jobs end early, if they do."""
        row = self.row
        obstacles = join_clauses(row.reason, *self.losses)
        if not stop:
            return obstacles

        obstacles = obstacles or self.endless_growth
        attempts = [f"{job.covered} ({max(job.seconds, 1):.0f} s)" for job in self.jobs if job.covered]
        if row.holding:
            reason = f"{stop} after {self.seconds:.0f} s"
        elif attempts:
            reason = f"no violation in {' and '.join(attempts)}"
            reason += f", with {self.swept}" if self.swept else ""
        else:
            reason = f"{stop} before anything was checked"
        if self.outage is not None and self.outage.is_stalled:
            reason = f"{self.outage.symptom}; {reason}"
        return Text(reason, ". No proof: ", obstacles) if obstacles else reason


def _is_answer(row: FaultRow, has_ended: bool) -> bool:
    """A counterexample counts at once. A proof counts when its job has ended, since later tests may withdraw it."""
    has_proof = row.outcome is Outcome.HOLDS or bool(row.holding)
    return bool(row.violations) or (has_ended and has_proof)


def _grace_seconds(row: FaultRow, job: Job, has_ended: bool) -> float:
    """Return how much longer the jobs of a row may work after this answer."""
    has_only_errors = {violation.outcome for violation in row.violations} == {Outcome.MODEL_ERROR}
    if has_only_errors and row.undecided:
        return _GRACE_SECONDS  # the other job may find a violation before it meets the error
    if has_ended:
        return 0
    return _LIVE_GRACE_SECONDS if job.makes_live_runs else _GRACE_SECONDS


def _weight(row: FaultRow) -> tuple[int, int]:
    """A violated property counts for more than a model error."""
    return sum(one.outcome is Outcome.VIOLATED for one in row.violations), len(row.violations)

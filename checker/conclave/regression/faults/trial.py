"""What is known of one row of the table of faults, and when that is enough. It runs nothing itself.

A ``Trial`` takes the reports of the row's jobs, and keeps the one with the most violations. It also sets the time at
which the row is final: at once if a job has ended with an answer, and a few turns after a counterexample, in which
other properties may fail too. ``schedule.py`` reads this, and gives the turns.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, field, replace
from typing import Any

from conclave.base.scheduler import FIRST_TURN_SECONDS, Task
from conclave.regression.faults.faults import Fault
from conclave.regression.faults.job import RECORD, Report
from conclave.regression.faults.rows import FaultRow
from conclave.semantics.results.engine_names import EXPLORER, SIMULATE
from conclave.semantics.results.outage import Outage
from conclave.semantics.results.verdict import Outcome

_EXTRA_TURNS = 6
"""After a counterexample, a search looks for those of other properties for the length of this many first turns."""
SWEEP_SHARE = 8.0
_DRAWING_SHARE = 0.25
"""The time of live runs during their sweep and after it, relative to that of a search."""


@dataclass(eq=False)
class Job(Task):
    """One engine on one row. ``covered`` is that of its last report."""

    engine: str = EXPLORER
    covered: str = ""
    is_over: bool = False

    def release(self) -> None:
        """Free its memory. With another turn, it begins again."""
        if self.worker is not None:
            self.worker.stop()
        self.worker = None

    def end(self) -> None:
        self.is_over = True
        self.release()


@dataclass(eq=False)
class Trial:
    """The work on one row.

    row: what is known so far, which is final once it ``is_shown``.
    parts: for a pair, its two faults.
    awaited: for a fault with the default timing, the rows that must not be violated. It gets a row only if it is.
    no_effect, enabled, swept, growth, outage: see ``Report``.
    losses: why jobs have ended without an answer.
    max_seconds: when the row is final, although some properties are undecided.
    """

    fault: Fault
    jobs: list[Job]
    row: FaultRow
    parts: tuple[Trial, ...] = ()
    awaited: tuple[Trial, ...] = ()
    is_shown: bool = False
    no_effect: str = ""
    enabled: frozenset[str] | None = None
    swept: str | None = None
    growth: str = ""
    outage: Outage | None = None
    record: Any = field(default=None, repr=False)
    losses: list[str] = field(default_factory=list)
    max_seconds: float = math.inf

    @property
    def is_refuted(self) -> bool:
        return bool(self.row.violations)

    @property
    def is_listed(self) -> bool:
        return self.is_shown and (not self.awaited or self.row.outcome in (Outcome.VIOLATED, Outcome.MODEL_ERROR))

    @property
    def is_over(self) -> bool:
        return all(job.is_over for job in self.jobs)

    @property
    def has_answer(self) -> bool:
        """Whether a job has a result that ends the row, although the row may yet wait for other jobs."""
        return self.max_seconds < math.inf or self.is_refuted

    @property
    def is_decided(self) -> bool:
        """A row that holds waits a little for its sweep, which tells the time without a leader."""
        is_sweeping = self.swept is None and any(job.engine == SIMULATE and not job.is_over for job in self.jobs)
        turns = _EXTRA_TURNS if is_sweeping and self.row.outcome is Outcome.HOLDS else 0
        return self.seconds >= self.max_seconds + turns * FIRST_TURN_SECONDS

    @property
    def seconds(self) -> float:
        return sum(job.seconds for job in self.jobs)

    @property
    def search(self) -> Job:
        return self.jobs[-1]

    @property
    def endless_growth(self) -> str:
        """What keeps growing, unless the search has got through all the same."""
        return "" if self.row.checked else self.growth

    def is_urgent(self, job: Job) -> bool:
        """Return whether the row needs a job for the least that it should say: a violation, or a sweep."""
        return self.is_refuted or (job.engine == SIMULATE and self.swept is None)

    def end(self) -> None:
        for job in self.jobs:
            job.end()

    def take(self, job: Job, report: Report) -> None:
        """Keep the row with the most violations. Rows cannot be merged, since their runs stay in the workers."""
        if job.expected_seconds == 0:  # start-up shows nothing, so it does not count
            job.expected_seconds = math.inf
            job.seconds = 0
        job.covered = report.covered or job.covered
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

        if job.engine == SIMULATE and self.is_refuted and self.max_seconds <= self.seconds + FIRST_TURN_SECONDS:
            job.share = math.inf  # a counterexample that is known must not wait for the turns of all other rows
        elif report.swept is not None:
            job.share = _DRAWING_SHARE

    def _take_row(self, job: Job, row: FaultRow, is_last: bool) -> None:
        self.record = row.rendered.get(RECORD, self.record)
        if not self.is_shown and _weight(row) >= _weight(self.row):
            self.row = row if is_last else replace(row, reason="")
            turns = self._turns_left(job, is_last)
            self.max_seconds = min(self.max_seconds, self.seconds + turns * FIRST_TURN_SECONDS)

    def _turns_left(self, job: Job, has_ended: bool) -> float:
        row = self.row
        if not row.violations:
            return 0 if has_ended and (row.outcome is Outcome.HOLDS or row.holding) else math.inf
        if row.undecided and all(one.outcome is Outcome.MODEL_ERROR for one in row.violations):
            return _EXTRA_TURNS  # the other job may find a violation before it meets the error
        if has_ended:
            return 0
        return 1 if job.engine == SIMULATE else _EXTRA_TURNS

    def why_unknown(self, stop: str) -> str:
        """Say what was tried. ``stop`` says why the jobs end early, if they do."""
        row = self.row
        obstacles = "; ".join(filter(None, [row.reason, *self.losses]))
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
        return f"{reason}. No proof: {obstacles}" if obstacles else reason


def _weight(row: FaultRow) -> tuple[int, int]:
    """A violated property counts for more than a model error."""
    return sum(one.outcome is Outcome.VIOLATED for one in row.violations), len(row.violations)

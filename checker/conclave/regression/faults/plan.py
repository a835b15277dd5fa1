"""Which rows the table of faults gets: one without a fault, one for each fault, and on request one for each pair.

A row has no fault of timing, or else an algorithm that relies on timing would fail in all of them. But ``conclave run``
has such faults by default. So if a model survives them alone, each row that it survives is checked again with them.
"""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ConclaveError
from conclave.hints.faults import faults
from conclave.hints.faults.faults import NO_FAULT, NO_FURTHER_FAULT, Fault
from conclave.language.parameter_text import format_title, instantiate
from conclave.language.timeouts.timing import timing_of
from conclave.questions.time_method import time_method
from conclave.regression.faults.job import FaultTableQuestion
from conclave.regression.faults.rows import FaultRow
from conclave.regression.faults.trial import SWEEP_SHARE, TICKS_SHARE, Job, RowTrial
from conclave.semantics.compiler.size_limits import require_size
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.questions import default_timing
from conclave.semantics.requests.request import Request
from conclave.semantics.results.advisor import Advisor
from conclave.semantics.results.engine_names import AUTO, EXPLORER, SIMULATE
from conclave.semantics.results.outage import TIME_LIMIT
from conclave.semantics.results.verdict import Outcome

_FIRST_ROW_SHARE = 4 * SWEEP_SHARE
"""The proofs of a program's other rows wait for that of the first. With less, all of them start later."""
_TIMING_SHARE = 0.25
"""The share of a repetition with the default timing. With more, rows without any answer stay unknown.

No test or benchmark depends on either value.
"""


class FaultPlan:
    """The trials of one table. Raises ``UsageError`` or ``ModelMistake`` if the model cannot be checked at all.

    first: the trial without a further fault.
    idle: by parameter, the faults that no code has been seen to notice so far, each with the reason.
    """

    def __init__(self, question: FaultTableQuestion, pairs: bool) -> None:
        self.question = question
        # This also fills the caches that all jobs inherit, such as that of a program's compiled modules.
        self.model = instantiate(question.cls, question.values)
        require_size(self.model)
        select_properties(self.model, question.properties)
        self._traits = Traits.of(self.model)
        self._advisor = Advisor.of(self.model)
        self.idle = self._advisor.idle_faults()

        self.first = self._new_trial(self._first_fault())
        if self._traits.has_live_runs:
            for job in self.first.jobs:
                job.share = _FIRST_ROW_SHARE
        singles = [self._new_trial(fault) for fault in self._single_faults()]
        if self._traits.has_compiled_steps:
            for trial in singles:
                trial.no_effect = faults.why_refused(question.cls, question.values, trial.fault)
        self.trials = [self.first, *singles, *(self._pairs(singles) if pairs else ())]
        self._add_default_timing(singles)

    @property
    def title(self) -> str:
        values = {name: value for name, value in self.question.values.items() if name in self.question.given}
        if "n" in self.model.parameters:
            values = {"n": self.model.parameters["n"], **values}
        return format_title(self.question.name, self.question.as_text(values))

    @property
    def has_outages(self) -> bool:
        """Whether rows may tell the longest time without a leader."""
        selected = select_properties(self.model, self.question.properties).names
        is_measured = timing_of(self.model).has_durations and not selected.isdisjoint(["recovery", TIME_LIMIT])
        return (self._traits.has_live_runs or is_measured) and self._advisor.leaderless_advice() is not None

    @property
    def candidates(self) -> list[FaultRow]:
        """The rows that the table may get."""
        return [trial.row for trial in self.trials if not trial.no_effect and not trial.awaited]

    def _new_trial(self, fault: Fault, *parts: RowTrial) -> RowTrial:
        if self._traits.has_live_runs:
            jobs = [Job(f"{fault.name} (live runs)", SWEEP_SHARE, engine=SIMULATE), Job(f"{fault.name} (search)")]
        else:
            jobs = [Job(fault.name, engine=EXPLORER if self.question.records else AUTO)]
            values = {**self.question.values, **fault.values}
            with suppress(ConclaveError):  # the job reports it
                if (
                    time_method(Request(self.model)).is_by_zones
                    and not time_method(Request(instantiate(self.question.cls, values))).is_by_zones
                ):
                    jobs[0].share = TICKS_SHARE
        return RowTrial(fault, jobs, self.question.row(fault, Outcome.UNKNOWN), parts)

    def _first_fault(self) -> Fault:
        if self.given_faults() or faults.permanent_faults(self.model):
            return NO_FURTHER_FAULT
        return NO_FAULT

    def given_faults(self) -> list[str]:
        off = faults.switched_off(self.question.cls)
        return [name for name, value in off.items() if self.model.parameters[name] != value]

    def _single_faults(self) -> list[Fault]:
        """Return the faults that the user has left open. Beside ``crashes=2``, a restart is one."""
        is_on = self.given_faults()
        singles: list[Fault] = []
        for fault in faults.faults_of(self.question.cls):
            values = {name: value for name, value in fault.values.items() if name not in is_on}
            is_refused = self._advisor.refused_faults & values.keys()
            is_new = all(values != known.values for known in singles)
            if values and is_new and not self.question.given & values.keys() and not is_refused:
                singles.append(faults.in_units_of(self.model, replace(fault, values=values)))
        return [fault for fault in singles if self._is_accepted(fault) and faults.fits(self.model, fault)]

    def _is_accepted(self, fault: Fault) -> bool:
        declared = self.question.cls.declared_parameters
        return all(faults.accepts(declared[name], value) for name, value in fault.values.items())

    def _pairs(self, singles: list[RowTrial]) -> list[RowTrial]:
        possible = {trial.fault.name: trial for trial in singles if not trial.no_effect}
        pairs = faults.pairs_of([trial.fault for trial in possible.values()])
        return [
            self._new_trial(pair, possible[first.name], possible[second.name])
            for pair, first, second in pairs
            if self._is_accepted(pair)
        ]

    def _add_default_timing(self, singles: list[RowTrial]) -> None:
        """Repeat each row with the faults of timing that ``conclave run`` has, once those alone are survived."""
        question = self.question
        names = {name for name, value in default_timing(question.cls).items() if value}
        timing_alone = [trial for trial in singles if names & trial.fault.values.keys() and not trial.no_effect]
        if not timing_alone:
            return

        for plain in [self.first, *singles]:
            repetition = self._new_trial(faults.with_default_timing(question.cls, plain.fault, question.given))
            if plain.no_effect or any(repetition.row.parameters == known.row.parameters for known in self.trials):
                continue
            repetition.awaited = (plain, *timing_alone)
            self.trials.append(repetition)
            if plain is self.first:
                timing_alone.append(repetition)
            else:
                repetition.search.share *= _TIMING_SHARE

    def keep_idle(self, unnoticed: Collection[str]) -> None:
        """A fault stays idle only while every job reports it as unnoticed."""
        self.idle = {name: reason for name, reason in self.idle.items() if name in unnoticed}

    def why_skipped(self, trial: RowTrial) -> str:
        """Return why a row is not checked, as far as is known. Any job may yet show that its fault matters."""
        if any(other.is_refuted or self.why_skipped(other) for other in trial.awaited):
            return "it would add nothing"
        reasons = (self.idle[name] for name in trial.fault.values if name in self.idle)
        of_parts = (part.no_effect for part in trial.parts if part.fault.is_variant and part.no_effect)
        return trial.no_effect or next(reasons, "") or next(of_parts, "")

    def wanted_trials(self) -> list[RowTrial]:
        return [trial for trial in self.trials if not self.why_skipped(trial)]

    def open_trials(self) -> list[RowTrial]:
        """Return the trials that can work now."""
        unfinished = (trial for trial in self.wanted_trials() if not trial.is_over)
        return [trial for trial in unfinished if all(other.is_final for other in trial.awaited)]

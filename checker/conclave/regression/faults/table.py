"""Turns trials into the rows and the notes of the table. A fault that was not tried is named, with the reason."""

from collections.abc import Iterator
from dataclasses import replace

from conclave.base.deadline import Deadline
from conclave.base.numerals import plural
from conclave.base.text import Summarized
from conclave.hints.faults import faults
from conclave.hints.faults.faults import NO_FURTHER_FAULT
from conclave.language.diagnostics.warnings import sorted_warnings
from conclave.language.timeouts.competition import competing_timing
from conclave.regression.faults.job import RECORD
from conclave.regression.faults.plan import FaultPlan
from conclave.regression.faults.rows import FaultRow, FaultTable, Violation, telling
from conclave.regression.faults.trial import RowTrial
from conclave.semantics.requests.questions import default_timing
from conclave.semantics.results.verdict import Outcome
from conclave.systems.programs.program import SHARED_PARTY

_NO_SWITCH = "it is never enabled with these parameters; give those that allow it"


def final_row(plan: FaultPlan, trial: RowTrial, stop: str) -> FaultRow:
    """Return the row as the user sees it. ``stop`` says why its jobs end early, if they do."""
    row = replace(trial.row, swept=trial.swept, outage=trial.outage or trial.row.outage)
    if row.outcome is Outcome.UNKNOWN:
        row = replace(row, reason=trial.why_unknown(stop), is_endless=bool(trial.endless_growth))
    if trial is plan.first and _own_faults_of_first_row(plan):
        row = replace(row, fault=NO_FURTHER_FAULT.name)
    if violations := _by_relevance(plan, trial):
        row = replace(row, violations=violations, command=violations[0].command)
    return row


def _by_relevance(plan: FaultPlan, trial: RowTrial) -> tuple[Violation, ...]:
    """Order the violations of a row. One that the first row has, too, says nothing about this fault."""
    violated = trial.row.violated
    known = plan.first.row.violated if trial is not plan.first else {}
    named = telling(plan.question.cls, [name for name in violated if name not in known])
    named += telling(plan.question.cls, [name for name in violated if name in known])
    counted = [replace(one, is_telling=False) for one in trial.row.violations if one.property not in named]
    return (*(violated[name] for name in named), *counted)


def build_table(plan: FaultPlan, deadline: Deadline, is_cut_short: bool) -> FaultTable:
    rows = []
    for trial in plan.trials:
        if trial.is_listed:
            rows.append(replace(trial.row, rendered={**trial.row.rendered, RECORD: trial.record}))

    singles = [trial for trial in plan.trials if not (trial.parts or trial.awaited or trial.is_final)]
    not_tried = {trial.fault.name: plan.why_skipped(trial) for trial in singles if not trial.fault.is_variant}
    not_tried |= dict.fromkeys(_faults_without_switch(plan), _NO_SWITCH)
    warnings = sorted_warnings(warning for row in rows[:1] for warning in row.warnings)
    notes = tuple(_notes(plan, rows))
    return FaultTable(
        plan.title, tuple(rows), not_tried, notes, warnings, deadline.elapsed, deadline.is_interrupted, is_cut_short
    )


def _own_faults_of_first_row(plan: FaultPlan) -> list[str]:
    """Return the model's own faults that happen although their supposed switches are off."""
    return sorted({trial.fault.rule for trial in plan.trials}.intersection(plan.first.enabled or ()))


def _faults_without_switch(plan: FaultPlan) -> list[str]:
    """Return the model's own faults for which there is no row, and which no search has found enabled."""
    if plan.first.enabled is None:
        return []
    seen = {name for trial in plan.trials for name in (trial.fault.rule, *(trial.enabled or ()))}
    return [name.replace("_", " ") for name in faults.permanent_faults(plan.model) if name not in seen]


def _notes_on_timing(plan: FaultPlan) -> Iterator[str]:
    again = [trial for trial in plan.trials if trial.is_final and not trial.is_listed]
    added = " or ".join(name.replace("_", " ") for name, value in default_timing(plan.question.cls).items() if value)
    for outcome, words in ((Outcome.HOLDS, "no violation"), (Outcome.UNKNOWN, "not decided")):
        if names := [trial.awaited[0].fault.name for trial in again if trial.row.outcome is outcome]:
            note = f"{words} with the faults of timing that conclave run adds: {', '.join(names)}"
            yield Summarized(note, f"with {added} added, {words} in {plural(len(names), 'row')}")
    for name, value in competing_timing(plan.model).items():
        setting = f"{name}={plan.model.declared_parameters[name].show(value)}"
        yield f"conclave run also lets candidates compete; for that in every row, add {setting}"


def _notes(plan: FaultPlan, rows: list[FaultRow]) -> list[str]:
    notes = list(_notes_on_timing(plan))
    if len(plan.trials) == 1 and not plan.given_faults():
        notes.append("the model has no parameter for a fault; derive it from Crashes, or see conclave help faults")
    if rows[0].violations and len(rows) > 1:
        notes.append(f"violated already with {rows[0].fault}: {', '.join(rows[0].violated)}")
    enabled = plan.first.enabled
    if enabled is None and any(plan.idle.keys() & trial.fault.values.keys() for trial in plan.trials):
        notes.append(f"the search with {rows[0].fault} has not ended, so a fault that was not tried may yet matter")

    permanent = [name for name in faults.permanent_faults(plan.model) if enabled is None or name in enabled]
    permanent += [name for name in _own_faults_of_first_row(plan) if name not in permanent]
    if permanent and not plan.given_faults():
        notes.append(f"every row has these faults, for which Conclave finds no parameter: {', '.join(permanent)}")

    is_shipped = plan.question.cls.__module__.startswith("conclave.models.")  # the user cannot edit it
    immortal = [title for name, title in faults.immortal_parties(plan.model).items() if name != SHARED_PARTY]
    if immortal and not is_shipped:
        remedy = "declare reboots = Param(0), and write Party(..., crashes=reboots, restarts=reboots)"
        notes.append(f"{' and '.join(immortal)} cannot crash; to try that, {remedy}")
    return notes

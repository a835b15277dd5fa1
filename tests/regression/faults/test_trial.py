"""The shares of a row's jobs follow what is known of the row."""

from dataclasses import replace
from itertools import count, permutations

import pytest

from conclave.base.scheduler import Scheduler
from conclave.hints.faults.faults import NO_FAULT
from conclave.language.properties import NO_MODEL_ERROR
from conclave.models.chang_roberts import ChangRoberts
from conclave.regression.faults.job import Report
from conclave.regression.faults.rows import FaultRow, Violation, caveat_of
from conclave.regression.faults.schedule import without_long_starts
from conclave.regression.faults.trial import SWEEP_SHARE, Job, RowState, RowTrial
from conclave.semantics.results.assumptions import Assumption, AssumptionKind
from conclave.semantics.results.engine_names import SIMULATE
from conclave.semantics.results.verdict import Outcome, Run, VerdictBuilder


@pytest.mark.parametrize(("outcome", "comes_first"), [(Outcome.VIOLATED, True), (Outcome.MODEL_ERROR, False)])
def test_live_runs_come_first_only_for_the_last_turn_of_their_row(outcome, comes_first):
    unknown = FaultRow("pause", {}, {}, Outcome.UNKNOWN, "", undecided=("recovery",))
    runs = Job("runs", SWEEP_SHARE, seconds=3.0, engine=SIMULATE)
    trial = RowTrial(NO_FAULT, [runs, Job("search")], unknown)

    refuted = replace(unknown, outcome=outcome, violations=(Violation("uniqueness", outcome, 9, "9 steps", "", ""),))
    trial.take(runs, Report(row=refuted, swept="a pause at 1 place"))
    assert (runs.rank < Job("runs of another row", SWEEP_SHARE).rank) == comes_first


def test_each_row_begins_although_the_first_turns_take_longer_than_the_limit():
    """On a busy machine, a job gets a tenth of a core, so its first turn would last 10 s."""
    unknown = FaultRow("fault", {}, {}, Outcome.UNKNOWN, "")
    jobs = [Job(f"runs {k}", SWEEP_SHARE, engine=SIMULATE, clock=lambda: 0.0) for k in range(11)]
    ready = {job: RowTrial(NO_FAULT, [job], unknown) for job in jobs}
    scheduler = Scheduler(2, clock=count(step=0.1).__next__)
    for _ in range(150):
        for job in scheduler.give_turns(without_long_starts(ready, cores=2, seconds=15)):
            job.note_report("1 random run")
    assert min(job.wall_seconds for job in jobs) >= 1


def test_a_row_that_holds_has_its_answer_while_it_waits_for_its_sweep():
    search = Job("search")
    trial = RowTrial(
        NO_FAULT, [Job("runs", engine=SIMULATE), search], FaultRow("no fault", {}, {}, Outcome.UNKNOWN, "")
    )
    assert trial.state is RowState.OPEN

    trial.take(search, Report(row=replace(trial.row, outcome=Outcome.HOLDS), is_last=True))
    assert trial.state is RowState.ANSWERED and not trial.is_due


def test_live_runs_are_urgent_until_they_have_their_sweep():
    runs = Job("runs", engine=SIMULATE)
    trial = RowTrial(NO_FAULT, [runs, Job("search")], FaultRow("no fault", {}, {}, Outcome.UNKNOWN, ""))
    reports = [Report("300 runs"), Report("301 runs", swept="a pause")]
    for report, is_urgent in zip(reports, [True, False], strict=True):
        trial.take(runs, report)
        assert trial.is_urgent(runs) == is_urgent and not trial.is_urgent(trial.search)


@pytest.mark.parametrize("violations", [(), (Violation("validity", Outcome.VIOLATED, 9, "9 steps", "", ""),)])
def test_a_row_that_is_not_fully_decided_names_what_is(violations):
    outcome = Outcome.VIOLATED if violations else Outcome.UNKNOWN
    row = FaultRow("pause", {}, {}, outcome, "", violations, ("uniqueness",), ("recovery",), " up to the horizon")
    assert "uniqueness holds up to the horizon; recovery un" in row.result_text


def test_a_row_names_what_grows_unless_its_search_gets_through():
    trial = RowTrial(NO_FAULT, [Job("search")], FaultRow("no fault", {}, {}, Outcome.UNKNOWN, ""))
    trial.take(trial.search, Report("9 states", growth="term keeps growing"))
    assert trial.why_unknown("out of time").endswith("No proof: term keeps growing")
    trial.take(trial.search, Report(row=replace(trial.row, undecided=("recovery",))))
    assert "growing" not in trial.why_unknown("out of time")


def test_of_several_bounds_on_one_fault_a_row_names_the_lowest():
    model = ChangRoberts()
    run = Run(model, "", {}, (VerdictBuilder(SIMULATE, model).build(NO_MODEL_ERROR, Outcome.HOLDS),))

    def proof(budget):
        bound = Assumption(AssumptionKind.EARLY_TIMEOUTS, covered=budget, condition=f"budget {budget}", brief="few")
        return run.with_assumptions(lambda _: [bound]).verdicts[0]

    for budgets in permutations((1, 3, None), 2):
        assert caveat_of([*map(proof, budgets)]) == f" in runs with budget {min(filter(None, budgets))}"

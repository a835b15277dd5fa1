"""The benchmark of first runs reads the output of ``conclave run --plan``."""

import pytest

from benchmarks import first_runs
from benchmarks.process import ROOT, Failed
from conclave.command.show_plan import plan_table
from conclave.language.data.variant import AS_WRITTEN
from conclave.workers.log import PlanEntry


def test_only_the_rows_without_an_engine_are_no_search():
    searches = [
        PlanEntry("as given", "explorer", {}, {}, AS_WRITTEN, states=1200, seconds=4.0, answer="3 ✓"),
        PlanEntry("without stalls", "explorer", {}, {}, AS_WRITTEN, seconds=9.0, is_in_worker=True),
    ]
    plan = plan_table(searches, {"start-up": 0.5, "proofs of reductions": 4.5}, 10.0)
    times, total = first_runs.times_outside_searches(f"latency  5 s\n\n{plan}")
    assert times == {"start-up": 0.5, "proofs of reductions": 4.5, "the rest": 1.0}
    assert total == 10.0


def test_an_output_without_a_plan_fails():
    with pytest.raises(Failed, match="no plan"):
        first_runs.times_outside_searches("conclave: there is no such model")


def test_the_marks_are_in_the_order_of_the_main_properties():
    assert first_runs.marks("draft n=3\n\n  ✗ termination  violated\n  ◐ uniqueness   holds\n") == "◐ ✗ –"


def test_each_check_has_its_draft():
    assert all((ROOT / "benchmarks/drafts" / check.split()[0]).exists() for check in first_runs.CHECKS)

"""Without ``--seconds``, the rows of a table share a budget of work."""

import pytest

from conclave import check_faults
from conclave.base import budgets
from conclave.command.main import main
from conclave.regression.faults.quotas import quotas
from conclave.regression.faults.trial import Job
from tests.fast_clock import FAST, set_clock_speed

ONLY_CRASHES = ("losses=0", "duplicates=0", "partitions=0", "broken_links=0", "cut_links=0", "pauses=0")


def test_what_a_job_leaves_goes_to_the_others() -> None:
    ended = Job("ended", work=2)
    small = Job("small")
    large = Job("large", share=3)
    ahead = Job("ahead", work=10)
    assert quotas(20, [small, large, ahead], [ended]) == {small: 2, large: 6, ahead: 2}


def test_a_slow_machine_decides_the_table(monkeypatch: pytest.MonkeyPatch) -> None:
    set_clock_speed(monkeypatch, FAST)
    off = dict.fromkeys(("crashes", "losses", "duplicates", "partitions", "broken_links", "cut_links", "pauses"), 0)
    table = check_faults("chang-roberts", n=2, properties="uniqueness", threads=1, **off)
    assert table.row("no fault").holding == ("uniqueness",) and not table.is_cut_short


def test_a_row_says_that_its_work_is_spent(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> None:
    monkeypatch.setattr(budgets, "FAULT_TABLE_WORK", 0.01)
    assert main(["faults", "bully", "n=9", "--threads", "1", *ONLY_CRASHES]) == 1
    printed = capsys.readouterr().out
    assert "out of work" in printed and "give more with --seconds" in printed

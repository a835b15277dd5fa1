"""The runs are judged by the deadline and the invariants of the model."""

import json
import re

import pytest

from conclave import invariant, measure_failover, reachable
from conclave.command.main import main
from conclave.explaining.failover.distribution import Estimate, share_of
from tests.explaining.failover import standby
from tests.explaining.failover.standby import Asleep, Standby, Yielding

STANDBY = f"{standby.__file__}:Standby"


@pytest.mark.parametrize(("deadline", "share"), [(229, 1), (255, 0.75), (320, 0.1), (330, 0)])
def test_the_share_of_the_runs_that_miss_the_deadline(deadline, share):
    """The time without a leader is uniform from 230 to 330."""
    times = measure_failover(Standby, leader_within=deadline, runs=2000)
    assert times.missed_share.low <= share <= times.missed_share.high < share + 0.05
    assert times.missed_deadline == (times.without_leader.values > deadline).sum()
    assert times.passed == (share == 0)


def test_without_a_deadline_there_is_no_share():
    times = measure_failover(Standby, runs=20)
    assert times.missed_share is None and "deadline" not in str(times)


@pytest.mark.parametrize(("deadline", "missed"), [("230ms", 0), ("0.229s", 20)])
def test_the_deadline_counts_while_a_fault_lasts_and_may_be_reached(deadline, missed):
    """The stall begins with the next heartbeat, so the standby takes over exactly 230 later."""
    times = measure_failover(Yielding, slow_links=2, longest_stall=2000, n=3, leader_within=deadline, runs=20)
    assert times.missed_deadline == missed


def test_a_run_without_a_leader_misses_any_deadline():
    assert measure_failover(Asleep, leader_within="1000s", runs=20).missed_deadline == 20


def test_each_output_has_the_share(capsys, tmp_path):
    page, run = tmp_path / "page.html", tmp_path / "run.json"
    line = ["failover", STANDBY, "leader_within=200", "--runs", "100"]
    assert main([*line, "--report", str(page), "--save", str(run)]) == 1
    for text in (capsys.readouterr().out, page.read_text()):
        assert "missed the deadline" in text and "100 of 100 runs: 100 % (96–100 %)" in text
    assert main(["replay", str(run)]) == 1
    assert "leader within: still violated" in capsys.readouterr().out

    assert main([*line, "--json"]) == 1
    data = json.loads(capsys.readouterr().out)
    assert [data[key] for key in ("deadline", "missed_deadline", "missed_share", "passed")] == [200, 100, 1, False]


def test_each_row_has_its_own_deadline(capsys):
    assert main(["failover", STANDBY, "leader_within=200..400:200", "--runs", "20"]) == 1
    assert re.findall(r"leader_within=(\d+) .* (\d+) of 20 runs: ", capsys.readouterr().out) == [
        ("200", "20"),
        ("400", "0"),
    ]


def test_the_table_has_the_interval_of_each_percentile(capsys):
    assert main(["failover", STANDBY, "--runs", "1000"]) == 0
    intervals = re.search(r"95 % confidence(.*)", capsys.readouterr().out)[1].split()
    for interval, exact in zip(intervals, (280, 280, 329), strict=True):
        low, high = map(float, interval.split("–"))
        assert exact - 8 < low <= exact <= high < exact + 8


@pytest.mark.parametrize(
    ("estimate", "text"),
    [
        (Estimate(10_012, 9_640, 10_420), "9600–10500"),
        (Estimate(0.3, 0.28, 0.32), "0.28–0.32"),
        (Estimate(0, 0, 0.383), "0–0.4"),
        (Estimate(990, 950, float("inf")), "900–∞"),
    ],
)
def test_an_interval_is_rounded_outwards(estimate, text):
    assert estimate.interval_text() == text


@pytest.mark.parametrize(
    ("count", "runs", "low", "high"), [(81, 263, 0.2553, 0.3662), (0, 20, 0, 0.1611), (1, 29, 0.0061, 0.1718)]
)
def test_a_share_has_the_score_interval(count, runs, low, high):
    share = share_of(count, runs)
    assert (share.low, share.high) == pytest.approx((low, high), abs=1e-4)


class Guarded(Standby):
    @invariant
    def someone_is_up(self):
        return any(self.alive[i] for i in self.Node)

    @invariant
    def standby_only_waits(self):
        return not self.leads[1]

    @reachable
    def standby_leads(self):
        return self.leads[1]


class Usurped(Standby):
    def is_rightful(self, i):
        return i == 0


class Tolerant(Usurped):
    claims = ("uniqueness", "recovery")


@pytest.mark.parametrize(
    ("cls", "violated"), [(Guarded, {"standby only waits": 20}), (Usurped, {"validity": 20}), (Tolerant, {})]
)
def test_the_invariants_that_a_model_claims_are_checked(cls, violated):
    times = measure_failover(cls, runs=20)
    assert times.invariants == violated and times.passed == (not violated)


def test_a_violated_invariant_is_named_and_saved(capsys, tmp_path):
    run = tmp_path / "run.json"
    assert main(["failover", f"{__file__}:Guarded", "--runs", "20", "--save", str(run)]) == 1
    text = capsys.readouterr().out
    assert "standby only waits: in 20 of 20 runs" in text and "do not check standby leads" in text
    assert main(["replay", str(run)]) == 1
    assert "standby only waits: still violated" in capsys.readouterr().out

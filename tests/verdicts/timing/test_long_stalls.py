"""A standby waits k periods, however it counts them. A stall that long gives two leaders."""

import pytest

from conclave import check
from conclave.checking.run_engine import run_engine
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import middle
from tests.verdicts.timing.counting_standby import standby

pytestmark = pytest.mark.soundness


def assert_replays(cls, result, **parameters):
    saved = save(result, result.violated["uniqueness"])
    assert replay_saved(cls(**parameters), saved).verdict.outcome is Outcome.VIOLATED


@pytest.mark.parametrize(
    ("parameters", "limit"),
    [({}, "for stalls up to 200"), ({"slow_links": 0, "pauses": 1}, "for pauses up to 200")],
    ids=["stall", "pause"],
)
def test_the_default_stall_is_the_sum_of_the_timeouts_and_a_tick(parameters, limit):
    verdict = check(standby("up", "alone", 6, 100), properties="uniqueness", **parameters).verdict("uniqueness")
    assert (verdict.sign, verdict.qualifier) == ("◐", f" {limit}")


@pytest.mark.middle
def test_a_state_that_needs_a_longer_stall_is_unreachable_only_within_the_limit():
    more = "\n    @reachable\n    def takes_over(self):\n        return self.leads[1]\n"
    cls = standby("up", "alone", 6, 100, more)
    verdict = check(cls, properties="takes over").verdict("takes over")
    assert verdict.outcome is Outcome.UNKNOWN
    assert verdict.reason.startswith("no run reaches such a state for stalls up to 200, ")
    assert check(cls, properties="takes over", wider=4).verdict("takes over").has_witness


def test_a_stall_that_is_given_is_no_limit():
    assert check(standby("up", "alone", 6, 100), properties="uniqueness", longest_stall=200).bounded == {}


@pytest.mark.parametrize("fault", [{}, middle({"slow_links": 0, "pauses": 1})], ids=str)
@pytest.mark.parametrize("count", ["down", middle("flags"), middle("queue")])
def test_the_standby_takes_over_in_a_longer_stall(count, fault):
    cls = standby(count, "answers", 6, 100)
    assert_replays(cls, check(cls, properties="uniqueness", wider=4, **fault), **fault)


@pytest.mark.parametrize(("k", "period"), [(10, 100), middle(70, 0.5)])
@pytest.mark.middle
def test_a_silent_link_finds_what_no_stage_reaches(k, period):
    """The stall begins with a heartbeat, when the standby may have counted one or two misses already."""
    cls = standby("up", "alone", k, period)
    request = Request(cls(), properties=["uniqueness"], wider=2, widening_seconds=600)
    result = run_engine(request)
    verdict = result.violated["uniqueness"]
    assert [step.rule.name for step in verdict.trace if step.rule.name in ("slow_link", "cut_link")] == ["slow_link"]
    needed = float(verdict.reason.rpartition("needs a stall of ")[2].removesuffix("."))
    assert (k - 2) * period <= needed <= k * period
    assert_replays(cls, result)
    assert run_engine(request.with_tactics(widening_seconds=0)).verdict("uniqueness").sign == "◐"

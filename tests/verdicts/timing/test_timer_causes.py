"""What *Why* and the notes say of a model with durations is true, and following their advice works."""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from tests.random_cases import cases
from tests.verdicts.timing.elections import RIVALS, explore, standby

pytestmark = pytest.mark.usefixtures("trials")


@settings(max_examples=cases(12), derandomize=True)
@given(st.sampled_from([10, 30]), st.sampled_from([0, 10]), st.sampled_from([0, 20]), st.booleans())
def test_why_tells_a_slow_link_from_a_short_timeout(period, latency, margin, restarts):
    silence = period + latency + margin
    why = explore(standby(period, silence, restarts), latency=latency).violated["uniqueness"].why
    assert ("Without a stall (slow_links=0), uniqueness holds" in why) == (restarts and margin > 0)
    advice = " ".join(explore(standby(period, silence, restarts), latency=latency, slow_links=0).notes)
    assert (f"take_over(i=1) expires after {silence} (take_over)," in advice) == (restarts and margin == 0)
    assert (f"With after={silence + 1} for take_over, uniqueness holds" in advice) == (restarts and margin == 0)
    assert "restart" not in why
    assert "prompt" not in why and "no order" not in why


@pytest.mark.middle
@pytest.mark.parametrize(
    ("duration", "latency"),
    [("40", 0), ("(40, 60)", 0), ("(40, 50), random=True", 10)],
)
def test_the_range_that_is_proposed_for_ties_ends_them(duration, latency):
    def rivals(arguments):
        source = re.sub(r"random=\{\w+\}", f"after={arguments}", RIVALS).format(processes="Election.Node")
        return explore(source, latency=latency, slow_links=0, properties="termination")

    run = rivals(duration)
    (note,) = [note for note in run.notes if "random=True) for" in note]
    assert "strong" not in run.violated["termination"].why and "would hold" not in run.violated["termination"].why
    assert rivals(re.search(r"after=(\(.*?\))", note)[1] + ", random=True").holds


def test_a_timeout_without_a_duration_is_not_blamed_without_a_trial():
    source = standby(0, 20, bound="when(self.net.count(0, 1) == 0)", decorator="@timeout(i=Election.Node)")
    assert "no order" not in explore(source, slow_links=0).violated["uniqueness"].why


@pytest.mark.soundness
@settings(max_examples=cases(8), derandomize=True)
@given(st.integers(1, 3), st.sampled_from([30, 5]))
@pytest.mark.middle
def test_a_bound_on_a_link_does_not_hide_a_slow_link(room, silence):
    verdict = explore(standby(1, silence, bound=f"within(self.net.count(0, 1) < {room})")).verdict("uniqueness")
    assert verdict.outcome.value == "violated" or f"while net.count(0, 1) < {room}" in verdict.qualifier

"""A change that does not help an algorithm does not help its verdicts."""

from dataclasses import replace
from random import Random

import pytest

from conclave.semantics.results.cutoffs import HORIZON_KINDS
from tests.laws.families import Duration
from tests.laws.question import HOLDS, VIOLATED, answer
from tests.laws.relations import assert_no_violation_is_lost, assert_same_verdicts, require
from tests.laws.subjects import ALL, TIMED, chosen, generated, member, subject
from tests.laws.timing import in_smaller_unit, with_idle_timer
from tests.laws.widening import factor_for

pytestmark = pytest.mark.soundness

STANDBYS = generated("Standby", "Jitter")
SAFETY = ("no model error", "uniqueness", "validity")

OF_QUIESCENT_STATES = ("agreement", "no dead leader", "no stuck state")
"""A limit: with a periodic timer, no state is quiescent. These may then hold, if the verdict is called vacuous."""


@pytest.mark.parametrize("name", chosen(ALL, "Asks-0 Bounded-4 plain/ring,n=2,crashes=1"))
def test_an_idle_timer_hides_no_violation(name: str) -> None:
    question = subject(name)
    duration = Random(name).choice([100, 200, 700]) if name in TIMED else 2
    assert_no_violation_is_lost(question, with_idle_timer(question, duration), OF_QUIESCENT_STATES)


@pytest.mark.parametrize("name", chosen(TIMED, "Bounded-4 Jitter-0 Lock-0"))
def test_an_idle_random_timer_hides_no_violation(name: str) -> None:
    question = subject(name)
    assert_no_violation_is_lost(question, with_idle_timer(question, (100, 200)), OF_QUIESCENT_STATES)


def _ends(duration: Duration) -> tuple[int, ...]:
    return duration if isinstance(duration, tuple) else (duration,)


@pytest.mark.parametrize("bound", ["spread", "last_beat", "link_bound"])
@pytest.mark.parametrize("name", chosen(STANDBYS, "Standby-19 Standby-21"))
def test_numbered_or_bounded_heartbeats_hide_no_violation(name: str, bound: str) -> None:
    """The bound may end the heartbeats before a violation. The ◐ then names it, and wider limits find it."""
    standby = member(name)
    violated = answer(standby.question).having(VIOLATED)
    if not violated:
        return

    bounded = replace(standby, **{bound: 2}).question.about(*sorted(violated))
    hidden = violated & answer(bounded).having(HOLDS)
    require(hidden <= answer(bounded).bounded_by(HORIZON_KINDS), "a verdict omits the bound", standby.question, bounded)
    if hidden:
        heartbeats = max(_ends(standby.wait)) // min(_ends(standby.period)) + 2
        assert_no_violation_is_lost(standby.question, bounded.about(*sorted(hidden)).widened(factor_for(2, heartbeats)))


@pytest.mark.parametrize("name", chosen(STANDBYS, "Standby-19 Standby-21 Standby-28"))
def test_a_second_network_hides_no_violation(name: str) -> None:
    """Each heartbeat is sent on both networks, so it takes two losses to lose one."""
    standby = member(name)
    split = replace(standby, is_split=True).question
    assert_no_violation_is_lost(standby.question, split.given(losses=2 * standby.parameters.get("losses", 0)))


@pytest.mark.parametrize("name", chosen(generated("Jitter"), "Jitter-0 Jitter-1 Jitter-3"))
def test_random_heartbeats_hide_no_violation(name: str) -> None:
    """The chance that a heartbeat is too late returns with every heartbeat."""
    standby = member(name)
    assert_no_violation_is_lost(standby.question, replace(standby, is_period_random=True).question)


@pytest.mark.parametrize("name", chosen(generated("Lock"), "Lock-0 Lock-10"))
def test_random_retries_at_a_store_hide_no_violation(name: str) -> None:
    """The store serves one node at a time, so a tie does no harm."""
    lock = member(name)
    assert_no_violation_is_lost(replace(lock, is_random=False).question, replace(lock, is_random=True).question)


@pytest.mark.parametrize("name", chosen(generated("Standby"), "Standby-2 Standby-8 Standby-18 Standby-19"))
def test_counted_short_timeouts_are_as_safe_as_a_long_one(name: str) -> None:
    """The default stall follows the durations, so both get one that outlasts the wait."""
    standby = member(name)
    counting = replace(standby, wait=100, rounds=standby.wait // 100)
    can_stall = standby.parameters["slow_links"] or "pauses" in standby.parameters
    stall = {"longest_stall": standby.wait + standby.period} if can_stall else {}
    assert_same_verdicts(*(one.question.given(**stall).about(*SAFETY) for one in (standby, counting)))


@pytest.mark.parametrize("name", chosen(TIMED, "Lease-2 Lock-9 bully_timed,n=2,crashes=1"))
@pytest.mark.parametrize("factors", [(3, 7, 1000), (0.001,)], ids=["whole", "decimal"])
def test_the_unit_of_time_only_scales_the_figure(name: str, factors: tuple[float, ...]) -> None:
    factor = Random(name).choice(factors)
    question = subject(name)
    scaled = in_smaller_unit(question, factor)
    assert_same_verdicts(question, scaled)

    expected = answer(question).figure
    if expected is not None and expected.time is not None:
        expected = replace(expected, time=round(factor * expected.time, 3))
    require(answer(scaled).figure == expected, f"the figure is not {expected}", question, scaled)

"""Different questions about one model have consistent answers."""

from dataclasses import replace
from random import Random

import pytest

from tests.laws.question import HOLDS, UNKNOWN, VIOLATED, Figure, answer
from tests.laws.relations import assert_no_violation_is_lost, assert_same_verdicts, require
from tests.laws.subjects import ALL, TIMED, chosen, generated, member, subject

pytestmark = pytest.mark.soundness

WITH_LATENCY = generated("Standby", "Jitter", "Bounded", "Probes", "Vote", "Ranks")


@pytest.mark.parametrize("name", chosen(ALL, "Bids-0 Jitter-0 Vote-0"))
def test_a_property_alone_has_the_verdict_that_it_has_among_all(name: str) -> None:
    question = subject(name)
    properties = sorted(answer(question).verdicts.keys() - {"no model error"})
    one = Random(name).choice(properties)
    assert_same_verdicts(question, question.about(one), [one])


@pytest.mark.parametrize("name", chosen(TIMED, "Lock-1 Lease-3 raft_timed,n=2,slow_links=0"))
def test_leader_within_holds_exactly_from_the_figure_on(name: str) -> None:
    """If the figure is "at least", a bound may stop time before the limit. Below it, the property still cannot hold."""
    question = subject(name)
    figure = answer(question).figure
    if figure is None or not figure.time:
        return

    if figure.is_exact:
        expected = {figure.time - 1: {VIOLATED}, figure.time: {HOLDS}}
    else:
        expected = {figure.time - 1: {VIOLATED, UNKNOWN}}
    for limit, right in expected.items():
        limited = question.given(leader_within=limit).about("leader within")
        found = answer(limited).verdicts["leader within"]
        require(found in right, f"leader within {limit}: {found}, with {figure}", question, limited)


@pytest.mark.parametrize("more", ["latency", "slow_links"])
@pytest.mark.parametrize("name", chosen(WITH_LATENCY, "Jitter-0 Ranks-0"))
def test_a_worse_network_hides_no_violation(name: str, more: str) -> None:
    """Both parameters are upper limits, so each run remains possible."""
    question = subject(name)
    value = dict(question.parameters)[more] + (100 if more == "latency" else 1)
    assert_no_violation_is_lost(question, question.given(**{more: value}))


@pytest.mark.parametrize("name", chosen(generated("Lock"), "Lock-3 Lock-5 Lock-9"))
def test_a_lock_is_without_a_leader_for_its_delay_and_one_retry(name: str) -> None:
    """All nodes may retry at the instant before the lock opens. Their ties do not restart the time."""
    lock = replace(member(name), last_try=None)
    question = lock.question.given(crashes=0)
    expected = Figure(lock.delay + lock.retry[1])
    require(answer(question).figure == expected, f"the figure is not {expected}", question)

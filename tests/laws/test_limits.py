"""Ticks, bounds and the length of a stall keep a search finite. No ✓ and no exact figure depends on them."""

import pytest

from tests.laws.question import HOLDS, Question, answer
from tests.laws.relations import assert_no_exact_figure_grows, assert_no_proof_is_refuted, require
from tests.laws.subjects import ALL, TIMED, chosen, subject
from tests.laws.timing import with_higher_bounds

pytestmark = pytest.mark.soundness


def assert_nothing_gets_worse(question: Question, wider: Question) -> None:
    assert_no_proof_is_refuted(question, wider)
    assert_no_exact_figure_grows(question, wider)


def has_bound(name: str) -> bool:
    source = subject(name).source
    return "within(" in source or "Counter(" in source


def can_stall(name: str) -> bool:
    question = subject(name)
    parameters = dict(question.parameters)
    return "Network(" in question.source and bool(parameters.get("slow_links") or parameters.get("pauses"))


@pytest.mark.parametrize("name", chosen(TIMED, "Lock-3 Lease-2 Ranks-0 Vote-0 raft_timed,n=2,slow_links=0"))
def test_a_finer_resolution_makes_nothing_worse(name: str) -> None:
    question = subject(name)
    if answer(question).having(HOLDS):
        tick = answer(question).tick
        require(tick is not None, "a ✓ does not state its resolution", question)
        finer = max(part for part in range(1, tick) if tick % part == 0)
        assert_nothing_gets_worse(question, question.given(resolution=finer))


@pytest.mark.parametrize("name", chosen(filter(has_bound, ALL), "Bounded-19 Lock-6 Bids-0 lease,n=2,drift=1"))
def test_a_higher_bound_makes_nothing_worse(name: str) -> None:
    """With durations, the higher bound lets time pass until the longest timeout expires."""
    question = subject(name)
    assert_nothing_gets_worse(question, with_higher_bounds(question, 8 if name in TIMED else 1))


@pytest.mark.parametrize("name", chosen(filter(can_stall, TIMED), "Probes-11 Watchdog-8"))
def test_a_stall_ten_times_as_long_makes_nothing_worse(name: str) -> None:
    """A ✓ that states no limit is about stalls of any length."""
    question = subject(name)
    stall = answer(question).longest_stall or 500
    assert_nothing_gets_worse(question, question.given(longest_stall=10 * stall))

"""The two exact laws of the marks: no wider limit refutes a ✓, and nothing within its printed scope refutes a ◐.

The second question of each law has its limits written into the model or its parameters, so it relies on no widening.
Both laws cover the longest time without a leader, too. The cases have bugs not far beyond a limit: a verdict that omits
that limit, or overstates it, is refuted.
"""

from collections import defaultdict
from collections.abc import Callable
from dataclasses import replace

import pytest

from tests.laws.question import BOUNDED, PROVED, Question, answer
from tests.laws.relations import assert_no_exact_figure_grows, assert_nothing_is_refuted, assert_verdict, require
from tests.laws.subjects import ALL, TIMED, UNTIMED_FAMILIES, chosen, generated, subject
from tests.laws.timing import with_bounds
from tests.laws.widening import within_scope

pytestmark = pytest.mark.soundness


def has_bound(name: str) -> bool:
    source = subject(name).source
    return "within(" in source or "Counter(" in source


def can_stall(name: str) -> bool:
    question = subject(name)
    parameters = dict(question.parameters)
    return "Network(" in question.source and bool(parameters.get("slow_links") or parameters.get("pauses"))


def assert_proofs_survive(question: Question, widen: Callable[[Question], Question]) -> None:
    if proved := answer(question).marked(PROVED):
        wider = widen(question).about(*sorted(proved))
        assert_nothing_is_refuted(question, wider)
        assert_no_exact_figure_grows(question, wider)


@pytest.mark.parametrize("name", chosen(TIMED, "Lock-3 Lease-2 Ranks-0 Vote-0"))
def test_no_finer_tick_refutes_a_proof(name: str) -> None:
    def with_finer_tick(question: Question) -> Question:
        tick = answer(question).tick
        require(tick is not None, "a ✓ does not state its resolution", question)
        return question.given(resolution=max(part for part in range(1, tick) if tick % part == 0))

    assert_proofs_survive(subject(name), with_finer_tick)


@pytest.mark.parametrize("name", chosen(filter(has_bound, ALL), "Bounded-19 Bids-0 lease,n=2,drift=1"))
def test_no_higher_bound_refutes_a_proof(name: str) -> None:
    """With durations, the higher bound lets time pass until the longest timeout expires."""
    more = 8 if name in TIMED else 1
    assert_proofs_survive(subject(name), lambda question: with_bounds(question, lambda limit: limit + more))


@pytest.mark.parametrize("name", ["cases/numbered_beats,partitions=1,wait=2000", "cases/wrapping_epochs,last=20"])
def test_no_bound_sixteen_times_as_high_refutes_a_proof(name: str) -> None:
    question = subject(name).about("uniqueness")
    assert_proofs_survive(question, lambda narrow: with_bounds(narrow, lambda limit: 16 * limit))


STALLING_CASES = "cases/missed_beats,limit=5 cases/counted_probes,pauses=1,slow_links=0"


@pytest.mark.parametrize("name", chosen(filter(can_stall, TIMED), f"Probes-11 Watchdog-8 {STALLING_CASES}"))
def test_no_longer_stall_refutes_a_proof(name: str) -> None:
    stall = 10 * (answer(subject(name)).longest_stall or 500)
    assert_proofs_survive(subject(name), lambda question: question.given(longest_stall=stall))


@pytest.mark.parametrize("name", chosen(generated("Asks"), "Asks-0 Asks-1 Asks-2"))
def test_no_further_early_timeouts_refute_a_proof(name: str) -> None:
    """A node asks up to four times, and leads at its next timeout."""
    assert_proofs_survive(subject(name), lambda question: question.given(early_timeouts=5))


def assert_scopes_are_true(question: Question) -> None:
    by_scope = defaultdict(list)
    for name, cutoffs in answer(question).cutoffs.items():
        by_scope[cutoffs].append(name)
    for cutoffs, names in by_scope.items():
        explicit = within_scope(question, cutoffs).about(*names)
        assert_nothing_is_refuted(question, explicit)
        assert_no_exact_figure_grows(question, explicit)


GENERATED = [name for name in TIMED if "," not in name] + generated(*UNTIMED_FAMILIES)
"""Each has at most one bound, in the form that ``within_scope`` can rewrite."""


@pytest.mark.parametrize("name", chosen(GENERATED, "Bounded-19 Lock-6 Probes-11 Bids-0 Tickets-0 Watchdog-8"))
def test_nothing_within_the_first_scope_refutes_a_bounded_proof(name: str) -> None:
    assert_scopes_are_true(subject(name))


@pytest.mark.parametrize("name", chosen(GENERATED, "Bids-0 Watchdog-8"))
def test_nothing_within_a_demanded_scope_refutes_a_bounded_proof(name: str) -> None:
    assert_scopes_are_true(subject(name).widened(4))


NEAR_BUGS = [
    ("cases/missed_beats,limit=5", 1),
    ("cases/missed_beats,limit=11", 4),
    ("cases/numbered_beats,partitions=1,wait=2000", 4),
    ("cases/counted_timer,partitions=1,last=6", 4),
    ("cases/wrapping_epochs,last=63", 4),
    ("cases/wrapping_epochs,last=100", 1),
]


@pytest.mark.parametrize(("name", "factor"), NEAR_BUGS)
def test_a_bug_near_the_limits_is_outside_the_printed_scope(name: str, factor: int) -> None:
    """``--bounded`` keeps the bounds that saturated gaps would lift."""
    question = replace(subject(name), is_bounded=True).about("uniqueness").widened(factor)
    assert_verdict(question, BOUNDED)
    assert_scopes_are_true(question)


@pytest.mark.parametrize("name", chosen(generated("Bids"), "cases/wrapping_epochs,last=1,size=200"))
def test_nothing_within_the_scope_that_a_check_reaches_unasked_refutes_a_bounded_proof(name: str) -> None:
    assert_scopes_are_true(subject(name).about("uniqueness").with_time_to_widen())

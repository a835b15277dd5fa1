"""The turns of the scheduler, on a clock of the test's own."""

from __future__ import annotations

import math
from itertools import count, groupby

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.base.scheduler import FIRST_TURN_SECONDS, TRUST, Contender, Scheduler
from tests.generation.drawing import seeded

pytestmark = pytest.mark.quick
TICK = FIRST_TURN_SECONDS / 4


def play(contenders, cores, ticks):
    scheduler = Scheduler(cores, count(0, TICK).__next__)
    return ["".join(contender.name for contender in scheduler.give_turns(contenders)) for _ in range(ticks)]


def test_each_turn_doubles_the_time_of_a_contender():
    turns = [(name, len(list(ticks))) for name, ticks in groupby(play([Contender("a"), Contender("b")], 1, 64))]
    assert turns == [("a", 4), ("b", 4), ("a", 4), ("b", 4), ("a", 8), ("b", 8), ("a", 16), ("b", 16)]


def test_a_contender_that_expects_to_end_soon_has_its_cores_until_it_is_late():
    ticks = play([Contender("a"), Contender("b", cores=2, expected_seconds=FIRST_TURN_SECONDS)], 2, int(4 * TRUST) + 1)
    assert ticks == ["b"] * int(4 * TRUST) + ["ab"]


TASKS = st.tuples(st.sampled_from([0.25, 1]), st.sampled_from([1, 2]), st.sampled_from([0, 5, math.inf]))


@seeded(10)
@given(st.tuples(*[TASKS] * 5))
def test_no_contender_starves_whatever_the_others_promise(drawn):
    contenders = [Contender(name, *numbers) for name, numbers in zip("abcde", drawn, strict=True)]
    play(contenders, 2, 4000)
    assert min(contender.seconds for contender in contenders) >= max(contender.seconds for contender in contenders) / (
        16 * TRUST
    )

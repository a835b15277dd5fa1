"""The turns of the scheduler, on a clock of the test's own."""

from __future__ import annotations

import math
from itertools import count, groupby

import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave.base.scheduler import FIRST_TURN_SECONDS, TRUST, Scheduler, Task
from tests.generation.drawing import seeded

pytestmark = pytest.mark.quick
TICK = FIRST_TURN_SECONDS / 4


def play(tasks, cores, ticks):
    scheduler = Scheduler(cores, count(0, TICK).__next__)
    return ["".join(task.name for task in scheduler.give_turns(tasks)) for _ in range(ticks)]


def test_each_turn_doubles_the_time_of_a_task():
    turns = [(name, len(list(ticks))) for name, ticks in groupby(play([Task("a"), Task("b")], 1, 64))]
    assert turns == [("a", 4), ("b", 4), ("a", 4), ("b", 4), ("a", 8), ("b", 8), ("a", 16), ("b", 16)]


def test_a_task_that_expects_to_end_soon_has_its_cores_until_it_is_late():
    ticks = play([Task("a"), Task("b", cores=2, expected_seconds=FIRST_TURN_SECONDS)], 2, int(4 * TRUST) + 1)
    assert ticks == ["b"] * int(4 * TRUST) + ["ab"]


TASKS = st.tuples(st.sampled_from([0.25, 1]), st.sampled_from([1, 2]), st.sampled_from([0, 5, math.inf]))


@seeded(10)
@given(st.tuples(*[TASKS] * 5))
def test_no_task_starves_whatever_the_others_promise(drawn):
    tasks = [Task(name, *numbers) for name, numbers in zip("abcde", drawn, strict=True)]
    play(tasks, 2, 4000)
    assert min(task.seconds for task in tasks) >= max(task.seconds for task in tasks) / (16 * TRUST)

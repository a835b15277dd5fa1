"""Both strategies reduce a run to the steps that make it a counterexample."""

import pytest
from hypothesis import given

from conclave.base.shrinking import shrink_by_halving, shrink_by_windows
from tests.generation.drawing import seeded, strategy_of


def causes_and_goal(random):
    """For each step, an earlier one that it needs, or itself. And the step to keep."""
    causes = [random.randint(0, step) for step in range(random.randint(2, 60))]
    return causes, random.randrange(len(causes))


@pytest.mark.parametrize("shrink", [shrink_by_halving, shrink_by_windows])
@seeded(20)
@given(strategy_of(causes_and_goal))
def test_only_the_needed_steps_and_their_causes_remain(shrink, case):
    causes, goal = case
    steps = list(range(len(causes)))
    needed = [goal]
    while causes[needed[0]] != needed[0]:
        needed.insert(0, causes[needed[0]])

    def without(run, first, end):
        rest = run[:first] + run[end:]
        return rest if goal in rest and all(causes[step] in rest for step in rest) else None

    assert shrink(steps, without, len) == needed

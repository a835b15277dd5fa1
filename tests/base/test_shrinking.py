"""Both strategies reduce a run to the steps that make it a counterexample."""

from random import Random

import pytest

from conclave.base.shrinking import shrink_by_halving, shrink_by_windows


@pytest.mark.parametrize("shrink", [shrink_by_halving, shrink_by_windows])
@pytest.mark.parametrize("seed", range(20))
def test_only_the_needed_steps_and_their_causes_remain(shrink, seed):
    random = Random(seed)
    steps = list(range(random.randint(2, 60)))
    causes = {step: random.randint(0, step) for step in steps}
    goal = random.choice(steps)
    needed = [goal]
    while causes[needed[0]] != needed[0]:
        needed.insert(0, causes[needed[0]])

    def without(run, first, end):
        rest = run[:first] + run[end:]
        return rest if goal in rest and all(causes[step] in rest for step in rest) else None

    assert shrink(steps, without, len) == needed

"""Seeded strategies give the cases of their seeds, and shrink."""

from random import Random

import pytest
from hypothesis import given

from tests.generation.drawing import seeded, strategy_of

pytestmark = pytest.mark.quick


def history(random: Random) -> list[tuple[str, int]]:
    length = random.randint(1, 30)
    steps = [(random.choice(["send", "crash", "tick"]), random.randrange(5)) for _ in range(length)]
    random.shuffle(steps)
    return [*steps, ("end", 0)] if random.random() < 0.5 else steps


def test_example_k_is_that_of_seed_k() -> None:
    drawn = []

    @seeded(25)
    @given(strategy_of(history))
    def note(steps: list[tuple[str, int]]) -> None:
        drawn.append(steps)

    note()
    assert drawn == [[("send", 0)], *(history(Random(seed)) for seed in range(25))]


def test_a_failure_shrinks_to_its_cause() -> None:
    failed = []

    @seeded(25)
    @given(strategy_of(history))
    def never_crashes(steps: list[tuple[str, int]]) -> None:
        if ("crash", 3) in steps:
            failed.append(steps)
            raise ValueError

    with pytest.raises(ValueError):
        never_crashes()
    assert len(failed[0]) > 5
    assert failed[-1] == [("crash", 3)]

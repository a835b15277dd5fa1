"""Seeded strategies give the cases of their seeds, and shrink."""

from random import Random

import pytest
from hypothesis import given

from conclave.semantics.interpreter.interpreter import Interpreter
from tests.generation.drawing import TooManyDraws, in_turn, randoms, seeded, strategy_of
from tests.generation.examples import map_examples
from tests.random_models import RandomModel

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


def test_seeds_take_the_kinds_in_turn_and_keep_their_cases() -> None:
    drawn = map_examples(lambda *case: case, in_turn(*"abc"), strategy_of(history), seeds=range(2, 7))
    assert drawn == [(kind, history(Random(seed))) for seed, kind in enumerate("cabca", 2)]


def test_a_long_example_is_not_dropped() -> None:
    def numbers(random: Random) -> list[float]:
        return [random.random() for _ in range(2000)]

    assert map_examples(sum, strategy_of(numbers), seeds=[7, 3]) == [sum(numbers(Random(seed))) for seed in (7, 3)]


def test_a_comparison_that_decides_as_it_goes_gets_every_seed() -> None:
    assert len(set(map_examples(lambda random: random.random(), randoms(), seeds=[1, 2]))) == 2


def test_a_generator_that_never_ends_fails(monkeypatch: pytest.MonkeyPatch) -> None:
    def tosses(random: Random) -> None:
        while random.randrange(2) == 0:
            pass

    monkeypatch.setattr("tests.generation.drawing.MOST_DRAWS", 100)
    with pytest.raises(TooManyDraws, match="does the generator end"):
        map_examples(print, strategy_of(tosses), seeds=[0])


def test_the_plainest_sample_of_many_is_the_first_few() -> None:
    drawn = []
    map_examples(drawn.append, strategy_of(lambda random: random.sample(range(99), 3)), seeds=[0])
    assert drawn == [[0, 1, 2], Random(0).sample(range(99), 3)]


COUNTING = """
from conclave import *
class M(Model):
    spare = Var(bool)
    x = Var(Range(4))
    @rule
    def flip(self):
        self.spare = not self.spare
    @rule
    def step(self):
        if not self.spare:
            self.x += {step}
"""
PRUNED = """
from conclave import *
class M(Model):
    x = Var(Range(4))
    @rule
    def step(self):
        self.x += 4
"""


def test_a_failing_model_is_shrunk_and_pruned() -> None:
    def counting(random: Random) -> RandomModel:
        return RandomModel(COUNTING.format(step=random.randrange(100)), ())

    def begins_without_error(made: RandomModel) -> None:
        model = made.model()
        outcomes = Interpreter(model).outcomes(next(model.initial_states()))
        assert not any("outside" in str(outcome.fault) for outcome in outcomes)

    with pytest.raises(AssertionError) as failure:
        map_examples(begins_without_error, strategy_of(counting), seeds=range(3))
    assert failure.value.__notes__[-1].endswith(f"does not need:{PRUNED}")

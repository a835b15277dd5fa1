"""A proof names the fairness of a choice if it fails with fairness for the whole rule."""

from random import Random

import pytest

from conclave import Model, Range, Var, check, eventually, rule, temporal, when

pytestmark = pytest.mark.soundness


def walk(targets: tuple[int, ...], fair: str) -> type[Model]:
    class Walk(Model):
        place = Var(Range(3))
        parity = Var(bool)

        @rule(way=Range(2), fair=fair)
        def move(self, way):
            when(self.place != 2)
            self.place = targets[2 * self.place + way]
            self.parity = not self.parity

        @rule
        def idle(self):
            self.parity = not self.parity

        def is_there(self):
            return self.place == 2

        @temporal
        def arrives(self):
            return eventually(self.is_there)

    return Walk


def test_the_assumption_is_named_exactly_if_it_is_needed():
    random = Random(0)
    seen = set()
    for _ in range(12):
        targets = tuple(random.choices([0, 1, 2, 2], k=4))
        result = check(walk(targets, "weak"))
        if result.verdict("arrives").is_proof:
            is_needed = not check(walk(targets, "weak per rule")).verdict("arrives").is_proof
            assert any("each value of way in move" in line for line in result.assumptions) == is_needed
            seen.add(is_needed)
    assert seen == {False, True}

"""A state is initial exactly if it is one of those that are listed."""

from __future__ import annotations

from itertools import product

import pytest

from conclave import Anything, Map, Model, Optional, Permutations, Range, Record, Timer, Var, initial
from conclave.base.errors import ModelMistake
from conclave.language.data.initial_values import InitialKind


class Starting(Model):
    """Variables that start in every way."""

    Node = Range(2)
    order = Map(Node, Range(1, 4), initial=Permutations)
    free = Var(Range(3), initial=Anything)
    fixed = Map(Node, Optional(Range(2)))


@pytest.mark.parametrize("free", range(-1, 4))
def test_a_state_is_initial_if_it_is_listed(free: int) -> None:
    model = Starting()
    listed = set(model.initial_states())
    assert len(listed) == 18
    for order, fixed in product(product(range(5), repeat=2), product((None, 0), repeat=2)):
        state = (order, free, fixed)
        assert model.is_initial(state) == (state in listed), state


def test_a_state_of_another_length_is_not_initial() -> None:
    assert not Starting().is_initial(next(Starting().initial_states())[:-1])


class Sorted(Model):
    """A condition keeps some of the states that the variables allow."""

    Node = Range(2)
    number = Map(Node, Range(3), initial=Anything)
    most = Var(Range(3), initial=Anything)

    @initial
    def is_sorted(self) -> bool:
        return self.number[0] < self.number[1]

    @initial
    def most_is_right(self) -> bool:
        return self.most == self.number[1]


def test_initial_values_that_depend_on_each_other() -> None:
    model = Sorted()
    expected = [((0, 1), 1), ((0, 2), 2), ((1, 2), 2)]
    assert list(model.initial_states()) == expected
    assert model.dump() == expected[0]
    every = list(product(product(range(3), repeat=2), range(3)))
    assert [state for state in every if model.is_initial(state)] == expected
    assert model.dump() == expected[0], "asking does not change the state"


def test_conditions_that_leave_no_initial_state() -> None:
    class Never(Sorted):
        @initial
        def is_reversed(self) -> bool:
            return self.number[0] > self.number[1]

    with pytest.raises(ModelMistake, match="no initial state is left by is_sorted and most_is_right and is_reversed"):
        Never()


def test_a_condition_that_raises() -> None:
    class Wrong(Sorted):
        @initial
        def divides(self) -> bool:
            return 2 // (self.number[0] - 1) > -9

    with pytest.raises(ModelMistake, match=r"an initial condition, where number = .*1.*, raised ZeroDivision"):
        list(Wrong().initial_states())


class Nested(Model):
    """Parts that say themselves what they start with."""

    Node = Range(2)
    Row = Map(Node, Range(4), initial=3)
    grid = Map(Node, Map(Node, Range(4), initial=lambda m: 1))
    named = Map(Node, Row)
    whole = Map(Node, Row, initial=0)
    several = Map(Node, Map(Node, Range(2), initial=Permutations))
    timers = Map(Node, Timer(most=5, initial=2))
    pair = Var(Record(row=Row, number=Range(3)))


def test_nested_declarations_give_initial_values() -> None:
    model, row = Nested(), (3, 3)
    ways = [(one, other) for one in ((0, 1), (1, 0)) for other in ((0, 1), (1, 0))]
    assert list(model.initial_states()) == [
        (((1, 1), (1, 1)), (row, row), ((0, 0), (0, 0)), way, (2, 2), (row, 0)) for way in ways
    ]


def test_too_many_combinations_of_initial_parts() -> None:
    class Many(Model):
        Node = Range(9)
        orders = Map(Node, Map(Node, Node, initial=Permutations))

    with pytest.raises(ModelMistake, match=r"start in more than 10000 ways\n *give initial= for the whole variable"):
        Many()


def test_parts_that_start_with_anything_are_only_described() -> None:
    class Free(Model):
        Node = Range(9)
        grid = Map(Node, Map(Node, Node, initial=Anything))

    values = Free().initial_values["grid"]
    assert (values.kind, values.listed, values.count) == (InitialKind.ANYTHING, (), 9**81)


def test_initial_states_projected_to_some_variables() -> None:
    assert list(Sorted().initial_states(by=("most", "number"))) == list(Sorted().initial_states())
    assert list(Starting().initial_states(by=("free",))) == [((1, 2), free, (None, None)) for free in range(3)]

"""A declaration that reads a variable gets its only initial value, or is refused."""

from __future__ import annotations

from typing import Any

import pytest

from conclave import Among, Anything, Map, Model, Range, Var, Weighted, rule
from conclave.errors import ModelMistake


def model_with(**members: Any) -> Model:
    return type("Reader", (Model,), members)()


def test_initial_values_follow_each_other_in_any_order() -> None:
    model = model_with(
        last=Map(Range(2), Range(9), initial=lambda m: [m.middle, m.middle + m.first]),
        middle=Var(Range(9), initial=lambda m: m.first + 1),
        first=Var(Range(9), initial=3),
        either=Var(Range(9), initial=lambda m: Among([0, m.last[1]])),
    )
    assert list(model.initial_states()) == [((4, 7), 4, 3, 0), ((4, 7), 4, 3, 7)]


@pytest.mark.parametrize("several", [Anything, Among([0, 1])])
def test_a_variable_with_several_initial_values_cannot_be_read(several: Any) -> None:
    with pytest.raises(ModelMistake, match="of seen reads term, which has several initial values") as caught:
        model_with(seen=Var(Range(4), initial=lambda m: m.term), term=Var(Range(4), initial=several))
    assert "@initial" in caught.value.remedy


def test_a_cycle_is_refused() -> None:
    with pytest.raises(ModelMistake, match="the initial value of a reads b, which reads a"):
        model_with(a=Var(bool, initial=lambda m: m.b), b=Var(bool, initial=lambda m: not m.a))


@pytest.mark.parametrize(
    "choice", [lambda: Range(lambda m: m.term + 1), lambda: Weighted({0: lambda m: m.term / 4, 1: ...})]
)
def test_the_choices_of_a_rule_cannot_depend_on_a_variable(choice: Any) -> None:
    class Picker(Model):
        term = Var(Range(4), initial=3)

        @rule(k=choice())
        def pick(self, k: int) -> None:
            self.term = k

    with pytest.raises(ModelMistake, match="depends on the variable term"):
        Picker()


def test_the_type_of_a_variable_may_read_a_type_but_no_variable() -> None:
    assert model_with(Slot=Range(3), used=Var(Range(lambda m: len(m.Slot)))).variables["used"].size == 3
    with pytest.raises(ModelMistake, match="seen depends on the variable term"):
        model_with(term=Var(Range(3), initial=2), seen=Var(Range(lambda m: m.term + 1)))


@pytest.mark.parametrize("of_key", [lambda i: i == 0, lambda m: m == 0])
def test_a_function_of_the_key_is_refused(of_key: Any) -> None:
    with pytest.raises(ModelMistake, match="written for a key"):
        model_with(leads=Map(Range(2), bool, initial=of_key))

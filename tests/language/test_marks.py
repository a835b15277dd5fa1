"""What a method is marked as holds also where classes override, hide or wrap it: nothing is left unasked unnoticed."""

from __future__ import annotations

from collections.abc import Callable
from enum import Enum
from typing import Any

import pytest

from conclave import Bool, Crashes, Model, Range, Var, fault, invariant, rule, when
from conclave.base.errors import ModelMistake
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter

pytestmark = pytest.mark.quick


class Base(Model):
    x = Var(Range(9))

    @rule
    def go(self) -> None:
        when(self.x < 3)
        self.x += 1

    @invariant
    def low(self) -> bool:
        return self.x < 2


def test_the_nearest_mark_decides() -> None:
    class Swapped(Base):
        @invariant
        def go(self) -> bool:  # type: ignore[override]
            return self.x < 1

        @fault
        def low(self) -> None:  # type: ignore[override]
            self.x = 1

    assert (Swapped.rule_names, Swapped.invariant_names) == (("low",), ("go",))


def test_a_rule_may_come_later() -> None:
    class Later(Base):
        pass

    @rule
    def back(self: Any) -> None:
        when(self.x > 0)
        self.x -= 1

    Later.back = back  # type: ignore[attr-defined]
    model = Later()
    assert [str(outcome.step) for outcome in Interpreter(model).outcomes((2,))] == ["go()", "back()"]


def method(self: Any) -> bool:
    return True


class Off(Base):
    go = None  # type: ignore[assignment]


class Lively(Crashes):
    asked = Var(Range(2))

    def is_alive(self, i: int) -> bool:
        self.asked = 1
        return self.alive[i]

    @rule(i=Crashes.Node)
    def go(self, i: int) -> None:
        pass


@pytest.mark.parametrize(
    ("make", "problem"),
    [
        (lambda: type("M", (Base,), {"low": Var(Bool)}), "Base already has an invariant `low`"),
        (lambda: type("M", (Base,), {"go": 5}), "Base already has a rule `go`"),
        (lambda: type("M", (Off,), {"go": method}), "go was a rule until a class set it to None"),
        (lambda: type("M", (Base,), {"p": property(Base.low)}), "p is an invariant and a property at once"),
        (lambda: type("M", (Base,), {"p": staticmethod(Base.low)}), "p is an invariant and a staticmethod at once"),
        (lambda: type("M", (Base,), {"__p__": Base.low}), "__p__: names with two underscores belong to Python"),
        (lambda: type("M", (Crashes,), {"is_alive": None}), "is_alive is no method"),
        (lambda: compile_model(Lively()), "is_alive may change the state or disable the step"),
        (lambda: invariant(Base.go), "go is a rule already"),  # type: ignore[type-var]
        (lambda: fault(Base.go), "go is a rule already"),
        (lambda: invariant(property(method)), "is not a method"),  # type: ignore[type-var]
    ],
)
def test_silently_ignored_marks_are_rejected(make: Callable[[], object], problem: str) -> None:
    with pytest.raises(ModelMistake) as caught:
        make()
    assert problem in caught.value.problem
    assert caught.value.remedy


def test_members_of_an_enum_differ() -> None:
    class Parity(Enum):
        ONE = 1
        THREE = 3

        def __eq__(self, other: object) -> bool:
            return isinstance(other, Parity)

        def __hash__(self) -> int:
            return 1

    with pytest.raises(ModelMistake, match="Parity has members that are equal"):
        Var(Parity)

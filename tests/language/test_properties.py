"""Declaring properties of states and of runs."""

from __future__ import annotations

from collections.abc import Callable
from types import ModuleType
from typing import Any

import pytest

import conclave
from conclave import Bool, Formula, LeftOut, Model, Var, always, atom, eventually, implies, left_out, rule, temporal
from conclave.base.errors import ModelMistake
from conclave.language.formulas.formula import atoms_of
from conclave.language.properties import (
    Scope,
    TemporalProperty,
    in_every_state,
    properties_in,
    temporal_in,
    temporal_of,
    when_quiescent,
    when_stuck,
)

pytestmark = pytest.mark.quick


class Lamp(Model):
    lit = Var(Bool)

    @rule
    def light(self) -> None:
        self.lit = True

    @temporal(otherwise="it stays dark")
    def lights(self) -> Formula:
        """It lights up."""
        return eventually(self.is_lit)

    @temporal
    def stays(self) -> bool:
        return True

    def is_lit(self) -> bool:
        return self.lit

    def is_as(self, lit: bool) -> bool:
        return self.lit == lit


class Broken(Lamp):
    stays = None  # type: ignore[assignment]

    def lights(self) -> Formula:
        return always(~atom(self.is_lit))

    @temporal
    def never_asked(self) -> LeftOut:
        return left_out("it is broken")


def test_models_declare_properties() -> None:
    assert [one.name for one in temporal_of(Lamp())] == ["lights", "stays"]
    lights = temporal_of(Lamp())[0]
    assert lights.doc == "It lights up."
    assert lights.hints.otherwise == "it stays dark"
    assert str(lights.formula(Lamp())) == "eventually(is lit)"
    assert str(temporal_of(Lamp())[1].formula(Lamp())) == "true"


def test_subclasses_override_and_remove_properties() -> None:
    lights, never = temporal_of(Broken())
    assert str(lights.formula(Broken())) == "always(~is lit)"
    assert lights.hints.otherwise == "it stays dark"
    assert never.formula(Broken()) == LeftOut("it is broken")


def test_modules_hold_properties_in_order() -> None:
    module = ModuleType("example")

    def first(m: Model) -> bool:
        return True

    def second_one(m: Model) -> Formula:
        return eventually("p")

    for function in (when_quiescent(first), temporal(second_one)):
        function.__module__ = "example"
        setattr(module, function.__name__, function)
    assert [(one.name, one.scope) for one in properties_in(module)] == [("first", Scope.QUIESCENT)]
    assert [one.name for one in temporal_in(module)] == ["second one"]


def test_scopes() -> None:
    def asked(m: Model) -> bool:
        return True

    found = [decorate(asked).__conclave_scope__ for decorate in (in_every_state, when_quiescent, when_stuck)]  # type: ignore[attr-defined]
    assert found == [Scope.ALWAYS, Scope.QUIESCENT, Scope.STUCK]


def test_a_function_without_a_formula_is_a_mistake() -> None:
    def wrong(m: Model) -> int:
        return 3

    def fails(m: Model) -> Formula:
        raise ZeroDivisionError("why not")

    with pytest.raises(ModelMistake, match="3 is no formula"):
        TemporalProperty("wrong", wrong).formula(Lamp())
    with pytest.raises(ModelMistake, match="raised ZeroDivisionError: why not"):
        TemporalProperty("fails", fails).formula(Lamp())
    with pytest.raises(ModelMistake, match="put on a function"):
        temporal("name")  # type: ignore[call-overload]


@pytest.mark.parametrize("claim", [lambda m: eventually(m.lit), lambda m: eventually(m.is_lit()), lambda m: not m.lit])
def test_a_formula_reads_no_variable(claim: Callable[[Lamp], Formula]) -> None:
    """It would say something of one state only, whichever the model holds just then."""
    with pytest.raises(ModelMistake, match="lit has no value here: a formula is about all states"):
        TemporalProperty("wrong", claim).formula(Lamp())


def test_methods_combine_to_formulas() -> None:
    def claim(m: Any) -> Formula:
        return always(m.is_lit | ~m.is_lit) & implies(atom(Lamp.is_lit), m.is_lit)

    made = TemporalProperty("claim", claim).formula(Lamp())
    assert str(made) == "always(is lit | ~is lit) & implies(is lit, is lit)"
    assert isinstance(made, Formula) and len(atoms_of(made)) == 1


@pytest.mark.parametrize(
    ("claim", "words"),
    [
        (lambda m: always(m.is_lit and m.is_lit), "the formula is lit has no truth value by itself: write &"),
        (lambda m: always(not m.is_lit), "the formula is lit has no truth value by itself: write &"),
        (lambda m: always(m.is_lit != 1), "is_lit is compared, and not what it returns"),
        (lambda m: always(m.is_as), r"is_as\(self, lit\) needs a value .* atom\(\.\.\., arguments="),
    ],
)
def test_a_formula_used_as_a_boolean_is_a_mistake(claim: Callable[[Any], Formula], words: str) -> None:
    with pytest.raises(ModelMistake, match=words):
        TemporalProperty("wrong", claim).formula(Lamp())


def test_everything_that_formulas_are_written_with_is_exported() -> None:
    names = {
        "always",
        "eventually",
        "until",
        "leads_to",
        "implies",
        "step",
        "atom",
        "recoverable",
        "EF",
        "AG",
        "temporal",
    }
    assert names <= set(conclave.__all__)
    assert all(hasattr(conclave, name) for name in conclave.__all__)

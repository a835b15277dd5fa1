"""The formulas for patterns and for the subscripts of classes have all steps of the compiled rule."""

from __future__ import annotations

import textwrap

import pytest

from conclave.base.errors import ModelMistake
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation.compiled_instance import CompiledInstance, InstanceSize
from conclave.engines.every_n.validation.formula_graph import FormulaGraph
from conclave.engines.every_n.validation.refinement import RefinementChecker
from conclave.language.model import Model
from tests.random_models import RandomModel

DECLARATIONS = """\
from enum import StrEnum, auto
from typing import NamedTuple, NewType
from conclave import *

Term = NewType("Term", Range(4))

class Role(StrEnum):
    FOLLOWER = auto()
    LEADER = auto()

class Ask(NamedTuple):
    term: Term

class Box[T](NamedTuple):
    item: T

class M(Model):
    n = Param(2)
    Node = Range(n)
    x = Var(Term, initial=Anything)
    role = Map(Node, Role)
    message = Var(Ask | Box[bool], initial=Anything)

    @rule(i=Node)
    def go(self, i):
"""


def model_with(body: str) -> Model:
    return RandomModel(DECLARATIONS + textwrap.indent(body, " " * 8) + "\n", ()).model()


def matching(subject: str, pattern: str) -> str:
    return f"match {subject}:\n    case {pattern}:\n        self.x = a\n    case _:\n        self.x = 3"


@pytest.mark.soundness
@pytest.mark.parametrize(
    "body",
    [
        matching("self.message", "object(term=a)"),
        matching("(2, self.x)", "tuple((2, a))"),
        matching("self.x", "int(a)"),
        matching("range(1, 3)", "[_, a]"),
        "self.role[i] = Role['LEADER']\nself.message = Box[bool](self.x == Term(1))",
    ],
    ids=lambda body: " ".join(body.split())[:40],
)
def test_the_formula_allows_each_step(body: str) -> None:
    rules = translate_rules(model_with(body))
    instance = CompiledInstance(model_with(body), rules, InstanceSize(2))
    RefinementChecker(instance, FormulaGraph(rules.vocabulary)).check_rule(instance.model.rules[0])


@pytest.mark.parametrize(
    "body", [matching("{1: self.x}", "{1: a}"), matching("self.x", "int(a, _)"), "self.role[i] = Role['BOSS']"]
)
def test_the_rest_is_refused_with_its_line(body: str) -> None:
    with pytest.raises(ModelMistake, match="cannot be translated for every n") as refusal:
        translate_rules(model_with(body))
    assert refusal.value.position is not None and refusal.value.position.line > DECLARATIONS.count("\n")

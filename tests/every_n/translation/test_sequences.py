"""Sequences in messages and loops that clear a variable: the formulas have the steps of Python, or are refused."""

from typing import Any

import pytest

from conclave.base.errors import ModelMistake
from conclave.every_n.translation import loops, records, sequences
from conclave.every_n.translation.transitions import translate_rules
from conclave.every_n.validation import sampled
from conclave.every_n.validation.errors import TranslationMismatch
from conclave.every_n.validation.validator import Validator
from conclave.language.model import Model
from tests.every_n.validation.test_refinement import mistaken
from tests.random_models import RandomModel

SOURCE = """\
from conclave import *
class M(Model):
    n = Param(2, least=1)
    Node = Range(n)
    Lap = Record(ids=Fifo(Node, capacity=2))
    mark = Map(Node, Optional(Node))
    some = Set(Node)
    net = Network(Node, carries=Lap, capacity=1)
    @rule(i=Node)
    def start(self, i):
        self.some.add(i)
        self.mark[i] = 0
        self.net.send(i, 0, self.Lap(ids=(i,)))
    @receive(net)
    def take(self, i, sender, lap):
        {statement}
"""

SEND = "self.net.send(i, sender, self.Lap(ids={}))"
CLEAR = "for j in range(sender + 1):\n            if self.mark[i] == j:\n                self.mark[i] = None"
STATEMENTS = [
    SEND.format("lap.ids + (i,)"),
    CLEAR,
    SEND.format("(i, *lap.ids)"),
    SEND.format("lap.ids if i in lap.ids else (sender, i)"),
    SEND.format("()"),
    "self.mark[i] = lap.ids[0] if lap.ids else None",
    "self.mark[i] = max(lap.ids + (i,))",
    "self.mark[i] = min((j for j in lap.ids if j in self.some), default=None)",
    "when(all(j in self.some for j in lap.ids) and len(lap.ids) > 0)",
    "when(set(lap.ids) == self.some)",
]


def model_with(statement: str) -> Model:
    return RandomModel(SOURCE.format(statement=statement), ()).model()


def validate(statement: str) -> str:
    model = model_with(statement)
    return Validator(model, translate_rules(model)).check([], [])


@pytest.mark.sample(2)
@pytest.mark.parametrize("statement", STATEMENTS)
def test_the_formulas_have_the_steps_of_python(statement: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sampled, "MAX_NODES", 1)
    assert validate(statement).endswith("in all states of n = 1, 2, 3")


@pytest.mark.sample(1)
@pytest.mark.parametrize(
    ("statement", "function", "right", "wrong"),
    [
        (STATEMENTS[0], sequences.extended, "z3.If(is_filled, first, tail[0])", "tail[0]"),
        (STATEMENTS[0], sequences.extended, "(*head, *tail)", "head"),
        (STATEMENTS[3], records._sequence_parts, "values[0]", "values[-1]"),
        (f"{CLEAR}\n            if self.mark[i] is None: self.some.add(j)", loops._is_unseen, "not any", "[1] or any"),
    ],
)
def test_validation_finds_a_wrong_translation(
    statement: str, function: Any, right: str, wrong: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    mistaken(monkeypatch, function, right, wrong)
    with pytest.raises(TranslationMismatch):
        validate(statement)


@pytest.mark.parametrize(
    "statement",
    [
        "when(lap.ids == (i, sender))",
        "when(lap == self.Lap(ids=(i,)))",
        "when(lap in self.net.between(i, sender))",
        "when(any(other == lap for other in self.net.between(i, sender)))",
        "when(self.net.between(i, sender).count(lap) > 0)",
        "when(lap.ids[-1] == i)",
        "when(lap.ids[1] == i)",
        "when(next(j for j in lap.ids if j != i) == 0)",
        "when(max(lap.ids, key=lambda j: j in self.some) == 0)",
        "when(max(lap.ids + (self.n,)) > 0)",
        "when(i in lap.ids + lap.ids)",
        "for j in lap.ids: self.mark[i] = j",
        f"{CLEAR}\n                self.some.add(j)",
        f"self.mark[i] = 1\n        {CLEAR}\n                self.some.add(j)",
        CLEAR.replace("None", "j + 1"),
    ],
)
def test_what_needs_more_than_the_formulas_know_is_refused(statement: str) -> None:
    with pytest.raises(ModelMistake, match="cannot be translated for every n"):
        translate_rules(model_with(statement))

"""A model with one obstacle gets one refusal, wherever the obstacle stands and whatever depends on it."""

import re
from textwrap import indent

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from tests.random_models import RandomModel

MODEL = """\
from conclave import *
class M(Election):
    leads = Map(Election.Node, bool)
    term = Map(Election.Node, Range(3))
    peer = Map(Election.Node, Optional(Election.Node))
    {declaration}
    def value(self, k):
{obstacle}
        return found
    def act(self, k):
        if self.value(k) == 0:
            return
        self.term[k] = 0
    @rule(i=Election.Node, other=Election.Node)
    def go(self, i, other):
{use}
        self.peer[i] = other
        self.act(other)
        self.leads[i] = True
    def is_leader(self, i):
        return self.leads[i]
"""
USES = [
    "self.act(i)",
    "if self.value(i):\n    self.act(i)",
    "if self.value(i):\n    self.act(i)\n    return\nelse:\n    self.act(other)",
    "for j in range(self.value(i)):\n    self.act(i)\n    break",
    "for j in self.Node:\n    if self.value(j):\n        self.act(j)",
    "a, b = self.value(i), other\nself.peer[b] = i\nself.term[i] = a",
    "if (a := self.value(i)) > 0:\n    b = a\nelse:\n    b = 0\nself.term[i] = b",
    "p = self.peer[i]\nself.peer[i] = i\nif p is None or self.value(i):\n    return\nself.leads[p] = p < other",
    "near = [j for j in self.Node if self.value(j)]\nwhen(len(near) > 0)\nself.peer[i] = max(near)",
    "match self.value(i):\n    case 0:\n        self.act(i)\n    case rest:\n        self.term[other] = rest",
]
NOT_IN_THE_LANGUAGE = [
    "try:  # here\n    found = self.term[k]\nexcept KeyError:\n    found = 0",
    "with open('term') as file:  # here\n    pass\nfound = len(file)",
    "from math import floor  # here\nfound = floor(self.term[k])",
    "class Box:  # here\n    size = 1\nfound = Box.size",
    "found = self.trem[k]  # here",
    "items = []\nitems.append(self.trem[k])  # here\nfound = items[0]",
]


def refusal(obstacle: str, use: str, engine: str, declaration: str = "") -> str:
    source = MODEL.format(declaration=declaration, obstacle=indent(obstacle, " " * 8), use=indent(use, " " * 8))
    with pytest.raises(ModelMistake) as caught:
        check(RandomModel(source, ()).model(), properties=["uniqueness"], engine=engine)

    text = str(caught.value)
    marked = [str(k) for k, line in enumerate(source.splitlines(), 1) if line.endswith("# here")]
    assert re.findall(r":(\d+):\d+: ", text) == marked, text
    return text


@pytest.mark.middle
@pytest.mark.parametrize("obstacle", NOT_IN_THE_LANGUAGE)
def test_python_outside_the_language(obstacle: str) -> None:
    for use in USES:
        refusal(obstacle, use, "explorer")


@pytest.mark.parametrize("use", USES)
def test_an_expression_without_a_formula(use: str) -> None:
    refusal("found = self.term[k] ** 2  # here", use, "every-n")


@pytest.mark.parametrize("use", USES)
def test_the_uses_of_a_refused_declaration_are_not_listed(use: str) -> None:
    declaration = "lists = Map(Election.Node, Fifo(tuple[int, ...]))  # here"
    assert len(refusal("found = len(self.lists[k])", use, "every-n", declaration).splitlines()) == 2


@pytest.mark.parametrize("outer", ["Map(Election.Node, Election.Node, {})", "Set(Election.Node, {})", "Var(bool, {})"])
@pytest.mark.parametrize("inner", ["bool", "Range(3)", "Timer(most=2)"])
def test_a_further_type_is_not_taken_for_a_wrong_initial_value(outer: str, inner: str) -> None:
    assert "one type too many" in refusal("found = 0", "pass", "explorer", f"x = {outer.format(inner)}  # here")


@pytest.mark.parametrize("name", ["Timer", "Set", "Fifo", "Bag", "Range", "Optional", "Record"])
def test_a_type_without_its_arguments(name: str) -> None:
    assert f"{name} lacks its arguments" in refusal("found = 0", "pass", "explorer", f"x = Map(bool, {name})  # here")


@pytest.mark.parametrize("decorator", ["rule", "fault(i=Election.Node)", "timeout(after=100)", "invariant"])
def test_a_method_that_is_indented_too_far_keeps_its_decorator(decorator: str) -> None:
    use = f"@{decorator}\ndef beat(self):  # here\n    pass"
    assert "indent its def by 4 spaces" in refusal("found = 0", use, "explorer")

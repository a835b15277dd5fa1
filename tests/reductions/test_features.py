"""The list of features has the whole language, so that the reductions meet each new feature."""

import inspect
import re
from collections.abc import Iterator
from random import Random

import pytest

import conclave
from conclave import Election, Instant, Network, Party, Var, receive, rule, timeout
from conclave.command import public_names
from conclave.language.network import NetworkView
from conclave.language.rules import _FAIRNESS_BY_NAME
from tests.reductions.draft import Shape
from tests.reductions.features import FEATURES, draw

pytestmark = pytest.mark.soundness

LEFT_OUT = {
    "a part of Election": {"Crashes", "Clocks", "FailureDetector", "UnreliableLinks"},
    "no search reads it": {"lemma", "measure", "ever", "counted", "has_ended", "left_out", "LeftOut", "Formula"},
    "the tests of actors have it": {"Party(actor=)"},
    "versions.py has it, for the corpus": {"as_node", "version_of"},
    "it only refuses parameters": {"check_parameters", "check_environment"},
    "no model calls it": {
        *("assign", "dump", "load", "in_no_state", "initial_states", "is_initial", "may_start", "read_domain"),
        *("gets_through", "queue", "spend_drift"),
    },
}
"""The words of the language that no feature has, by reason."""


class WithAllParameters(Election):
    seen_at = Var(Instant)

    @timeout(i=Election.Node, after=1)
    def look(self, i):
        self.seen_at = self.now(i)


def words_of_language() -> Iterator[str]:
    for name in public_names.__all__:
        if getattr(getattr(conclave, name), "__module__", "conclave.language").startswith("conclave.language"):
            yield name
    for function in (rule, timeout, receive, Network, Party):
        parameters = inspect.signature(function).parameters.values()
        yield from (f"{function.__name__}({one.name}=)" for one in parameters if one.kind is one.KEYWORD_ONLY)
    yield from (f"fair={name!r}" for name in _FAIRNESS_BY_NAME)
    yield from WithAllParameters.declared_parameters
    for cls in (Election, NetworkView):
        methods = (name for name, _ in inspect.getmembers(cls, inspect.isroutine) if not name.startswith("_"))
        yield from (name for name in methods if name not in Election.rule_names)  # a parameter switches these on


def words_in(line: str) -> Iterator[str]:
    yield from re.findall(r"fair=(?:None|'.*?')", line.replace('"', "'"))
    yield from re.findall(r"\w+", line)
    for function in re.findall(r"(\w+)\(", line)[:1]:
        yield from (f"{function}({keyword}=)" for keyword in re.findall(r"(\w+)=", line))


def test_the_features_have_each_word_of_the_language():
    shapes = Shape(), Shape(is_timed=False)
    sources = (draw(Random(seed), shapes[seed % 2], name) for name in FEATURES for seed in range(40))
    lines = {line for source in sources for line in source.splitlines()}
    missing = {*words_of_language()}.difference(*LEFT_OUT.values(), *map(words_in, lines))
    assert not missing, "add a feature with these words to features.py"


def test_only_words_of_the_language_are_left_out():
    assert set().union(*LEFT_OUT.values()) <= {*words_of_language()}

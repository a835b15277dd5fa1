"""No proof is told whose formulas differ from the model: whatever is wrong with the translation, validation sees it."""

from __future__ import annotations

import inspect
import textwrap
from typing import Any

import pytest

from conclave.every_n.prover import Prover
from conclave.every_n.translation import (
    changes,
    declarations,
    execution,
    expressions,
    loops,
    queues,
    records,
    ring,
    sets,
    steps,
    timing,
    vocabulary,
)
from conclave.every_n.translation.steps import rules_of
from conclave.every_n.validation import sampled as validation
from conclave.every_n.validation.findings import Wrong
from conclave.every_n.validation.sampled import SampledValidation
from conclave.language.model import Model
from tests.every_n.clerks import Clerks
from tests.every_n.corners import Corners
from tests.every_n.made_sets import MadeSets
from tests.every_n.small_models import Promoted
from tests.every_n.waiting_lines import WaitingLines
from tests.every_n.walks import Walks
from tests.random_cases import some

MISTAKES = [
    (
        expressions.Expressions,
        "_ifexp",
        "other = self.value(node.orelse, frame)",
        "other = self.value(node.body, frame)",
    ),
    (expressions.Expressions, "_related", "z3.Not(found) if", "found if"),
    (expressions.Expressions, "_boolop", "truth is is_or", "truth is not is_or"),
    (expressions.Expressions, "_of_member", "getattr(one, node.attr)", "members.index(one)"),
    (expressions.Expressions, "_unaryop", "z3.Not(truth)", "truth"),
    (expressions.Expressions, "combine", "a - N", "a - N + 1"),
    (expressions.Expressions, "_same", "z3.Not(one.is_some)", "one.is_some"),
    (expressions.Expressions, "counted", "2 * number > N, found.is_majority", "2 * number > N, found.is_any"),
    (execution.Execution, "_best", "if default is None", "if True"),
    (execution.Execution, "_do_continue", "FALSE", "self.path"),
    (execution.Execution, "_do_return", "self.path = FALSE", "pass"),
    (execution.Execution, "_do_if", "z3.Not(condition), statement.orelse", "condition, statement.orelse"),
    (execution.Execution, "demand", "self.enabled = z3.And(self.enabled, found)", "pass"),
    (execution.Execution, "_clear", "nothing(place.leaf), rounds", "TRUE, rounds"),
    (execution.Execution, "_put", "self._clear(place, place.keys, node, frame)", "pass"),
    (execution.Execution, "_cases", "if is_all:", "if not is_all:"),
    (
        loops.Loops,
        "_round",
        "return variable, variable, over.holds(variable)",
        "return variable, variable, variable > 0",
    ),
    (changes.Write, "at", "[self.condition,", "[TRUE,"),
    (
        declarations,
        "start_of",
        "return leaf.value.first",
        "return leaf.value.high - 1 if leaf.value.high is not None else leaf.value.first",
    ),
    (expressions.ForEach, "at", "+ self.first", "+ self.first + 1"),
    (steps, "_argument", "execution.demand(kind.holds(found))", "execution.demand(found == kind.first)"),
    (records, "parts_of", "TRUE, *value.inner", "FALSE, *value.inner"),
]

MISTAKES_IN_WALKS = [
    (loops.Loops, "_in_rounds", "z3.And(inside, value <= _at(value, variable, last))", "inside"),
    (loops.Loops, "_return", "at(value) <= value", "value <= at(value)"),
    (loops.Loops, "_return", "at(returned), none_before", "at(returned)"),
    (loops.Loops, "_return", "self.path = _unless_returned(self.path, frame.returns[first:])", "pass"),
    (loops.Loops, "_last", "value <= _at(value, variable, last)", "value >= _at(value, variable, last)"),
    (loops.Loops, "_do_for", "_unless_returned(before, frame.returns[returns:])", "before"),
    (loops, "_in_one_round", "z3.And(at(this.inside), at(write.condition))", "z3.Not(at(write.condition))"),
    (ring, "distance", "node - start + N", "node - start"),
    (expressions.Expressions, "combine", "TRUE if isinstance(op, ast.BitOr) else FALSE", "TRUE"),
    (expressions.Expressions, "combine", "return end", "return a"),
    (expressions.Expressions, "_is_in", "return z3.Select(b, self.term(a, node, frame))", "return TRUE"),
    (expressions.Expressions, "_boolop", "z3.Not(one) if is_or else one", "z3.Not(one)"),
    (execution.Execution, "_record", "as_term(one.first)", "as_term(one.bare.first)"),
    (records, "parts_of", "[*map(as_term, value)]", "[]"),
]

MISTAKES_WITH_PARTIES = [
    (execution.Execution, "is_up", "TRUE if told is None", "TRUE if told is not None"),
    (execution.Execution, "_total", "z3.If(one, 1, 0)", "z3.If(one, 2, 0)"),
    (timing, "run_down", "left - 1, left", "left, left"),
    (timing, "timers_run", "> 0", "> 1"),
    (declarations, "_of_parties", "low, end = end,", "low, end = first,"),
    (expressions.Expressions, "known_counts", "(number > 0) == count.is_any", "number == 0"),
    (steps, "_held_back", "z3.Not(guard)) if free", "guard) if free"),
    (vocabulary.Variable, "has_link", "other.holds(target)", "one.holds(target)"),
]

MISTAKES_IN_SETS = [
    (sets, "joined", "join(one.holds(element), other.holds(element))", "one.holds(element)"),
    (sets, "for_all", "return z3.ForAll", "return z3.Exists"),
    (expressions.Expressions, "_in_order", "if is_proper", "if not is_proper"),
    (execution.Execution, "_fill", "value.holds(element)", "TRUE"),
]

MISTAKES_IN_QUEUES = [
    (queues, "element_at", "index + length(execution, queue)", "index + 1"),
    (queues, "elements", "place < last", "place < last - 1"),
    (queues, "append", "last + 1", "last"),
    (queues, "delete", "place >= index", "place > index"),
]


@pytest.fixture(autouse=True)
def _few_states(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(validation, "NODES", 3)
    monkeypatch.setattr(validation, "STATES", 40)


@pytest.mark.parametrize("of", [Corners, Walks, Clerks, MadeSets, WaitingLines])
def test_formulas_say_what_the_model_does(of: type[Model]) -> None:
    SampledValidation(of(), rules_of(of())).check_rules()


EVERY: list[tuple[type[Model], Any, str, str, str]] = [
    *((Corners, *one) for one in MISTAKES),
    *((Walks, *one) for one in MISTAKES_IN_WALKS),
    *((Clerks, *one) for one in MISTAKES_WITH_PARTIES),
    *((MadeSets, *one) for one in MISTAKES_IN_SETS),
    *((WaitingLines, *one) for one in MISTAKES_IN_QUEUES),
]


@pytest.mark.parametrize(
    ("of", "owner", "name", "old", "new"), some(EVERY, 10), ids=[name for _, _, name, *_ in some(EVERY, 10)]
)
def test_a_mistake_in_the_translation_is_noticed(
    monkeypatch: pytest.MonkeyPatch, of: type[Model], owner: Any, name: str, old: str, new: str
) -> None:
    text = textwrap.dedent(inspect.getsource(getattr(owner, name)))
    assert old in text
    module = inspect.getmodule(owner)
    space = dict(vars(module), TRUE=expressions.TRUE)
    exec(text.replace(old, new, 1), space)
    for place in (owner, *(one for one in (execution, expressions, loops, steps) if hasattr(one, name))):
        monkeypatch.setattr(place, name, space[name])
    with pytest.raises(Wrong):
        SampledValidation(of(), rules_of(of())).check_rules()


def test_a_lemma_about_earlier_states_can_be_asked_by_itself() -> None:
    prover = Prover(Promoted())
    proof = prover.prove(Promoted.only_the_first)
    assert isinstance(proof, dict)
    prover.validate(Promoted.only_the_first, proof)

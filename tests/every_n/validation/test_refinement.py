"""Whatever is wrong with the translation, the solver sees it, and so do sampled states where these stand in for it."""

from __future__ import annotations

import inspect
import textwrap
from contextlib import suppress
from typing import Any

import pytest

from conclave.every_n.invariants.goals import claim_of
from conclave.every_n.translation import (
    calls,
    changes,
    counting,
    declarations,
    expressions,
    loops,
    machine,
    operators,
    places,
    queues,
    records,
    reductions,
    ring,
    sets,
    statements,
    steps,
    timing,
    variables,
    vocabulary,
)
from conclave.every_n.translation.steps import rules_of
from conclave.every_n.validation import sampled
from conclave.every_n.validation.compiled_instance import CompiledInstance, Size
from conclave.every_n.validation.findings import NoAnswer, Wrong
from conclave.every_n.validation.formula_graph import FormulaGraph
from conclave.every_n.validation.refinement import Refinement
from conclave.every_n.validation.sampled import SampledValidation
from conclave.language.model import Model
from conclave.runs.real_numbers import that_counts_on
from tests.every_n.clerks import Clerks
from tests.every_n.corners import Corners
from tests.every_n.made_sets import MadeSets
from tests.every_n.small_models import Guests
from tests.every_n.waiting_lines import WaitingLines
from tests.every_n.walks import Walks
from tests.random_cases import some

MISTAKES: dict[type[Model], list[tuple[Any, str, str]]] = {
    Corners: [
        (expressions.conditional, "choose(run, condition, one, other)", "choose(run, condition, one, one)"),
        (operators.negation, "z3.Not(condition) if", "condition if"),
        (operators.of_member, "term(function(one))", "term(members.index(one))"),
        (operators._divided, "a - N))", "a - N + 1))"),
        (operators.equal, "z3.Not(one.is_some)", "one.is_some"),
        (counting.counted, "N, found.is_majority", "N, z3.BoolVal(False)"),
        (reductions._best, "choose(run, are_none, default, found)", "found"),
        (reductions._quantified, "z3.Implies(source.inside, body)", "body"),
        (statements.leave_turn, "run.path = FALSE", "pass"),
        (statements.leave, "run.path = FALSE", "pass"),
        (statements.branch, "z3.Not(condition), node.otherwise", "condition, node.then"),
        (variables.put, "clear(run, place)", "pass"),
        (loops._round, "variable, over.holds(variable)", "variable, variable > 0"),
        (changes.Write.at, "[self.condition, ", "["),
        (
            declarations.start_of,
            "leaf.value.first",
            "leaf.value.first if leaf.value.high is None else leaf.value.high - 1",
        ),
        (places.ForEach.at, "+ self.first", "+ self.first + 1"),
        (steps._argument, "kind.holds(found)", "found == kind.first"),
        (machine.Machine.demand, "found = condition if", "found = z3.Not(condition) if"),
        (records.parts_of, "(TRUE, *inner)", "(FALSE, *inner)"),
    ],
    Walks: [
        (loops._in_rounds, "z3.And(inside, value <= _at(value, variable, last))", "inside"),
        (loops._leave, "at(value) <= value", "value <= at(value)"),
        (loops._last, "value <= _at(value, variable, last)", "value >= _at(value, variable, last)"),
        (loops._one_by_one, "unless(before, [*run.frame.returns[returns:], *left])", "before"),
        (loops._in_one_round, "z3.And(at(this.inside), at(write.condition))", "z3.Not(at(write.condition))"),
        (ring.distance, "node - start + N", "node - start"),
        (operators.binary, 'TRUE if symbol == "|" else FALSE', "TRUE"),
        (operators.is_in, "z3.Select(collection, term(value))", "TRUE"),
        (calls._record, "as_term(one.first)", "as_term(one.bare.first)"),
    ],
    Clerks: [
        (calls.is_up, "TRUE if told is None", "TRUE if told is not None"),
        (reductions._total, "_at(each, one), 0)", "_at(each, one), 1)"),
        (timing.run_down, "left - 1, left", "left, left"),
        (timing.timers_run, "> 0", "> 1"),
        (declarations._of_parties, "low, end = end,", "low, end = first,"),
        (counting.known_counts, "(number > 0) == count.is_any", "number == 0"),
        (steps._held_back, "z3.Not(guard)) if free", "guard) if free"),
        (vocabulary.Variable.has_link, "other.holds(target)", "one.holds(target)"),
    ],
    MadeSets: [
        (sets.joined, "join(one.holds(element), other.holds(element))", "one.holds(element)"),
        (sets.for_all, "return z3.ForAll", "return z3.Exists"),
        (operators.in_order, 'is_proper = symbol in ("<", ">")', 'is_proper = symbol not in ("<", ">")'),
        (variables._fill, "value.holds(element)", "TRUE"),
    ],
    WaitingLines: [
        (queues.element_at, "index + length(run, queue)", "index + 1"),
        (queues.elements, "place < last", "place < last - 1"),
        (queues.append, "last + 1", "last"),
        (queues.delete, "place >= index", "place > index"),
    ],
}
EVERY = [pytest.param(of, *one, id=one[0].__name__) for of, mistakes in MISTAKES.items() for one in mistakes]


def refinement_of(of: type[Model], n: int = 3) -> Refinement:
    rules = rules_of(of())
    return Refinement(CompiledInstance(that_counts_on(of(n=n), 3), rules, Size(n)), FormulaGraph(rules.vocabulary))


def by_the_solver(of: type[Model]) -> list[str]:
    """The rules for which it has no answer."""
    refinement, unanswered = refinement_of(of), []
    refinement.check_beginning()
    for rule in refinement.instance.model.rules:
        unanswered.append(rule.name)
        with suppress(NoAnswer):
            refinement.check_rule(rule)
            unanswered.pop()
    return unanswered


def mistaken(monkeypatch: pytest.MonkeyPatch, function: Any, old: str, new: str) -> None:
    text = textwrap.dedent(inspect.getsource(function))
    assert old in text
    space = dict(function.__globals__)
    exec("from __future__ import annotations\n" + text.replace(old, new, 1), space)
    monkeypatch.setattr(function, "__code__", space[function.__name__].__code__)


@pytest.mark.parametrize("of", MISTAKES)
def test_formulas_agree_with_the_model(of: type[Model]) -> None:
    assert len(by_the_solver(of)) <= 1


@pytest.mark.parametrize(("of", "function", "old", "new"), some(EVERY, 6))
def test_the_solver_notices_a_mistake(
    monkeypatch: pytest.MonkeyPatch, of: type[Model], function: Any, old: str, new: str
) -> None:
    mistaken(monkeypatch, function, old, new)
    with pytest.raises(Wrong):
        by_the_solver(of)


@pytest.mark.parametrize(("of", "function", "old", "new"), some(EVERY[1:], 2))
def test_sampled_states_notice_a_mistake(
    monkeypatch: pytest.MonkeyPatch, of: type[Model], function: Any, old: str, new: str
) -> None:
    monkeypatch.setattr(sampled, "NODES", 3)
    monkeypatch.setattr(sampled, "STATES", 40)
    mistaken(monkeypatch, function, old, new)
    with pytest.raises(Wrong):
        SampledValidation(of(), rules_of(of())).check_rules()


def test_the_solver_notices_a_weakened_property(monkeypatch: pytest.MonkeyPatch) -> None:
    refinement = refinement_of(Guests)
    words = refinement.instance.rules.vocabulary
    refinement.check_claim(claim_of(words, Guests.somebody_met_most))
    mistaken(monkeypatch, counting.counted, "N, found.is_majority", "N, found.is_any")
    with pytest.raises(Wrong, match="somebody_met_most is False where its formula is True"):
        refinement.check_claim(claim_of(words, Guests.somebody_met_most))

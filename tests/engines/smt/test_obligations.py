"""Obligations of an invariant against its definition, checked by going through all states of the types."""

from __future__ import annotations

from itertools import product

import pytest
import z3
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from conclave.base.deadline import GaveUp
from conclave.engines.smt.certificate import first_unmet, full_invariant, instance_name, obligations
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.language.properties import Property, Scope
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.evaluate_expr import evaluate, successors
from conclave.semantics.transitions.system import CellState
from tests.engines.smt.sample_models import SAMPLES, Token
from tests.random_cases import cases

pytestmark = pytest.mark.soundness

SYSTEM = compile_model(Token())
GOAL = SafetyGoal(Encoding(SYSTEM), SYSTEM.predicates[0], Scope.ALWAYS)
STATES: list[CellState] = list(product((0, 1), repeat=len(SYSTEM.cells)))
FLAGS = GOAL.encoding.now.terms
RELAXED = settings(max_examples=cases(60), suppress_health_check=list(HealthCheck))

clauses = st.lists(st.tuples(st.integers(0, len(FLAGS) - 1), st.booleans()), min_size=1, max_size=3)
ONE_TOKEN = [[(a, False), (b, False)] for a in range(4) for b in range(a)]
"""Of ``has`` and ``moves`` of both nodes, no two at once."""
LEADS_WITH_IT = [[(4 + i, False), (i, True)] for i in range(2)]


def term(clause: list[tuple[int, bool]]) -> Term:
    return z3.Or([FLAGS[k] if value else z3.Not(FLAGS[k]) for k, value in clause])


def inside(lemmas: list[list[tuple[int, bool]]], cells: CellState) -> bool:
    good = bool(evaluate([SYSTEM.predicates[0].value], cells)[0])
    return good and all(any(bool(cells[k]) == value for k, value in clause) for clause in lemmas)


def expected(lemmas: list[list[tuple[int, bool]]]) -> str | None:
    """The first obligation that fails, by enumeration."""
    if not all(inside(lemmas, cells) for cells in SYSTEM.initial_states()):
        return "initiation"
    for instance in SYSTEM.instances:
        for cells in STATES:
            for other, _, after in successors(SYSTEM, cells):
                if other is instance and inside(lemmas, cells) and after is not None and not inside(lemmas, after):
                    return f"consecution of {SYSTEM.rules[instance.rule].name}(i={instance.arguments[0].value})"
    return None


@given(lemmas=st.lists(clauses, max_size=5) | st.permutations(ONE_TOKEN + LEADS_WITH_IT).map(lambda c: c[:7]))
@RELAXED
def test_unmet_as_by_definition(lemmas: list[list[tuple[int, bool]]]) -> None:
    invariant = full_invariant(GOAL, [term(clause) for clause in lemmas])
    made = obligations(GOAL, invariant)
    assert [name for name, _ in made][:: len(made) - 1] == ["initiation", "safety"]
    assert len(made) == 2 + len(SYSTEM.instances)
    found = first_unmet(GOAL, invariant, Limits())
    wanted = expected(lemmas)
    assert (found is None) == (wanted is None)
    assert found == wanted


def test_an_invariant_that_does_not_imply_the_property() -> None:
    assert first_unmet(GOAL, GOAL.encoding.well_typed, Limits()) == "safety"


@pytest.mark.parametrize("name", SAMPLES)
def test_every_instance_has_a_name_of_its_own(name: str) -> None:
    encoding = Encoding(compile_model(SAMPLES[name], [Property("good", Scope.ALWAYS, lambda m: True)]))
    names = [instance_name(encoding, instance) for instance in encoding.instances]
    assert len(set(names)) == len(names)
    assert all(name.split("(")[0] in {rule.name for rule in encoding.system.rules} for name in names)


def test_no_time_left() -> None:
    with pytest.raises(GaveUp, match="out of time"):
        first_unmet(GOAL, GOAL.encoding.well_typed, Limits(seconds=0))

"""What is wrong with a state: in Z3 and in columns of numbers the same, and as direct evaluation has it."""

from __future__ import annotations

import numpy as np
import pytest
import z3
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from conclave.engines.smt.goal import SafetyGoal
from conclave.language.properties import Scope
from conclave.language.rules import RuleKind
from conclave.semantics.transitions.batch import BatchEvaluator
from conclave.semantics.transitions.evaluate_expr import evaluate, successors
from conclave.semantics.transitions.system import CellState, TransitionSystem
from tests.engines.smt.sample_models import SAMPLES, encoding_of, sample
from tests.engines.smt.states import assignment, states_of
from tests.random_cases import cases

NAMES = [name for name, model in SAMPLES.items() if model.invariant_names]
RELAXED = settings(max_examples=cases(20), suppress_health_check=list(HealthCheck))


def wrong(system: TransitionSystem, cells: CellState, number: int, scope: Scope) -> bool:
    """Whether a step is a fault, or the property is asked and false or undefined."""
    steps = list(successors(system, cells))
    if any(after is None for _, _, after in steps):
        return True
    by_nodes = [s for s in steps if system.rules[s[0].rule].kind is not RuleKind.FAULT]
    if (scope is Scope.QUIESCENT and by_nodes) or (scope is Scope.STUCK and steps):
        return False
    predicate = system.predicates[number]
    value, fault = evaluate([predicate.value, predicate.error], cells)
    return bool(fault) or not value


@pytest.mark.parametrize("scope", Scope)
@pytest.mark.parametrize("name", NAMES)
@given(data=st.data())
@RELAXED
def test_bad_states(name: str, scope: Scope, data: st.DataObject) -> None:
    system, encoding = sample(name), encoding_of(name)
    states = data.draw(st.lists(states_of(system), min_size=1, max_size=4))
    for number, predicate in enumerate(system.predicates):
        goal = SafetyGoal(encoding, predicate, scope)
        expected = [wrong(system, cells, number, scope) for cells in states]
        batches = BatchEvaluator(system)
        rows = batches.rows(states)
        judged, _ = goal.evaluate(batches, rows)
        assert np.logical_or.reduce(list(judged.values())).tolist() == expected
        terms = [z3.simplify(z3.substitute(goal.bad, *assignment(encoding.now, cells))) for cells in states]
        assert [z3.is_true(term) for term in terms] == expected

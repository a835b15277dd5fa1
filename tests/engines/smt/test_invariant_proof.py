"""The set of all reachable states proves what holds in them, or shows a shortest run to what does not."""

from __future__ import annotations

import numpy as np
import pytest
import z3
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave.engines.smt.certificate import first_unmet, full_invariant
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.goal import SafetyGoal
from conclave.engines.smt.invariant_proof import Mdd, build_mdd, encode_state_set
from conclave.engines.smt.limits import Limits
from conclave.language.model import Model
from conclave.language.properties import Property, Scope
from conclave.models.chang_roberts import ChangRoberts
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.batch import BatchEvaluator
from tests.engines.smt.breadth_first import explore, verdict
from tests.engines.smt.listed_proofs import listed_proof
from tests.engines.smt.mutants import PROPERTIES, Forwarding
from tests.engines.smt.sample_models import Elapsing, Standing, Token
from tests.engines.smt.states import assignment
from tests.random_cases import cases, some

pytestmark = pytest.mark.soundness


def goal_of(model: Model) -> SafetyGoal:
    prop = PROPERTIES["one leader"]
    system = compile_model(model, [prop])
    return SafetyGoal(Encoding(system), system.predicates[0], prop.scope)


def test_all_states_are_an_inductive_invariant() -> None:
    goal = goal_of(ChangRoberts(n=3))
    found = listed_proof(goal)
    assert found is not None and found.outcome is Outcome.HOLDS and found.invariant is not None
    assert "inductive invariant: the 150 reachable states" in found.reason
    assert first_unmet(goal, full_invariant(goal, found.invariant), Limits()) is None


def test_a_violation_is_found_by_a_shortest_run() -> None:
    goal = goal_of(Forwarding(n=3, identities=(3, 1, 2)))
    found = listed_proof(goal)
    assert found is not None and found.outcome is Outcome.VIOLATED
    system = goal.encoding.system
    assert len(found.steps) == verdict(system, explore(system), goal.predicate, goal.scope)[1]


def test_too_many_states_prove_nothing() -> None:
    assert listed_proof(goal_of(ChangRoberts(n=3)), states=20) is None


ANYTHING = Property("anything", Scope.ALWAYS, lambda m: True)
MODELS: dict[str, Model] = {
    "token": Token(),
    "elapsing": Elapsing(n=2, crashes=2, restarts=1),
    "standing": Standing(n=2, crashes=1, losses=1),
    "ring": ChangRoberts(n=3),
}


def rows_of(found: Mdd) -> set[tuple[int, ...]]:
    """All paths from the beginning to the end."""
    paths: list[list[tuple[int, ...]]] = [[()]]
    for level in found:
        paths = [[(value, *rest) for value, target in node for rest in paths[target]] for node in level]
    assert len(paths) == 1
    return set(paths[0])


@given(table=st.lists(st.tuples(*[st.integers(0, 2)] * 4), min_size=1, max_size=40))
@settings(max_examples=cases(100))
def test_paths_are_the_rows(table: list[tuple[int, ...]]) -> None:
    found = build_mdd(np.array(table, np.int64))
    assert rows_of(found) == set(table)
    for level in found:
        assert len(set(level)) == len(level)
        assert all(node and list(node) == sorted(node) for node in level)


def test_equal_continuations_are_shared() -> None:
    every = np.array(np.meshgrid(*[range(3)] * 5)).reshape(5, -1).T
    assert sum(map(len, build_mdd(every))) == 5


def reachable(model: Model) -> tuple[SafetyGoal, BatchEvaluator, set[tuple[object, ...]]]:
    system = compile_model(model, [ANYTHING])
    goal = SafetyGoal(Encoding(system), system.predicates[0], Scope.ALWAYS)
    return goal, BatchEvaluator(system), set(explore(system).distance)


@pytest.mark.parametrize("name", MODELS)
def test_the_set_holds_in_exactly_its_states(name: str) -> None:
    goal, batches, states = reachable(MODELS[name])
    subset = sorted(states)[::2]  # not only what is closed
    parts = encode_state_set(goal.encoding, batches, batches.rows(subset))
    for cells in sorted(states)[:200]:
        known = assignment(goal.encoding.now, cells)
        inside = all(z3.is_true(z3.simplify(z3.substitute(part, *known))) for part in parts)
        assert inside == (cells in set(subset))


@pytest.mark.parametrize("name", some([*MODELS], 2))
def test_closed_if_and_only_if_nothing_is_left_out(name: str) -> None:
    goal, batches, states = reachable(MODELS[name])
    initial = set(goal.encoding.system.initial_states())
    ordered = sorted(states)
    parts = encode_state_set(goal.encoding, batches, batches.rows(ordered))
    assert first_unmet(goal, full_invariant(goal, parts), Limits()) is None
    for missing in (ordered[0], ordered[-1], ordered[len(ordered) // 2]):
        parts = encode_state_set(goal.encoding, batches, batches.rows(cells for cells in ordered if cells != missing))
        unmet = first_unmet(goal, full_invariant(goal, parts), Limits())
        assert unmet is not None and (unmet == "initiation") == (missing in initial)

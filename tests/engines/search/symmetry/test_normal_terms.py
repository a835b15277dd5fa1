"""A normal form says the same as the expression that it is made of, wherever anybody looks at it."""

from __future__ import annotations

import pytest

from conclave.base.errors import ModelMistake
from conclave.engines.search.symmetry.normal_terms import NormalTerms
from conclave.engines.search.symmetry.renaming import cells_of
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.evaluate_expr import StepEvaluator, evaluate
from conclave.semantics.transitions.expr import Expr, TooLarge
from conclave.semantics.transitions.system import CellState, TransitionSystem
from tests.engines.search.symmetry.alike_models import alike_model
from tests.random_cases import cases, some
from tests.random_models import model_of

MOST = 30
"""States that are looked at."""


def first_states(system: TransitionSystem) -> list[CellState]:
    evaluation, found = StepEvaluator(system), dict.fromkeys(system.initial_states())
    waiting = list(found)[:MOST]
    for state in waiting:
        for _, _, after in evaluation.successors(state):
            if after is not None and after not in found and len(waiting) < MOST:
                found[after] = None
                waiting.append(after)
    return waiting


def differences(system: TransitionSystem) -> list[str]:
    """What the normal forms of steps and predicates say otherwise; what is behind a fault does not count."""
    terms, known = NormalTerms(), {}
    cells = cells_of(terms, system)

    def normal(expr: Expr) -> Expr:
        return terms.rebuild(expr, cells, known)

    asked = [(one.error, terms.true, [one.value]) for one in system.predicates]
    asked += [(one.error, one.guard, [one.sends, *one.updates.values()]) for one in system.instances]
    found = []
    for state in first_states(system):
        for fault, guard, others in asked:
            plain, made = evaluate([fault, guard], state), evaluate([normal(fault), normal(guard)], state)
            if plain[0] != made[0] or (not plain[0] and plain[1] != made[1]):
                found.append(f"{fault} or {guard} in {state}")
            elif not plain[0] and plain[1] and evaluate(others, state) != evaluate(list(map(normal, others)), state):
                found.append(f"{others} in {state}")
    return found


@pytest.mark.parametrize("part", some(range(4), 1))
def test_random_models(part: int) -> None:
    looked_at = 0
    for seed in range(part, cases(240), 4):
        random = model_of(seed)
        try:
            assert differences(compile_model(random.model(), random.predicates)) == [], random
            looked_at += 1
        except (TooLarge, ModelMistake):  # then nobody is alike
            pass
    assert looked_at > 5


@pytest.mark.middle
def test_models_with_nodes() -> None:
    for seed in range(cases(80)):
        made, source, properties = alike_model(seed, seed % 2 == 0)
        assert differences(compile_model(made(), properties)) == [], source

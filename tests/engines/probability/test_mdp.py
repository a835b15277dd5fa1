"""Models as decision processes: what all fair runs reach is certain, and without luck nothing else is."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given, note

from conclave import check
from conclave.checking.answers.temporal import decide
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.probability.mdp import build_mdp
from conclave.engines.probability.queries import ReachabilityQuery
from conclave.engines.search.exploration import explore
from conclave.language.formulas.formula import Atom, eventually
from conclave.semantics.requests.request import Request
from conclave.semantics.results.probabilistic_results import Value
from tests.checking.fair_models import MODELS, with_random_fairness
from tests.engines.liveness.ltl.tickets import InOrder
from tests.generation.drawing import randoms, seeded
from tests.random_cases import cases, some

pytestmark = pytest.mark.quick


@pytest.mark.parametrize("name", some([*MODELS], 6))
@seeded(cases(8))
@given(randoms())
def test_a_goal_of_all_fair_runs_has_probability_one(name: str, rng: Random) -> None:
    make, predicates, _ = MODELS[name]
    model = with_random_fairness(make(), rng)
    note(f"fairness: {[rule.fairness for rule in model.rules]}")
    runs = RunGraph(explore(Request(model, threads=1)))
    for predicate in predicates:
        goal = Atom("goal", predicate)
        runs.evaluate([goal])
        holds = runs.values(goal).holds
        prospect = ReachabilityQuery(build_mdp(runs), runs.fairness, runs.graph.initial, holds)
        always = decide(runs, eventually(goal)).holds
        assert (prospect.probability()[0] == Value.exactly(1)) == always or (
            prospect.mdp.is_probabilistic and not always
        )


def test_messages_whose_numbers_grow_may_always_come_in_order() -> None:
    found = check(InOrder, properties="no model error", options={"chances": True, "until": "is_overtaken"}).chances
    assert found is not None
    assert (found.least, found.most) == (Value.exactly(0), Value.exactly(1))

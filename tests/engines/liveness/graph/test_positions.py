"""Formulas about one moment, compared with an enumeration of all moments."""

from __future__ import annotations

from random import Random

import pytest
from hypothesis import given

from conclave.base.errors import UsageError
from conclave.engines.liveness.graph.valuation import Valuation, holds_somewhere, initially_met_goal
from conclave.language.formulas.formula import Formula, always, eventually, implies, until
from tests.engines.liveness.generate import arrays, graph_of, graphs, random_case, random_state_formula
from tests.engines.liveness.oracle import Case, core
from tests.generation.drawing import seeded, strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases


def holds(case: Case, claim: Formula, state: int, label: int) -> bool:
    """Whether the formula holds at a moment, by the definition of each operator."""

    def value(of: tuple) -> bool:
        match of[0]:
            case "true":
                return True
            case "atom":
                return case.letter(state, label)[of[1]]
            case "not":
                return not value(of[1])
        return value(of[1]) or value(of[2])

    return value(core(claim))


def conjunction(rng: Random) -> Formula:
    claim = random_state_formula(rng, steps=True)
    for _ in range(3):
        claim = claim & random_state_formula(rng, steps=True)
    return claim


def test_random_graphs() -> None:
    def compare(case: Case, claim: Formula) -> bool:
        every = [(state, label) for state in range(len(case.edges)) for label, _ in case.moves(state)]
        expected = any(holds(case, claim, *moment) for moment in every)
        valuation = Valuation(arrays(case.atoms), arrays(case.steps))
        assert holds_somewhere(graph_of(case), claim, valuation) == expected
        return expected

    found = map_examples(compare, graphs(), strategy_of(conjunction), seeds=range(cases(400)))
    assert 0.2 < sum(found) / len(found) < 0.9


@seeded(cases(200))
@given(graphs(), strategy_of(random_state_formula, steps=False), strategy_of(random_state_formula, steps=False))
def test_goals_that_hold_initially(case: Case, one: Formula, other: Formula) -> None:
    graph, valuation = graph_of(case), Valuation(arrays(case.atoms), {})
    at_first = [all(holds(case, claim, state, -1) for state in graph.initial.tolist()) for claim in (one, other)]
    for claim, expected in (
        (eventually(one), at_first[0]),
        (until(other, one), at_first[0]),
        (implies(other, eventually(one)), at_first[0]),
        (eventually(one) | eventually(other), any(at_first)),
        (eventually(one) & eventually(other), all(at_first)),
        (eventually(eventually(one)), False),
        (always(one), False),
    ):
        assert (initially_met_goal(graph, claim, valuation) is not None) == expected, claim


def test_temporal_operators_are_refused() -> None:
    case = random_case(Random(1))
    with pytest.raises(UsageError, match="one moment"):
        holds_somewhere(graph_of(case), eventually("p"), Valuation(arrays(case.atoms), {}))

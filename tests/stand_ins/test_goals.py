"""A search that ends at the goal loses no counterexample, whatever else the formula says."""

from collections import Counter
from random import Random

import pytest

from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.answers.goals import goal_of
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.until_goal import RUNS_UNTIL_GOAL, answer_of
from conclave.language.formulas.formula import And, Atom, Constant, Implies, Not, Or
from tests.generation.examples import batches
from tests.stand_ins.comparing import Case, proofs_by
from tests.stand_ins.formulas import formula, holds
from tests.stand_ins.models import Protocol, first_suitable, some_features
from tests.stand_ins.questions import simple_conditions, true_and_false, valuations, with_goal
from tests.stand_ins.runs import all_runs

pytestmark = pytest.mark.soundness

ANY_RUN = """
from conclave import *


class M(Election):
    n = Param(1)
    claims = ()
    letter = Map(Election.Node, Range(4))

    @rule(i=Election.Node, letter=Range(4), fair=None)
    def write(self, i, letter):
        self.letter[i] = letter

    def is_leader(self, i):
        return True
"""
LETTERS = ["self.letter[0] == 1", "self.letter[0] >= 2", "self.letter[0] % 2 == 1", "self.letter[0] != 3"]


def as_condition(goal) -> str:
    match goal:
        case Atom():
            return f"self.{goal.predicate.__name__}()"
        case Constant():
            return str(goal.value)
        case Not():
            return f"(not {as_condition(goal.operand)})"
        case And() | Or():
            return f"({as_condition(goal.left)} {type(goal).__name__.lower()} {as_condition(goal.right)})"
    assert isinstance(goal, Implies), goal
    return as_condition(Or(Not(goal.left), goal.right))


def goals_of(case: Case) -> dict[str, str]:
    request = case.request(*case.claims)
    goals = {prop.name: goal_of(request.model, prop, claim) for prop, claim in request.selection.temporal}
    return {name: as_condition(goal) for name, goal in goals.items() if goal is not None}


@batches(1, middle=4, full=100)
def test_each_run_that_meets_the_goal_satisfies_the_formula(seeds: range) -> None:
    for rng in map(Random, seeds):
        case = Case(ANY_RUN, [with_goal(rng, LETTERS) for _ in range(400)])
        runs = all_runs(case.made.source, 4)
        goals = goals_of(case)
        for name, goal in goals.items():
            claim = case.claims[name]
            assert holds(formula("implies", formula("eventually", goal), claim), runs), (claim, goal)
        assert sum(case.claims[name].operator == "|" for name in goals) >= 10


def draw(rng):
    source = Protocol(rng, *some_features(rng)).source()
    runs = all_runs(source, 400)
    if len(valuations(runs)) < 10 or runs.graph.has_instant_loop() or not runs.graph.always_has_fair_run():
        return None
    later = [one for one in simple_conditions(runs) if not runs.where(one) & runs.graph.initial]
    drawn = Case(source, [with_goal(rng, later) for _ in range(40)])
    with_goals = (drawn.claims[name] for name in goals_of(drawn))
    claims = true_and_false(with_goals, runs, true=2, false=4)
    return ([Case(source, [claim]) for claim in claims], runs) if len(claims) >= 4 else None


@batches(1, middle=5, full=100, first=3)
def test_protocols(seeds: range, answers, monkeypatch) -> None:
    """With an odd seed, the search uses hulls, and drops obsolete messages."""
    compared = Counter()
    for seed in seeds:
        monkeypatch.setenv(LOW_THRESHOLDS, str(seed % 2))
        cases, runs = first_suitable(seed, draw)
        for case in cases:
            question = case.request(*case.claims, ends_at_goal=True, may_use_hulls=seed % 2 == 1)
            if (verdict := answer_of(question, run_engine(question))) is not None:
                case.compare([verdict], runs)
            compared += case.compared
    assert proofs_by(RUNS_UNTIL_GOAL, answers) and compared["✓"] and compared["runs"], compared

"""What a proof concludes from a count is true in Python, also with more nodes than validation compares."""

import runpy
from pathlib import Path
from random import Random

import pytest

from conclave.engines.every_n.translation.detailed import translate_in_detail
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation.compiled_instance import InstanceSize
from conclave.engines.every_n.validation.sampled import SampledValidation
from tests.random_cases import cases

MODEL = """
from conclave import Anything, Map, Model, Param, Range, Set, rule, when

class Threshold(Model):
    n = Param(3)
    Node = Range(n)
    voter = Map(Node, bool, initial=Anything)
    votes = Map(Node, Set(Node))
    wins = Map(Node, bool)

    @rule(i=Node)
    def vote(self, i):
        when(i < 5)
        self.votes[0].add(i)

    @rule(i=Node)
    def decide(self, i):
        self.wins[i] = {test}
"""
COUNTS = (
    "len(self.votes[i])",
    "len(self.votes[i] | {i})",
    "sum(1 for j in self.votes[i] if self.voter[j])",
    "sum(1 for j in self.votes[i] if j < 5)",
)
TOTALS = ("self.n", "(self.n - 1)", "5", "(self.n - 5)", "len([j for j in self.Node if self.voter[j]])")
TESTS = ("2 * {} {} {}", "{} {} {} // 2", "{} {} {} // 2 + 1", "{} + 1 {} {} // 2", "{} {} {}", "3 * {} {} 2 * {}")
OPERATORS = (">", ">", ">=", ">=", "==", "<", "<=", "!=")


@pytest.mark.sample(1)
@pytest.mark.parametrize("seed", range(cases(80)))
def test_the_formulas_allow_the_outcome_of_python(seed: int, tmp_path: Path) -> None:
    random = Random(seed)
    test = random.choice(TESTS).format(*map(random.choice, (COUNTS, OPERATORS, TOTALS)))
    path = tmp_path / "threshold.py"
    path.write_text(MODEL.format(test=test))
    model = runpy.run_path(str(path))["Threshold"]()
    validation = SampledValidation(model, translate_in_detail(model, translate_rules(model)))

    for n in (6, 7):
        states = []
        for _ in range(8):
            voters = tuple(random.random() < 0.7 for _ in range(n))
            votes = tuple(frozenset(random.sample(range(n), random.randint(0, n))) for _ in range(n))
            states.append((voters, votes, (False,) * n))
        validation.check_states(InstanceSize(n), states, [])  # raises if Python takes a step that the formulas lack

"""What a proof concludes from a count is true in Python, also with more nodes than validation compares."""

from random import Random

from hypothesis import note

from conclave.engines.every_n.translation.detailed import translate_in_detail
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.engines.every_n.validation.compiled_instance import InstanceSize
from conclave.engines.every_n.validation.sampled import SampledValidation
from tests.generation.drawing import randoms
from tests.generation.examples import batches, map_examples
from tests.language.own_names import define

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


def validate(random: Random) -> None:
    test = random.choice(TESTS).format(*map(random.choice, (COUNTS, OPERATORS, TOTALS)))
    note(test)
    model = define(MODEL.format(test=test))["Threshold"]()
    validation = SampledValidation(model, translate_in_detail(model, translate_rules(model)))

    for n in (6, 7):
        states = []
        for _ in range(8):
            voters = tuple(random.random() < 0.7 for _ in range(n))
            votes = tuple(frozenset(random.sample(range(n), random.randint(0, n))) for _ in range(n))
            states.append((voters, votes, (False,) * n))
        validation.check_states(InstanceSize(n), states, [])  # raises if Python takes a step that the formulas lack


@batches(1, middle=20, full=80)
def test_the_formulas_allow_the_outcome_of_python(seeds: range) -> None:
    map_examples(validate, randoms(), seeds=seeds)

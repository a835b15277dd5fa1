"""Random models with a split rule or a further variable: a proof that they are the same, against the explorer."""

from collections import Counter
from random import Random

import pytest
from hypothesis import given, note

from conclave.checking.run_engine import run_engine
from conclave.loading.find_model import find_model
from conclave.regression.comparing.difference import behavior_difference
from conclave.semantics.requests.request import Request
from tests.editing import edited
from tests.generation.drawing import seeded, strategy_of
from tests.random_cases import cases
from tests.regression.comparing.by_rules import comparison

pytestmark = [pytest.mark.middle, pytest.mark.filterwarnings("ignore:the model has only one state")]

MODEL = """
from conclave import *

class Wheel(Model):
    {variable}
    x = Var(Range(3))
    y = Var(Range(3))

    @rule
    def turn(self):
        self.x = {table}[self.x]
        {statement}

    @temporal
    def ones(self):
        return always(eventually(atom(lambda m: m.y == 1, "one")))

    @temporal
    def twos(self):
        return always(eventually(atom(lambda m: m.y == 2, "two")))
"""
RULE = """
    @rule(fair={fair!r})
    def {name}(self):
        when({guard})
        self.y = 1 + self.x % 2
"""
FAULT = """
    @fault
    def slip(self):
        self.x = (self.x + 1) % 2
"""


def with_split_rule(random: Random) -> list[str]:
    table = random.choice([(1, 0, 0), (1, 2, 0), (1, 2, 2), (1, 1, 1)])
    text = MODEL.format(variable="", statement="", table=table)
    fair = random.choice(["weak", "weak", "strong", "strong", "weak per rule", None])
    first, second = random.sample(["self.x == 0", random.choice(["self.x == 1", "self.x > 0", "self.x < 2"])], 2)
    whole = RULE.format(fair=fair, name="mark", guard=f"{first} or {second}")
    parts = RULE.format(fair=fair, name=random.choice(["mark", "one"]), guard=first)
    parts += RULE.format(fair=fair, name="other", guard=random.choice([second, second, second, "self.x == 2"]))
    return [text + whole, text + parts]


def with_further_variable(random: Random) -> list[str]:
    table = tuple(random.choices(range(3), k=3))
    variable = f"z = Var(Range(3), initial={random.choice([0, 0, 1])})"
    statement = random.choice(["self.z = self.x", "self.z = self.x", "self.z = (self.z + 1) % 3", "self.z += 1", ""])
    rule = RULE.format(fair="weak", name="mark", guard="self.x != 1")
    wider = MODEL.format(variable=variable, statement=statement, table=table)
    wider += rule.replace("self.x", "self.z", random.randrange(3))
    return [MODEL.format(variable="", statement="", table=table) + rule, wider]


def with_faults(random: Random) -> list[str]:
    """Only a fault lets the parts take turns. A rule may refill its budget, and a bound may cut off a step."""
    statement = random.choice(["", "self.slips_left = 0", "self.slips_left = 1"])
    table = random.choice([(0, 1, 2), (0, 1, 2), (1, 0, 0)])
    text = MODEL.format(variable="slips = Param(1)", statement=statement, table=table) + FAULT
    rule = edited(RULE, "1 + self.x % 2", "1")
    guards = ["self.x == 0", "self.x == 1"]
    if table[0]:
        rule = edited(edited(rule, "fair=", "k=bool, fair="), "(self)", "(self, k)") + "        within(k)\n"
        guards = ["self.x == 2 if k else self.x == 0", "not k and self.x == 1"]
    whole = rule.format(fair="weak", name="mark", guard=" or ".join(f"({guard})" for guard in guards))
    parts = (rule.format(fair="weak", name=f"part{k}", guard=guard) for k, guard in enumerate(guards))
    return [text + whole, text + "".join(parts)]


def in_any_order(random: Random, versions) -> list[str]:
    return random.sample(versions(random), 2)


@pytest.mark.parametrize(("versions", "count"), [(with_split_rule, 60), (with_further_variable, 60), (with_faults, 32)])
def test_a_proof_is_never_wrong(versions, count: int, tmp_path_factory: pytest.TempPathFactory) -> None:
    answers: Counter[bool] = Counter()

    @seeded(cases(count))
    @given(strategy_of(in_any_order, versions))
    def agree(texts: list[str]) -> None:
        models = []
        for text in texts:
            note(text)
            file = tmp_path_factory.mktemp("version") / "wheel.py"
            file.write_text(text)
            models.append(find_model(str(file))())

        rules = comparison(*models)
        rules.prove()
        rules.prove_invariants()
        answers[bool(rules.proof)] += 1
        if rules.proof:
            requests = [Request(model, threads=1) for model in models]
            old, new = ([v.outcome for v in run_engine(request, "explorer").verdicts] for request in requests)
            assert old == new
            assert behavior_difference(*requests, ("properties", "x", "y")).is_none

    agree()
    assert min(answers[True], answers[False]) >= cases(count // 5)

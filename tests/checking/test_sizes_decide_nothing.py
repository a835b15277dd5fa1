"""No engine proves a claim that is true only within the sizes that Conclave has tried."""

from __future__ import annotations

from random import Random

import pytest

from conclave.checking.run_engine import run_engine
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_models import RandomModel

pytestmark = pytest.mark.soundness

MODEL = """
from conclave import *

class M(Model):
    {declaration}

    @rule
    def grow(self):
        {grow}

    def is_small(self):
        return {claim}

    @invariant
    def small(self):
        return self.is_small()
"""
GROWING = [
    ("x = Var(int)", "self.x += 1", "self.x"),
    ("x = Fifo(Bool)", "self.x.append(True)", "len(self.x)"),
    ("x = Bag(Bool)", "self.x.add(True)", "len(self.x)"),
    (
        "x = Network(Range(2), carries=Bool)\n    @receive(x)\n    def hear(self, i, j, m): when(False)",
        "self.x.send(0, 1, True)",
        "self.x.count(0, 1)",
    ),
]
CLAIMS = ["{size} < {limit}", "{size} / {limit} < 1", "{size} % {limit} == {size}"]


@pytest.mark.costly
@pytest.mark.parametrize("engine", ["explorer", "bmc", "induction", "pdr", "bdd"])
def test_a_search_with_too_small_sizes_proves_nothing(engine):
    rng = Random(engine)
    for declaration, grow, size in GROWING:
        claim = rng.choice(CLAIMS).format(size=size, limit=rng.randint(8, 40))
        model = RandomModel(MODEL.format(declaration=declaration, grow=grow, claim=claim), ()).model_class()
        for properties in ([], ["small"]):
            told = []
            request = Request(model, "m", properties, 1 << 28, threads=1, on_verdict=told.append, finds_sizes=False)
            verdicts = [*run_engine(request, engine).verdicts, *told]
            assert not [verdict for verdict in verdicts if verdict.outcome is Outcome.HOLDS], (claim, properties)

"""The advice for a search that runs out of time or memory."""

from __future__ import annotations

import re
from random import Random

import pytest

from conclave import check
from conclave.engines.search.exploration import explore
from conclave.engines.search.persistence import Persistence
from conclave.hints.growth_text import describe_largest, with_advice
from conclave.language.data.sizes import resized
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import brief_reason
from tests.random_cases import some
from tests.random_models import RandomModel

TEMPLATE = """
from conclave import *

class M(Model):
    n = Param(3)
    Node = Range(n)
    level = Var(Map(Node, Range({levels})))
    {declaration}

    @rule(i=Node)
    def turn(self, i):
        self.level[i] = (self.level[i] + 1) % {levels}

    @rule(i=Node)
    def change(self, i):
        when(self.level[i] == 1)
        self.level[i] = 0
        {statement}
"""

# The declaration, the statement, and the sizes that the search does not exceed.
GROWING = [
    ("term = Var(Map(Node, Range(5000)))", "self.term[i] += 1", {}),
    ("debt = Var(Map(Node, int))", "self.debt[i] -= 1", {"-int": 4096}),
    ("log = Var(Fifo(Node))", "self.log.append(i)", {"log": 24}),
    ("net = Network(Node, carries=Node)", "self.net.send(0, 1, i)", {"net": 24}),
]


def model_class(declaration: str, statement: str, levels: int = 2):
    source = TEMPLATE.format(declaration=declaration, statement=statement, levels=levels)
    return RandomModel(source, ()).model_class


def advice(model, states: int = 30_000) -> str:
    """Return the advice for a search that is stopped early."""
    exploration = explore(Request(model, max_states=states))
    assert not exploration.is_over
    return with_advice("stopped", exploration, "give more")


@pytest.mark.parametrize(("declaration", "statement", "sizes"), GROWING)
def test_a_growing_variable_is_named_first(declaration: str, statement: str, sizes: dict) -> None:
    text = advice(resized(model_class(declaration, statement)(), sizes))
    name = declaration.split()[0]
    assert f"states are in {name} (" in text
    variety = rf"{name} takes at least \d+ values"
    if "Map(" in declaration:
        variety = rf"{name}, as a whole, takes at least \d+ values"
    assert re.fullmatch(rf"stopped; (\d+ messages can pile up on one link of net|{variety})", brief_reason(text))


def test_neither_bookkeeping_nor_a_constant_is_named() -> None:
    model = find_model("bully")(n=3, crashes=2, restarts=2, losses=2)
    first = next(model.initial_states())
    own = {"phase", "leader", "net"}
    states = [
        tuple(value if name in own else k for name, value in zip(model.variables, first, strict=True))
        for k in range(20)
    ]
    assert describe_largest(model, states) == ""


@pytest.mark.parametrize("seed", some(range(4), 1))
def test_the_variables_with_the_most_values_are_named(seed: int) -> None:
    size = Random(seed).randrange(12, 30)
    statement = f"self.wide[i] = (self.wide[i] + 1) % {size}"
    text = advice(model_class(f"wide = Var(Map(Node, Range({size})))", statement)(n=6), 400_000)
    assert re.search(r"states are in wide \(\d+\), level", text) and "give more" in text


def test_the_reason_for_unknown_has_the_advice() -> None:
    run = check(find_model("bully"), n=4, crashes=1, properties="uniqueness", engine="explorer", memory="20M")
    assert re.search(
        r"^out of memory .* are in net .* give n=3.*, which has an answer", run.verdict("uniqueness").reason
    )


@pytest.mark.full
def test_a_search_on_disk_gets_advice_too(tmp_path) -> None:
    request = Request(find_model("bully")(n=5), memory=16 << 20, threads=1, max_states=1_000_000)
    exploration = explore(request, persistence=Persistence(tmp_path, None))
    assert exploration.search.on_disk
    assert re.search(
        r"are in net .*; give more, or choose smaller parameters", with_advice("stopped", exploration, "give more")
    )
    exploration.persistent.close(False)

"""The formulas start a set of nodes with the members that Python gives it."""

import runpy
from itertools import product
from pathlib import Path

import pytest
import z3

from conclave.engines.every_n.translation.detailed import translate_in_detail
from conclave.engines.every_n.translation.signature import N
from conclave.engines.every_n.translation.transitions import translate_rules

MODEL = """
from conclave import Crashes, Map, Set, rule

class Peers(Crashes):
    peers = Map(Crashes.Node, Set(Crashes.Node), initial=lambda m: [{members} for i in m.Node])

    @rule(i=Crashes.Node)
    def drop(self, i):
        self.peers[i].clear()
"""
FILTERS = [f"{{j for j in m.Node if j {op} {limit}}}" for op, limit in product((">", "!="), ("i", "m.n - i - 1"))]


@pytest.mark.parametrize("members", ["{i}", "{0, i}", *FILTERS])
def test_members_are_those_of_python(members: str, tmp_path: Path) -> None:
    path = tmp_path / "peers.py"
    path.write_text(MODEL.format(members=members))
    model = runpy.run_path(str(path))["Peers"](n=6)
    rules = translate_in_detail(model, translate_rules(model))
    for i, j in product(range(6), repeat=2):
        formula = rules.initially.after(rules.leaves["self.peers"](i, j))
        assert z3.simplify(z3.substitute(formula, (N, z3.IntVal(6)))).eq(z3.BoolVal(j in model.peers[i]))

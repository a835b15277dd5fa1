"""Atoms have the same values in columns as in the compiled formulas, which evaluate one state at a time."""

from itertools import product

import pytest

from conclave.engines.every_n.guessing.node_scopes import NodeScope
from conclave.engines.every_n.guessing.predicates import NODE_NAMES, Predicates
from conclave.engines.every_n.guessing.rows import States
from conclave.engines.every_n.guessing.simulation import Simulation
from conclave.engines.every_n.translation.transitions import translate_rules
from conclave.language.model import Model
from conclave.models.plain.bully import PlainBully
from conclave.models.plain.chang_roberts import PlainChangRoberts


@pytest.mark.parametrize("model", [PlainChangRoberts(), PlainBully(crashes=1)], ids=["ring", "bully"])
def test_atoms_about_three_nodes(model: Model) -> None:
    rules = translate_rules(model, counts_messages=True)
    simulation = Simulation(model, rules)
    samples = [state for nodes in (1, 2, 3) for state in simulation.states(nodes, 25)]
    scope = NodeScope(Predicates(rules), 3)

    evaluate = simulation.evaluator(*scope.atoms)
    expected = [
        [*map(bool, evaluate(state, dict(zip(NODE_NAMES, nodes, strict=True))))]
        for state in samples
        for nodes in product(range(state.constants["n"]), repeat=3)
    ]
    assert States(rules, samples).truths(scope).T.tolist() == expected

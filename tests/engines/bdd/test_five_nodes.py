"""Elections that are right with up to four nodes and wrong with five: sets prove the one, and not the other."""

from __future__ import annotations

import pytest

from conclave import Election, rule, when
from conclave.checking.run_engine import run_engine
from conclave.engines.bdd.prover import BddProver
from conclave.engines.bdd.subject import proof_subject
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.models.bully import Bully, Kind, Phase
from conclave.models.ring import Ring
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.random_cases import large


def overlooking(last: int, low: int):
    class Overlooking(Bully):
        """A node does not know of the last one."""

        def is_above(self, j, i):
            return j > i and (i, j) != (low, last)

    return Overlooking


def untold(last: int, low: int):
    class Untold(Bully):
        """The last node does not tell a node that it leads, and that one asks again and again."""

        def tell(self, i, j, kind):
            if (i, j, kind) != (last, low, Kind.COORDINATOR):
                super().tell(i, j, kind)

        def is_silent(self, i, j):
            return super().is_silent(i, j) and all(self.net.count(a, b) == 0 for a in self.Node for b in self.Node)

    return Untold


def restless(last: int, node: int):
    class Restless(Bully):
        """A node that sees so many live nodes beside a dead one never leaves a leader in peace."""

        @rule(i=Election.Node)
        def doubt(self, i):
            when(i == node and self.phase[i] == Phase.IDLE and self.leader[i] != i)
            when(sum(self.alive[j] for j in self.Node) == last and not all(self.alive[j] for j in self.Node))
            when(all(self.net.count(a, b) == 0 for a in self.Node for b in self.Node))
            self.start(i)

    return Restless


def wrapping(last: int, _: int):
    class Wrapping(Ring):
        """Who draws the conclusion has too few bits for the numbers of the others."""

        def highest(self, i, message):
            return max(j if j == i else j % last for j in self.Node if j == i or j in message.passed)

    return Wrapping


def proved_with_sets(model, name: str) -> bool:
    chosen = select_properties(model, [name])
    runs = {one.name: resolve_atoms(model, claim) for one, claim in chosen.temporal}
    prover = BddProver([proof_subject(model, chosen.states, runs, True, None)], [name], 2 << 30, lambda *_: None)
    return any(name in found.proof.arguments for found in prover.findings())


@pytest.mark.middle
@pytest.mark.parametrize(
    ("mistake", "node", "crashes", "name"),
    [
        (overlooking, 3, 0, "uniqueness"),
        *(large(overlooking, node, 1, "recovery") for node in range(3)),
        *(large(untold, node, 1, "recovery") for node in range(4)),
        *(large(restless, node, 1, "recovery") for node in range(3)),
        large(wrapping, 0, 0, "uniqueness"),
    ],
)
def test_it_is_proved_with_four_nodes_alone(mistake, node: int, crashes: int, name: str) -> None:
    with_three = mistake(2, node // 3)(n=3, crashes=crashes)
    assert run_engine(Request(with_three, "model", [name]), "explorer").verdict(name).outcome is Outcome.VIOLATED
    assert proved_with_sets(mistake(4, node)(n=4, crashes=crashes), name)
    assert not proved_with_sets(mistake(4, node)(n=5, crashes=crashes), name)

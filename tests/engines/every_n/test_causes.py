"""The parts of the search for lemmas, against brute force, and elections that need lemmas about the cause."""

from itertools import combinations, product
from random import Random

import numpy as np
import pytest
from hypothesis import given, note

from conclave.engines.every_n.guessing.hitting_sets import HittingSets, NeverRaised, TruthTable
from conclave.engines.every_n.invariants.proof import ProofGap
from conclave.engines.every_n.prover import InvariantProver
from conclave.specs.election import uniqueness
from tests.generation.drawing import randoms, seeded
from tests.random_cases import cases, large
from tests.random_models import RandomModel

ATOMS = 6

RING = """\
from conclave import *
class M(Election):
    leads = Map(Election.Node, bool)
    net = Network(Election.Node, carries=int)
    def forward(self, i, uid):
        ring = [(i {sign} k) % self.n for k in range(1, self.n + 1)]
        self.net.send(i, [j for j in ring if not self.suspects(i, j)][0], uid)
    @rule(i=Election.Node)
    def start(self, i):
        self.forward(i, i)
    @receive(net)
    def take(self, i, sender, uid):
        if uid == i:
            self.leads[i] = True
        elif uid {beats} i and not self.suspects(i, uid):
            self.forward(i, uid)
    def is_leader(self, i):
        return self.leads[i]
"""

POLL = """\
from typing import Literal
from conclave import *
class M(Election):
    role = Map(Election.Node, Literal["idle", "asking", "leading"])
    net = Network(Election.Node, carries=Literal["ask", "no"])
    @rule(i=Election.Node)
    def ask(self, i):
        when(self.role[i] == "idle")
        self.role[i] = "asking"
        for j in self.Node:
            if j {beats} i:
                self.net.send(i, j, "ask")
    @rule(i=Election.Node)
    def win(self, i):
        when(self.role[i] == "asking" and all(self.net.count(j, k) == 0 for j in self.Node for k in self.Node))
        self.role[i] = "leading"
    @receive(net)
    def take(self, i, sender, message):
        if message == "ask":
            self.net.send(i, sender, "no")
        else:
            self.role[i] = "idle"
    def is_leader(self, i):
        return self.role[i] == "leading"
"""


@seeded(cases(200))
@given(randoms())
def test_all_minimal_clauses_of_a_cost_are_found_and_hold(random: Random) -> None:
    row, *seen = random.sample([*product((False, True), repeat=ATOMS)], random.randint(3, 30))
    costs = {atom: random.randint(1, 3) for atom in random.sample(range(ATOMS), 5)}
    note(f"{row=}, {seen=}, {costs=}")
    samples = TruthTable(ATOMS)
    samples.add(np.array(seen[: len(seen) // 2 + 1]).T)
    samples.add(np.array(seen[len(seen) // 2 :]).T)

    def holds(atoms: tuple[int, ...]) -> bool:
        return all(any(other[k] != row[k] for k in atoms) for other in seen)

    valid = [atoms for size in range(1, ATOMS) for atoms in combinations(sorted(costs), size) if holds(atoms)]
    minimal = {atoms for atoms in valid if not any({*other} < {*atoms} for other in valid)}
    sets = HittingSets(samples, row, costs)
    found = [(cost, atoms) for cost in range(sum(costs.values()) + 1) for atoms in sets.of_cost(cost)]

    assert sets.exist == bool(valid)
    assert all(holds(atoms) and cost == sum(map(costs.__getitem__, atoms)) for cost, atoms in found)
    assert {atoms for _, atoms in found if sets.support(atoms)} == minimal


@seeded(cases(200))
@given(randoms())
def test_the_cheapest_cubes_that_no_step_raises_are_found(random: Random) -> None:
    rows = [*product((False, True), repeat=ATOMS)]
    example = random.choice(rows)
    steps = [(random.choice(rows), random.choice(rows)) for _ in range(random.randint(1, 30))]
    first = random.randrange(ATOMS)
    table = TruthTable(2 * ATOMS)
    table.add(np.array([after + before for before, after in steps]).T)

    def is_true(cube: tuple[int, ...], row: tuple[bool, ...]) -> bool:
        return all(row[k] == example[k] for k in cube)

    search = NeverRaised(table, example, dict.fromkeys(range(ATOMS), 1))
    for size in range(1, ATOMS + 1):
        cubes = (cube for cube in combinations(range(ATOMS), size) if first in cube)
        valid = [cube for cube in cubes if all(is_true(cube, old) for old, new in steps if is_true(cube, new))]
        assert sorted(search.with_one_of([first], size)) == valid
        if valid:
            break


def prove(source: str) -> object:
    return InvariantProver(type(RandomModel(source, ()).model())(crashes=1)).prove(uniqueness)


@pytest.mark.parametrize(
    "source",
    [
        RING.format(sign="+", beats=">"),
        large(POLL.format(beats=">")),
        large(POLL.format(beats="<")),
        large(RING.format(sign="+", beats="<")),
        large(RING.format(sign="-", beats=">")),
    ],
    ids=["ring", "poll", "poll of the lower", "ring of the lowest", "ring backwards"],
)
def test_an_election_by_the_order_of_nodes_is_proved_without_lemmas(source: str) -> None:
    assert isinstance(prove(source), dict)


@pytest.mark.middle
@pytest.mark.parametrize(
    "source", [RING.format(sign="+", beats="!="), POLL.format(beats="- 1 ==")], ids=["ring", "poll"]
)
def test_a_wrong_variant_is_not_proved(source: str) -> None:
    assert isinstance(prove(source), ProofGap)

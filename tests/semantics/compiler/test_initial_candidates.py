"""Initial values that a condition filters: the pruned enumeration against Python's test of every combination."""

from itertools import product
from random import Random

import pytest

from conclave import Anything, Election, Map, Set, check, initial, rule, when
from conclave.base.errors import ModelMistake
from conclave.language.classes import model_state
from conclave.semantics.compiler import initial_candidates
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native.compiled import compile_native
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases
from tests.random_models import RandomModel

VARIABLES = [
    ("Var(Range(-9, 14), initial=Anything)", ["{}", "{} % 3", "{} // 4", "abs({})"]),
    ("Var(Range(20), initial=Among([7, 2, 19, 3, 4]))", ["{}"]),
    ("Var(Range(9), initial=Among([3, 4, 5, 6, 7]))", ["{}"]),
    ("Var(Range(5), initial=2)", ["{}"]),
    ("Var(Optional(Range(5)), initial=Anything)", ["({} or 0)", "int({} is None)"]),
    ("Var(Set(Range(5)), initial=Anything)", ["len({})", "int(3 in {})", "max({}, default=0)", "len({} & {{0, 4}})"]),
    (
        "Map(Range(3), Range(3), initial=Anything)",
        ["{}[0]", "{0}[{0}[1]]", "sum({}.values())", "len(set({}.values()))"],
    ),
    ("Map(Range(3), Range(1, 5), initial=Permutations)", ["{}[0]", "{}[2]", "min({}.values())"]),
    ("Var(Record(a=bool, b=Range(3)), initial=Anything)", ["int({}.a)", "{}.b"]),
    ("Var(Fifo(Range(2), capacity=2), initial=Anything)", ["len({})", "sum({})"]),
]


def filtered_model(random: Random) -> RandomModel:
    variables = random.sample(VARIABLES, 2)

    def number(depth: int) -> str:
        if depth:
            shape = random.choice(["({} + {})", "({} - {})", "({} * {})", "max({}, {})", "({} if {} > 1 else 2)"])
            return shape.format(number(depth - 1), number(random.randrange(depth)))
        k = random.randrange(len(variables))
        return random.choice(variables[k][1]).format(f"self.v{k}")

    def condition(depth: int) -> str:
        if depth:
            shape = random.choice(["({} and {})", "({} or {})", "({} and not {})", "({} == {})"])
            return shape.format(condition(depth - 1), condition(random.randrange(depth)))
        relation = random.choice(["==", "!=", "<", "<=", ">"])
        return f"({number(random.randrange(3))} {relation} {random.choice([number(0), random.randrange(5)])})"

    lines = ["from conclave import *", "class M(Model):"]
    lines += [f"    v{k} = {declaration}" for k, (declaration, _) in enumerate(variables)]
    lines += ["    @initial", "    def start(self):", f"        return {condition(random.randrange(3))}"]
    lines += ["    @rule", "    def stay(self):", "        pass"]
    return RandomModel("\n".join(lines) + "\n", ())


@pytest.mark.soundness
def test_the_initial_states_are_those_of_python_in_their_order(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(model_state, "FEW_COMBINATIONS", 3)
    monkeypatch.setattr(initial_candidates, "_BATCH", 7)

    def is_filtered(random: RandomModel) -> bool:
        with pytest.MonkeyPatch.context() as plain:
            plain.setattr(model_state, "INITIAL_FILTERS", [])
            try:
                model = random.model()
            except ModelMistake:  # no initial state
                return False
        combinations = list(product(*model.initial_values.values()))
        expected = list(filter(model.may_start, combinations))
        assert list(model.initial_states()) == expected

        system = compile_model(model)
        native = compile_native(system, optimized=False)
        assert [system.decode(native.layout.unpack(row)) for row in native.initial] == expected
        return len(initial_candidates.all_candidates(model)) == len(expected) < len(combinations)

    filtered = map_examples(is_filtered, strategy_of(filtered_model), seeds=range(cases(400)))
    assert sum(filtered) > cases(400) // 3


def test_a_condition_that_fails_in_one_value_is_reported() -> None:
    source = """from conclave import *
class M(Model):
    x = Var(Range(10**9), initial=Anything)
    @initial
    def start(self):
        return self.x < 5 or (self.x > 999_999_000 and 1 // (self.x - 999_999_777) > 5)
    @rule
    def stay(self):
        pass
"""
    with pytest.raises(ModelMistake, match="where x = 999999777"):
        check(RandomModel(source, ()).model_class, engine="explorer")


class AnyGraph(Election):
    claims = ("uniqueness",)
    edges = Map(Election.Node, Set(Election.Node), initial=Anything)

    @initial
    def is_connected(self):
        reached = {0}
        for _ in self.Node:
            reached = reached | {j for i in self.Node for j in self.Node if i in reached and j in self.edges[i]}
        pairs = [(i, j) for i in self.Node for j in self.Node]
        is_simple = all((j in self.edges[i]) == (i != j and i in self.edges[j]) for i, j in pairs)
        return len(reached) == self.n and is_simple

    @rule
    def stay(self):
        when(False)

    def is_leader(self, i):
        return i == 0


def test_the_connected_graphs_on_five_nodes_among_33_million_values() -> None:
    """Their number is in OEIS A001187."""
    assert check(AnyGraph, n=5, engine="explorer").figures.states == 728

"""Live tables: machine code gets what Python computes, once for each key and only for those that steps ask."""

from collections import Counter

import pytest

from conclave import Model, Range, Var, check, rule, when
from conclave.language.tables import Table, look_up
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.transitions.evaluate_expr import successors
from tests.random_cases import large

pytestmark = pytest.mark.soundness

SIZE = 20_011


def moves(x):
    return [(3 * x + 1) % SIZE, (x * x + 7) % SIZE]


def walker(function):
    class Walker(Model):
        table = Table(function, [40, 40], "no such row")  # two words
        x = Var(Range(SIZE))

        @rule(k=Range(2))
        def move(self, k):
            when(self.x % 11 != 10)
            self.x = look_up(self.table, self.x, k)

    return Walker


@pytest.mark.parametrize("threads", [large(1), 2])
def test_each_row_that_is_needed_is_computed_once(threads):
    reached = [0]
    seen = {0}
    for x in reached:
        new = set(moves(x) if x % 11 != 10 else ()) - seen
        reached += new
        seen |= new
    asked = Counter()
    model = walker(lambda x: asked.update([x]) or moves(x))
    run = check(model, engine="explorer", threads=threads, options={"no_symmetry": True})
    assert run.holds and run.figures.states == len(seen) > 10_000
    assert asked == Counter(x for x in seen if x % 11 != 10)


def test_a_function_that_raises_is_a_model_error():
    run = check(walker(lambda x: moves(x) if x != 4 else {}["four"]), engine="explorer")
    error = run.verdict("no model error")
    assert error.reason == "KeyError: 'four'" and len(error.trace) == 3


def test_expressions_are_evaluated_with_the_same_words():
    system = compile_model(walker(moves)())
    assert [after for _, _, after in successors(system, (5,))] == [(16,), (32,)]
    assert list(successors(system, (10,))) == []

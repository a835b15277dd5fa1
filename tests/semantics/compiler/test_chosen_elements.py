"""A parameter that chooses an element of a bag or set costs work by the elements, and not by the values of its type."""

import math
from random import Random

import pytest

from conclave import Model, check
from conclave.base.errors import Disabled
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.engines.search.exploration import explore
from conclave.engines.search.tabled import Tabulation
from conclave.semantics.compiler import chosen_elements
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.compiler.meter import Meter
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.request import Request
from tests.generation.examples import batches
from tests.language.snippets import load_class

POST = """
from conclave import *
class Post(Model):
    Node = Range(2)
    Letter = Record(to=Node, hops=Range({hops}))
    box = Map(Node, {collection})
    sent = Map(Node, bool)
    seen = Map(Node, Range(3))

    @rule(i=Node, j=Node)
    def send(self, i, j):
        when(not self.sent[i])
        self.sent[i] = True
        self.box[j].add(self.Letter(to=j, hops=0))

    @rule(i=Node, letter=Letter, {options})
    def take(self, {parameters}):
        {guard}
        self.box[i].remove(letter)
        self.seen[letter.to] = letter.hops
        {effect}

    def has(self, i, letter):
        return letter in self.box[i]
    def is_done(self):
        return all(self.sent[i] and not self.box[i] for i in self.Node)

    @invariant
    def stays_near(self):
        return any(self.seen[i] < 2 for i in self.Node)
    @temporal
    def ends(self):
        return eventually(self.is_done)
    @temporal
    def all_arrive(self):
        return eventually_always(~step("take"))
"""

COLLECTIONS = ["Bag(Letter, most=2)", "Set(Letter)"]
TESTS = [
    "when(letter in self.box[i])",
    "when(letter.to == i and letter in self.box[i])",
    "when(self.seen[i] < 2); when(self.has(i, letter))",
]
NEAR_MISSES = [
    "when(letter in self.box[i] or self.seen[i] == 1)",
    "when(2 // (5 - letter.hops) >= 0); when(letter in self.box[i])",
    "self.seen[i] == 1 or when(letter in self.box[i])",
    "when(letter in self.box[letter.to])",
]
EFFECTS = [
    "if letter.hops < 2: self.box[i].add(self.Letter(to=i, hops=letter.hops + 1))",
    "self.box[i].add(self.Letter(to=i, hops=1))",
    "within(letter.hops < 2); self.box[i].add(self.Letter(to=i, hops=letter.hops + 1))",
]


def post(collection, guard, hops=6, effect=EFFECTS[0], options="", parameters="i, letter") -> type[Model]:
    return load_class(POST.format(**locals()))


@pytest.mark.parametrize("guard", TESTS)
def test_compiling_does_not_grow_with_the_type(guard):
    small, large = Meter(), Meter()
    compile_model(post(COLLECTIONS[0], guard, hops=32)(), for_search=True, meter=small)
    system = compile_model(post(COLLECTIONS[0], guard, hops=256)(), for_search=True, meter=large)
    assert len(system.instances) == 4 + 2 * 2
    assert large.work < 1.1 * small.work


@pytest.mark.soundness
@pytest.mark.parametrize("guard", [*TESTS, NEAR_MISSES[0]])
def test_elements_that_a_set_never_holds_are_not_executed(guard):
    model = post(COLLECTIONS[1], guard, hops=32)()
    pruned, whole = (compile_model(model, for_search=for_search) for for_search in (True, False))
    assert pruned.blocks == whole.blocks and pruned.constants == whole.constants
    assert (len(pruned.executions) < 20) == (guard in TESTS)


@pytest.mark.parametrize("collection", COLLECTIONS)
def test_interpreting_does_not_grow_with_the_type(collection):
    tables = [Tabulation(post(collection, TESTS[0], hops)(), []).table for hops in (24, 96)]
    assert all(table.advance(math.inf) for table in tables)
    assert tables[0]._interpreter._attempts == tables[1]._interpreter._attempts


@pytest.mark.soundness
@batches(2, middle=7, full=42)
def test_against_all_values(seeds, monkeypatch):
    def answer(cls, least, engine):
        monkeypatch.setattr(chosen_elements, "threshold", lambda usual, low: least)
        run = check(cls, engine=engine, bounded=True)
        sizes = (
            (run.figures.states, run.figures.transitions)
            if engine == "explorer" and not run.verdicts[0].trace
            else None
        )
        return sizes, [(v.outcome, v.assumptions) for v in run.verdicts]

    guards = TESTS + NEAR_MISSES
    for seed in seeds:
        choose = Random(seed).choice
        options = choose(["", "fair='strong'", "fair=None"])
        rule = guards[seed % len(guards)], 6, choose(EFFECTS), options, choose(["i, letter"] * 3 + ["letter, i"])
        engine = choose(["explorer", "explorer", "por"])
        monkeypatch.setenv(LOW_THRESHOLDS, str(int(seed % 4 == 1)))  # with symmetry and sleep sets
        cls = post(COLLECTIONS[0], *rule)
        assert answer(cls, math.inf, engine) == answer(cls, 4, engine), rule

        table = Tabulation(post(choose(COLLECTIONS), *rule)(), []).table
        plain = Interpreter(type(table.model)())
        assert table.advance(math.inf)
        for state, live in table._live.items():
            assert live == [step for step in plain.steps(state) if type(plain.obstacle(state, step)) is not Disabled]


BOARD = """
from conclave import *
class Board(Model):
    notes = Var(Bag(Range(64), most=4), initial={initial})
    seen = Var(Range(64))
{rules}
"""
PIN = """
    @rule
    def pin(self):
        when(len(self.notes) < 4)
        self.notes.add(1)
"""
READ = """
    @rule(note=Range(64))
    def read(self, note):
        when(note in self.notes and self.seen == 0)
        self.seen = note
"""


@pytest.mark.soundness
@pytest.mark.parametrize("initial", [(), (2,), (63,), (62, 63)], ids=str)
@pytest.mark.parametrize("rules", [PIN + READ, READ + PIN], ids=["pin first", "read first"])
def test_sleep_sets_know_all_slots(initial, rules, monkeypatch):
    """The slot of an element that stays the highest is a constant, so its instance depends on no other step."""
    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    model = load_class(BOARD.format(initial=initial, rules=rules))()
    table = Tabulation(model, []).table
    assert table.advance(math.inf)
    assert explore(Request(model, "board", (), 1 << 26, threads=1)).search.states == len(table.states)

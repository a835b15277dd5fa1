"""Fairness of groups of steps: against SPIN's weak fairness for processes, and by its definition as a premise."""

import re
import shutil
import subprocess
from functools import reduce
from operator import and_
from random import Random

import pytest

from conclave import (
    Bool,
    Model,
    Network,
    Range,
    Var,
    always_eventually,
    atom,
    check,
    eventually,
    eventually_always,
    implies,
    receive,
    rule,
    step,
    temporal,
    when,
)
from conclave.errors import ModelMistake
from conclave.semantics.results.verdict import Outcome
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.random_cases import cases

VALUES, NODES, CHOICES = 4, 2, 2
SEEDS = (5, 16)
"""Of systems on which fairness for each step gives other verdicts."""
SHAPES = {"<>": eventually, "[]<>": always_eventually, "<>[]": eventually_always}


def random_table(chance):
    """For each of two rules, node, choice and value of x: the next value, or -1 if the step is not enabled."""
    cells = 2 * NODES * CHOICES * VALUES
    return tuple(chance.randrange(VALUES) if chance.random() < 0.4 else -1 for _ in range(cells))


def place(which, i, c, x):
    return ((which * NODES + i) * CHOICES + c) * VALUES + x


def system(table, fair, groups=()):
    """The model of a table. groups: lists of steps whose fairness is the premise of each property."""

    class Table(Model):
        Node = Range(NODES)
        x = Var(Range(VALUES))

        @rule(i=Node, c=Range(CHOICES), fair=None if groups else fair)
        def a(self, i, c):
            self.go(0, i, c)

        @rule(i=Node, c=Range(CHOICES), fair=None if groups else fair)
        def b(self, i, c):
            self.go(1, i, c)

        def go(self, which, i, c):
            when(table[place(which, i, c, self.x)] >= 0)
            self.x = table[place(which, i, c, self.x)]

        def can(self, which, i, c):
            return table[place(which, i, c, self.x)] >= 0

        def is_not(self, value):
            return self.x != value

        def premise(self, group):
            able = reduce(lambda p, q: p | q, (atom(self.can, arguments=one) for one in group))
            taken = step(*(f"{'ab'[which]}(i={i}, c={c})" for which, i, c in group))
            often = always_eventually if fair.startswith("strong") else eventually_always
            return implies(often(able), always_eventually(taken))

    def claim(shape, value):
        def formula(self):
            p = atom(self.is_not, arguments=(value,))
            wanted = SHAPES[shape](p if value else ~atom(self.is_not, arguments=(3,)))
            return implies(reduce(and_, map(self.premise, groups)), wanted) if groups else wanted

        return temporal(formula)

    for k, one in enumerate(CLAIMS):
        setattr(Table, f"p{k}", claim(*one))
    return Table


CLAIMS = [(shape, value) for shape in SHAPES for value in (0, 1, 2)]


def holding(model, **asked):
    return [one.outcome is Outcome.HOLDS for one in check(model, **asked).verdicts[1:]]


def by_spin(table, directory):
    # A process that idles lets a run stay in a terminal state; SPIN's own way to do so misses runs under fairness.
    lines = ["byte x;", "active proctype idle() { do :: d_step { x < 9 -> x = x } od }"]
    for i in range(NODES):
        moves = {(x, table[place(w, i, c, x)]) for w in (0, 1) for c in range(CHOICES) for x in range(VALUES)}
        options = "".join(f":: d_step {{ x == {x} -> x = {y} }}\n" for x, y in sorted(moves) if y >= 0)
        lines.append(f"active proctype node{i}() {{ do\n{options} od }}")
    lines += [f"ltl p{k} {{ {shape} (x {f'!= {v}' if v else '== 3'}) }}" for k, (shape, v) in enumerate(CLAIMS)]
    (directory / "model.pml").write_text("\n".join(lines))
    # With its hash table, the fair search of SPIN 6.5.2 does not end on some of these systems: -DMA stores otherwise.
    for command in (
        ["spin", "-a", "model.pml"],
        ["gcc", "-O0", "-w", "-DNOREDUCE", "-DNFAIR=3", "-DMA=80", "-o", "pan", "pan.c"],
    ):
        subprocess.run(command, cwd=directory, check=True, capture_output=True)
    runs = (["./pan", "-a", "-f", "-w10", "-N", f"p{k}"] for k in range(len(CLAIMS)))
    printed = [subprocess.run(one, cwd=directory, capture_output=True, text=True, check=False).stdout for one in runs]
    assert not any("too small" in text for text in printed)
    return [re.search(r"errors: (\d+)", text)[1] == "0" for text in printed]


@pytest.mark.middle
@pytest.mark.skipif(not (shutil.which("spin") and shutil.which("gcc")), reason="SPIN is not installed")
@pytest.mark.parametrize("seed", [*SEEDS, *(pytest.param(seed, marks=pytest.mark.full) for seed in range(100, 120))])
def test_weak_fairness_per_node_is_that_of_spin(seed, tmp_path):
    table = random_table(Random(seed))
    expected = by_spin(table, tmp_path)
    assert holding(system(table, "weak per node")) == expected
    assert seed not in SEEDS or holding(system(table, "weak")) != expected


STEPS = [(which, i, c) for which in (0, 1) for i in range(NODES) for c in range(CHOICES)]
KEYS = {
    "": lambda s: s,
    " per rule": lambda s: s[0],
    " per node": lambda s: s[1],
    " per rule and node": lambda s: s[:2],
}


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("kind", ["weak", "strong"])
@pytest.mark.parametrize("per", KEYS)
def test_a_group_is_equivalent_to_its_ltl_premise(kind, per):
    groups = [[one for one in STEPS if KEYS[per](one) == key] for key in dict.fromkeys(map(KEYS[per], STEPS))]

    def compare(table):
        assert holding(system(table, kind + per)) == holding(system(table, kind, groups))

    first = 1 + 2 * [*KEYS].index(per)  # other tables for each way of grouping
    map_examples(compare, strategy_of(random_table), seeds=range(first, first + (cases(4) + 1) // 2))


@pytest.mark.middle
@pytest.mark.parametrize("fair", ["weak per node", pytest.param("strong per rule", marks=pytest.mark.full)])
def test_bounded_search_finds_the_same_lassos(fair):
    model = system(random_table(Random(SEEDS[0])), fair)
    assert check(model, engine="bmc", options={"depth": 4}).violated.keys() == check(model).violated.keys()


class Inbox(Model):
    """Nodes 0 and 1 send to node 2, forever."""

    Node = Range(3)
    heard = Var(Bool)
    net = Network(Node, carries=Bool)

    @rule(i=Range(2), by="i")
    def send(self, i):
        when(self.net.count(i, 2) == 0)
        self.net.send(i, 2, True)

    @receive(net)
    def hear(self, i, sender, message):
        self.heard = self.heard or sender == 1

    @temporal
    def hears(self):
        return eventually("has_heard")

    def has_heard(self):
        return self.heard


def test_a_class_gives_its_fairness_to_all_rules():
    class Processes(Inbox, fair="weak per node"):
        pass

    assert check(Inbox).holds
    assert "hears" in check(Processes).violated


def test_fairness_that_makes_no_sense_is_refused():
    class Nobodys(Model):
        @rule(fair="weak per node")
        def step(self):
            pass

    with pytest.raises(ModelMistake, match="no node's step"):
        Nobodys()
    with pytest.raises(ModelMistake, match="weak per rule"):
        rule(fair="weak per process")(lambda self: None)

"""Compiling for a search prunes instances and set elements, and changes no reachable step."""

from __future__ import annotations

import linecache
import random
from collections import Counter
from typing import Any

import pytest

from conclave import check
from conclave.base.errors import ModelMistake
from conclave.engines.search import exploration
from conclave.models.bully import Bully
from conclave.semantics.compiler import compile as compiler
from conclave.semantics.compiler import pruning
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.requests.request import Request
from tests.generation.drawing import strategy_of
from tests.generation.examples import map_examples
from tests.generation.source import Source
from tests.horizon import UpToHorizon
from tests.random_cases import cases
from tests.semantics.compiler.comparing import system_differs

HEADER = """
from dataclasses import dataclass
from conclave import *

Node, Price = Range(3), Range(6)

@dataclass(frozen=True)
class Bid:
    sender: Node
    price: Price

class M(Model):
    box = Map(Node, Set(Bid))
    x = Var(Range(3))
"""
GUARDS = [
    "True", "self.box[i]", "not self.box[i]", "i == 1", "keep[0] == i", "keep[self.x] == 1", "keep[1] > self.x",
    "Bid(keep[0], 2) in self.box[i]", "all(m.sender != keep[1] for m in self.box[i])", "2 // keep[1] > i",
]  # fmt: skip
ACTIONS = [
    "self.box[i].add(Bid(i, 2))", "self.box[keep[1]].add(Bid(self.x, 0))", "self.box[self.x].add(Bid(1, i + 3))",
    "self.box[i] |= {Bid(m.sender, (m.price + 1) % 6) for m in self.box[i]}", "self.box[i] = self.box[self.x]",
    "self.box[i] -= {m for m in self.box[i] if m.sender == keep[2]}", "self.box[0] ^= {Bid(2, 5)}",
    "self.x = (self.x + 1) % 3", "self.x = len(self.box[i] & self.box[0])", "within(keep[0] > 0)", "assert keep[0] < 2",
]  # fmt: skip


def load(rules: str) -> Any:
    return load_module(HEADER + rules)


def load_module(source: str) -> Any:
    scope = {"__name__": __name__}
    file = f"<for search {hash(source)}>"
    linecache.cache[file] = (len(source), None, source.splitlines(keepends=True), file)
    exec(compile(source, file, "exec", dont_inherit=True), scope)
    return scope["M"]()


def random_rules(rng: random.Random) -> Source:
    rules = ""
    for k in range(3):
        lines = [f"when({guard})" for guard in rng.sample(GUARDS, 2)] + rng.sample(ACTIONS, 2)
        if rng.random() < 0.3:
            rng.shuffle(lines)
        rules += f"    @rule(i=Node, keep=Map(Node, Range(2)))\n    def r{k}(self, i, keep):\n"
        rules += "".join(f"        {line}\n" for line in lines)
    return Source(HEADER + rules)


@pytest.mark.soundness
def test_random_models_take_the_steps_of_the_interpreter(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pruning, "MIN_INSTANCES", 1)
    monkeypatch.setattr(pruning, "MIN_GROUP", 2)

    def compare(made: Source) -> Counter[str]:
        system = compile_model(load_module(made.source), [], for_search=True)
        problem, statistics = system_differs(system, UpToHorizon.of(system), [], most=8)
        assert not problem
        return Counter(steps=statistics["steps"], skipped=3 * 24 - len(system.executions))

    seeds = range(cases(10))
    total = sum(map_examples(compare, strategy_of(random_rules), seeds=seeds), Counter[str]())
    assert total["steps"] > 10 * len(seeds) and total["skipped"] > 10 * len(seeds), total


CHOICE = """
    @rule
    def offer(self):
        when(self.x == 0)
        self.box[0].add(Bid(1, 1))

    @rule(i=Node, keep=Map(Price, Node))
    def choose(self, i, keep):
        prices = {m.price for m in self.box[i]}
        when(prices and all(Bid(keep[p], p) in self.box[i] if p in prices else keep[p] == 0 for p in range(6)))
        self.x = 1
"""


def test_few_of_many_instances_are_executed() -> None:
    system = compile_model(load(CHOICE), [], for_search=True)
    assert len(system.executions) < 3**7 / 10 and len(system.instances) < 10
    assert check(load(CHOICE), engine="explorer").figures.states == 3


def test_progress_names_the_rule_and_its_instances(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(exploration, "_QUIET_COMPILE_SECONDS", 0)
    monkeypatch.setattr(exploration, "_SLICE", 1e-6)
    reports: list[Any] = []
    exploration.explore(Request(load(CHOICE), on_progress=reports.append))
    assert "compiling the rule choose (2 187 instances)" in {report.activity for report in reports}


@pytest.mark.parametrize(
    "mistake",
    [
        "    @rule\n    def last(self):\n        when(self.box[0])\n        self.x = {1}\n",
        "    @invariant\n    def wrong(self):\n        return self.x == (1, 2)\n",
    ],
)
def test_a_mistake_is_reported_before_the_slow_rule(monkeypatch: pytest.MonkeyPatch, mistake: str) -> None:
    monkeypatch.setattr(compiler, "SLOW_WORK", -1)
    executed: list[int] = []
    with pytest.raises(ModelMistake):
        compile_model(load(CHOICE + mistake), on_rule=lambda _, instances: executed.append(instances))
    assert not executed


def test_a_mistake_in_dead_code_is_not_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(compiler, "SLOW_WORK", -1)
    dead = "    @rule\n    def last(self):\n        when(self.box[2])\n        self.x = {1}\n"
    assert compile_model(load(CHOICE + dead), for_search=True).instances


@pytest.mark.parametrize("faults", [{}, {"wrong_suspicions": 1}, {"crashes": 1, "restarts": 1}], ids=str)
def test_faults_that_are_turned_off_are_skipped_as_a_whole(faults: dict[str, int]) -> None:
    exact, pruned = (compile_model(Bully(n=4, **faults), [], for_search=flag) for flag in (False, True))
    assert [(step.rule, step.arguments) for step in pruned.instances] == [
        (step.rule, step.arguments) for step in exact.instances
    ]
    assert len(pruned.executions) < len(exact.executions) - 25

"""The interpreter's table against the compiled model: the same results, and the same refusals."""

import math
from collections.abc import Callable
from itertools import count
from pathlib import Path
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from benchmarks.small import small_model
from conclave.checking.adapters.explorer import tiers
from conclave.checking.run_engine import run_engine
from conclave.engines.liveness.run_graph import RunGraph, evaluate_predicates
from conclave.engines.search.exploration import explore
from conclave.engines.search.tabled import Tabulation
from conclave.language.model import Model
from conclave.loading.find_model import find_model
from conclave.semantics.compiler.meter import Meter
from conclave.semantics.requests.request import Request
from conclave.semantics.transitions.system import Predicate
from tests.checking.adapters.tiers import check
from tests.editing import edited
from tests.generation.counters import with_counters
from tests.generation.examples import batches, choices, map_examples
from tests.generation.timeouts import Ring, rings
from tests.random_cases import cases, large, some
from tests.random_models import RandomModel, random_models


def compare(make: Callable[[], Model], must_table: bool = False, **options: Any) -> bool:
    interpreted, is_tabled = check(make(), 0, **options)
    assert is_tabled or not must_table
    if not is_tabled:
        return False

    compiled, _ = check(make(), float("inf"), **options)
    if not compiled["complete"]:  # how far a search gets before it meets a model error depends on its order
        compiled, interpreted = (
            result["properties"]["no model error"]["verdict"] for result in (compiled, interpreted)
        )
    assert interpreted == compiled
    return True


def gossip(folder: Path, seed: int, old: str = "", new: str = "") -> type[Model]:
    source = small_model(seed, nodes=3)
    file = folder / "gossip.py"
    file.write_text(edited(source, old, new))
    return find_model(str(file))


@pytest.mark.parametrize("seed", range(cases(4)))
def test_generated_sets(tmp_path: Path, seed: int) -> None:
    assert compare(gossip(tmp_path, seed))


@pytest.mark.parametrize(
    "statement", ["self.chosen[i].add(0)", large("(self.box[i].clear())"), large("self.phase[i] = 0")]
)
def test_a_line_that_no_step_runs_is_named(tmp_path: Path, statement: str) -> None:
    last = "        self.chosen[i] = keep\n"
    model = gossip(tmp_path, 0, last, f"{last}        if self.phase[i] == 0:\n            {statement}\n")
    result, is_tabled = check(model(), 0)
    lines = (tmp_path / "gossip.py").read_text().splitlines()
    assert is_tabled
    assert statement in [lines[part["first"] - 1].strip() for part in result["unreached"]]


@pytest.mark.parametrize("has_counters", [False, True])
@batches(3, full=24)
def test_random_models(has_counters: bool, seeds: range) -> None:
    models = st.builds(with_counters, random_models(1), choices()) if has_counters else random_models(1)
    map_examples(lambda made: compare(made.model), models, seeds=[2 * seed + 2 - has_counters for seed in seeds])


RAISING = """
from conclave import *
class M(Model):
    x = Var(Range(4))
    @invariant
    def p(self):
        share = 2 // self.x
        if self.x < 3:
            return share > 0
        else:
            return False
"""


@pytest.mark.xfail(strict=True, reason="only the compiled tier names unreached lines of an invariant that raises")
def test_an_invariant_that_raises_gets_the_same_notes() -> None:
    compare(RandomModel(RAISING, ()).model, must_table=True)


@pytest.mark.soundness
@settings(max_examples=cases(16), deadline=None, derandomize=True)
@given(rings(), st.integers(0, 1))
def test_generated_timeouts(ring: Ring, early_timeouts: int) -> None:
    model = RandomModel(edited(ring.source, "class Ring", "class M"), ()).model_class
    compare(lambda: model(n=2, crashes=ring.crashes, early_timeouts=early_timeouts), must_table=True)


@pytest.mark.parametrize("seed", range(cases(8)))
def test_a_search_in_many_turns_finds_the_same_table(tmp_path: Path, seed: int) -> None:
    model = gossip(tmp_path, seed)
    whole = Tabulation(model(), [])
    assert whole.advance(math.inf) is not None

    in_turns = Tabulation(model(), [])
    turns = next(limit for limit in count() if in_turns.advance(limit) is not None)
    assert turns > len(whole.table.states) // 2
    assert in_turns.table.states == whole.table.states
    assert in_turns.table.steps == whole.table.steps


def test_a_guard_of_the_table_holds_where_its_step_is_enabled(tmp_path: Path) -> None:
    model = gossip(tmp_path, 0)()
    tabled = Tabulation(model, []).advance(math.inf)
    exploration = explore(Request(model, memory=256 << 20, threads=1), tabled=tabled)
    graph = RunGraph(exploration).graph

    steps = tabled.system.instances
    guards = [Predicate("", step.guard, (), tabled.system.terms.false) for step in steps]
    for step, holds in zip(steps, evaluate_predicates(exploration, guards), strict=True):
        assert holds.tolist() == graph.origins(graph.labels == step.label).tolist()
    with pytest.raises(AssertionError, match="no expressions"):
        exploration.compiled  # noqa: B018


def test_the_turns_grow_with_the_work_of_the_compiler(tmp_path: Path) -> None:
    """The first turns are too short for any model."""
    model = gossip(tmp_path, 0)
    result, is_tabled = check(model(), 0, work_per_state=5)
    assert is_tabled
    assert result == check(model(), math.inf)[0]


@pytest.mark.parametrize("seed", range(4))
def test_the_estimate_of_even_work_is_exact(seed: int) -> None:
    random = Random(seed)
    each = random.randrange(6_000, 20_000)
    waiting = [0] * random.randrange(5, 50)
    total = each * len(waiting)
    meter = Meter(waiting=lambda: waiting)
    while waiting:
        meter.begin(waiting.pop())
        meter.add(each - 1)
        assert meter.work + meter.remaining() == total + each  # the current instance counts as half done


@pytest.mark.full
def test_a_compilation_whose_end_is_near_is_not_interrupted(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(tiers._Turns, "_interpret", lambda *_: pytest.fail("the interpreter has had a turn"))
    run_engine(Request(find_model("raft")(n=7), max_states=1), "explorer")


SHIPPED = [
    ("lamport", {"n": 2, "crashes": 1}, {}),
    ("chang-roberts", {"n": 3}, {"count_messages": True}),
    ("bully", {"n": 2, "crashes": 1, "restarts": 1}, {}),
    ("itai-rodeh", {"n": 2}, {"chances": True}),
    ("raft", {"n": 2, "crashes": 1}, {}),
    ("paxos", {"n": 2}, {}),
    ("zookeeper", {"n": 2, "crashes": 1}, {}),
    ("ring", {"n": 2, "crashes": 1}, {}),
]


@pytest.mark.parametrize(("name", "parameters", "options"), some(SHIPPED, 2))
@pytest.mark.middle
def test_shipped_models(name: str, parameters: dict[str, int], options: dict[str, Any]) -> None:
    compare(lambda: find_model(name)(**parameters), **options)


@pytest.mark.middle
@pytest.mark.parametrize(
    "statement",
    [
        "if self.phase[0] == 0 and self.phase[1] == 2: self.answer(i, keep)",
        large("for j in {m.sender for m in self.box[i]}: self.phase[i] = j"),
        large("self.phase[i] = self.phase[0] is self.phase[1]"),
        large("self.phase[i] = min(2, sum(self.neighbors(a) is keep for a in self.Node for b in self.box[a]))"),
        large("if i == 2: EDGES[0] = 1"),
        large("self.phase[i] = sum(1 for k in range(10**9)) % 2"),
    ],
)
def test_what_the_compiler_refuses_stays_refused(tmp_path: Path, statement: str) -> None:
    last = "        self.chosen[i] = keep\n"
    model = gossip(tmp_path, 0, last, f"{last}        {statement}\n")
    refusal, _ = check(model(), float("inf"))
    assert isinstance(refusal, str)
    assert check(model(), 0) == (refusal, False)


GROWING = """
from conclave import *

class M(Model):
    term = Var(int)
    seen = Var(int)

    @rule
    def count(self):
        self.seen = self.term
        self.term += 1

    @invariant
    def claim(self):
        return {claim}
"""


@pytest.mark.parametrize("claim", ["self.seen <= self.term", "self.seen % 3 <= self.term"], ids=["gaps", "bound"])
def test_a_growing_number_gets_the_same_answer(claim: str) -> None:
    make = RandomModel(GROWING.format(claim=claim), ()).model
    interpreted, compiled = (check(make(), patience)[0]["properties"] for patience in (0, float("inf")))
    assert interpreted == compiled and compiled["claim"]["verdict"] == "holds"

"""Skipping edges of commuting steps: everything that is found stays the same, and it is found as soon."""

from __future__ import annotations

from collections import Counter
from itertools import count, islice
from random import Random
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from conclave import Bool, Fifo, Map, Model, Param, Range, Var, fault, rule, when
from conclave import Counter as Unbounded
from conclave.base.errors import ModelMistake
from conclave.engines.search.memory import memory_search as module
from conclave.engines.search.memory import sleep_sets as commuting_module
from conclave.engines.search.memory.growth import ensure_capacity, rehash, run_to_end
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import Footprint, footprints_of, group_footprints
from conclave.engines.search.memory.state_graph import build_graph
from conclave.engines.search.search import SearchStatus
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.garcia_molina import GarciaMolina
from conclave.models.itai_rodeh import ItaiRodeh
from conclave.models.lamport import Lamport
from conclave.models.ring import Ring
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.native.kernels.structs import EXPAND, MAX_GROUPS, NEEDS_CAPACITY
from conclave.semantics.transitions.evaluate_expr import StepEvaluator
from conclave.semantics.transitions.expr import Expr, Terms, postorder
from conclave.semantics.transitions.system import CellState, TransitionSystem
from tests.engines.search.memory.components import DISABLED, ENABLED, Components, Part, components
from tests.engines.search.memory.levels import demand_nearest_error, levels_of
from tests.generation.drawing import seeded
from tests.generation.examples import map_examples
from tests.random_cases import cases, some
from tests.random_models import random_models

MEMORY = 1 << 30


@pytest.fixture(autouse=True)
def at_once(monkeypatch: pytest.MonkeyPatch) -> None:
    """Edges are skipped from the start, rounds are small, and all threads work."""
    monkeypatch.setattr(module, "SLEEP_SETS_AFTER", 0)
    monkeypatch.setattr(module, "PARALLEL_FROM", 0)
    monkeypatch.setattr(module, "MIN_QUEUE", 16)


def run(machine: Components, skips: bool, threads: int = 1) -> MemorySearch:
    footprints = machine.footprints if skips else None
    search = MemorySearch(
        SearchProblem(*machine.machine.arguments(), 1, 0, 0), MEMORY, threads=threads, footprints=footprints
    )
    while search.advance(1) is SearchStatus.RUNNING:
        pass
    return search


def found(search: MemorySearch) -> dict[tuple[int, ...], int]:
    return {tuple(int(word) for word in search.state(i)[:-1]): search.level(i) for i in range(search.states)}


@pytest.mark.soundness
@seeded(cases(250))
@given(components(False, True), st.sampled_from([1, 2]))
def test_random_components(machine: Components, threads: int) -> None:
    level, failed = levels_of(machine)
    search = run(machine, True, threads)
    if failed:
        demand_nearest_error(search, level, failed)
        return
    assert search.status is SearchStatus.DONE
    assert found(search) == level
    plain = run(machine, False)
    assert found(plain) == level
    steps = [machine.successors(state) or [] for state in level]
    labels = Counter(label for row in steps for label, _ in row)
    assert search.transitions == plain.transitions == labels.total()
    for counts in ("taken", "enabled"):
        assert getattr(search, counts).tolist() == getattr(plain, counts).tolist()
    assert search.fresh.sum() == len(level) - search.initial_states
    assert search.terminal_states == plain.terminal_states == sum(not row for row in steps)
    bad = [level[state] for state in level if sum(state) == machine.bad]
    first = search.first_violation[0]
    assert (search.level(first) if first >= 0 else -1) == min(bad, default=-1)
    graph = build_graph(search)
    assert graph.targets.size == search.transitions
    for index in range(search.states):
        states, taken = search.path(index)
        assert len(taken) == search.level(index)
        for before, label, after in zip(states, taken, states[1:], strict=False):
            target = tuple(int(word) for word in after[:-1])
            assert (int(label), target) in (machine.successors(tuple(int(word) for word in before[:-1])) or [])


@pytest.mark.parametrize(
    ("model", "states", "transitions", "depth"),
    [
        (ChangRoberts(n=5), 29410, 93880, 15),
        (ChangRoberts(n=11, identities=tuple(3 * i % 11 + 1 for i in range(11))), 82358, 605965, 17),
        (Ring(n=4), 13032, 30692, 32),
    ],
)
def test_known_sizes(model: Any, states: int, transitions: int, depth: int) -> None:
    search, _ = searched(compile_model(model, []))
    assert (search.states, search.transitions, search.depth) == (states, transitions, depth)


def searched(system: TransitionSystem) -> tuple[MemorySearch, NativeSystem]:
    """A whole search, which skips edges, and the code that it must not outlive."""
    native = compile_native(system)
    search = MemorySearch(
        SearchProblem(
            native.step,
            native.check,
            native.words,
            native.fanout,
            native.initial,
            np.array(system.rule_start, np.uint32),
            np.zeros(len(system.rules), np.bool_),
            0,
            0,
            0,
        ),
        MEMORY,
        footprints=lambda: footprints_of(system, may_be_raw=True),
    )
    while search.advance(1) is SearchStatus.RUNNING:
        pass
    return search, native


def test_edges_are_skipped() -> None:
    """Independent counters: without skips a state is looked up once for each that has moved, with them once in all."""
    rows = ((ENABLED, 1), (ENABLED, 2), (DISABLED, 0))
    machine = Components(5, tuple(Part((k,), (k,), rows) for k in range(5)), ((0,) * 5,), 99)
    assert looked_up(machine, False) == 5 * 2 * 3**4
    assert looked_up(machine, True) == 3**5 - 1


def looked_up(machine: Components, skips: bool) -> int:
    """How many successors are queued in the course of a search."""
    search = MemorySearch(SearchProblem(*machine.machine.arguments(), 0, 0, 0), MEMORY, footprints=machine.footprints)
    if skips:
        search._enable_sleep_sets(machine.footprints())
    native, total = search.kernels, 0

    def expand() -> int:
        """The first half of a round: a search that has no room for more rounds pauses before the second."""
        control, most_rounds = search.control, search.control.max_rounds
        control.threads, control.next_shard, control.max_rounds = 1, 0, 0
        reason = native.run(control)
        control.max_rounds = most_rounds
        return reason

    while True:
        while expand() == NEEDS_CAPACITY and search.control.phase == EXPAND:
            assert run_to_end(ensure_capacity(search))
        total += sum(shard.fields.lengths[k] for shard in search.shards for k in range(len(search.shards)))
        assert run_to_end(ensure_capacity(search))
        rehash(search, float("inf"))
        if native.absorb_all(search.control) == 0 and native.begin_level(search.control) == 0:
            return total


def test_the_order_ends_with_independent_groups() -> None:
    """A chain of neighbors: every other one is independent of the others."""
    footprints = [Footprint(k, 1, 3 << k, 3 << k) for k in range(6)]
    found = group_footprints(footprints)
    last = [k for k in range(6) if found.group[k] >= 3]
    assert all(abs(a - b) > 1 for a in last for b in last if a != b)
    for k, group in enumerate(found.group):
        for j, other in enumerate(found.group):
            assert (found.sleep_sets[group] >> other & 1) == (other < group and abs(j - k) > 1)


def test_masks_have_no_bits_for_groups_in_none_of_them() -> None:
    """Two steps that commute with each other, and three that commute with none, in whatever order."""
    footprints = [Footprint(k, 1, cells, cells) for k, cells in enumerate((7, 1, 3, 2, 15))]
    found = group_footprints(footprints)
    assert sorted(found.sleep_sets) == [0, 0, 0, 0, 1]
    assert sorted(found.group) == [0, 1, 2, 3, 4]
    assert {found.group[1], found.group[3]} == {0, found.sleep_sets.index(1)}


def test_too_many_footprints_share_groups() -> None:
    """What is said of a group is true of all its members."""
    footprints = [Footprint(k, 1, 1 << k % 50 | 1 << 60, 1 << k % 50) for k in range(100)]
    found = group_footprints(footprints)
    assert len(found.sleep_sets) == MAX_GROUPS
    for k, one in enumerate(footprints):
        for j, other in enumerate(footprints):
            if found.sleep_sets[found.group[k]] >> found.group[j] & 1:
                assert one.left_commutes(other)


@pytest.mark.parametrize("seed", some(range(5), 2))
def test_very_many_footprints(seed: int) -> None:
    """What is said of those that count as one is true of each, queues that they share included."""
    random = Random(seed)

    def cells() -> int:
        return 1 << random.randrange(40) | 1 << random.randrange(40)

    def footprint(k: int) -> Footprint:
        writes, pushes, pops = cells(), cells(), cells()
        return Footprint(k, 1, cells() | writes, writes, pushes & writes & ~pops, pops & writes & ~pushes)

    footprints = [footprint(k) for k in range(3 * commuting_module.MAX_FOOTPRINTS)]
    found = group_footprints(footprints)
    for one, group in zip(footprints, found.group, strict=True):
        for other, other_group in zip(footprints, found.group, strict=True):
            assert not found.sleep_sets[group] >> other_group & 1 or other.left_commutes(one)


def test_a_thousand_steps_are_grouped_with_few_comparisons(monkeypatch: pytest.MonkeyPatch) -> None:
    comparisons = count()
    left_commutes = Footprint.left_commutes

    def counted(one: Footprint, other: Footprint) -> bool:
        next(comparisons)
        return left_commutes(one, other)

    monkeypatch.setattr(Footprint, "left_commutes", counted)
    footprints = [Footprint(k, 1, 1, 1) for k in range(1200)]
    assert set(group_footprints(footprints).sleep_sets) == {0}
    assert 0 < next(comparisons) < len(footprints) ** 2 // 10


@pytest.mark.soundness
def test_a_read_conflicts_with_a_write() -> None:
    reads, changes, elsewhere = Footprint(0, 1, 1, 2), Footprint(1, 1, 1, 1), Footprint(2, 1, 4, 4)
    assert not reads.left_commutes(changes) and not changes.left_commutes(reads)
    for one in (reads, changes):
        assert one.left_commutes(elsewhere) and elsewhere.left_commutes(one)
    assert not Footprint(0, 1, 0, 1).left_commutes(Footprint(1, 1, 0, 1))
    assert Footprint(0, 1, 3, 0).left_commutes(Footprint(1, 1, 3, 0))


class Lines(Model):
    """All that steps may do with queues."""

    line = Var(Fifo(Range(2), capacity=4))
    other = Var(Fifo(Range(2), capacity=4))
    open = Var(Bool)
    seen = Var(Range(5))

    @rule
    def put(self) -> None:
        self.line.append(1)

    @rule
    def put_if_open(self) -> None:
        if self.open:
            self.line.append(0)

    @rule
    def put_if_room(self) -> None:
        when(len(self.line) < 2)
        self.line.append(0)

    @rule
    def put_how_many(self) -> None:
        self.line.append(len(self.line) % 2)

    @rule
    def put_two(self) -> None:
        self.line.append(0)
        self.line.append(1)

    @rule
    def put_and_look(self) -> None:
        self.line.append(0)
        self.seen = len(self.line)

    @rule
    def take(self) -> None:
        when(len(self.line) > 0)
        self.seen = self.line.popleft()

    @rule
    def take_a_one(self) -> None:
        when(len(self.line) > 0 and self.line[0] == 1)
        self.line.popleft()

    @rule
    def take_the_last(self) -> None:
        when(len(self.line) == 1)
        self.line.popleft()

    @rule
    def take_and_look(self) -> None:
        when(len(self.line) > 0)
        self.line.popleft()
        self.seen = len(self.line)

    @rule
    def take_and_look_again(self) -> None:
        when(len(self.line) > 0)
        self.line.popleft()
        when(len(self.line) == 0 or self.line[0] == 1)

    @rule
    def take_one_of_two(self) -> None:
        when(len(self.line) > 1)
        self.line.popleft()

    @rule
    def take_unless_there_are_two(self) -> None:
        when(len(self.line) > 0 and len(self.line) != 2)
        self.line.popleft()

    @rule
    def take_and_tell_whether_there_were_two(self) -> None:
        when(len(self.line) > 0)
        self.seen = 1 if len(self.line) > 1 else 0
        self.line.popleft()

    @rule
    def take_if_open(self) -> None:
        when(len(self.line) > 0)
        if self.open:
            self.line.popleft()

    @rule
    def take_whatever_is_there(self) -> None:
        if len(self.line) > 0:
            self.line.popleft()

    @rule
    def pass_on(self) -> None:
        when(len(self.line) > 0)
        self.other.append(self.line.popleft())

    @rule
    def pass_back(self) -> None:
        when(len(self.other) > 0)
        self.line.append(self.other.popleft())

    @rule
    def go_round(self) -> None:
        when(len(self.line) > 0)
        self.line.append(self.line.popleft())

    @rule
    def exchange(self) -> None:
        self.line, self.other = self.other, self.line

    @rule
    def give_all(self) -> None:
        when(len(self.line) > 0)
        self.other = self.line
        self.line.popleft()

    @rule
    def clear(self) -> None:
        self.line.clear()

    @rule
    def turn(self) -> None:
        self.open = not self.open


def by_name(model: Any) -> dict[str, Footprint]:
    system = compile_model(model, [])
    rule_of = {block.first: system.rules[block.rule].name for block in system.blocks}
    return {rule_of[one.first]: one for one in footprints_of(system)}


@pytest.mark.soundness
def test_a_push_left_commutes_with_a_pop() -> None:
    """But not the other way round, and not where anybody looks how long the queue is."""
    found = by_name(Lines())
    puts, takes = {"put", "put_if_open", "put_two", "pass_back"}, {"take", "take_a_one", "pass_on"}
    assert {name for name, one in found.items() if one.pushes} == puts | {"pass_on"}
    assert {name for name, one in found.items() if one.pops} == takes | {"pass_back"}
    for put in ("put", "put_if_open", "put_two"):
        for take in takes:
            assert found[put].left_commutes(found[take])
            assert not found[take].left_commutes(found[put])
    assert not found["pass_back"].left_commutes(found["pass_on"])
    assert not found["turn"].left_commutes(found["put_if_open"])


@pytest.mark.soundness
def test_a_pop_may_read_only_the_head() -> None:
    """Every way to look at a queue by itself, whatever the language makes of it."""
    terms = Terms()
    queue, zero, one = terms.fifo_cell(5, 1, 4), terms.int(0), terms.int(1)
    popped = terms.pop(queue)
    for harmless in (
        terms.item(queue, zero),
        terms.lt(zero, terms.length(queue)),
        terms.eq(terms.item(queue, zero), one),
    ):
        assert looked_into(harmless, popped) == set()
    for looks in (
        terms.item(popped, zero),
        terms.item(queue, one),
        terms.item(queue, terms.length(queue)),
        terms.length(queue),
        terms.lt(one, terms.length(queue)),
        terms.lt(zero, terms.length(popped)),
        terms.push(queue, one),
        popped,
        terms.pop(popped),
        queue,
    ):
        assert looked_into(looks, popped) == {5}
        assert looked_into(terms.eq(terms.item(queue, zero), one), looks, popped) == {5}


def looked_into(*roots: Expr) -> set[int]:
    """The last one is what the queue becomes."""
    return commuting_module._inspected_queues(roots[:-1], list(postorder(roots)))


SMALL = [
    Lines(),
    ChangRoberts(n=4),
    Ring(n=3),
    Ring(n=2, crashes=1, restarts=1, wrong_suspicions=1, losses=1),
    Ring(n=2, duplicates=1, crashes=1),
    GarciaMolina(n=2, crashes=1, restarts=1),
    ItaiRodeh(n=2),
]
COUNTING = Lamport(n=2, crashes=1)
"""Each of its steps may change how far all clocks are apart."""
LARGER = [Ring(n=3, crashes=1), Bully(n=3, crashes=1, restarts=1)]


def levels_by_the_slow_way(system: TransitionSystem, most: int) -> list[int] | None:
    """How many states there are on each level, as far as the first with a fault; None if there are too many."""
    evaluation = StepEvaluator(system)
    level = set(islice(system.initial_states(), most + 1))
    seen, sizes = set(level), []
    while level and len(seen) <= most:
        sizes.append(len(level))
        after = [cells for state in level for _, _, cells in evaluation.successors(state)]
        if None in after:
            return [*sizes, -1]
        level = {cells for cells in after if cells is not None} - seen
        seen |= level
    return sizes if not level else None


def demand_all_levels(model: Any, most: int) -> bool:
    """All states, each on its level; false if there are too many to be found the slow way, or if it is no model."""
    try:
        system = compile_model(model, [])
    except ModelMistake:
        return False
    sizes = levels_by_the_slow_way(system, most)
    if sizes is None or system.instances == ():
        return False
    search, _native = searched(system)
    numbers = [search.level(index) for index in range(search.states)]
    if sizes[-1] < 0:
        assert search.status is SearchStatus.MODEL_ERROR
        assert search.level(search.error_state) == len(sizes) - 2
        sizes = sizes[:-1]
        numbers = [level for level in numbers if level < len(sizes)]
    assert [numbers.count(level) for level in range(len(sizes))] == sizes
    return True


@pytest.mark.parametrize(
    "model", some([*SMALL, COUNTING, Bully(n=2, crashes=1, restarts=1)], 3), ids=lambda model: type(model).__name__
)
def test_models_with_queues(model: Any) -> None:
    assert demand_all_levels(model, 20_000)


@pytest.mark.parametrize("model", [*SMALL, *LARGER], ids=lambda model: type(model).__name__)
def test_left_commuting_steps_commute(model: Any) -> None:
    assert demand_both_orders(model, 700) > 0


def test_left_commuting_steps_commute_in_random_models() -> None:
    seeds = some(range(cases(150)), 12)
    assert any(map_examples(lambda made: demand_both_orders(made.model(), 40), random_models(), seeds=seeds))


def demand_both_orders(model: Any, most: int) -> int:
    """In the first states, by the slow way: a step after one that it may go before. How many of these there were."""
    try:
        system = compile_model(model, [])
    except ModelMistake:
        return 0
    evaluation = StepEvaluator(system)
    footprints = {one.first + k: one for one in footprints_of(system) for k in range(one.count)}
    known: dict[CellState, dict[int, CellState | None]] = {}

    def steps(cells: CellState) -> dict[int, CellState | None]:
        if cells not in known:
            known[cells] = {label: after for _, label, after in evaluation.successors(cells)}
        return known[cells]

    waiting = list(islice(system.initial_states(), most))
    seen = set(waiting)
    pairs = 0
    for state in waiting:
        if None in steps(state).values():
            continue  # the search ends here
        for later, between in steps(state).items():
            assert between is not None
            if between not in seen and len(seen) < most:
                seen.add(between)
                waiting.append(between)
            for first, target in steps(between).items():
                if footprints[first] is footprints[later] or not footprints[first].left_commutes(footprints[later]):
                    continue
                pairs += 1
                elsewhere = steps(state).get(first)
                assert elsewhere is not None
                if target is not None:
                    assert steps(elsewhere)[later] == target
    return pairs


class Clocks(Model):
    """Steps that commute but for normalization. One that raises the lowest clock lets another past the horizon."""

    spread = Param(2)
    ahead = Param(0)
    follower = Param(0)
    ticks = Param(3)
    Node = Range(3)
    clock = Map(Node, Unbounded(spread))
    done = Map(Node, Range(6))

    @rule(i=Node)
    def tick(self, i: int) -> None:
        when(self.done[i] < self.ticks)
        self.done[i] += 1
        self.clock[i] += 1 + (self.ahead >> i & 1)

    @fault
    def catch_up(self) -> None:
        self.clock[self.follower] = max(self.clock[self.follower], self.clock[(self.follower + 1) % 3])


@pytest.mark.parametrize("seed", range(cases(40)))
def test_counters_near_the_horizon(seed: int) -> None:
    pick = Random(seed).randint
    model = Clocks(spread=pick(2, 3), ahead=pick(0, 7), follower=pick(0, 2), ticks=pick(2, 5))
    assert demand_all_levels(model, 20_000)

    system = compile_model(model, [])
    search, native = searched(system)
    assert search.skip_bytes

    # The horizon is counted, too.
    evaluation = StepEvaluator(system)
    states = (native.layout.unpack(search.state(index)) for index in range(search.states))
    rules = Counter(system.block_of(label).rule for state in states for _, label, _ in evaluation.successors(state))
    assert search.taken.tolist() == [rules[rule] for rule in range(len(system.rules))]

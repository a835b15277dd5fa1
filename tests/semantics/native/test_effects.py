"""Generated message handlers with nested branches: their jumps, filtered errors and probes change no result."""

from __future__ import annotations

from collections import deque
from functools import partial
from random import Random

import numpy as np
import pytest
from hypothesis import strategies as st

from conclave import Bool, Model, Var, rule, when
from conclave.engines.search.memory import memory_search
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.sleep_sets import footprints_of
from conclave.engines.search.search import SearchStatus
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.native import effects, step
from conclave.semantics.native.branches import Branch, BranchFinder, DecisionTree
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.transitions.evaluate_expr import evaluate
from conclave.semantics.transitions.system import CellState, Instance, TransitionSystem
from tests.generation.drawing import in_turn, strategy_of
from tests.generation.examples import batches, choices, map_examples
from tests.horizon import UpToHorizon
from tests.random_models import RandomModel
from tests.semantics.native.calling import native_steps

pytestmark = pytest.mark.soundness

HEAD = """
from conclave import *

class M(Model):
    Node = Range(2)
    Term = {term}
    Note = Record(kind=Range(4), term=Term)
    term = Map(Node, Term)
    role = Map(Node, Range(3))
    flag = Map(Node, Bool)
    heard = Map(Node, Optional(Note))
    fuel = Map(Node, Range(3), initial=2)
    net = Network(Node, carries=Note, capacity={capacity})

    def tell(self, i, j, kind):
        {make_room}
        self.net.send(i, j, self.Note(kind=kind, term=self.term[i]))

    @rule(i=Node)
    def start(self, i):
        when(self.fuel[i] > 0)
        self.fuel[i] -= 1
        self.term[i] {advance}
        self.tell(i, 1 - i, self.role[i])
        if {unused}:
            pass
        else:
            self.flag[i] = self.flag[i]

    @receive(net)
    def on_note(self, i, sender, note):
"""

CONDITIONS = [
    "note.kind == {k}",
    "note.kind != {k} and self.flag[i]",
    "note.term > self.term[i]",
    "note.term == self.term[i] or self.role[i] == {r}",
    "not self.flag[i]",
    "self.role[i] < 2",
    "self.heard[i] is not None and self.heard[i].kind == {k}",
    "self.net.count(i, sender) > {r}",
    "any(m.kind == {k} or m.kind == {r} for m in self.net.between(i, sender))",
    "any(m.kind != {k} or m.term == note.term for m in self.net.between(sender, i))",
]
STATEMENTS = [
    "self.role[i] = {r}",
    "self.role[i] = note.kind % 3",
    "self.flag[i] = not self.flag[i]",
    "self.flag[i] = {k} > 1",
    "self.term[i] = max(self.term[i], note.term)",
    "self.heard[i] = note",
    "self.heard[i] = None",
    "self.tell(i, sender, {k})",
    "self.tell(i, sender, {k})",
    "self.tell(i, self.role[i] % 2, note.kind)",
    "self.net.drop(i, sender)",
    "return",
]
ROOM = [
    "pass",
    "when(self.net.count(i, j) < {capacity})",
    "if self.net.count(i, j) == {capacity}: self.net.drop(i, j)",
    "if self.net.count(i, j) == {capacity} - 1: self.net.drop(i, j)",
    "if self.net.count(i, j) == {capacity} + self.role[i]: self.net.drop(i, j)",
    "if self.net.count(i, j) == {capacity} + self.flag[j] + self.fuel[j] % 2: self.net.drop(i, j)",
]
UNUSED = ["self.flag[1 - i]", "self.net.count(i, 1 - i) == 1", "self.role[1 - i] == 1 and self.fuel[1 - i] == 0"]
"""Conditions that no update depends on. Only a probe reads them, so sleep sets know nothing of them."""


def block(random: Random, depth: int) -> list[str]:
    lines = []
    for _ in range(random.randint(1, 2)):
        numbers = {"k": random.randrange(4), "r": random.randrange(3)}
        if random.randrange(4) < 4 - depth:
            lines.append(random.choice(STATEMENTS).format(**numbers))
            continue
        lines.append(f"if {random.choice(CONDITIONS).format(**numbers)}:")
        lines += [f"    {line}" for line in block(random, depth - 1)]
        if random.random() < 0.6:
            lines += ["else:", *(f"    {line}" for line in block(random, depth - 1))]
    return lines


def handlers(random: Random) -> RandomModel:
    capacity = random.randint(2, 3)
    term, advance = random.choice([("Counter(2)", "+= 1"), ("Range(2)", "= 1")])
    make_room = random.choice(ROOM).format(capacity=capacity)
    head = HEAD.format(term=term, advance=advance, capacity=capacity, make_room=make_room, unused=random.choice(UNUSED))
    return RandomModel(head + "".join(f"        {line}\n" for line in block(random, 4)), ())


MIN_SAVINGS = st.sampled_from([0, 0, 15, 40])


@pytest.fixture(autouse=True)
def low_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    """Small rules get the code of large ones."""
    monkeypatch.setattr(step, "MAX_UNFILTERED_NODES", 0)
    monkeypatch.setattr(step, "MAX_UNSKIPPED_NODES", 0)
    monkeypatch.setattr(memory_search, "SLEEP_SETS_AFTER", 0)


def compare_steps(
    monkeypatch: pytest.MonkeyPatch, made: RandomModel, min_saving: int, is_optimized: bool, is_probed: bool, walk: int
) -> None:
    monkeypatch.setattr(effects, "MIN_SAVING", min_saving)
    system = compile_model(made.model(), [])
    native = compile_native(system, optimized=is_optimized, is_probed=is_probed)
    interpreter = UpToHorizon.of(system)

    # Depth first and shuffled, since links fill only late.
    random = Random(walk)
    waiting = deque(interpreter.initial_states())
    seen = set(waiting)
    for _ in range(120):
        if not waiting:
            break
        state = waiting.pop()
        cells = system.encode(state)
        outcomes = interpreter.outcomes(state)
        found = native_steps(native, cells)
        if any(outcome.fault for outcome in outcomes):
            assert found is None
        else:
            assert found is not None
            named = [(str(system.step(label, cells)), system.decode(after)) for label, after in found]
            assert named == [(str(outcome.step), outcome.state) for outcome in outcomes]

        fresh = [outcome.state for outcome in outcomes if outcome.state is not None and outcome.state not in seen]
        random.shuffle(fresh)
        seen.update(fresh)
        waiting += fresh


@batches(2, middle=25, full=100)
def test_steps_and_errors_are_those_of_the_interpreter(seeds: range, monkeypatch: pytest.MonkeyPatch) -> None:
    is_optimized = in_turn(*[False] * 7, True)
    options = MIN_SAVINGS, is_optimized, in_turn(False, True), choices()
    map_examples(partial(compare_steps, monkeypatch), strategy_of(handlers), *options, seeds=seeds)


def test_optimized_steps_are_those_of_the_interpreter(monkeypatch: pytest.MonkeyPatch) -> None:
    compare_steps(monkeypatch, handlers(Random(100)), min_saving=0, is_optimized=True, is_probed=True, walk=0)


def first_levels(native: NativeSystem) -> list[list[CellState]]:
    """The completely expanded levels of a short search with sleep sets."""
    system = native.system
    rule_start = np.array(system.rule_start, np.uint32)
    situations = np.zeros(len(system.rules), np.uint8)
    code = native.step, native.check, native.words, native.fanout
    problem = SearchProblem(*code, native.initial, rule_start, situations, 0, 0, 0)
    search = memory_search.MemorySearch(
        problem, 1 << 28, threads=1, footprints=lambda: footprints_of(system, may_be_raw=True)
    )
    while search.transitions < 5000 and search.advance(0.001) is SearchStatus.RUNNING:
        pass

    levels: list[list[CellState]] = [[] for _ in range(min(search.depth, 7))]
    for number in range(int(search.numbering().starts[len(levels)].sum())):
        levels[search.level(number)].append(native.layout.unpack(search.state(number)))
    return levels


def bits_of(tree: DecisionTree, state: CellState) -> int:
    bits = tree.bits
    for (condition, value), subtree in tree.subtrees.items():
        if bool(evaluate([condition], state)[0]) is value:
            bits |= bits_of(subtree, state)
    return bits


def branches_in(system: TransitionSystem, states: list[CellState]) -> list[set[tuple[int, Branch]]]:
    """For each state, the rules and branches of its steps, by plain evaluation of the decision trees."""
    finder = BranchFinder()
    taken: list[set[tuple[int, Branch]]] = [set() for _ in states]
    for index, instance in enumerate(system.instances):
        groups = finder.for_transitions([(index, instance)])
        for state, branches in zip(states, taken, strict=True):
            if evaluate([instance.guard], state)[0]:
                for group in groups:
                    bits = bits_of(group.trees[index], state)
                    reached = (branch for bit, same in enumerate(group.branches) if bits >> bit & 1 for branch in same)
                    branches.update((instance.rule, branch) for branch in reached)
    return taken


class Glances(Model):
    """The steps commute, so one order is skipped. Yet each order has a branch of its own."""

    left = Var(Bool)
    right = Var(Bool)

    @rule
    def set_left(self) -> None:
        when(not self.left)
        if self.right:
            self.left = True
        self.left = True

    @rule
    def set_right(self) -> None:
        when(not self.right)
        if self.left:
            self.right = True
        self.right = True


def assert_probes_record_the_branches_taken(model: Model) -> None:
    system = compile_model(model, [])
    native = compile_native(system, optimized=False, is_probed=True)
    states = [state for level in first_levels(native) for state in level]

    samples = [sample for sample in native.samples() if isinstance(sample.subjects[0], Instance)]
    claims = [{(sample.subjects[0].rule, branch) for branch in sample.branches} for sample in samples]
    in_samples = branches_in(system, [native.layout.unpack(sample.state) for sample in samples])
    assert all(claimed <= taken for claimed, taken in zip(claims, in_samples, strict=True))
    assert set().union(*branches_in(system, states)) <= set().union(*claims)


def test_probes_record_the_branches_of_a_skipped_order(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(effects, "MIN_SAVING", 40)
    assert_probes_record_the_branches_taken(Glances())


@batches(2, middle=15, full=60)
def test_probes_record_exactly_the_branches_taken(seeds: range, monkeypatch: pytest.MonkeyPatch) -> None:
    def compare(made: RandomModel, min_saving: int) -> None:
        monkeypatch.setattr(effects, "MIN_SAVING", min_saving)
        assert_probes_record_the_branches_taken(made.model())

    map_examples(compare, strategy_of(handlers), MIN_SAVINGS, seeds=seeds)

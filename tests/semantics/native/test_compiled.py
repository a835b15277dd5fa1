"""Native steps and checks of whole models, against slow evaluation and against the interpreter."""

from __future__ import annotations

from collections import deque
from itertools import islice
from typing import Any

import numpy as np
import pytest

from conclave.base.errors import ModelFault
from conclave.base.worker import wait_for_message
from conclave.engines.liveness.run_graph import RunGraph, weigh_transitions
from conclave.engines.search.exploration import explore
from conclave.engines.search.memory.memory_search import MemorySearch
from conclave.engines.search.memory.search_problem import SearchProblem
from conclave.engines.search.memory.state_graph import evaluate as evaluate_states
from conclave.engines.search.search import SearchStatus
from conclave.language.model import Model
from conclave.language.network import ANY
from conclave.models.bully import Bully
from conclave.models.chang_roberts import ChangRoberts
from conclave.models.lamport import Lamport
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.native.compiled import NativeSystem, compile_native
from conclave.semantics.requests.request import Request
from conclave.semantics.results.model_properties import state_properties
from conclave.semantics.transitions.evaluate_expr import evaluate, successors
from conclave.semantics.transitions.system import CellState, TransitionSystem
from tests.examples.coin import Greedy
from tests.examples.runs import Overtaking, Resend
from tests.random_cases import cases, some
from tests.semantics.native.calling import labels_and_words, mask_of_words, native_mask, native_steps, native_words
from tests.semantics.native.sample_models import Choices, Dice, Faulty, Parcels

MODELS: list[tuple[type[Model], dict[str, Any]]] = [
    (Parcels, {}),
    (Choices, {}),
    (Faulty, {}),
    (Dice, {}),
    (ChangRoberts, {"n": 3}),
    (ChangRoberts, {"n": 3, "announcement": True, "crashes": 1, "restarts": 1, "losses": 1}),
    (Bully, {"n": 3, "crashes": 1, "wrong_suspicions": 1}),
    (Lamport, {"n": 2, "duplicates": 1}),
]
CASES = [pytest.param(of, bindings, id=f"{of.__name__}-{'-'.join(bindings)}") for of, bindings in MODELS]


def some_states(system: TransitionSystem, most: int) -> list[CellState]:
    """The first reachable states, breadth first, faults included but not passed."""
    waiting = deque(islice(system.initial_states(), most // 2))
    seen = dict.fromkeys(waiting)
    while waiting and len(seen) < most:
        for _, _, target in successors(system, waiting.popleft()):
            if target is not None and target not in seen:
                seen[target] = None
                waiting.append(target)
    return list(seen)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("of", "bindings"), CASES)
def test_skipped_successors_are_omitted(of: type[Model], bindings: dict[str, Any]) -> None:
    system = compile_model(of(**bindings))
    native = compile_native(system)
    random = np.random.default_rng(1)
    group = np.zeros(system.rule_start[-1], np.uint32)
    for block in system.blocks:
        group[block.first : block.first + block.count] = random.integers(0, 32)
    left_out = 0
    for state in some_states(system, 100):
        every = native_words(native, state)
        skip = int(random.integers(0, 1 << 32))
        found = labels_and_words(native, state, skip, group | np.uint32(7 << 5))
        if every is None or found is None:
            assert every is found
            continue
        assert found[0] == [label for label, _ in every]
        wanted = [words.tolist() for label, words in every if not skip >> int(group[label]) & 1]
        assert [words.tolist() for words in found[1]] == wanted
        left_out += len(every) - len(wanted)
    assert left_out > 10


@pytest.mark.parametrize(("of", "bindings"), some(CASES, 4))
def test_steps_and_checks_are_those_of_slow_evaluation(of: type[Model], bindings: dict[str, Any]) -> None:
    system = compile_model(of(**bindings))
    faults = undefined = 0
    for most, optimized in ((cases(400), True), (50, False)):
        native = compile_native(system, optimized)
        holds = native.predicates_address(system.predicates)
        for state in some_states(system, most):
            slow = [(label, target) for _, label, target in successors(system, state)]
            if any(target is None for _, target in slow):
                faults += 1
                assert native_steps(native, state) is None
            else:
                assert native_steps(native, state) == slow
            violated, holding, hard = 0, 0, 0
            for bit, predicate in enumerate(system.predicates):
                value, fault = evaluate([predicate.value, predicate.error], state)
                hard |= bool(fault) << 62
                violated |= bool(fault or not value) << bit
                holding |= bool(value and not fault) << bit
                undefined += fault
            assert native_mask(native, native.check, state) == violated | hard
            assert native_mask(native, holds, state) == holding | hard
    assert (of is Faulty) == (faults > 0) == (undefined > 0)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("of", "bindings"), some(CASES, 4))
def test_steps_are_those_of_the_interpreter(of: type[Model], bindings: dict[str, Any]) -> None:
    model = of(**bindings)
    system = compile_model(model)
    native = compile_native(system)
    interpreter = Interpreter(model)
    for state in some_states(system, 100):
        plain = system.decode(state)
        outcomes = interpreter.outcomes(plain)
        found = native_steps(native, state)
        if any(outcome.fault for outcome in outcomes):
            assert found is None
        else:
            assert found is not None
            named = [(str(system.step(label, state)), system.decode(target)) for label, target in found]
            assert named == [(str(outcome.step), outcome.state) for outcome in outcomes]
        mask = native_mask(native, native.check, state)
        for bit, name in enumerate(model.invariant_names):
            try:
                value = interpreter.evaluate(getattr(type(model), name), plain)
                assert bool(mask >> bit & 1) is not value
            except ModelFault:
                assert mask >> 62 & 1


@pytest.mark.soundness
@pytest.mark.parametrize(("of", "bindings"), some(CASES, 4))
def test_a_check_depends_on_nothing_but_the_relevant_bits(of: type[Model], bindings: dict[str, Any]) -> None:
    system = compile_model(of(**bindings))
    native = compile_native(system)
    states = some_states(system, 100)
    random = np.random.default_rng(2)
    for wanted in (0, *(1 << k for k in range(len(system.predicates))), (1 << len(system.predicates)) - 1):
        relevant = np.array(native.relevant_bits(wanted), np.uint64)
        for state in states:
            words = native.layout.pack(state)
            other = native.layout.pack(states[random.integers(len(states))])
            mixed = words & relevant | other & ~relevant
            known, found = (mask_of_words(native.check, one) for one in (words, mixed))
            assert (known ^ found) & (wanted | 1 << 62) == 0


def test_uniqueness_depends_only_on_the_node_states() -> None:
    model = ChangRoberts(n=3)
    system = compile_model(model, [one for one in state_properties(model) if one.name == "uniqueness"])
    native = compile_native(system)
    bits = [0] * native.words
    for cell in system.cells:
        if cell.variable == "status":
            (field,) = native.layout.places[cell.number].fields
            bits[field.word] |= field.shifted_mask
    assert native.relevant_bits(1) == bits


def search_of(native: NativeSystem) -> MemorySearch:
    """A finished search of all states."""
    system = native.system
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
        1 << 30,
    )
    while search.advance(1.0) is SearchStatus.RUNNING:
        pass
    assert search.status is SearchStatus.DONE
    return search


@pytest.mark.parametrize(
    ("n", "states", "transitions", "depth", "terminal"),
    [(3, 150, 300, 6, 6), (4, 1892, 4912, 10, 24), (5, 29410, 93880, 15, 120)],
)
def test_chang_roberts_all_orders(n: int, states: int, transitions: int, depth: int, terminal: int) -> None:
    search = search_of(compile_native(compile_model(ChangRoberts(n=n))))
    found = (search.states, search.transitions, search.depth, search.terminal_states)
    assert found == (states, transitions, depth, terminal)


@pytest.mark.parametrize(("n", "states", "transitions"), [(7, 1944, 8512), (8, 4538, 23859), (10, 32935, 215015)])
def test_chang_roberts_one_order(n: int, states: int, transitions: int) -> None:
    model = ChangRoberts(n=n, identities=tuple(3 * i % n + 1 for i in range(n)))
    search = search_of(compile_native(compile_model(model)))
    assert (search.states, search.transitions, search.terminal_states) == (states, transitions, 1)


def test_predicates_over_a_search() -> None:
    system = compile_model(ChangRoberts(n=3))
    native = compile_native(system)
    search = search_of(native)
    leads = system.compile_predicate("somebody leads", lambda self: any(self.is_leader(i) for i in self.Node))
    masks = evaluate_states(search, native.predicates_address([leads]))
    for number, mask in enumerate(masks):
        (value,) = evaluate([leads.value], native.layout.unpack(search.state(number)))
        assert mask == int(value)
    assert 0 < masks.sum() < search.states


def test_optimized_code_replaces_unoptimized_code() -> None:
    native = compile_native(compile_model(Lamport(n=2)), optimized=False)
    quick = (native.step, native.check)
    assert native.optimization_seconds > 0
    better = native.compile_optimized()
    while not better.is_ready and not better._worker.is_finished:
        wait_for_message([better._worker])
    assert better.is_ready
    native.switch_to(better)
    assert native.optimization_seconds == 0
    assert quick[0] != native.step and quick[1] != native.check


def test_any_number_of_predicates() -> None:
    system = compile_model(Dice())
    native = compile_native(system)
    holds = native.predicates_address(system.predicates * 130)
    answers = set()
    for state in some_states(system, 300):
        value, fault = evaluate([system.predicates[0].value, system.predicates[0].error], state)
        assert not fault
        parts = [mask_of_words(holds, native.layout.pack(state), part) for part in range(3)]
        assert parts == [value * ((1 << count) - 1) for count in (62, 62, 6)]
        answers.add(value)
    assert len(answers) == 2


def test_a_system_without_steps_has_one_word() -> None:
    native = compile_native(compile_model(Nothing()))
    assert native.words == 1
    assert native.initial.tolist() == [[0]]
    assert native_steps(native, next(native.system.initial_states())) == []


class Nothing(Model):
    """A model that cannot do anything."""


MEMORY = 64 << 20


@pytest.mark.parametrize(
    "model",
    [
        Greedy(n=3),
        Resend(),
        Overtaking(order=ANY),
        ChangRoberts(n=2, crashes=1, restarts=1, duplicates=1),
        ChangRoberts(n=3, identities=(2, 3, 1), announcement=True, order=ANY, losses=1),
        Bully(n=2, crashes=1, restarts=1),
    ],
    ids=lambda model: type(model).__name__,
)
def test_messages_of_every_step(model: Model) -> None:
    runs = RunGraph(explore(Request(model, memory=MEMORY, threads=1), ()))
    sends = [instance.sends for instance in runs.exploration.system.instances]
    weights = weigh_transitions(runs.exploration, sends, runs.graph.offsets)
    assert weights.size == runs.graph.transitions
    interpreter = Interpreter(model)
    for number in range(0, runs.graph.states, max(1, runs.graph.states // 300)):
        first, last = int(runs.graph.offsets[number]), int(runs.graph.offsets[number + 1])
        outcomes = interpreter.outcomes(runs.exploration.state(number))
        expected = sorted((str(outcome.step), len(outcome.sent)) for outcome in outcomes)
        cells = runs.exploration.native.layout.unpack(runs.exploration.search.state(number))
        steps = [runs.exploration.system.step(int(label), cells) for label in runs.graph.labels[first:last]]
        found = sorted((str(step), int(weight)) for step, weight in zip(steps, weights[first:last], strict=True))
        assert found == expected

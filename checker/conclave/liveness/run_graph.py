"""The state graph of an exploration, with what its states and steps are: built once, for all who look at runs."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import combinations
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import GaveUp
from conclave.compiler.expr import Expr, Terms
from conclave.compiler.system import Beyond, Predicate
from conclave.language.counters import kinds_of
from conclave.language.formula import Atom, Eventually, Formula, is_about_reaching, is_branching
from conclave.language.model import State
from conclave.language.rules import Fairness as Owed
from conclave.language.steps import Step
from conclave.language.types import CounterType, FifoLeaf
from conclave.liveness.components import strong_components
from conclave.liveness.decide import Problem, Result, check
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import STUTTER, BoolArray, Graph, GraphArrays
from conclave.liveness.horizon import OUTSIDE, WAY_OUT, up_to_horizon
from conclave.liveness.kernel_calls import call
from conclave.liveness.kernels_runs import peel
from conclave.liveness.labels import Labels, heads_replaced
from conclave.liveness.lasso import Lasso, Steps
from conclave.liveness.moments import some_moment
from conclave.liveness.stuttering import Resting, resting, restless
from conclave.liveness.valuation import Valuation
from conclave.liveness.way_out import StepsBeyond, WayOut, steps_beyond
from conclave.runs.horizon import HORIZONS
from conclave.runs.progress import Progress
from conclave.search.exploration import Exploration

if TYPE_CHECKING:
    from conclave.runs.more_room import MoreRoom

BITS = 62
"""Predicates that are evaluated at once."""

_NEAR = 20_000
"""States among which a cycle is looked for first."""

PER_STATE, PER_TRANSITION = 96, 8
"""Bytes that the graph and the search for components in it take."""


@dataclass(frozen=True)
class Values:
    """Where a predicate holds: a bool per state; and the first state in which it cannot be told, or -1."""

    holds: BoolArray
    fault: int


class RunGraph:
    """The states and steps of an exploration that is complete, as the temporal engine takes them.

    Raises ``MemoryError`` where the graph does not fit into the memory of the request, the search included, and
    ``GaveUp`` where its time is up.
    """

    def __init__(self, exploration: Exploration) -> None:
        from conclave.search.memory.state_graph import build_graph

        search, request = exploration.search.all_in_memory, exploration.request
        memory = request.memory
        self.room = room_beside(search.states, search.transitions, search.memory, memory)
        """Bytes that are left for products and the like."""
        self.exploration = exploration
        raw = build_graph(search, request.threads, _reporter(exploration))
        self._beyond = self._steps_beyond()
        self._all_runs_end = bool(exploration.model.counting) and _is_acyclic(raw, self._first_horizon)
        """Known only where that saves much: nothing grows forever then, and fairness need not tell messages apart."""
        is_plain = self._all_runs_end and not self._beyond.places
        messages = None if is_plain else _messages(exploration, raw.offsets)
        self.labels = Labels(exploration.system, raw.labels, messages, self._beyond.places)
        self.graph = Graph.of(replace(raw, labels=self.labels.of_transitions))
        self._values: dict[Atom, Values] = {}
        self._named: dict[str, BoolArray] = {}
        self._with_way_out: dict[str, Resting] = {}

    @cached_property
    def fairness(self) -> Fairness:
        """What is owed to the steps."""
        return self.labels.fairness()

    @cached_property
    def more_room(self) -> MoreRoom:
        """The model with wider bounds, in which runs go on behind the horizon."""
        from conclave.runs.more_room import MoreRoom

        return MoreRoom(self.exploration.model)

    @cached_property
    def raising(self) -> dict[CounterType, BoolArray]:
        """By kind of endless numbers: for each transition whether the lowest grows."""
        from conclave.search.memory.state_graph import weigh

        exploration, kinds = self.exploration, kinds_of(self.exploration.model)
        if not kinds or self._all_runs_end:
            return {}
        search, most = exploration.search.all_in_memory, (1 << len(kinds)) - 1
        found = weigh(search, exploration.native.raising, self.graph.offsets, most, exploration.request.threads)
        return {kind: np.asarray(found >> k & 1, np.bool_) for k, kind in enumerate(kinds)}

    def growing(self) -> Iterator[tuple[Fairness, list[BoolArray]]]:
        """For each choice of kinds whose numbers may all grow for ever: what is owed then, and where each grows."""
        for count in range(1, len(self.raising) + 1):
            for kinds in combinations(self.raising, count):
                yield self.labels.fairness(kinds), [self.raising[kind] for kind in kinds]

    @cached_property
    def linear(self) -> Resting:
        """The graph with runs that stay for ever where nothing has to happen, for formulas of linear time."""
        return resting(self.graph, self.fairness, copies=True)

    @cached_property
    def branching(self) -> Resting:
        """The same for formulas of branching time."""
        return resting(self.graph, self.fairness, copies=False)

    @cached_property
    def plain(self) -> Resting:
        """The graph as it is, for formulas that are about reaching states."""
        return restless(self.graph, self.fairness)

    @cached_property
    def way_out(self) -> WayOut | None:
        """The graph with a state that all steps beyond a bound of the model lead to, if there are any."""
        if not self._beyond.states.size:
            return None
        return WayOut.of(self.graph, self.labels.horizon(), self._beyond, self.labels.steps)

    def resting(self, claim: Formula) -> Resting:
        """The graph on which a formula is decided."""
        is_linear = not is_branching(claim)
        is_plain = not is_linear and is_about_reaching(claim)
        if self.way_out is None:
            return self.linear if is_linear else self.plain if is_plain else self.branching
        kind = "linear" if is_linear else "plain" if is_plain else "branching"
        if kind not in self._with_way_out:
            graph = self.way_out.graph
            made = restless(graph, self.fairness) if is_plain else resting(graph, self.fairness, copies=is_linear)
            self._with_way_out[kind] = made
        return self._with_way_out[kind]

    def on_graph(self, claim: Formula, valuation: Valuation) -> Valuation:
        """What predicates and names of steps are on the graph on which a formula is decided."""
        on, out, atoms, steps = self.resting(claim), self.way_out, valuation.atoms, valuation.steps
        if out is not None:
            atoms = {name: out.of_states(values) for name, values in atoms.items()}
            atoms[OUTSIDE.name] = np.arange(out.graph.states) == out.graph.states - 1
            steps = {**steps, WAY_OUT.name: np.arange(self.labels.count) >= self.labels.steps}
        return Valuation(
            {name: on.extended(values) for name, values in atoms.items()},
            {name: on.with_label(values) for name, values in steps.items()},
        )

    def named(self, text: str) -> BoolArray:
        """Which labels a name of a step means; raises ``UsageError`` for no such name."""
        if text not in self._named:
            self._named[text] = self.labels.named(text)
        return self._named[text]

    def values(self, atom: Atom) -> Values:
        """Where a predicate holds, which must have been evaluated."""
        return self._values[atom]

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        """Evaluate predicates (each given by a function) in all states; raises ``ModelMistake``."""
        wanted = [atom for atom in dict.fromkeys(atoms) if atom not in self._values]
        never = Terms().false
        predicates: list[Predicate] = []
        for atom in wanted:
            compiled = self.exploration.system.compile_predicate(atom.name, atom.predicate, atom.arguments)
            predicates.append(replace(compiled, checks=(), fault=never))
            predicates.append(Predicate(atom.name, compiled.fault, (), never))
        for start in range(0, len(predicates), BITS):
            masks = self._masks(predicates[start : start + BITS])
            ever = int(np.bitwise_or.reduce(masks, initial=0))
            for k, atom in enumerate(wanted[start // 2 : (start + BITS) // 2]):
                fault = int(np.argmax(_bit(masks, 2 * k + 1))) if ever >> 2 * k + 1 & 1 else -1
                self._values[atom] = Values(_bit(masks, 2 * k), fault)

    def _steps_beyond(self) -> StepsBeyond:
        """The steps that lead beyond a bound of the model."""
        heads = _heads(self.exploration)

        def code_of(step: Beyond) -> Expr | None:
            return heads.get(step.block.queue) if step.message_code is None else step.message_code

        system = self.exploration.system
        if system.horizon and not self.exploration.search.all_in_memory.taken[-len(HORIZONS) :].any():
            system = replace(system, beyond=())
        return steps_beyond(system, self._masks, code_of)

    @property
    def _first_horizon(self) -> int:
        """The labels from this one on lead nowhere."""
        system = self.exploration.system
        return system.rule_start[-1 - len(HORIZONS)] if system.horizon else system.labels

    def _masks(self, predicates: Sequence[Predicate]) -> NDArray[np.uint64]:
        from conclave.search.memory.state_graph import evaluate

        address = self.exploration.native.predicates_address(predicates)
        return evaluate(self.exploration.search.all_in_memory, address, self.exploration.request.threads)

    def decide(self, claim: Formula, valuation: Valuation) -> Result:
        """Whether a formula holds. valuation: of its predicates, on the graph that it is decided on."""
        on = self.resting(claim)
        return check(on.graph, claim, valuation.atoms, valuation.steps, on.fairness, room=self.room, read=self.read)

    @cached_property
    def all_end_at_horizon(self) -> bool:
        """Whether nothing can be said of runs, since all are cut short."""
        if self.way_out is None:
            return False
        leaves = Eventually(WAY_OUT)
        on, valuation = self.resting(leaves), self.on_graph(leaves, Valuation({}, {}))
        return Problem(on.graph, valuation, on.fairness, self.room).holds(self.read(leaves))

    def of_transitions(self, values: BoolArray) -> BoolArray:
        """What is said of all transitions of ``graph``, for those of the one with a way out."""
        return values if self.way_out is None else self.way_out.of_transitions(values)

    def read(self, claim: Formula) -> Formula:
        """What is claimed of runs, which may be cut short."""
        return claim if self.way_out is None else up_to_horizon(claim)

    def has_moment(self, claim: Formula, valuation: Valuation) -> bool:
        """Whether a formula without operators of time holds at some moment of some run."""
        return some_moment(self.graph, claim, valuation)

    def run(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        """A run of the graph as the model has it; whatever is no step is left out."""
        exploration, number = self.exploration, initial
        on = self._with_way_out.get("linear") or self.linear
        made = []
        for label, target in steps:
            if label != STUTTER and label < self.labels.steps:
                cells = exploration.native.layout.unpack(exploration.search.state(number))
                made.append(exploration.system.step(self.labels.original(label), cells))
            number = on.original(target)
        return exploration.state(initial), made

    def is_cut_short(self, lasso: Lasso) -> bool:
        """Whether a lasso that refutes a formula leaves the model."""
        return self.way_out is not None and self.way_out.graph.states - 1 in lasso.states

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        """A lasso as the model has it: its steps, and how many of them come before the loop."""
        initial, steps = self.run(lasso.initial, (*lasso.prefix, *lasso.loop))
        return initial, steps, len(steps) if lasso.stutters else len(lasso.prefix)


def _is_acyclic(graph: GraphArrays, first_horizon: int) -> bool:
    """Whether no run goes on forever, steps that lead nowhere aside."""
    offsets, targets = graph.offsets, graph.targets
    if offsets.size > 8 * _NEAR and _has_long_cycle(offsets, targets, _NEAR):  # most graphs with cycles have near ones
        return False
    if (idle := np.flatnonzero(graph.labels >= first_horizon)).size:
        offsets, targets = offsets - np.searchsorted(idle, offsets), np.delete(targets, idle)
    states = offsets.size - 1
    region, before = np.zeros(states, np.int32), np.zeros(states, np.uint8)
    left = call(peel, offsets, targets, region, states, before, np.empty(states, np.int32))
    if left >= 0:
        return left == 0
    sources = np.repeat(np.arange(states, dtype=np.uint32), np.diff(offsets))
    return not _has_long_cycle(offsets, targets, states) and not (sources == targets).any()


def _has_long_cycle(offsets: NDArray[np.int64], targets: NDArray[np.uint32], first: int) -> bool:
    """Whether there is a cycle through several of the first so many states."""
    region = np.zeros(offsets.size - 1, np.int32)
    region[first:] = -1
    _, _, bounds = strong_components(offsets, targets, region, np.arange(first))
    return bounds.size - 1 < first


def room_beside(states: int, transitions: int, used: int, memory: int) -> int:
    """The bytes that a graph leaves of memory, with so many used for states; ``MemoryError`` if it does not fit."""
    left = memory - used - PER_STATE * states - PER_TRANSITION * transitions
    if left < 0:
        raise MemoryError(
            f"the graph of {states} states and {transitions} transitions takes about "
            f"{(memory - left) >> 20} MB, states included, of {memory >> 20} MB"
        )
    return left


def _reporter(exploration: Exploration) -> Callable[[int, int], None]:
    """What tells the watcher how far the building of a graph has come, and raises ``GaveUp`` when the time is up."""
    search, request, started = exploration.search.all_in_memory, exploration.request, time.perf_counter()

    def report(states: int, transitions: int) -> None:
        seconds = time.perf_counter() - started
        rate = transitions / max(seconds, 1e-6)
        used = search.memory + PER_TRANSITION * transitions
        left = search.states - states
        title = f"{request.title}, all runs"
        progress = Progress(title, states, transitions, search.depth, left, used, request.memory, rate, seconds)
        if request.watcher is not None:
            request.watcher(replace(progress, has_all_states=True))
        if exploration.is_late:
            raise GaveUp(f"out of time after {request.deadline.elapsed:.0f} s")

    return report


def _messages(exploration: Exploration, offsets: NDArray[np.int64]) -> NDArray[np.uint32] | None:
    """For each transition a number for the message that it takes off a FIFO link, where fairness tells them apart.

    None where it does so nowhere.
    """
    system, none = exploration.system, Terms().int(0)
    heads = _heads(exploration)
    if not heads:
        return None
    values = [heads.get(system.block_of(instance.label).queue, none) for instance in system.instances]
    return weigh_transitions(exploration, values, offsets)


def _heads(exploration: Exploration) -> dict[int | None, Expr]:
    """What is at the head of each FIFO link on which fairness tells messages apart, by its cell."""
    system, model, terms = exploration.system, exploration.model, Terms()
    replaced = heads_replaced(system)
    heads: dict[int | None, Expr] = {}
    for block in (*system.blocks, *(step.block for step in system.beyond)):
        rule = system.rules[block.rule]
        if block.queue is None or rule.fairness is Owed.NONE:
            continue
        if rule.fairness is Owed.STRONG or block.queue in replaced:
            leaf = system.cells[block.queue].leaf
            assert isinstance(leaf, FifoLeaf) and rule.network is not None
            head = terms.item(terms.fifo_cell(block.queue, leaf.bits, leaf.capacity), terms.int(0))
            heads[block.queue] = terms.narrow(head, 0, (1 << model.networks[rule.network].carries.bits) - 1)
    return heads


def weigh_transitions(exploration: Exploration, values: Sequence[Expr], offsets: NDArray[np.int64]) -> NDArray[Any]:
    """For each transition of the state graph the value of an expression that belongs to its instance."""
    from conclave.native.compiled import Weights
    from conclave.search.memory.state_graph import weigh

    weights = Weights(exploration.native, values)
    most = max((value.high for value in values), default=0)
    return weigh(exploration.search.all_in_memory, weights.address, offsets, most, exploration.request.threads)


def _bit(masks: NDArray[np.uint64], bit: int) -> BoolArray:
    byte = masks.view(np.uint8)[bit // 8 :: 8]  # the lowest byte of a word comes first
    return np.asarray(byte & np.uint8(1 << bit % 8) != 0, np.bool_)

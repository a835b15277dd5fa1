"""The labeled state graph of a finished exploration, built once and shared by all analyses of runs."""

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

_NEAR = 20_000
"""Number of states, from the start, in which to look for a cycle before searching the whole graph."""

PER_STATE, PER_TRANSITION = 96, 8
"""Memory for the graph, including the SCC search on it."""


@dataclass(frozen=True)
class Values:
    """The value of a predicate in each state, and the first state in which it has a model error (or -1)."""

    holds: BoolArray
    fault: int


class RunGraph:
    """The state graph of a complete exploration, with its labels, fairness constraints and atom values.

    Construction raises ``MemoryError`` if graph and search together exceed the memory limit, and ``GaveUp`` at the
    deadline.
    """

    def __init__(self, exploration: Exploration) -> None:
        from conclave.search.memory.state_graph import build_graph

        search, request = exploration.search.all_in_memory, exploration.request
        memory = request.memory
        self.room = room_beside(search.states, search.transitions, search.memory, memory)
        """Bytes left for products and other temporary graphs."""
        self.exploration = exploration
        raw = build_graph(search, request.threads, _reporter(exploration))
        self._beyond = self._steps_beyond()
        self._all_runs_end = bool(exploration.model.counting) and _is_acyclic(raw, self._first_horizon)
        """Computed only for models with counters, where it saves the analysis of growth and of FIFO heads."""
        ignores_messages = self._all_runs_end and not self._beyond.places
        messages = None if ignores_messages else _messages(exploration, raw.offsets)
        self.labels = Labels(exploration.system, raw.labels, messages, self._beyond.places)
        self.graph = Graph.of(replace(raw, labels=self.labels.of_transitions))
        self._values: dict[Atom, Values] = {}
        self._named: dict[str, BoolArray] = {}
        self._with_way_out: dict[str, Resting] = {}

    @cached_property
    def fairness(self) -> Fairness:
        return self.labels.fairness()

    @cached_property
    def more_room(self) -> MoreRoom:
        """The model with wider bounds, in which runs continue beyond the horizon."""
        from conclave.runs.more_room import MoreRoom

        return MoreRoom(self.exploration.model)

    @cached_property
    def raising(self) -> dict[CounterType, BoolArray]:
        """For each type of unbounded counter, the mask of the transitions that raise its minimum."""
        from conclave.search.memory.state_graph import weigh

        exploration, kinds = self.exploration, kinds_of(self.exploration.model)
        if not kinds or self._all_runs_end:
            return {}
        search, max_mask = exploration.search.all_in_memory, (1 << len(kinds)) - 1
        masks = weigh(search, exploration.native.raising, self.graph.offsets, max_mask, exploration.request.threads)
        return {kind: np.asarray(masks >> k & 1, np.bool_) for k, kind in enumerate(kinds)}

    def growing(self) -> Iterator[tuple[Fairness, list[BoolArray]]]:
        """For each set of counter types that may grow forever, yield its fairness and its ``raises_minimum`` masks."""
        for count in range(1, len(self.raising) + 1):
            for kinds in combinations(self.raising, count):
                yield self.labels.fairness(kinds), [self.raising[kind] for kind in kinds]

    @cached_property
    def linear(self) -> Resting:
        """The graph with stuttering edges for LTL."""
        return resting(self.graph, self.fairness, copies=True)

    @cached_property
    def branching(self) -> Resting:
        """The graph with stuttering edges for CTL."""
        return resting(self.graph, self.fairness, copies=False)

    @cached_property
    def plain(self) -> Resting:
        """The graph without stuttering edges, for pure reachability formulas."""
        return restless(self.graph, self.fairness)

    @cached_property
    def way_out(self) -> WayOut | None:
        """The graph with a sink state for the steps that a bound cuts off; None if there are none."""
        if not self._beyond.states.size:
            return None
        return WayOut.of(self.graph, self.labels.horizon(), self._beyond, self.labels.steps)

    def resting(self, formula: Formula) -> Resting:
        """Return the variant of the graph on which ``formula`` is decided."""
        is_ltl = not is_branching(formula)
        is_plain = not is_ltl and is_about_reaching(formula)
        if self.way_out is None:
            return self.linear if is_ltl else self.plain if is_plain else self.branching
        kind = "linear" if is_ltl else "plain" if is_plain else "branching"
        if kind not in self._with_way_out:
            graph = self.way_out.graph
            variant = restless(graph, self.fairness) if is_plain else resting(graph, self.fairness, copies=is_ltl)
            self._with_way_out[kind] = variant
        return self._with_way_out[kind]

    def on_graph(self, formula: Formula, valuation: Valuation) -> Valuation:
        """Extend ``valuation`` to the additional states and labels of ``graph_for(formula)``."""
        variant, sink, atoms, steps = self.resting(formula), self.way_out, valuation.atoms, valuation.steps
        if sink is not None:
            atoms = {name: sink.of_states(values) for name, values in atoms.items()}
            atoms[OUTSIDE.name] = np.arange(sink.graph.states) == sink.graph.states - 1
            steps = {**steps, WAY_OUT.name: np.arange(self.labels.count) >= self.labels.steps}
        return Valuation(
            {name: variant.extended(values) for name, values in atoms.items()},
            {name: variant.with_label(values) for name, values in steps.items()},
        )

    def named(self, text: str) -> BoolArray:
        """Return the mask of the labels that a step name matches. Raise ``UsageError`` for an unknown name."""
        if text not in self._named:
            self._named[text] = self.labels.named(text)
        return self._named[text]

    def values(self, atom: Atom) -> Values:
        """Return the values of an atom that was passed to ``evaluate``."""
        return self._values[atom]

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        """Evaluate resolved atoms in all states. Raise ``ModelMistake`` if one does not compile."""
        missing = [atom for atom in dict.fromkeys(atoms) if atom not in self._values]
        never = Terms().false
        predicates: list[Predicate] = []
        for atom in missing:
            compiled = self.exploration.system.compile_predicate(atom.name, atom.predicate, atom.arguments)
            predicates.append(replace(compiled, checks=(), fault=never))
            predicates.append(Predicate(atom.name, compiled.fault, (), never))
        for start in range(0, len(predicates), BITS):
            masks = self._masks(predicates[start : start + BITS])
            any_state = int(np.bitwise_or.reduce(masks, initial=0))
            for k, atom in enumerate(missing[start // 2 : (start + BITS) // 2]):
                error_state = int(np.argmax(_bit(masks, 2 * k + 1))) if any_state >> 2 * k + 1 & 1 else -1
                self._values[atom] = Values(_bit(masks, 2 * k), error_state)

    def _steps_beyond(self) -> StepsBeyond:
        heads = _heads(self.exploration)

        def code_of(step: Beyond) -> Expr | None:
            return heads.get(step.block.queue) if step.message_code is None else step.message_code

        system = self.exploration.system
        if system.horizon and not self.exploration.search.all_in_memory.taken[-len(HORIZONS) :].any():
            system = replace(system, beyond=())
        return steps_beyond(system, self._masks, code_of)

    @property
    def _first_horizon(self) -> int:
        """The first label of the ``HORIZONS`` pseudo-rules, which come last."""
        system = self.exploration.system
        return system.rule_start[-1 - len(HORIZONS)] if system.horizon else system.labels

    def _masks(self, predicates: Sequence[Predicate]) -> NDArray[np.uint64]:
        from conclave.search.memory.state_graph import evaluate

        address = self.exploration.native.predicates_address(predicates)
        return evaluate(self.exploration.search.all_in_memory, address, self.exploration.request.threads)

    def decide(self, claim: Formula, valuation: Valuation) -> Result:
        """Decide ``formula``, given a valuation from ``extend_valuation``."""
        view = self.resting(claim)
        return check(view.graph, claim, valuation.atoms, valuation.steps, view.fairness, room=self.room, read=self.read)

    @cached_property
    def all_end_at_horizon(self) -> bool:
        """Whether every fair run is cut off by a bound, so that no liveness verdict is meaningful."""
        if self.way_out is None:
            return False
        leaves = Eventually(WAY_OUT)
        variant, valuation = self.resting(leaves), self.on_graph(leaves, Valuation({}, {}))
        return Problem(variant.graph, valuation, variant.fairness, self.room).holds(self.read(leaves))

    def of_transitions(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the transitions of ``graph`` to the graph with the sink."""
        return values if self.way_out is None else self.way_out.of_transitions(values)

    def read(self, formula: Formula) -> Formula:
        """Weaken ``formula`` for runs that a bound cuts off, if there are any."""
        return formula if self.way_out is None else up_to_horizon(formula)

    def has_moment(self, claim: Formula, valuation: Valuation) -> bool:
        """Return whether a non-temporal formula holds at some position of some run."""
        return some_moment(self.graph, claim, valuation)

    def run(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        """Return the initial state and the model's steps for a path, omitting stuttering and cut-off steps."""
        exploration, number = self.exploration, initial
        variant = self._with_way_out.get("linear") or self.linear
        decoded = []
        for label, target in steps:
            if label != STUTTER and label < self.labels.steps:
                cells = exploration.native.layout.unpack(exploration.search.state(number))
                decoded.append(exploration.system.step(self.labels.original(label), cells))
            number = variant.original(target)
        return exploration.state(initial), decoded

    def is_cut_short(self, lasso: Lasso) -> bool:
        """Return whether a counterexample enters the sink state."""
        return self.way_out is not None and self.way_out.graph.states - 1 in lasso.states

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        """Return the initial state, the model's steps and the prefix length for a lasso."""
        initial, steps = self.run(lasso.initial, (*lasso.prefix, *lasso.loop))
        return initial, steps, len(steps) if lasso.stutters else len(lasso.prefix)


def _is_acyclic(graph: GraphArrays, first_horizon: int) -> bool:
    """Return whether the graph is acyclic, ignoring the edges of horizon pseudo-rules."""
    offsets, targets = graph.offsets, graph.targets
    if offsets.size > 8 * _NEAR and _has_long_cycle(offsets, targets, _NEAR):  # most cyclic graphs have an early cycle
        return False
    if (horizon_edges := np.flatnonzero(graph.labels >= first_horizon)).size:
        offsets, targets = offsets - np.searchsorted(horizon_edges, offsets), np.delete(targets, horizon_edges)
    states = offsets.size - 1
    region, in_degree = np.zeros(states, np.int32), np.zeros(states, np.uint8)
    remaining = call(peel, offsets, targets, region, states, in_degree, np.empty(states, np.int32))
    if remaining >= 0:
        return remaining == 0
    sources = np.repeat(np.arange(states, dtype=np.uint32), np.diff(offsets))
    return not _has_long_cycle(offsets, targets, states) and not (sources == targets).any()


def _has_long_cycle(offsets: NDArray[np.int64], targets: NDArray[np.uint32], first: int) -> bool:
    """Return whether the ``first`` states contain a cycle other than a self-loop."""
    region = np.zeros(offsets.size - 1, np.int32)
    region[first:] = -1
    _, _, bounds = strong_components(offsets, targets, region, np.arange(first))
    return bounds.size - 1 < first


def room_beside(states: int, transitions: int, used: int, memory: int) -> int:
    """Return the bytes left after ``used`` bytes and a graph of this size, or raise ``MemoryError``."""
    free = memory - used - PER_STATE * states - PER_TRANSITION * transitions
    if free < 0:
        raise MemoryError(
            f"the graph of {states} states and {transitions} transitions takes about "
            f"{(memory - free) >> 20} MB, states included, of {memory >> 20} MB"
        )
    return free


def _reporter(exploration: Exploration) -> Callable[[int, int], None]:
    """Return a callback that reports the progress of graph construction, and raises ``GaveUp`` at the deadline."""
    search, request, started = exploration.search.all_in_memory, exploration.request, time.perf_counter()

    def report(states: int, transitions: int) -> None:
        seconds = time.perf_counter() - started
        rate = transitions / max(seconds, 1e-6)
        used = search.memory + PER_TRANSITION * transitions
        remaining = search.states - states
        title = f"{request.title}, all runs"
        progress = Progress(title, states, transitions, search.depth, remaining, used, request.memory, rate, seconds)
        if request.watcher is not None:
            request.watcher(replace(progress, has_all_states=True))
        if exploration.is_late:
            raise GaveUp(f"out of time after {request.deadline.elapsed:.0f} s")

    return report


def _messages(exploration: Exploration, offsets: NDArray[np.int64]) -> NDArray[np.uint32] | None:
    """Return the code of the FIFO message that each transition delivers, or None if fairness never depends on it."""
    system, zero = exploration.system, Terms().int(0)
    heads = _heads(exploration)
    if not heads:
        return None
    values = [heads.get(system.block_of(instance.label).queue, zero) for instance in system.instances]
    return weigh_transitions(exploration, values, offsets)


def _heads(exploration: Exploration) -> dict[int | None, Expr]:
    """Map the cell of each FIFO link on which fairness distinguishes messages to the expression for its head."""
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
    """Evaluate, for each transition, the expression in ``values`` that belongs to its rule instance."""
    from conclave.native.compiled import Weights
    from conclave.search.memory.state_graph import weigh

    weights = Weights(exploration.native, values)
    max_value = max((value.high for value in values), default=0)
    return weigh(exploration.search.all_in_memory, weights.address, offsets, max_value, exploration.request.threads)


def _bit(masks: NDArray[np.uint64], bit: int) -> BoolArray:
    byte = masks.view(np.uint8)[bit // 8 :: 8]  # the lowest byte of a word comes first
    return np.asarray(byte & np.uint8(1 << bit % 8) != 0, np.bool_)

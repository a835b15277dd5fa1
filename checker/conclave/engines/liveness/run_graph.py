"""The labeled state graph of a finished exploration, built once and shared by all analyses of runs.

``RunGraph`` connects a model with ``decide.py``, which knows only arrays. It takes the edges from the search, and
evaluates the atoms of a formula in all states by machine code. Each logic needs its own variant of the graph
(``graph_for``), with stuttering edges where a run may end and a sink for the steps that a bound cuts off. The path or
lasso that comes back is decoded to steps of the model.

A cycle of normalized states may stand for a run whose counters grow forever. Such runs need weaker fairness, and
``check_growing`` decides them separately.
"""

import copy
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import cached_property, partial
from itertools import combinations
from typing import TYPE_CHECKING, Any, Protocol

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import Cause, GaveUp, OutOfTime
from conclave.base.numerals import plural
from conclave.engines.liveness.ctl import ANY_FAULT
from conclave.engines.liveness.decide import TemporalChecker, TemporalResult, check
from conclave.engines.liveness.graph.csr import STUTTER, BoolArray, Graph, Int64Array, edges_from
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.labels import (
    Labels,
    early_receipts,
    is_tick,
    not_due_code,
    queues_with_unstable_head,
)
from conclave.engines.liveness.graph.lasso import Lasso, Steps
from conclave.engines.liveness.graph.scc import Trimmed, has_cycle, trim
from conclave.engines.liveness.graph.spent_faults import spent_faults
from conclave.engines.liveness.graph.stuttering import StutteringGraph, with_stuttering, without_stuttering
from conclave.engines.liveness.graph.valuation import Valuation, holds_somewhere
from conclave.engines.liveness.horizon.formulas import IN_SINK, TO_SINK, up_to_horizon
from conclave.engines.liveness.horizon.sink import CutTransitions, SinkGraph, find_cut_transitions
from conclave.engines.liveness.ltl.shapes import conjuncts, shape_of
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.search import NoConcreteRun
from conclave.language.data.counters import counter_types
from conclave.language.data.types import CounterType, FifoLeaf
from conclave.language.formulas.formula import (
    TRUE,
    Always,
    Atom,
    Eventually,
    Formula,
    StepAtom,
    avoids_faults,
    is_ctl,
    is_reachability_only,
)
from conclave.language.model import Model, Rule, State
from conclave.language.rules import Fairness
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.requests.progress import Progress
from conclave.semantics.transitions.expr import Expr, Terms
from conclave.semantics.transitions.system import LabeledSystem, Predicate, TransitionSystem

if TYPE_CHECKING:
    from conclave.engines.search.memory.state_graph import StateGraph

PREDICATES_PER_PASS = 62
"""The values of one pass over the states are bits of one machine word."""

BYTES_PER_STATE = 96
BYTES_PER_TRANSITION = 8
"""Memory for the graph, including the SCC search on it."""


@dataclass(frozen=True)
class AtomValues:
    """The value of a predicate in each state, and the first state in which it has a model error (or -1)."""

    holds: BoolArray
    error_state: int


class LabeledGraph(Protocol):
    """A graph of states or of zones, as far as the tests for vacuity need it."""

    model: Model
    graph: Graph
    labels: Labels

    def evaluate(self, atoms: Sequence[Atom]) -> None: ...

    def values(self, atom: Atom) -> AtomValues: ...

    def step_mask(self, text: str) -> BoolArray: ...

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool: ...


class TooWideMessages(GaveUp):
    cause = Cause.UNSUPPORTED


class RunGraph:
    """The state graph of a complete exploration, with its labels, fairness constraints and atom values.

    Construction raises ``MemoryError`` if graph and search together exceed the memory limit, and ``GaveUp`` at the
    deadline.
    """

    def __init__(self, exploration: Exploration) -> None:
        from conclave.engines.search.memory.state_graph import build_graph

        search = exploration.all_in_memory
        request = exploration.request
        memory = request.memory
        self.free_memory = memory_after_graph(search.states, search.transitions, search.memory, memory)
        """Bytes left for products and other temporary graphs."""

        self.exploration = exploration
        self.model = exploration.model
        raw = exploration.graph or build_graph(search, request.threads, _reporter(exploration))
        exploration.graph = None  # the labels may be renumbered in place

        if exploration.system.ignored and not _ticks_in_each_cycle(raw, exploration.system):
            raise NoConcreteRun("without its ignored messages, the fairness of a cycle is not known")
        heads = {} if exploration.system.ignored else _fifo_heads(exploration)
        self._beyond = self._find_cut_steps(raw, heads)
        may_pay = bool(exploration.model.counting or exploration.system.reduction)
        self.is_acyclic = may_pay and _is_acyclic(raw, self._first_horizon)
        """Computed only for a reduced search, and with counters, where it saves the analysis of growth and of heads."""

        messages = None  # the code of the FIFO message that each transition delivers, if fairness depends on it
        system = exploration.system
        early = {} if system.ignored else early_receipts(system)
        if (heads or early) and (self._beyond.steps or not self.is_acyclic):
            zero = Terms().int(0)
            codes = [heads.get(system.block_of(instance.label).queue, zero) for instance in system.instances]
            terms = system.terms
            mark = terms.int(not_due_code(system))
            upper = [terms.extract(code, 32, 32) if code.high >> 32 else zero for code in codes]
            for k, code in enumerate(codes):
                if code.high >= mark.high:  # the low bits of a wide message may equal the mark
                    codes[k] = terms.ite(terms.eq(terms.extract(code, 0, 32), mark), terms.int(mark.high - 1), code)
            for k, is_early in early.items():
                codes[k] = terms.ite(is_early, mark, codes[k])
                upper[k] = terms.ite(is_early, terms.int(0), upper[k])
            messages = weigh_transitions(exploration, codes, raw.offsets)
            if any(bits.high for bits in upper):
                _require_distinct(raw.labels, messages, weigh_transitions(exploration, upper, raw.offsets))

        self._split_queues = () if messages is None else tuple(heads)
        self.labels = Labels(exploration.system, raw.labels, messages, self._beyond.steps)
        self.graph = Graph.from_arrays(raw.offsets, raw.targets, self.labels.of_transitions, raw.initial)

        self._values: dict[Atom, AtomValues] = {}
        self._step_masks: dict[str, BoolArray] = {}
        self._variants: dict[str, StutteringGraph] = {}

    @cached_property
    def fairness(self) -> FairnessGroups:
        return self.labels.fairness()

    def with_weak_fairness(self, rules: frozenset[str]) -> RunGraph:
        """Return the same graph, in which these strongly fair rules are only weakly fair."""
        weakened = copy.copy(self)
        weakened.labels = copy.copy(self.labels)
        weakened.labels.weakened = rules
        weakened._variants = {}
        for cached in ("fairness", "weaker_fairness", "ltl_graph"):
            vars(weakened).pop(cached, None)
        return weakened

    @cached_property
    def trimmed(self) -> Trimmed:
        """The graph without the horizon and the faults that cannot recur. Its core is mostly the few steady states."""
        graph = self.graph
        system = self.exploration.system
        spent = spent_faults(system) if isinstance(system, TransitionSystem) else ()
        is_spent = np.isin(self.labels.rules(), [*spent])
        followed = ~is_spent & ~self.labels.horizon()
        return trim(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), (graph.labels, followed))

    @property
    def core(self) -> BoolArray:
        """A superset of the states on cycles, to which all formulas confine their search for loops."""
        return np.zeros(self.graph.states, np.bool_) if self.is_acyclic else self.trimmed.core

    @cached_property
    def raises_minimum(self) -> dict[CounterType, BoolArray]:
        """For each type of unbounded counter, the mask of the transitions that raise its minimum."""
        from conclave.engines.search.memory.state_graph import weigh

        exploration = self.exploration
        kinds = counter_types(self.exploration.model)
        if not kinds or self.is_acyclic:
            return {}
        if exploration.system.ignored:
            raise NoConcreteRun("the minimum of a counter may rise when an ignored message is skipped")

        search = exploration.all_in_memory
        max_mask = (1 << len(kinds)) - 1
        masks = weigh(search, exploration.native.advances, self.graph.offsets, max_mask, exploration.request.threads)
        return {kind: np.asarray(masks >> k & 1, np.bool_) for k, kind in enumerate(kinds)}

    def growth_cases(self) -> Iterator[tuple[FairnessGroups, list[BoolArray]]]:
        """For each set of counter types that may grow forever, yield its fairness and its ``raises_minimum`` masks."""
        for kinds in self._growing_kinds():
            yield self.labels.fairness(kinds), [self.raises_minimum[kind] for kind in kinds]

    def _growing_kinds(self) -> Iterator[tuple[CounterType, ...]]:
        kinds = () if self.is_acyclic else counter_types(self.exploration.model)
        for count in range(1, len(kinds) + 1):
            yield from combinations(kinds, count)

    @cached_property
    def weaker_fairness(self) -> dict[tuple[CounterType, ...], FairnessGroups]:
        """The sets of counter types whose growth changes the fairness, which includes the label of stuttering."""
        cases = {kinds: self.labels.fairness(kinds) for kinds in self._growing_kinds()}
        return {
            kinds: without_stuttering(self.graph, fairness).fairness
            for kinds, fairness in cases.items()
            if not np.array_equal(fairness.group_of_label, self.fairness.group_of_label)
        }

    @cached_property
    def ltl_graph(self) -> StutteringGraph:
        """The graph with stuttering edges for LTL."""
        return with_stuttering(self.graph, self.fairness, copies=True)

    @cached_property
    def sink(self) -> SinkGraph | None:
        """The graph with a sink state for the steps that a bound cuts off; None if there are none."""
        if not self._beyond.states.size:
            return None
        return SinkGraph.build(self.graph, self.labels.horizon(), self._beyond, self.labels.steps)

    def graph_for(self, formula: Formula) -> StutteringGraph:
        """Return the variant of the graph on which ``formula`` is decided."""
        if not is_ctl(formula):
            kind = "ltl"
        elif is_reachability_only(formula):
            kind = "reachability"
        else:
            kind = "ctl"
        if kind == "ltl" and self.sink is None:
            return self.ltl_graph

        if kind not in self._variants:
            graph = self.graph if self.sink is None else self.sink.graph
            if kind == "reachability":
                self._variants[kind] = without_stuttering(graph, self.fairness)
            else:
                self._variants[kind] = with_stuttering(graph, self.fairness, copies=kind == "ltl")
        return self._variants[kind]

    def extend_valuation(self, formula: Formula, valuation: Valuation) -> Valuation:
        """Extend ``valuation`` to the additional states and labels of ``graph_for(formula)``."""
        variant = self.graph_for(formula)
        sink = self.sink
        atoms = valuation.atoms
        steps = valuation.steps
        if avoids_faults(formula):
            steps = {**steps, ANY_FAULT: self.labels.faults()}
        if sink is not None:  # The sink is the last state. No atom of the model holds in it.
            atoms = {name: np.append(values, False) for name, values in atoms.items()}
            atoms[IN_SINK.name] = np.arange(sink.graph.states) == sink.graph.states - 1
            steps = {**steps, TO_SINK.name: np.arange(self.labels.count) >= self.labels.steps}

        return Valuation(
            {name: variant.extend_states(values) for name, values in atoms.items()},
            {name: variant.extend_labels(values) for name, values in steps.items()},
        )

    def step_mask(self, text: str) -> BoolArray:
        """Return the mask of the labels that a step name matches. Raise ``UsageError`` for an unknown name."""
        if text not in self._step_masks:
            self._step_masks[text] = self.labels.matching(text)
        return self._step_masks[text]

    def transitions_of(self, is_meant: Callable[[Rule], bool]) -> BoolArray:
        """Return the mask of the transitions of ``graph`` whose rules are meant."""
        return self.graph.labeled(self.labels_of(is_meant))

    def labels_of(self, is_meant: Callable[[Rule], bool]) -> BoolArray:
        by_rule = np.array([is_meant(rule) for rule in self.exploration.system.rules], np.bool_)
        return np.asarray(by_rule[self.labels.rules()])

    def values(self, atom: Atom) -> AtomValues:
        """Return the values of an atom that was passed to ``evaluate``."""
        return self._values[atom]

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        """Evaluate resolved atoms in all states. Raise ``ModelMistake`` if one does not compile."""
        missing = [atom for atom in dict.fromkeys(atoms) if atom not in self._values]
        never = Terms().false
        # Each atom becomes two predicates: its value, and whether it has a model error.
        predicates: list[Predicate] = []
        for atom in missing:
            compiled = self.exploration.system.compile_predicate(atom.name, atom.predicate, atom.arguments)
            predicates.append(replace(compiled, checks=(), error=never))
            predicates.append(Predicate(atom.name, compiled.error, (), never))

        values = evaluate_predicates(self.exploration, predicates)
        for atom, holds, has_error in zip(missing, values, values, strict=True):  # two at a time from one iterator
            error_state = int(np.argmax(has_error)) if has_error.any() else -1
            self._values[atom] = AtomValues(holds, error_state)

    def _find_cut_steps(self, graph: StateGraph, heads: Mapping[int | None, Expr]) -> CutTransitions:
        system = self.exploration.system
        edges = np.flatnonzero(graph.labels >= self._first_horizon) if system.horizon else np.empty(0, np.int64)
        if not edges.size:
            system = replace(system, cut_off=())
        at_horizon = np.zeros(graph.offsets.size - 1, np.bool_)
        at_horizon[np.searchsorted(graph.offsets, edges, side="right") - 1] = True
        # A reduced search may leave out the transition that marks such a state.
        wanted = None if system.reduction else at_horizon
        return find_cut_transitions(system, partial(evaluate_predicates, self.exploration, wanted=wanted), heads)

    @property
    def _first_horizon(self) -> int:
        """The first label of the ``HORIZONS`` pseudo-rules, which come last."""
        system = self.exploration.system
        if not system.horizon:
            return system.labels
        return system.rule_start[-1 - len(HORIZONS)]

    def decide(self, formula: Formula, valuation: Valuation) -> TemporalResult:
        """Decide ``formula``, given a valuation from ``extend_valuation``."""
        view = self.graph_for(formula)
        return check(
            view.graph,
            formula,
            atoms=valuation.atoms,
            steps=valuation.steps,
            fairness=view.fairness,
            free_memory=self.free_memory,
            rewrite=self.weaken,
            core=None if is_ctl(formula) else self.core,
        )

    def checker(
        self, valuation: Valuation, fairness: FairnessGroups | None = None, graph: Graph | None = None
    ) -> TemporalChecker:
        """Return a checker of LTL formulas, given a valuation from ``extend_valuation``.

        graph: the graph for LTL with other initial states, or with transitions diverted to a further state.
        """
        variant = self.graph_for(TRUE)
        return TemporalChecker(
            graph or variant.graph, valuation, fairness or variant.fairness, self.free_memory, self.core
        )

    def cut_counterexample(self, formula: Formula, valuation: Valuation) -> Lasso | None:
        """Return a counterexample to an LTL formula that only runs into the sink can violate, or None."""
        return self.checker(valuation).counterexample(formula)

    def require_all_states(self) -> None:
        """A graph of representatives refuses."""

    def require_symmetric(self, formula: Formula) -> None:
        """A graph of representatives refuses a formula that tells the nodes apart."""

    def renumbering(self, formulas: Sequence[Formula], transitions: Int64Array) -> NDArray[Any]:
        """For transitions of the graph for LTL, return the index that each formula of the source has in the target.

        It differs only in a graph of representatives, whose transitions rename the nodes.
        """
        return np.broadcast_to(np.arange(len(formulas)), (transitions.size, len(formulas)))

    def extend_to_sink(self, values: BoolArray) -> BoolArray:
        """Extend a mask over the transitions of ``graph`` to the graph with the sink."""
        if self.sink is None:
            return values
        return np.insert(values[self.sink.kept], self.sink.inserted, False)

    def weaken(self, formula: Formula) -> Formula:
        """Weaken ``formula`` for runs that a bound cuts off, if there are any."""
        return formula if self.sink is None else up_to_horizon(formula)

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool:
        """Return whether a non-temporal formula holds at some position of some run."""
        return holds_somewhere(self.graph, formula, valuation)

    def decode_path(self, initial: int, steps: Steps) -> tuple[State, list[Step]]:
        """Return the initial state and the model's steps for a path, omitting stuttering and cut-off steps."""
        return self.exploration.decode_path(*self._packed_path(initial, steps))

    def _packed_path(self, initial: int, steps: Steps) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        taken = [(label, target) for label, target in steps if label != STUTTER and label < self.labels.steps]
        numbers = [initial, *(target for _, target in taken)]
        states = np.stack([self.exploration.search.state(number) for number in numbers])
        return states, np.array([self.labels.original(label) for label, _ in taken], np.uint32)

    def is_cut_short(self, lasso: Lasso) -> bool:
        """Return whether a counterexample enters the sink state."""
        return self.sink is not None and self.sink.graph.states - 1 in lasso.states

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        """Return the initial state, the model's steps and the prefix length for a lasso."""
        states, labels = self._packed_path(lasso.initial, (*lasso.prefix, *lasso.loop))
        prefix_length = len(labels) if lasso.stutters else len(lasso.prefix)
        return self.exploration.decode_lasso(states, labels, prefix_length)


def evaluate_predicates(
    exploration: Exploration, predicates: Sequence[Predicate], wanted: BoolArray | None = None
) -> Iterator[BoolArray]:
    """Yield the value of each predicate in all states. It must be false outside the ``wanted`` ones, or unused."""
    from conclave.engines.search.memory.state_graph import evaluate

    for start in range(0, len(predicates), PREDICATES_PER_PASS):
        batch = predicates[start : start + PREDICATES_PER_PASS]
        address = exploration.native.predicates_address(batch)
        masks = evaluate(exploration.all_in_memory, address, exploration.request.threads, wanted=wanted)
        any_state = int(np.bitwise_or.reduce(masks, initial=0))
        for bit in range(len(batch)):
            if any_state >> bit & 1:
                byte = masks.view(np.uint8)[bit // 8 :: 8]  # the lowest byte of a word comes first
                yield byte & np.uint8(1 << bit % 8) != 0
            else:
                yield np.zeros(masks.size, np.bool_)


def _is_acyclic(graph: Graph | StateGraph, first_horizon: int) -> bool:
    """Return whether the graph is acyclic, ignoring the edges of horizon pseudo-rules."""
    offsets = graph.offsets
    targets = graph.targets
    horizon_edges = np.flatnonzero(graph.labels >= first_horizon)
    if horizon_edges.size:
        offsets = offsets - np.searchsorted(horizon_edges, offsets)
        targets = np.delete(targets, horizon_edges)

    return not has_cycle(offsets, targets, np.zeros(offsets.size - 1, np.int32))


def _ticks_in_each_cycle(graph: StateGraph, system: LabeledSystem) -> bool:
    is_instant = np.array([not (is_tick(rule) or rule in HORIZONS) for rule in system.rules])
    followed = np.repeat(is_instant, np.diff(system.rule_start))
    everywhere = np.zeros(graph.offsets.size - 1, np.int32)
    return not trim(graph.offsets, graph.targets, everywhere, (graph.labels, followed)).core.any()


def memory_after_graph(states: int, transitions: int, used: int, memory: int) -> int:
    """Return the bytes left after ``used`` bytes and a graph of this size, or raise ``MemoryError``."""
    free = memory - used - BYTES_PER_STATE * states - BYTES_PER_TRANSITION * transitions
    if free < 0:
        needed = f"about {(memory - free) >> 20} MB, states included, of {memory >> 20} MB"
        raise MemoryError(
            f"the graph of {plural(states, 'state')} and {plural(transitions, 'transition')} takes {needed}"
        )
    return free


def _reporter(exploration: Exploration) -> Callable[[int, int], None]:
    """Return a callback that reports the progress of graph construction, and raises ``GaveUp`` at the deadline."""
    search = exploration.all_in_memory
    request = exploration.request
    started = time.perf_counter()

    def report(states: int, transitions: int) -> None:
        seconds = time.perf_counter() - started
        rate = transitions / max(seconds, 1e-6)
        used = search.memory + BYTES_PER_TRANSITION * transitions
        remaining = search.states - states
        title = f"{request.title}, all runs"

        progress = Progress(title, states, transitions, search.depth, remaining, used, request.memory, rate, seconds)
        if request.listener.on_progress is not None:
            request.listener.on_progress(replace(progress, has_all_states=True))
        request.deadline.attend()
        if exploration.is_out_of_time:
            raise OutOfTime.after(request.deadline)

    return report


def _require_distinct(labels: NDArray[Any], low_bits: NDArray[Any], high_bits: NDArray[Any]) -> None:
    """A weight has 32 bits. Two messages with the same weight would share their fairness, which hides runs."""
    steps = np.unique(np.stack([labels, low_bits, high_bits], axis=1), axis=0)
    if len(np.unique(steps[:, :2], axis=0)) < len(steps):
        raise TooWideMessages("fairness cannot tell two messages apart by their first 32 bits; narrow their fields")


def _fifo_heads(exploration: Exploration) -> dict[int | None, Expr]:
    """Map the cell of each FIFO link on which fairness distinguishes messages to the expression for its head."""
    system = exploration.system
    model = exploration.model
    terms = Terms()
    replaced = queues_with_unstable_head(system)
    heads: dict[int | None, Expr] = {}
    for block in (*system.blocks, *(step.block for step in system.cut_off)):
        rule = system.rules[block.rule]
        if block.queue is None or rule.fairness is Fairness.NONE:
            continue
        if rule.fairness is Fairness.STRONG or block.queue in replaced:
            leaf = system.cells[block.queue].leaf
            assert isinstance(leaf, FifoLeaf) and rule.network is not None
            head = terms.item(terms.fifo_cell(block.queue, leaf.bits, leaf.capacity), terms.int(0))
            heads[block.queue] = terms.narrow(head, 0, (1 << model.networks[rule.network].carries.bits) - 1)
    return heads


def weigh_transitions(exploration: Exploration, values: Sequence[Expr], offsets: NDArray[np.int64]) -> NDArray[Any]:
    """Evaluate, for each transition, the expression in ``values`` that belongs to its rule instance."""
    from conclave.engines.search.memory.state_graph import weigh

    address = exploration.native.weights_address(values)
    max_value = max((value.high for value in values), default=0)
    return weigh(exploration.all_in_memory, address, offsets, max_value, exploration.request.threads)


def check_growing(
    runs: RunGraph, variant: StutteringGraph, formula: Formula, valuation: Valuation
) -> TemporalResult | None:
    """Return a violation of an LTL formula by a run whose counters grow forever, or None.

    States store counters relative to their minimum. While it grows, the relative value of a message changes, and other
    messages take its place. A label can thus look permanently enabled although no single message stays in transit, so
    such runs need weaker fairness. Each label is split by the set of counter types whose minimum the transition raises.
    """
    graph = variant.graph
    labels = variant.label + 1

    for kinds, fair in runs.weaker_fairness.items():
        checker = runs.checker(valuation, fair, graph)
        if not any(_may_grow(runs, checker, part, kinds) for part in conjuncts(runs.weaken(formula))):
            continue
        runs.require_all_states()

        raising = [_raising(runs, kind) for kind in kinds]
        growth = np.zeros(graph.transitions, np.uint32)
        growth_of_label = np.arange(labels << len(raising)) // labels
        steps = {name: np.tile(values, 1 << len(raising)) for name, values in valuation.steps.items()}
        goal = runs.weaken(formula)
        # Accept the runs in which one of the minimums stops growing, so that a violation has all of them grow.
        for k, raises in enumerate(raising):
            growth |= raises.astype(np.uint32) << np.uint32(k)
            step = StepAtom(f"minimum {k} grows")
            steps[step.name] = growth_of_label >> k & 1 == 1
            goal |= Eventually(Always(~step))

        split = Graph(graph.offsets, graph.targets, graph.labels + np.uint32(labels) * growth, graph.initial)
        groups = np.tile(fair.group_of_label, 1 << len(raising))
        fairness = FairnessGroups(groups, fair.kinds)

        result = check(split, goal, valuation.atoms, steps, fairness, finds_vacuity=False, free_memory=runs.free_memory)
        if result.lasso is not None:
            parts = result.lasso.prefix, result.lasso.loop
            prefix, loop = (tuple((label % labels, target) for label, target in part) for part in parts)
            return replace(result, lasso=Lasso(result.lasso.initial, prefix, loop))
    return None


def _raising(runs: RunGraph, kind: CounterType) -> BoolArray:
    """Return the transitions of the graph for LTL that raise a minimum."""
    offsets = (runs.graph if runs.sink is None else runs.sink.graph).offsets
    return np.insert(runs.extend_to_sink(runs.raises_minimum[kind]), offsets[runs.graph_for(TRUE).idle + 1], False)


def _may_grow(runs: RunGraph, checker: TemporalChecker, formula: Formula, kinds: Sequence[CounterType]) -> bool:
    """Return False if one of these minimums grows in none of the fair SCCs in which a run can violate a formula."""
    shape = shape_of(formula)
    if shape is None:
        return True
    violation = checker.find_violating_sccs(shape)
    if violation is None:
        return False

    arena, fair, _ = violation
    component = np.full(arena.vertices, -1, np.int32)
    component[fair.vertices] = np.repeat(np.arange(fair.count), np.diff(fair.bounds))
    edges, sources = edges_from(arena.offsets, fair.vertices)
    inner = edges[component[fair.vertices[sources]] == component[arena.targets[edges]]]
    return all(_raising(runs, kind)[inner].any() for kind in kinds)

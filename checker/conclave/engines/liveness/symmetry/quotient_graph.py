"""Decides temporal formulas on the quotient graph, whose states are the representatives of symmetry orbits.

A symmetric CTL formula has the same value throughout an orbit, and needs no fairness. An LTL formula is decided if its
violations have a common shape, with fairness tracked through permutations (``symmetric_fairness.py``). Other
formulas need the full graph, unless only runs into the sink can violate them.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.engines.liveness.decide import TemporalChecker, TemporalResult, find_vacuity
from conclave.engines.liveness.graph.csr import Graph, Int32Array, Int64Array
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Lasso, Steps
from conclave.engines.liveness.graph.shortest_paths import PathTree
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.horizon.formulas import IN_SINK
from conclave.engines.liveness.ltl.emptiness import Arena, FairSccs
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjuncts, shape_of
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.formula_symmetry import FormulaSymmetry, conditions_on_prefix
from conclave.engines.liveness.symmetry.label_symmetry import LabelSymmetry
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph, QuotientLasso, lift_lasso
from conclave.engines.liveness.symmetry.symmetric_fairness import (
    AnnotatedFairSccs,
    Permutations,
    ThreadAnalysis,
    invert_rows,
    unique_rows,
)
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.memory.state_graph import weigh
from conclave.engines.search.symmetry.group import GroupAction
from conclave.engines.search.symmetry.native_symmetry import pack_names, unpack_names
from conclave.engines.search.symmetry.quotient_search import QuotientSearch
from conclave.language.formulas.formula import (
    TRUE,
    Always,
    Atom,
    CtlFormula,
    Formula,
    is_ctl,
)
from conclave.language.model import State
from conclave.language.steps import Step

MAX_PERMUTED_NODES = 8
"""Permutations of more nodes are not tracked."""


class QuotientGraph(RunGraph):
    """The run graph of a symmetry-reduced search. Any query may raise ``NeedsFullGraph``."""

    def __init__(self, exploration: Exploration) -> None:
        super().__init__(exploration)
        search = exploration.search
        assert isinstance(search, QuotientSearch)

        self.search = search
        self.renamed = LabelSymmetry(search.prover, self.labels, self._split_queues)
        self.labels = self.renamed.labels
        if self.labels.dense:
            self.graph = replace(self.graph, labels=self.labels.of_transitions[self.graph.labels])
        self.formulas = FormulaSymmetry(self, search.prover, self.renamed)
        self._inverses = np.empty(self.graph.transitions, np.uint32)
        """The inverse permutation of each transition, packed into an integer, in the states that are ``_named``."""
        self._named = np.zeros(self.graph.states, np.bool_)

    def evaluate(self, atoms: Sequence[Atom]) -> None:
        super().evaluate(atoms)
        if any(self.values(atom).error_state >= 0 for atom in atoms):  # only the full graph shows which state fails
            raise NeedsFullGraph

    def decide(self, formula: Formula, valuation: Valuation) -> TemporalResult:
        if is_ctl(formula):
            # The operands of temporal operators are evaluated in further states.
            operands = (part for outer in formula.walk() if isinstance(outer, CtlFormula) for part in outer.parts)
            self.formulas.require_invariant(formula, *operands)
            return super().decide(formula, valuation)

        checker = self.checker(valuation)
        lasso = checker.counterexample(self.weaken(formula))
        vacuous = find_vacuity(formula, checker.holds, self.weaken) if lasso is None else None
        return TemporalResult(lasso is None, lasso, vacuous=vacuous)

    def checker(
        self, valuation: Valuation, fairness: FairnessGroups | None = None, graph: Graph | None = None
    ) -> TemporalChecker:
        if self.search.symmetry.group.nodes > MAX_PERMUTED_NODES or not self.renamed.preserves_cut_steps:
            raise NeedsFullGraph
        plain = super().checker(valuation, fairness, graph)
        return _QuotientChecker(plain.graph, valuation, plain.fairness, self.free_memory, plain.core, runs=self)

    def cut_counterexample(self, formula: Formula, valuation: Valuation) -> Lasso | None:
        # Such a run is fair however the nodes are renamed. Its path keeps the values of symmetric conditions only.
        self.formulas.require_invariant(*conditions_on_prefix(formula))
        return super().checker(valuation).counterexample(formula | Always(~IN_SINK))

    def require_all_states(self) -> None:
        raise NeedsFullGraph

    def require_symmetric(self, formula: Formula) -> None:
        self.formulas.require_invariant(formula)

    def renumbering(self, formulas: Sequence[Formula], transitions: Int64Array) -> NDArray[Any]:
        action = self.action_on(FairnessGroups.none(self.labels.count), formulas)
        distinct, index = unique_rows(self.permutations(transitions))
        images = np.array([action(tuple(row)) for row in distinct.tolist()], np.uint8)
        return images.reshape(len(distinct), len(formulas))[index]

    def holds_somewhere(self, formula: Formula, valuation: Valuation) -> bool:
        self.formulas.require_invariant(formula)
        return super().holds_somewhere(formula, valuation)

    def _packed_path(self, initial: int, steps: Steps) -> tuple[NDArray[np.uint64], NDArray[np.uint32]]:
        taken = [(label, target) for label, target in steps if 0 <= label < self.labels.steps]
        starts = self.exploration.system.rule_start
        rules = [range(starts[k], starts[k + 1]) for k in self.labels.rules()[[label for label, _ in taken]]]
        numbers = [initial, *(target for _, target in taken)]
        representatives = np.stack([self.search.quotient.state(number) for number in numbers])
        return self.search.runs.lift(representatives, rules)

    def lasso(self, lasso: Lasso) -> tuple[State, list[Step], int]:
        if not isinstance(lasso, QuotientLasso):  # it ends in the sink
            return super().lasso(lasso)
        return self.exploration.decode_lasso(lasso.concrete_states, lasso.concrete_labels, lasso.prefix_length)

    def permutations(self, transitions: Int64Array) -> Permutations:
        """Return the permutation that each of these transitions of the graph for LTL applies to the nodes."""
        nodes = self.search.symmetry.group.nodes
        extended = self.graph_for(TRUE).graph
        is_step = extended.labels[transitions] < self.labels.steps
        sources = np.searchsorted(extended.offsets, transitions[is_step], side="right") - 1
        self._name(sources)

        # In both graphs, the steps of the model come first among the transitions of a state.
        inverses = np.full(transitions.size, pack_names(range(nodes)), np.uint32)
        positions = transitions[is_step] - extended.offsets[sources]
        inverses[is_step] = self._inverses[self.graph.offsets[sources] + positions]
        return invert_rows(unpack_names(inverses, nodes))

    def _name(self, states: Int64Array) -> None:
        """Find the permutations of the transitions of these states. That costs as much as it did in the search."""
        wanted = np.zeros_like(self._named)
        wanted[states] = ~self._named[states]
        if wanted.any():
            search = self.search
            offsets = self.graph.offsets
            threads = self.exploration.request.threads
            inverses = weigh(search.quotient, search.symmetry.names_step, offsets, (1 << 32) - 1, threads, wanted)
            np.copyto(self._inverses, inverses, where=np.repeat(wanted, np.diff(offsets)))
            self._named |= wanted

    def action_on(self, fairness: FairnessGroups, formulas: Sequence[Formula]) -> GroupAction:
        """Return the action of the symmetries on the fairness groups, followed by the formulas."""
        renamed = self.formulas.images_of(formulas)
        if renamed is None:
            raise NeedsFullGraph

        images = {}
        for permutation, indices in zip(self.search.prover.proved, renamed, strict=True):
            groups = self.renamed.of_groups(fairness.group_of_label, permutation)
            images[permutation] = np.concatenate([groups, groups.size + np.array(indices, np.int64)])
        return GroupAction(self.search.symmetry.group, images)


@dataclass(kw_only=True)
class _QuotientChecker(TemporalChecker):
    """A checker that finds the fair SCCs of the quotient graph by thread analysis."""

    runs: QuotientGraph
    recur: Sequence[Formula] = ()
    """The acceptance sets of the current search."""
    threads: ThreadAnalysis = field(init=False)

    def holds(self, formula: Formula) -> bool:
        self.runs.formulas.require_invariant(formula)
        return super().holds(formula)

    def counterexample(self, formula: Formula) -> Lasso | None:
        runs = self.runs
        for shape in map(shape_of, conjuncts(formula)):
            if shape is None:
                raise NeedsFullGraph
            violation = self.find_violating_sccs(shape)
            if violation is not None:
                if shape.forbidden:  # the lifted prefix may take any step between two orbits
                    raise NeedsFullGraph
                _, fair, tree = violation
                assert isinstance(fair, AnnotatedFairSccs)
                avoided = self.labels_of(shape.ceasing)
                return lift_lasso(runs.search, runs, self.threads, fair, tree, avoided)
        return None

    def find_violating_sccs(self, shape: FormulaShape) -> tuple[Arena, FairSccs, PathTree] | None:
        trigger = TRUE if shape.trigger is None else shape.trigger
        for part in (shape.first, trigger, shape.hold, shape.lasting, *shape.forbidden, *shape.ceasing):
            self.runs.require_symmetric(part)
        self.recur = shape.recur
        return super().find_violating_sccs(shape)

    def fair_sccs(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
        """The arena must number its edges as the graph does."""
        runs = self.runs
        action = runs.action_on(self.fairness, self.recur)
        self.threads = ThreadAnalysis(arena, runs.search.symmetry.group.nodes, runs.permutations, action)
        return self.threads.fair_sccs(region, roots)

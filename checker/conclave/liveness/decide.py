"""Decides an LTL or CTL formula on a state graph, and finds a counterexample if it fails."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import cached_property

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import TRUE, Always, Claim, Formula, formula, is_branching, is_propositional
from conclave.liveness.assumptions import lasso_with, violation_of, with_few_atoms
from conclave.liveness.automaton import automaton_of
from conclave.liveness.branching import Satisfaction
from conclave.liveness.emptiness import EMPTY, Arena, FairComponents, fair_components
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import BoolArray, Graph, GraphArrays, Int32Array, Int64Array
from conclave.liveness.lasso import Lasso, Path, random_lasso
from conclave.liveness.lasso_check import check_lasso, check_run, observe
from conclave.liveness.product import product
from conclave.liveness.runs import Stages, shortened, shortest_lasso
from conclave.liveness.shapes import FormulaShape, conjuncts, shape_of
from conclave.liveness.shortest_paths import PathTree, search
from conclave.liveness.vacuity import empty_antecedent
from conclave.liveness.valuation import Valuation

WORTH_A_GUESS = 5_000
"""From this size on, one random run is tried before the exhaustive search."""


@dataclass(frozen=True)
class Result:
    """The outcome of checking a temporal formula.

    lasso: a fair run that violates an LTL formula.
    path: a run to a state that refutes a CTL formula.
    vacuous: the reason why the formula holds vacuously, if it does.
    """

    holds: bool
    lasso: Lasso | None = None
    path: Path | None = None
    vacuous: str | None = None


def check(
    graph: GraphArrays,
    claim: Claim,
    atoms: Mapping[str, BoolArray] | None = None,
    steps: Mapping[str, BoolArray] | None = None,
    fairness: Fairness | None = None,
    finds_vacuity: bool = True,
    room: int | None = None,
    read: Callable[[Formula], Formula] = lambda claim: claim,
) -> Result:
    """Decide an LTL formula on all fair runs, or a CTL formula in all initial states.

    atoms: for each state predicate, a bool per state.
    steps: for each step name, a bool per label.
    fairness: the fairness constraints; none by default. CTL ignores them.
    free_memory: bytes available for the product with a Büchi automaton.
    rewrite: applied to the formula, and to its antecedents, before they are decided.

    Raise ``UsageError`` for unknown names, arrays of the wrong length, and formulas that are too large or mix LTL with
    CTL. Raise ``MemoryError`` if the product does not fit.
    """
    csr = Graph.of(graph)
    checker = Problem(csr, Valuation(atoms or {}, steps or {}), fairness or _no_fairness(csr), room)
    original = formula(claim)
    uses_ctl, rewritten = is_branching(original), read(original)
    checker.valuation.fits(csr, rewritten)
    checker.fairness.fits(csr)
    lasso = path = None
    if uses_ctl:
        path = checker.branching.counterexample(rewritten)
    else:
        lasso = checker.counterexample(rewritten)
    holds = lasso is None and path is None
    vacuous = None
    if holds and finds_vacuity:
        vacuous = empty_antecedent(original, lambda part: checker.holds(read(part)))
    return Result(holds, lasso, path, vacuous)


def _no_fairness(graph: Graph) -> Fairness:
    return Fairness.none(int(graph.labels.max()) + 1 if graph.transitions else 0)


@dataclass
class Problem:
    """Decides formulas on one graph, with a fixed valuation and fairness constraints."""

    graph: Graph
    valuation: Valuation
    fairness: Fairness
    room: int | None = None

    @property
    def branching(self) -> Satisfaction:
        return Satisfaction(self.graph, self.valuation)

    @cached_property
    def reached(self) -> PathTree:
        """The breadth-first tree from the initial states."""
        graph = self.graph
        return search(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), graph.initial)

    def holds(self, claim: Formula) -> bool:
        if is_branching(claim):
            return bool(self.branching.states(claim)[self.graph.initial].all())
        if isinstance(claim, Always) and is_propositional(claim.of):
            # Every finite run has a fair extension, so reachability decides an invariant.
            return not (~self.where(claim.of) & (self.reached.depth >= 0)).any()
        return not self.is_refuted_by_chance(claim) and self.counterexample(claim) is None

    def is_refuted_by_chance(self, claim: Formula) -> bool:
        """Return whether one random lasso is a counterexample. This refutes most formulas that are expected to fail."""
        lasso = random_lasso(self.graph) if self.graph.transitions >= WORTH_A_GUESS else None
        if lasso is None:
            return False
        observed = observe(self.graph, lasso, claim, self.valuation, self.fairness)
        return not check_lasso(observed, claim, self.fairness.kinds)

    def counterexample(self, claim: Formula) -> Lasso | None:
        """Return a validated fair run that violates an LTL formula, or None."""
        for part in conjuncts(claim):
            shape = shape_of(part)
            lasso = self.by_shape(shape) if shape else self.by_automaton(part)
            if lasso is not None:
                return self.confirmed(lasso, claim)
        return None

    def confirmed(self, lasso: Lasso, formula: Formula) -> Lasso:
        """Check a counterexample independently of the search that found it, then shorten it."""

        def find_errors(run: Lasso) -> list[str]:
            observed = observe(self.graph, run, formula, self.valuation, self.fairness)
            return check_run(self.graph, run) + check_lasso(observed, formula, self.fairness.kinds)

        errors = find_errors(lasso)
        if errors:
            raise AssertionError(f"a wrong counterexample to {formula}: {'; '.join(errors)}")
        return shortened(lasso, lambda run: not find_errors(run))

    def by_automaton(self, formula: Formula) -> Lasso | None:
        """Search for a counterexample in the product with the Büchi automaton of the negated formula."""
        abstracted, valuation = with_few_atoms(formula, self.valuation, self.graph.states)
        pairs, rest = violation_of(abstracted)
        try:
            automaton = automaton_of(rest)
        except UsageError:
            raise UsageError(f"{formula} needs too large an automaton: split it into parts") from None
        if not automaton.states:
            return None
        arena, roots = product(self.graph, automaton, valuation, self.fairness, self.room)
        if pairs:
            return lasso_with(pairs, arena, roots, valuation, self.room)
        region = np.zeros(arena.nodes, np.int32)
        fair = self.components(arena, region, roots)
        if not fair.count:
            return None
        tree = fair.tree or search(arena.offsets, arena.targets, region, roots)
        return shortest_lasso(arena, fair, Stages([tree]))

    def where(self, formula: Formula) -> BoolArray:
        return self.valuation.states(formula, self.graph.states)

    def by_shape(self, shape: FormulaShape) -> Lasso | None:
        """Search for a counterexample on the state graph itself, without an automaton."""
        violation = self.fair_part(shape)
        return None if violation is None else shortest_lasso(*violation)

    def fair_part(self, shape: FormulaShape) -> tuple[Arena, FairComponents, Stages] | None:
        """Return the fair SCCs in which runs of ``shape`` can stay and the paths to them, or None."""
        graph = self.graph
        region = np.zeros(graph.states, np.int32)
        if shape.hold != TRUE:
            region[~self.where(shape.hold)] = -1
        acceptance, required = EMPTY, (1 << len(shape.recur)) - 1
        for k, recurring in enumerate(shape.recur):
            bits = self.where(recurring).astype(np.int32) << k
            acceptance = acceptance | bits if k else bits
        arena = Arena.of_states(graph, self.fairness, node_acceptance=acceptance, required=required)
        if shape.trigger is None:
            roots = graph.initial
            if shape.first != TRUE:
                roots = roots[self.where(shape.first)[roots]]
            fair = self.components(arena, region, roots)
            if not fair.count:
                return None
            tree = fair.tree or search(graph.offsets, graph.targets, region, roots)
            return arena, fair, Stages([tree])
        roots = np.flatnonzero(self.where(shape.trigger))
        if not roots.size or not self.components(arena, region, roots).count:
            return None
        # Reachability of the triggers is computed last, since most formulas hold without it.
        to_trigger = self.reached
        roots = roots[to_trigger.depth[roots] >= 0]
        if roots.size and shape.is_over_at_trigger:
            roots = roots[to_trigger.depth[roots] == to_trigger.depth[roots].min()]
        fair = self.components(arena, region, roots)
        if not fair.count:
            return None
        from_trigger = search(graph.offsets, graph.targets, region, roots, to_trigger.depth[roots])
        return arena, fair, Stages([to_trigger, from_trigger])

    def components(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairComponents:
        """Return the fair SCCs that are reachable from ``roots``. Symmetry reduction overrides this."""
        return fair_components(arena, region, roots)

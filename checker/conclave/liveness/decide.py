"""Does a temporal formula hold of a state graph, under fairness? If not, the run that shows it."""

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
"""Transitions from which on it takes longer to search all runs than to try one."""


@dataclass(frozen=True)
class Result:
    """Whether a formula holds, and the evidence.

    lasso: for a formula of linear time that does not hold, a fair run that violates it.
    path: for a formula of branching time that does not hold, where possible, a run to a state that shows it.
    vacuous: why a formula that holds says nothing, or None.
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
    """Decide a formula of linear time on all fair runs, or one of branching time in all initial states.

    atoms: for each predicate of the formula a bool per state. steps: for each step name a bool per label.
    fairness: what is assumed of the labels; nothing if not given. Branching time ignores it. room: bytes that a
    product with an automaton may take. read: what is decided in the place of the claim and of its parts. Raises
    ``UsageError`` for unknown names, arrays of the wrong length, and formulas that mix linear with branching time or
    are too large; ``MemoryError`` where the product has no room.
    """
    states = Graph.of(graph)
    problem = Problem(states, Valuation(atoms or {}, steps or {}), fairness or _no_fairness(states), room)
    wanted = formula(claim)
    branching, decided = is_branching(wanted), read(wanted)
    problem.valuation.fits(states, decided)
    problem.fairness.fits(states)
    lasso = path = None
    if branching:
        path = problem.branching.counterexample(decided)
    else:
        lasso = problem.counterexample(decided)
    holds = lasso is None and path is None
    vacuous = None
    if holds and finds_vacuity:
        vacuous = empty_antecedent(wanted, lambda part: problem.holds(read(part)))
    return Result(holds, lasso, path, vacuous)


def _no_fairness(graph: Graph) -> Fairness:
    return Fairness.none(int(graph.labels.max()) + 1 if graph.transitions else 0)


@dataclass
class Problem:
    """A graph with its atoms and fairness."""

    graph: Graph
    valuation: Valuation
    fairness: Fairness
    room: int | None = None

    @property
    def branching(self) -> Satisfaction:
        """Branching time on the same graph."""
        return Satisfaction(self.graph, self.valuation)

    @cached_property
    def reached(self) -> PathTree:
        """The search of all states from the initial ones."""
        graph = self.graph
        return search(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), graph.initial)

    def holds(self, claim: Formula) -> bool:
        """Whether a formula holds, without evidence."""
        if is_branching(claim):
            return bool(self.branching.states(claim)[self.graph.initial].all())
        if isinstance(claim, Always) and is_propositional(claim.of):
            # every finite run can be continued fairly, so that reachability is enough
            return not (~self.where(claim.of) & (self.reached.depth >= 0)).any()
        return not self.is_refuted_by_chance(claim) and self.counterexample(claim) is None

    def is_refuted_by_chance(self, claim: Formula) -> bool:
        """Whether one random run is fair and violates a formula, as it does with most that are expected to fail."""
        lasso = random_lasso(self.graph) if self.graph.transitions >= WORTH_A_GUESS else None
        if lasso is None:
            return False
        observed = observe(self.graph, lasso, claim, self.valuation, self.fairness)
        return not check_lasso(observed, claim, self.fairness.kinds)

    def counterexample(self, claim: Formula) -> Lasso | None:
        """A fair run that violates a formula of linear time, confirmed; None if there is none."""
        for part in conjuncts(claim):
            shape = shape_of(part)
            lasso = self.by_shape(shape) if shape else self.by_automaton(part)
            if lasso is not None:
                return self.confirmed(lasso, claim)
        return None

    def confirmed(self, lasso: Lasso, claim: Formula) -> Lasso:
        """The counterexample, made shorter where it can be, after an independent check."""

        def problems(run: Lasso) -> list[str]:
            observed = observe(self.graph, run, claim, self.valuation, self.fairness)
            return check_run(self.graph, run) + check_lasso(observed, claim, self.fairness.kinds)

        wrong = problems(lasso)
        if wrong:
            raise AssertionError(f"a wrong counterexample to {claim}: {'; '.join(wrong)}")
        return shortened(lasso, lambda run: not problems(run))

    def by_automaton(self, claim: Formula) -> Lasso | None:
        """A counterexample found in the product with the automaton of the negated formula."""
        coarse, valuation = with_few_atoms(claim, self.valuation, self.graph.states)
        pairs, rest = violation_of(coarse)
        try:
            automaton = automaton_of(rest)
        except UsageError:
            raise UsageError(f"{claim} needs too large an automaton: split it into parts") from None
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

    def where(self, claim: Formula) -> BoolArray:
        """The states in which a formula about one state holds."""
        return self.valuation.states(claim, self.graph.states)

    def by_shape(self, shape: FormulaShape) -> Lasso | None:
        """A counterexample of a common shape."""
        found = self.fair_part(shape)
        return None if found is None else shortest_lasso(*found)

    def fair_part(self, shape: FormulaShape) -> tuple[Arena, FairComponents, Stages] | None:
        """Where runs of a shape can stay, and how they get there; None if there are none."""
        graph = self.graph
        region = np.zeros(graph.states, np.int32)
        if shape.hold != TRUE:
            region[~self.where(shape.hold)] = -1
        acceptance, required = EMPTY, (1 << len(shape.recur)) - 1
        for k, recurring in enumerate(shape.recur):
            here = self.where(recurring).astype(np.int32) << k
            acceptance = acceptance | here if k else here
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
        # only now is it worth while to ask which of the triggers can be reached
        before = self.reached
        roots = roots[before.depth[roots] >= 0]
        if roots.size and shape.is_over_at_trigger:
            roots = roots[before.depth[roots] == before.depth[roots].min()]
        fair = self.components(arena, region, roots)
        if not fair.count:
            return None
        after = search(graph.offsets, graph.targets, region, roots, before.depth[roots])
        return arena, fair, Stages([before, after])

    def components(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairComponents:
        """The fair components that can be reached from ``roots``; see ``fair_components``."""
        return fair_components(arena, region, roots)

"""Decides an LTL or CTL formula on a state graph, and finds a counterexample if it fails.

Start with ``check``. CTL goes to the fixpoints of ``ctl.py``. An LTL formula is split into conjuncts, and for each a
fair SCC is sought in which a run can violate it: in the graph itself if the conjunct has a common shape, and otherwise
in the product with a Büchi automaton. The product also gives the lasso of a shape that is not plain. Every lasso is
validated independently of that search. If the formula holds, its antecedents are tested for vacuity.

This module sees only arrays: a graph, the values of atoms, and fairness groups. ``run_graph.py`` gets them from a
model.
"""

import re
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, partial

import numpy as np

from conclave.base.errors import UsageError
from conclave.engines.liveness.ctl import CtlChecker
from conclave.engines.liveness.graph.csr import BoolArray, Graph, Int32Array, Int64Array, region_of
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Lasso, Path
from conclave.engines.liveness.graph.shortest_paths import PathTree, breadth_first, paths_from
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.ltl.buchi import to_buchi
from conclave.engines.liveness.ltl.emptiness import EMPTY, Arena, FairSccs, build_product, find_fair_sccs
from conclave.engines.liveness.ltl.lasso_check import check_lasso, check_run, observe
from conclave.engines.liveness.ltl.shapes import FormulaShape, conjuncts, shape_of
from conclave.engines.liveness.ltl.short_lassos import shorten_lasso, shortest_lasso
from conclave.engines.liveness.ltl.streett import abstract_state_formulas, find_streett_lasso, split_negation
from conclave.language.formulas.formula import (
    AG,
    Always,
    And,
    Atom,
    Constant,
    CtlFormula,
    Eventually,
    Formula,
    FormulaLike,
    Implies,
    LeadsTo,
    Not,
    StepAtom,
    as_formula,
    atoms_of,
    is_ctl,
    is_propositional,
    steps_of,
)


@dataclass(frozen=True)
class TemporalResult:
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
    graph: Graph,
    formula: FormulaLike,
    atoms: Mapping[str, BoolArray] | None = None,
    steps: Mapping[str, BoolArray] | None = None,
    fairness: FairnessGroups | None = None,
    finds_vacuity: bool = True,
    free_memory: int | None = None,
    rewrite: Callable[[Formula], Formula] = lambda formula: formula,
    core: BoolArray | None = None,
) -> TemporalResult:
    """Decide an LTL formula on all fair runs, or a CTL formula in all initial states.

    atoms: for each state predicate, a bool per state.
    steps: for each step name, a bool per label.
    fairness: the fairness constraints; none by default. CTL ignores them.
    free_memory: bytes available for the product with a Büchi automaton.
    rewrite: applied to the formula, and to its antecedents, before they are decided.
    core: see ``TemporalChecker``.

    Raise ``UsageError`` for formulas that are too large or mix LTL with CTL, and ``MemoryError`` if the product does
    not fit.
    """
    fairness = fairness or FairnessGroups.none(graph.label_count)
    checker = TemporalChecker(graph, Valuation(atoms or {}, steps or {}), fairness, free_memory, core)

    original = as_formula(formula)
    uses_ctl = is_ctl(original)
    rewritten = rewrite(original)
    # Kernels check no bounds.
    assert fairness.group_of_label.size >= graph.label_count
    assert all(checker.valuation.atoms[name].size == graph.states for name in atoms_of(rewritten))
    assert all(checker.valuation.steps[name].size >= graph.label_count for name in steps_of(rewritten))

    if uses_ctl:
        result = TemporalResult(False, path=checker.ctl.counterexample(rewritten))
    else:
        result = TemporalResult(False, lasso=checker.counterexample(rewritten))
    if result.path is not None or result.lasso is not None:
        return result

    if not finds_vacuity:
        return TemporalResult(True)
    return TemporalResult(True, vacuous=find_vacuity(original, checker.holds, rewrite))


@dataclass
class TemporalChecker:
    """Decides formulas on one graph, with a fixed valuation and fairness constraints."""

    graph: Graph
    valuation: Valuation
    fairness: FairnessGroups
    free_memory: int | None = None
    core: BoolArray | None = None
    """A mask of the first states. Those outside it lie on no cycle."""

    @cached_property
    def may_recur(self) -> BoolArray:
        """A superset of the states that a run can visit forever."""
        states = np.ones(self.graph.states, np.bool_)
        if self.core is not None:
            states[: self.core.size] = self.core
        return states | self.graph.terminal

    @property
    def ctl(self) -> CtlChecker:
        return CtlChecker(self.graph, self.valuation)

    @cached_property
    def reachable(self) -> PathTree:
        return paths_from(self.graph, self.graph.initial)

    def holds(self, formula: Formula) -> bool:
        if is_ctl(formula):
            return bool(self.ctl.states(formula)[self.graph.initial].all())
        if isinstance(formula, Always) and is_propositional(formula.operand):
            # Every finite run has a fair extension, so reachability decides an invariant.
            return not (~self.states_satisfying(formula.operand) & (self.reachable.depth >= 0)).any()
        return not any(map(self._is_violated, conjuncts(formula)))

    def _is_violated(self, formula: Formula) -> bool:
        shape = shape_of(formula)
        return (self.find_violating_sccs(shape) if shape else self.counterexample(formula)) is not None

    def counterexample(self, formula: Formula) -> Lasso | None:
        """Return a validated fair run that violates an LTL formula, or None."""
        for part in conjuncts(formula):
            shape = shape_of(part)
            violation = self.find_violating_sccs(shape) if shape else None
            if shape and not violation:
                continue
            lasso = shortest_lasso(*violation) if violation and shape and shape.is_plain else self.search_product(part)
            if lasso is not None:
                return self.validate_and_shorten(lasso, formula)
        return None

    def validate_and_shorten(self, lasso: Lasso, formula: Formula) -> Lasso:
        """Check a counterexample independently of the search that found it, then shorten it."""

        def find_errors(run: Lasso) -> list[str]:
            observed = observe(self.graph, run, formula, self.valuation, self.fairness)
            return check_run(self.graph, run) + check_lasso(observed, formula, self.fairness.kinds)

        errors = find_errors(lasso)
        if errors:
            raise AssertionError(f"a wrong counterexample to {formula}: {'; '.join(errors)}")
        return shorten_lasso(lasso, lambda run: not find_errors(run))

    def search_product(self, formula: Formula) -> Lasso | None:
        """Search for a counterexample in the product with the Büchi automaton of the negated formula."""
        abstracted, valuation = abstract_state_formulas(formula, self.valuation, self.graph.states)
        pairs, rest = split_negation(abstracted)

        try:
            automaton = to_buchi(rest)
        except UsageError:
            raise UsageError(f"{formula} needs too large an automaton: split it into parts") from None
        if not automaton.states:
            # No run satisfies the negation.
            return None

        arena, roots = build_product(self.graph, automaton, valuation, self.fairness, self.free_memory)
        if pairs:
            return find_streett_lasso(pairs, arena, roots, valuation, self.free_memory)
        region = np.zeros(arena.vertices, np.int32)
        fair = self.fair_sccs(arena, region, roots)
        if not fair.count:
            return None
        return shortest_lasso(arena, fair, fair.tree or breadth_first(arena.offsets, arena.targets, region, roots))

    def states_satisfying(self, formula: Formula) -> BoolArray:
        return self.valuation.states(formula, self.graph.states)

    def find_violating_sccs(self, shape: FormulaShape) -> tuple[Arena, FairSccs, PathTree] | None:
        """Return the fair SCCs in which runs of ``shape`` can stay and the paths to them, or None."""
        graph = self.graph
        region = region_of(self.states_satisfying(shape.hold))
        acceptance = EMPTY
        required = (1 << len(shape.recur)) - 1
        if shape.recur:
            acceptance = np.zeros(graph.states, np.int32)
            candidates = np.flatnonzero(self.may_recur)
            for k, recurring in enumerate(shape.recur):
                acceptance[candidates] |= self.states_satisfying(recurring)[candidates].astype(np.int32) << k
        arena = Arena.from_graph(graph, self.fairness, vertex_acceptance=acceptance, required=required)
        if not shape.is_plain:
            return self._find_settled_sccs(shape, arena, region)
        if self.core is not None:
            is_candidate = self.may_recur & (region == 0)
            if not self.fair_sccs(arena, region_of(is_candidate), np.flatnonzero(is_candidate)).count:
                return None

        to_trigger = None
        if shape.trigger is None:
            roots = graph.initial[self.states_satisfying(shape.first)[graph.initial]]
        else:
            roots = np.flatnonzero(self.states_satisfying(shape.trigger))
            if not roots.size or not self.fair_sccs(arena, region, roots).count:
                return None
            # Reachability of the triggers is computed last, since most formulas hold without it.
            to_trigger = self.reachable
            roots = roots[to_trigger.depth[roots] >= 0]
            if roots.size and shape.is_safety:
                roots = roots[to_trigger.depth[roots] == to_trigger.depth[roots].min()]

        fair = self.fair_sccs(arena, region, roots)
        if not fair.count:
            return None
        known = fair.tree if to_trigger is None else None
        return arena, fair, known or breadth_first(graph.offsets, graph.targets, region, roots, to_trigger)

    def _find_settled_sccs(
        self, shape: FormulaShape, arena: Arena, region: Int32Array
    ) -> tuple[Arena, FairSccs, PathTree] | None:
        """The same for a shape that is not plain. The arena gets one more vertex, and some SCCs may be out of reach."""
        graph = self.graph
        region = np.append(region, np.int32(-1))
        loop_region = np.where(
            np.append(self.states_satisfying(shape.lasting) & self.may_recur, False), region, np.int32(-1)
        )
        loops = graph.diverted(self.labels_of((*shape.forbidden, *shape.ceasing)), loop_region)
        arena = Arena.from_graph(loops, self.fairness, arena.vertex_acceptance, required=arena.required)
        # Reachability is computed last, since most formulas hold without it.
        anywhere = self.fair_sccs(arena, loop_region, np.flatnonzero(loop_region == 0))
        if not anywhere.count:
            return None

        to_trigger = None
        roots = graph.initial[self.states_satisfying(shape.first)[graph.initial]]
        if shape.trigger is not None:
            to_trigger = self.reachable
            roots = np.flatnonzero(self.states_satisfying(shape.trigger) & (to_trigger.depth >= 0))
        prefixes = graph.diverted(self.labels_of(shape.forbidden))
        tree = breadth_first(prefixes.offsets, prefixes.targets, region, roots, to_trigger)
        return (arena, anywhere, tree) if (tree.depth[anywhere.vertices] >= 0).any() else None

    def labels_of(self, steps: Sequence[StepAtom]) -> BoolArray:
        matches = np.zeros(self.fairness.group_of_label.size, np.bool_)
        for step in steps:
            matches[np.flatnonzero(self.valuation.steps[step.name][: matches.size])] = True
        return matches

    def fair_sccs(self, arena: Arena, region: Int32Array, roots: Int64Array) -> FairSccs:
        """Return the fair SCCs that are reachable from ``roots``. Symmetry reduction overrides this."""
        return find_fair_sccs(arena, region, roots)


def find_vacuity(
    formula: Formula, holds: Callable[[Formula], bool], weaken: Callable[[Formula], Formula] = lambda formula: formula
) -> str | None:
    """Return a message that names an antecedent that is never true, or None.

    This checks each ``leads_to`` and ``implies`` that is not nested in ``eventually`` or a similar operator. If a
    formula repeats one, as for each node, it is put to the test as soon as one instance is.

    weaken: excuses the runs that a bound cuts off.
    """

    def is_never_true(antecedent: Formula, is_global: bool) -> bool:
        never: Formula = ~antecedent
        if is_global:
            never = AG(never) if is_ctl(formula) else Always(never)
        # Steps may well stop in a run that a bound cuts off, so that run refutes that they never do.
        return holds(never if _stopping_steps(antecedent) else weaken(never))

    instances: dict[Hashable, list[tuple[Formula, Formula, bool]]] = {}
    for implication, antecedent, is_global in _antecedents(formula, False):
        if not isinstance(antecedent, Constant):
            instances.setdefault(_pattern(implication), []).append((implication, antecedent, is_global))

    for alike in instances.values():
        if not all(is_never_true(antecedent, is_global) for _, antecedent, is_global in alike):
            continue
        implication, antecedent, is_global = alike[0]
        if steps := _stopping_steps(antecedent):
            return f"every fair run takes {steps} infinitely often"
        if isinstance(antecedent, Atom) and antecedent.if_never:
            return antecedent.if_never
        return f"{implication} holds only because {antecedent} is never true {_describe_scope(formula, is_global)}"
    return None


def _pattern(formula: Formula) -> Hashable:
    """Return what a formula is without the arguments of its atoms and steps, and the values that they capture."""
    match formula:
        case Atom(name=name, predicate=predicate):
            function = predicate.func if isinstance(predicate, partial) else predicate
            return getattr(function, "__code__", name)
        case StepAtom(name=name):
            return re.sub(r"\(.*?\)", "", name)
    return type(formula).__name__, frozenset(map(_pattern, formula.parts))


def _stopping_steps(premise: Formula) -> str:
    """Return the steps of which a premise says that they stop. Conclave adds such premises for faults and ties."""
    match premise:
        case Eventually(Always(Not(StepAtom(name=names)))):
            return names
    return ""


def _describe_scope(formula: Formula, is_global: bool) -> str:
    if is_ctl(formula):
        return "in any reachable state" if is_global else "in any initial state"
    return "at any moment of any fair run" if is_global else "at the start of any fair run"


def _antecedents(formula: Formula, is_global: bool) -> Iterator[tuple[Formula, Formula, bool]]:
    """Yield each required implication, its antecedent, and whether it must hold globally or only initially."""
    match formula:
        case And(left, right):
            yield from _antecedents(left, is_global)
            yield from _antecedents(right, is_global)
        case Always(operand) | CtlFormula(path="A", operator="G", operands=(operand,)):
            yield from _antecedents(operand, True)
        case LeadsTo(left, right):
            yield formula, left, True
        case Implies(left, right):
            yield formula, left, is_global
            yield from _antecedents(right, is_global)

"""CTL model checking by fixpoints (E. M. Clarke, E. A. Emerson, A. P. Sistla, TOPLAS 8(2), 1986).

Path quantifiers ignore fairness: ``AF(p)`` and ``EG(p)`` range over all runs, unfair ones included. A terminal state is
its own only successor.
"""

from dataclasses import dataclass, field

import numpy as np

from conclave.base.errors import UsageError
from conclave.base.numerals import plural
from conclave.engines.liveness.graph.csr import BoolArray, Graph
from conclave.engines.liveness.graph.kernel_calls import call
from conclave.engines.liveness.graph.kernels_paths import (
    mark_predecessors,
    remove_dead_ends,
    search_backward,
    sweep_backward,
)
from conclave.engines.liveness.graph.lasso import Path, path_along
from conclave.engines.liveness.graph.shortest_paths import paths_from
from conclave.engines.liveness.graph.valuation import Valuation, evaluate_connectives
from conclave.language.formulas.formula import And, CtlFormula, Formula

ANY_FAULT = "any fault"
"""The name under which a valuation has the labels of all faults."""

MAX_SWEEPS = 12
"""Number of sweeps over all transitions after which transposing the graph is cheaper."""


@dataclass(frozen=True)
class CtlChecker:
    """Computes and caches the sets of states that satisfy CTL formulas."""

    graph: Graph
    valuation: Valuation
    _cache: dict[Formula, BoolArray] = field(default_factory=dict)

    def states(self, formula: Formula) -> BoolArray:
        """Return for each state whether ``formula`` holds. Raise ``UsageError`` for LTL operators."""
        return evaluate_connectives(formula, self.graph.states, self._operand)

    def _operand(self, formula: Formula) -> BoolArray:
        if not isinstance(formula, CtlFormula):
            return self.valuation.states(formula, self.graph.states)
        if formula not in self._cache:
            self._cache[formula] = self._evaluate(formula)
        return self._cache[formula]

    def _evaluate(self, formula: CtlFormula) -> BoolArray:
        graph = self.graph
        if formula.avoids_faults and formula.path + formula.operator == "EF":
            return exists_until(graph, self.states(formula.parts[0]), labels=~self.valuation.steps[ANY_FAULT])
        if formula.avoids_faults:
            graph = graph.restricted(graph.labeled(~self.valuation.steps[ANY_FAULT]))
        match formula.path + formula.operator, [*map(self.states, formula.parts)]:
            case "EX", [p]:
                return exists_next(graph, p)
            case "AX", [p]:
                return ~exists_next(graph, ~p)
            case "EF", [p]:
                return exists_until(graph, p)
            case "AF", [p]:
                return ~exists_globally(graph, ~p)
            case "EG", [p]:
                return exists_globally(graph, p)
            case "AG", [p]:
                return ~exists_until(graph, ~p)
            case "EU", [p, q]:
                return exists_until(graph, q, through=p)
            case "AU", [p, q]:  # fails if q never holds, or if p fails before q holds
                return ~(exists_globally(graph, ~q) | exists_until(graph, ~p & ~q, through=~q))
        raise UsageError(f"{formula.path}{formula.operator} does not take {plural(len(formula.parts), 'formula')}")

    def counterexample(self, formula: Formula) -> Path | None:
        """Return a run to a state that refutes ``formula``, or None if it holds in all initial states.

        For ``AG p``, also inside a conjunction, this is a shortest run to a state that violates ``p``. For other
        formulas, it is just a failing initial state.
        """
        graph = self.graph
        failing = graph.initial[~self.states(formula)[graph.initial]]
        if not failing.size:
            return None

        match formula:
            case And(left, right):
                return self.counterexample(left) or self.counterexample(right)
            case CtlFormula(path="A", operator="G", operands=(operand,)):
                tree = paths_from(graph, graph.initial)
                bad = np.flatnonzero(~self.states(operand) & (tree.depth >= 0))
                nearest = int(bad[np.argmin(tree.depth[bad])])
                return path_along(graph, tree.path(nearest))
        return Path(int(failing[0]), ())


def exists_next(graph: Graph, goal: BoolArray) -> BoolArray:
    marked = np.zeros(graph.states, np.bool_)
    call(mark_predecessors, graph.offsets, graph.targets, graph.states, goal, marked)
    return marked


def exists_until(
    graph: Graph, goal: BoolArray, through: BoolArray | None = None, labels: BoolArray | None = None
) -> BoolArray:
    """Return the states that satisfy ``E[through U goal]``, or ``EF goal`` if ``through`` is None.

    labels: the mask of those that the path may take, if not all.
    """
    if not goal.any():
        return goal
    marked = goal.copy()
    if through is None:
        through = np.ones(graph.states, np.bool_)

    # A few sweeps usually reach the fixpoint, and need no transposed graph.
    followed = np.ones(1, np.bool_) if labels is None else labels
    edges = graph.offsets, graph.targets, graph.labels, followed, followed.size - 1
    for _ in range(MAX_SWEEPS):
        if not call(sweep_backward, *edges, graph.states, through, marked):
            return marked
    if labels is not None:
        graph = graph.part(through & ~marked, labels)
    call(search_backward, *graph.transposed, through, marked, np.empty(graph.states, np.int32), graph.states)
    return marked


def exists_globally(graph: Graph, inside: BoolArray) -> BoolArray:
    """Return the states that satisfy ``EG inside``, by repeatedly removing those that have no successor left."""
    kept = inside.copy()
    out_degree = np.zeros(graph.states, np.int32)
    queue = np.empty(graph.states, np.int32)
    call(remove_dead_ends, graph.offsets, graph.targets, graph.states, *graph.transposed, kept, out_degree, queue)
    return kept

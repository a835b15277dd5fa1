"""CTL model checking by fixpoints (E. M. Clarke, E. A. Emerson, A. P. Sistla, TOPLAS 8(2), 1986).

Path quantifiers ignore fairness: ``AF(p)`` and ``EG(p)`` range over all runs, unfair ones included. A terminal state is
its own only successor.
"""

from dataclasses import dataclass, field

import numpy as np

from conclave.base.errors import UsageError
from conclave.language.formula import And, CtlFormula, Formula, Implies, Not, Or
from conclave.liveness.graph.csr import BoolArray, Graph, Int64Array, UInt32Array
from conclave.liveness.graph.kernel_calls import call
from conclave.liveness.graph.kernels_paths import mark_predecessors, remove_dead_ends, search_backward, sweep_backward
from conclave.liveness.graph.lasso import Path
from conclave.liveness.graph.shortest_paths import breadth_first
from conclave.liveness.graph.valuation import Valuation
from conclave.liveness.ltl.short_lassos import path_along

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
        if formula not in self._cache:
            self._cache[formula] = self._evaluate(formula)
        return self._cache[formula]

    def _evaluate(self, formula: Formula) -> BoolArray:
        match formula:
            case Not(operand):
                return ~self.states(operand)
            case And(left, right):
                return self.states(left) & self.states(right)
            case Or(left, right):
                return self.states(left) | self.states(right)
            case Implies(left, right):
                return ~self.states(left) | self.states(right)
            case CtlFormula(path="E", operator="X", operands=(operand,)):
                return self.exists_next(self.states(operand))
            case CtlFormula(path="A", operator="X", operands=(operand,)):
                return ~self.exists_next(~self.states(operand))
            case CtlFormula(path="E", operator="F", operands=(operand,)):
                return self.exists_until(None, self.states(operand))
            case CtlFormula(path="A", operator="F", operands=(operand,)):
                return ~self.exists_globally(~self.states(operand))
            case CtlFormula(path="E", operator="G", operands=(operand,)):
                return self.exists_globally(self.states(operand))
            case CtlFormula(path="A", operator="G", operands=(operand,)):
                return ~self.exists_until(None, ~self.states(operand))
            case CtlFormula(path="E", operator="U", operands=(left, right)):
                return self.exists_until(self.states(left), self.states(right))
            case CtlFormula(path="A", operator="U", operands=(left, right)):
                # A[p U q] fails if q never holds, or if p fails before q holds.
                p, q = self.states(left), self.states(right)
                return ~(self.exists_globally(~q) | self.exists_until(~q, ~p & ~q))
            case CtlFormula():
                raise UsageError(f"{formula.path}{formula.operator} does not take {len(formula.parts)} formulas")
        return self.valuation.states(formula, self.graph.states)

    def exists_next(self, goal: BoolArray) -> BoolArray:
        """Return the states that satisfy ``EX goal``."""
        return has_successor(self.graph.offsets, self.graph.targets, goal)

    def exists_until(self, through: BoolArray | None, goal: BoolArray) -> BoolArray:
        """Return the states that satisfy ``E[through U goal]``, or ``EF goal`` if ``through`` is None."""
        if not goal.any():
            return goal
        if through is None:
            through = np.ones(self.graph.states, np.bool_)
        marked = goal.copy()
        for _ in range(MAX_SWEEPS):
            if not call(sweep_backward, self.graph.offsets, self.graph.targets, self.graph.states, through, marked):
                return marked
        queue = np.empty(marked.size, np.int32)
        call(search_backward, *self.graph.transposed, through, marked, queue, marked.size)
        return marked

    def exists_globally(self, inside: BoolArray) -> BoolArray:
        """Return the states that satisfy ``EG inside``, by repeatedly removing those that have no successor left."""
        graph, kept = self.graph, inside.copy()
        out_degree, queue = np.zeros(kept.size, np.int32), np.empty(kept.size, np.int32)
        call(remove_dead_ends, graph.offsets, graph.targets, kept.size, *graph.transposed, kept, out_degree, queue)
        return kept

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
                region = np.zeros(graph.states, np.int32)
                tree = breadth_first(graph.offsets, graph.targets, region, graph.initial)
                bad = np.flatnonzero(~self.states(operand) & (tree.depth >= 0))
                nearest = int(bad[np.argmin(tree.depth[bad])])
                return path_along(graph, tree.path(nearest))
        return Path(int(failing[0]), ())


def has_successor(offsets: Int64Array, targets: UInt32Array, goal: BoolArray) -> BoolArray:
    """Return the states with a successor in ``goal``."""
    marked = np.zeros(goal.size, np.bool_)
    call(mark_predecessors, offsets, targets, goal.size, goal, marked)
    return marked

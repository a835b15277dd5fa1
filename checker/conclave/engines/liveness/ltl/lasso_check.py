"""Validates a counterexample independently: the lasso must be a run, close, be fair and violate the formula.

This module uses neither SCCs nor automata, and only looks up single transitions. The same check therefore works on
traces that the reference interpreter has replayed.
"""

from collections.abc import Callable, Hashable, Sequence
from dataclasses import dataclass
from operator import and_, or_

from conclave.base.errors import UsageError
from conclave.engines.liveness.graph.csr import STUTTER, Graph
from conclave.engines.liveness.graph.fairness import FairnessGroups
from conclave.engines.liveness.graph.lasso import Lasso
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.language.formulas.formula import (
    Always,
    And,
    Atom,
    Constant,
    Eventually,
    Formula,
    Implies,
    LeadsTo,
    Next,
    Not,
    Or,
    Release,
    StepAtom,
    Until,
    WeakUntil,
    atoms_of,
    steps_of,
)
from conclave.language.rules import Fairness


@dataclass(frozen=True)
class Position:
    """One position of a run: a state and the step taken from it.

    state: any value that identifies the state.
    atoms: the state predicates that hold.
    steps: the names that match the step; empty if the run stutters.
    enabled, taken: the fairness groups that the state enables and that the step takes.
    """

    state: Hashable
    atoms: frozenset[str]
    steps: frozenset[str]
    enabled: frozenset[int]
    taken: frozenset[int]


@dataclass(frozen=True)
class ObservedRun:
    """A lasso as a sequence of positions. ``final_state`` is the target of the last step."""

    positions: tuple[Position, ...]
    loop_start: int
    final_state: Hashable


def observe(
    graph: Graph, lasso: Lasso, formula: Formula, valuation: Valuation, fairness: FairnessGroups
) -> ObservedRun:
    """Record the atoms of ``formula`` and the fairness groups at each position of ``lasso``."""
    positions = []
    for state, label in zip(lasso.states, lasso.labels, strict=True):
        atoms = frozenset(name for name in atoms_of(formula) if valuation.atoms[name][state])
        steps = frozenset(name for name in steps_of(formula) if label != STUTTER and valuation.steps[name][label])
        taken = frozenset({fairness.group(label)} - {-1})
        positions.append(Position(state, atoms, steps, fairness.enabled(graph, state), taken))
    return ObservedRun(tuple(positions), len(lasso.prefix), lasso.loop[-1][1])


def check_run(graph: Graph, lasso: Lasso) -> list[str]:
    """Return the reasons why ``lasso`` is not a run of ``graph``, if any."""
    problems = []
    if lasso.initial not in graph.initial:
        problems.append(f"state {lasso.initial} is not initial")

    state = lasso.initial
    for label, target in (*lasso.prefix, *lasso.loop):
        successors = list(graph.successors(state)) or [(STUTTER, state)]
        if (label, target) not in successors:
            problems.append(f"no step {label} leads from state {state} to state {target}")
        state = target

    if not lasso.loop or state != lasso.loop_state:
        problems.append("the loop does not close")
    return problems


def check_lasso(run: ObservedRun, formula: Formula, kinds: Sequence[Fairness]) -> list[str]:
    """Return the reasons why ``run`` is not a fair counterexample to an LTL formula, if any."""
    if not 0 <= run.loop_start < len(run.positions):
        return ["the loop has no steps"]

    problems = []
    loop = run.positions[run.loop_start :]
    if run.final_state != loop[0].state:
        problems.append("the loop does not close")
    for group in starved_groups(run, kinds):
        problems.append(f"the loop is unfair: group {group} ({kinds[group].value}) is enabled but never taken")
    if evaluate(run, formula)[0]:
        problems.append(f"the run satisfies {formula}")
    return problems


def starved_groups(run: ObservedRun, kinds: Sequence[Fairness]) -> list[int]:
    """Return the groups whose fairness constraint the loop violates."""
    starved = []
    loop = run.positions[run.loop_start :]
    for group in sorted(frozenset().union(*(position.enabled for position in loop))):
        taken = any(group in position.taken for position in loop)
        enabled = [group in position.enabled for position in loop]
        is_owed = all(enabled) if kinds[group] is Fairness.WEAK else any(enabled)
        if is_owed and not taken:
            starved.append(group)
    return starved


def evaluate(run: ObservedRun, formula: Formula) -> list[bool]:
    """Evaluate an LTL formula at each position of a lasso. Raise ``UsageError`` for CTL operators."""

    def values_of(atom: Atom | StepAtom) -> list[int]:
        return [atom.name in (at.atoms if isinstance(atom, Atom) else at.steps) for at in run.positions]

    return [*map(bool, Lassos(len(run.positions), run.loop_start, values_of).evaluate(formula))]


@dataclass(frozen=True)
class Lassos:
    """Lassos with the same length and start of the loop. A truth value is the bit set of the lassos that have it.

    values_of: the value of an atom at each position.
    true: the set of all lassos.
    """

    length: int
    loop_start: int
    values_of: Callable[[Atom | StepAtom], list[int]]
    true: int = 1

    def successor(self, position: int) -> int:
        return position + 1 if position + 1 < self.length else self.loop_start

    def evaluate(self, formula: Formula) -> list[int]:
        """Evaluate an LTL formula at each position. Raise ``UsageError`` for CTL operators."""
        true = self.true
        always_true = [true] * self.length
        never = [0] * self.length
        parts = [*map(self.evaluate, formula.parts)]

        match formula:
            case Constant(value):
                return always_true if value else never
            case Atom() | StepAtom():
                return self.values_of(formula)
            case Not():
                return [true ^ value for value in parts[0]]
            case And():
                return [*map(and_, *parts)]
            case Or():
                return [*map(or_, *parts)]
            case Implies():
                return [(true ^ left) | right for left, right in zip(*parts, strict=True)]
            case Next():
                return [parts[0][self.successor(k)] for k in range(self.length)]
            case Eventually():
                return self._fixpoint(0, parts[0], always_true)
            case Always():
                return self._fixpoint(true, never, parts[0])
            case Until():
                return self._fixpoint(0, parts[1], parts[0])
            case WeakUntil():
                return self._fixpoint(true, parts[1], parts[0])
            case Release():
                return self._fixpoint(true, [*map(and_, *parts)], parts[1])
            case LeadsTo():
                eventually = self._fixpoint(0, parts[1], always_true)
                responds = [(true ^ left) | right for left, right in zip(parts[0], eventually, strict=True)]
                return self._fixpoint(true, never, responds)
        raise UsageError(f"{formula} is not a formula of linear time")

    def _fixpoint(self, start: int, now: list[int], carry: list[int]) -> list[int]:
        """Return the least (from 0) or greatest (from ``true``) solution of: value = now or (carry and next value)."""
        value = now.copy()
        following = start
        for first in (self.loop_start, 0):  # the first pass settles the start of the loop
            for k in reversed(range(first, self.length)):
                following = value[k] = now[k] | (carry[k] & following)
        return value

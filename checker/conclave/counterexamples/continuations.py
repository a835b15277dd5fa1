"""Exhaustively explores the fault-free continuations of a run with the reference interpreter."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from graphlib import CycleError, TopologicalSorter

import numpy as np

from conclave.base.deadline import check_deadlines
from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.dead_end import holds_in_state, reachability_goal
from conclave.language.formula import Eventually, Formula, Implies, Not, Or, atoms_of, is_propositional, steps_of
from conclave.language.model import Model, State
from conclave.language.properties import Property, is_checked_if_enabled
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.liveness.decide import check
from conclave.liveness.graph.csr import Graph
from conclave.liveness.graph.fairness import FairnessGroups
from conclave.runs.interpreter import Interpreter, StepOutcome
from conclave.runs.replay import ReplayError

MAX_STATES = 1000
"""The state budget for explaining one run, about half a second of work."""


@dataclass(frozen=True)
class RunPoint:
    """A state and the step that led to it. ``number`` is that step's number in the original trace, if any."""

    state: State
    step: Step | None = None
    number: int | None = None


class Continuations:
    """Queries on the runs that continue from a state without faults.

    All queries raise ``ReplayError`` if the state budget is exceeded.
    """

    def __init__(self, model: Model, cache: dict[State, list[StepOutcome]] | None = None) -> None:
        """``cache`` holds computed successors and can be shared among the traces of one model."""
        self.model = model
        self._interpreter = Interpreter(model)
        self._rules = {rule.name: rule for rule in model.rules}
        self._non_fault_rules = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]
        self._budget = MAX_STATES // 3 if model.counting else MAX_STATES  # Unbounded counters make steps slower.
        self._cache = {} if cache is None else cache
        self._seen: set[State] = set()

    def outcomes(self, state: State) -> list[StepOutcome]:
        """Return the outcomes of all enabled steps that are not faults."""
        check_deadlines()
        self._seen.add(state)
        if len(self._seen) > self._budget:
            raise ReplayError("the run can go on in too many ways")
        if state not in self._cache:
            steps = self._interpreter.steps(state, self._non_fault_rules)
            results = (self._interpreter.perform(state, step) for step in steps)
            self._cache[state] = [outcome for outcome in results if outcome is not None]
        return self._cache[state]

    def _reachable(self, start: State) -> Iterator[State]:
        """Lazily yield the states that are reachable from ``start``."""
        seen, stack = {start}, [start]
        while stack:
            state = stack.pop()
            yield state
            for outcome in self.outcomes(state):
                if outcome.state is not None and outcome.state not in seen:
                    seen.add(outcome.state)
                    stack.append(outcome.state)

    def holds_in_all_ends(self, start: State, prop: Property) -> bool:
        """Return whether a property of quiescent or terminal states holds in all such reachable states."""
        ends = (state for state in self._reachable(start) if self._is_in_scope(state, prop))
        return all(self._interpreter.evaluate(prop.function, state) for state in ends)

    def holds_in_some_end(self, start: State, prop: Property) -> bool:
        """Return whether such a property holds in at least one of them."""
        ends = (state for state in self._reachable(start) if self._is_in_scope(state, prop))
        return any(self._interpreter.evaluate(prop.function, state) for state in ends)

    def _is_in_scope(self, state: State, prop: Property) -> bool:
        """Return whether the property applies to a state. Raises ``ReplayError`` at a model error or the horizon."""
        outcomes = self.outcomes(state)
        if not all(is_checked_if_enabled(self._rules[outcome.step.rule], prop.scope) for outcome in outcomes):
            return False
        if any(outcome.state is None for outcome in outcomes) or self._interpreter.is_at_horizon(state):
            raise ReplayError("the run can go on in a way that the model does not tell")
        return True

    def always_fail(self, run: Sequence[RunPoint], prop: Property | Formula) -> bool:
        """Return whether every extension of the run violates the property and stays inside the bounds."""
        states = list(self._reachable(run[-1].state))
        if any(self._interpreter.is_at_horizon(state) for state in states):
            return False
        if isinstance(prop, Formula):
            return self.always_satisfy(run, Not(prop))
        successors = {s: [step.state for step in self.outcomes(s) if step.state is not None] for s in states}
        return _is_acyclic(successors) and not self.holds_in_some_end(run[-1].state, prop)

    def can_reach(self, start: State, formula: Formula) -> bool:
        """Return whether the goal ``p`` of the CTL formula ``AG EF p`` is reachable from a state."""
        goal = reachability_goal(formula)
        return goal is not None and self._can_reach(start, [goal])

    def can_satisfy(self, start: State, formula: Formula) -> bool:
        """Return whether a state is reachable that satisfies the formula regardless of what follows."""
        return self._can_reach(start, list(_sufficient_goals(formula)))

    def _can_reach(self, start: State, goals: Sequence[Formula]) -> bool:
        observer = Observer(self.model)
        return any(holds_in_state(observer, goal, state) for state in self._reachable(start) for goal in goals)

    def always_satisfy(self, run: Sequence[RunPoint], formula: Formula, excluded: Step | None = None) -> bool:
        """Return whether an LTL formula holds on every fair extension of the run.

        excluded: a step that the extensions never take and that is exempt from fairness.
        """
        observer, goals = Observer(self.model), list(_sufficient_goals(formula))
        states = [point.state for point in run]
        edges = [[(point.step, number)] for number, point in enumerate(run[1:], start=1) if point.step is not None]
        numbers = {states[-1]: len(states) - 1}
        while len(edges) < len(states):
            state, outgoing = states[len(edges)], list[tuple[Step, int]]()
            if any(holds_in_state(observer, goal, state) for goal in goals):
                edges.append(outgoing)
                continue
            for outcome in self.outcomes(state):
                if outcome.step == excluded:
                    continue
                if outcome.state is None:
                    raise ReplayError("the run can go on to a fault of the model")
                if outcome.state not in numbers:
                    numbers[outcome.state] = len(states)
                    states.append(outcome.state)
                outgoing.append((outcome.step, numbers[outcome.state]))
            if not outgoing and self._interpreter.is_at_horizon(state):
                raise ReplayError("the run can go on to the horizon")
            edges.append(outgoing)
        return self._holds(observer, states, edges, formula)

    def can_be_satisfied(self, run: Sequence[RunPoint], formula: Formula) -> bool:
        """Return whether an LTL formula holds on some fair extension of the run."""
        return not self.always_satisfy(run, Not(formula))

    def _holds(
        self, observer: Observer, states: list[State], edges: list[list[tuple[Step, int]]], formula: Formula
    ) -> bool:
        """Model-check the formula on the fair runs of an explicit graph."""
        labels = {step: number for number, step in enumerate(dict.fromkeys(step for out in edges for step, _ in out))}
        used = [labels[step] for out in edges for step, _ in out]
        fairness = FairnessGroups.from_array([observer.fairness_group(step) for step in labels], observer.kinds)
        targets = [target for outgoing in edges for _, target in outgoing]
        graph = Graph.from_arrays(np.cumsum([0, *map(len, edges)]), targets, used, [0])
        atoms = {
            name: np.array([observer.holds(atom, state) for state in states], np.bool_)
            for name, atom in atoms_of(formula).items()
        }
        steps = {name: np.array([observer.is_named(step, name) for step in labels]) for name in steps_of(formula)}
        return check(graph, formula, atoms, steps, fairness, finds_vacuity=False).holds


def _is_acyclic(successors: dict[State, list[State]]) -> bool:
    try:
        TopologicalSorter(successors).prepare()
    except CycleError:
        return False
    return True


def _sufficient_goals(formula: Formula) -> Iterator[Formula]:
    """Yield state formulas such that reaching any of them satisfies the formula."""
    match formula:
        case Or(left, right):
            yield from (*_sufficient_goals(left), *_sufficient_goals(right))
        case Implies(_, right):
            yield from _sufficient_goals(right)
        case Eventually(goal) if is_propositional(goal) and not steps_of(goal):
            yield goal

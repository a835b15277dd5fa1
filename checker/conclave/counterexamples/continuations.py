"""How a run can go on without further faults, as the reference interpreter finds it; few states, all of them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

import numpy as np

from conclave.base.deadline import keep_going
from conclave.counterexamples.confirm import Observer
from conclave.counterexamples.dead_end import goal_of, is_true
from conclave.language.formula import Eventually, Formula, Implies, Not, Or, atoms_of, is_propositional, steps_of
from conclave.language.model import Model, State
from conclave.language.properties import Property, is_asked_beside
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.liveness.decide import check
from conclave.liveness.fairness import Fairness
from conclave.liveness.graph import Graph
from conclave.runs.interpreter import Interpreter, StepOutcome
from conclave.runs.replay import ReplayError

MOST_STATES = 1000
"""So many states are looked at to explain a run, in about half a second."""


@dataclass(frozen=True)
class Moment:
    """A state of a run, and the step that led there; ``number``: which one of another run that step is, if any."""

    state: State
    step: Step | None = None
    number: int | None = None


class Continuations:
    """What a model can do from some states on while no fault happens.

    All questions raise ``ReplayError`` where there are too many states.
    """

    def __init__(self, model: Model, known: dict[State, list[StepOutcome]] | None = None) -> None:
        """known: shared by the runs of a model, so that what follows from a state is worked out once."""
        self.model = model
        self._interpreter = Interpreter(model)
        self._rules = {rule.name: rule for rule in model.rules}
        self._own = [rule for rule in model.rules if rule.kind is not RuleKind.FAULT]
        self._most = MOST_STATES // 3 if model.counting else MOST_STATES  # endless numbers take time
        self._known = {} if known is None else known
        self._seen: set[State] = set()

    def outcomes(self, state: State) -> list[StepOutcome]:
        """Every enabled step that is no fault."""
        keep_going()
        self._seen.add(state)
        if len(self._seen) > self._most:
            raise ReplayError("the run can go on in too many ways")
        if state not in self._known:
            found = (self._interpreter.perform(state, step) for step in self._interpreter.steps(state, self._own))
            self._known[state] = [outcome for outcome in found if outcome is not None]
        return self._known[state]

    def _reachable(self, start: State) -> Iterator[State]:
        """A state, and all that follow from it; what follows is worked out when the next one is wanted."""
        seen, waiting = {start}, [start]
        while waiting:
            state = waiting.pop()
            yield state
            for outcome in self.outcomes(state):
                if outcome.state is not None and outcome.state not in seen:
                    seen.add(outcome.state)
                    waiting.append(outcome.state)

    def always_ends_well(self, start: State, asked: Property) -> bool:
        """Whether a property of quiescent or terminal states holds wherever the model comes to rest."""
        return all(
            self._interpreter.evaluate(asked.function, state)
            for state in self._reachable(start)
            if self._is_asked(state, asked)
        )

    def can_end_well(self, start: State, asked: Property) -> bool:
        """Whether the model can come to rest in a state in which such a property holds."""
        return any(
            self._is_asked(state, asked) and self._interpreter.evaluate(asked.function, state)
            for state in self._reachable(start)
        )

    def _is_asked(self, state: State, asked: Property) -> bool:
        """Whether a property of states at rest is asked in a state; ``ReplayError`` where that cannot be told."""
        outcomes = self.outcomes(state)
        if not all(is_asked_beside(self._rules[outcome.step.rule], asked.scope) for outcome in outcomes):
            return False
        if any(outcome.state is None for outcome in outcomes) or self._interpreter.is_at_horizon(state):
            raise ReplayError("the run can go on in a way that the model does not tell")
        return True

    def always_fail(self, run: Sequence[Moment], asked: Property | Formula) -> bool:
        """Whether every run that begins like this one violates a property, and none leaves the model."""
        states = list(self._reachable(run[-1].state))
        if any(self._interpreter.is_at_horizon(state) for state in states):
            return False
        if isinstance(asked, Formula):
            return self.always_satisfy(run, Not(asked))
        numbers = {state: number for number, state in enumerate(states)}
        after = [[numbers[one.state] for one in self.outcomes(state) if one.state is not None] for state in states]
        return _always_ends(after) and not self.can_end_well(run[-1].state, asked)

    def can_reach(self, start: State, claim: Formula) -> bool:
        """Whether what a formula of branching time wants to stay within reach can be reached from a state."""
        goal = goal_of(claim)
        return goal is not None and self._can_reach(start, [goal])

    def can_satisfy(self, start: State, claim: Formula) -> bool:
        """Whether something can happen from a state on that makes a formula true of the run."""
        return self._can_reach(start, list(_goals(claim)))

    def _can_reach(self, start: State, goals: Sequence[Formula]) -> bool:
        observer = Observer(self.model)
        return any(is_true(observer, goal, state) for state in self._reachable(start) for goal in goals)

    def always_satisfy(self, run: Sequence[Moment], claim: Formula, never: Step | None = None) -> bool:
        """Whether a formula of linear time holds of every fair run that begins like this one.

        never: a step that is not taken from then on, and of which nothing is owed.
        """
        observer, goals = Observer(self.model), list(_goals(claim))
        states = [moment.state for moment in run]
        edges = [[(moment.step, number)] for number, moment in enumerate(run[1:], start=1) if moment.step is not None]
        numbers = {states[-1]: len(states) - 1}
        while len(edges) < len(states):
            state, outgoing = states[len(edges)], list[tuple[Step, int]]()
            if any(is_true(observer, goal, state) for goal in goals):
                edges.append(outgoing)
                continue
            for outcome in self.outcomes(state):
                if outcome.step == never:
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
        return self._holds(observer, states, edges, claim)

    def can_be_satisfied(self, run: Sequence[Moment], claim: Formula) -> bool:
        """Whether a formula of linear time holds of some fair run that begins like this one."""
        return not self.always_satisfy(run, Not(claim))

    def _holds(
        self, observer: Observer, states: list[State], edges: list[list[tuple[Step, int]]], claim: Formula
    ) -> bool:
        """Whether a formula holds of all fair runs of a state graph."""
        labels = {step: number for number, step in enumerate(dict.fromkeys(step for out in edges for step, _ in out))}
        used, groups = [labels[step] for out in edges for step, _ in out], [observer.group(step) for step in labels]
        targets = [target for outgoing in edges for _, target in outgoing]
        graph = Graph.from_arrays(np.cumsum([0, *map(len, edges)]), targets, used, [0])
        atoms = {
            name: np.array([observer.holds(atom, state) for state in states], np.bool_)
            for name, atom in atoms_of(claim).items()
        }
        steps = {name: np.array([observer.is_named(one, name) for one in labels]) for name in steps_of(claim)}
        return check(graph, claim, atoms, steps, Fairness.of(groups, observer.kinds), finds_vacuity=False).holds


def _always_ends(after: Sequence[Sequence[int]]) -> bool:
    """Whether no run goes on for ever. after: for each state those that follow."""
    entering = [0] * len(after)
    for target in (one for targets in after for one in targets):
        entering[target] += 1
    left = [state for state, count in enumerate(entering) if not count]
    for state in left:  # which grows meanwhile
        for target in after[state]:
            entering[target] -= 1
            if not entering[target]:
                left.append(target)
    return len(left) == len(after)


def _goals(claim: Formula) -> Iterator[Formula]:
    """What makes a formula true of every run in which it happens once, so that the rest of the run does not matter."""
    match claim:
        case Or(left, right):
            yield from (*_goals(left), *_goals(right))
        case Implies(_, right):
            yield from _goals(right)
        case Eventually(of) if is_propositional(of) and not steps_of(of):
            yield of

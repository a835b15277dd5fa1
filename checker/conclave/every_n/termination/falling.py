"""Tests ranking decrease on runs of small instances, by running the model's own Python code.

The test is independent of the translation. It also compares each measure with its translated formula.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from itertools import groupby, product
from typing import Any

from conclave.base.deadline import keep_going
from conclave.base.errors import ModelFault
from conclave.every_n.termination.endings import Endings
from conclave.every_n.termination.measures import Measure
from conclave.every_n.validation.findings import Wrong
from conclave.every_n.validation.instances import Copies, Instance
from conclave.every_n.validation.points import Point
from conclave.every_n.validation.sampled import SampledValidation
from conclave.language.formula import Atom
from conclave.language.model import State
from conclave.language.negation_normal_form import All, Literal, Normal, Some, Truth
from conclave.language.source_places import position_of
from conclave.runs.interpreter import Interpreter

NODES = 4

TRIED = 60
"""Number of states per instance in which the formulas of the measures are compared with Python."""

Level = tuple[int, ...]
"""One component of the lexicographic rank. Its entries are compared pointwise."""


def check_endings(validation: SampledValidation, conditions: Endings) -> None:
    """Raise an error if a step of a small instance decreases no measure, or a run ends in a wrong state."""
    measures = conditions.measures
    values = [validation.coder.function(measure.value) for measure in measures]
    names = [[str(variable) for variable in measure.names] for measure in measures]
    for instance, points in validation.instances():
        if instance.nodes <= NODES:
            checker = _Trial(instance, conditions)
            for point in points:
                keep_going()
                if point.is_reached:
                    checker.check(point.state)
            for point in points[:: 1 + len(points) // TRIED]:
                _compare(checker, values, names, point)


class _Trial:
    def __init__(self, instance: Instance, conditions: Endings) -> None:
        self.instance, self.measures, self._endings = instance, conditions.measures, conditions
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._known: dict[State, list[Level]] = {}

    def check(self, state: State) -> None:
        """Check that every step from ``state`` decreases the rank, and that the property holds if the run may end."""
        if self._holds(self._endings.fulfilled, state):
            return
        with_n = f"with n={self.instance.nodes}"
        outcomes = self._interpreter.outcomes(state)
        for outcome in outcomes:
            if outcome.state is None or self._endings.stops(outcome.step.rule):
                continue
            before, after = self._levels(state), self._levels(outcome.state)
            changed = next(((a, b) for a, b in zip(before, after, strict=True) if a != b), None)
            position = self._rules[outcome.step.rule].position
            if changed is None:
                raise Wrong(f"{outcome.step} {with_n} lowers no measure", position)
            if any(new > old for old, new in zip(*changed, strict=True)):
                raise Wrong(f"{outcome.step} {with_n} raises a measure and lowers none that comes before", position)
        must_continue = any(self._endings.goes_on(self._rules[outcome.step.rule]) for outcome in outcomes)
        if not must_continue and not self._holds(self._endings.ending, state) and not self._is_cut_short(state):
            raise Wrong(f"a run {with_n} may end in another state than the proof says")

    def value(self, measure: Measure, state: State) -> dict[tuple[Any, ...], int]:
        nodes = list(self._interpreter.evaluate(lambda m: m.Node, state))
        tuples = list(product(nodes, repeat=measure.arity))
        values = self._interpreter.evaluate(lambda m: [measure.function(m, *args) for args in tuples], state)
        return dict(zip(tuples, map(int, values), strict=True))

    def _levels(self, state: State) -> list[Level]:
        if state not in self._known:
            rank: list[Level] = []
            for measure in self.measures:
                values = self.value(measure, state)
                parts = groupby(values, key=lambda nodes: nodes[0]) if measure.in_order else [(None, values)]
                rank += [tuple(values[nodes] for nodes in part) for _, part in parts]
            self._known[state] = rank
        return self._known[state]

    def _is_cut_short(self, state: State) -> bool:
        return any(self._endings.goes_on(self._rules[step.rule]) for step in self._interpreter.beyond(state))

    def _holds(self, formula: Normal, state: State) -> bool:
        match formula:
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                predicate = atom.predicate
                return bool(self._interpreter.evaluate(lambda m: predicate(m, *atom.arguments), state)) is positive
            case All(parts):
                return all(self._holds(part, state) for part in parts)
            case Some(parts):
                return any(self._holds(part, state) for part in parts)
        return isinstance(formula, Truth) and formula.value


def _compare(checker: _Trial, values: Sequence[Any], names: Sequence[Sequence[str]], point: Point) -> None:
    """Check that the translated measures agree with Python at ``point``, which need not be reachable."""
    instance = checker.instance
    tables = instance.tables(point.state, point.memory)
    sent = {key[2:] for table in tables if isinstance(table, Copies) for key in table}
    for measure, coded, variables in zip(checker.measures, values, names, strict=True):
        parts = len(variables) - measure.arity
        messages = [message for message in sent if len(message) == parts] if parts else [()]
        with suppress(ModelFault):
            for nodes, value in checker.value(measure, point.state).items():
                constants = [dict(zip(variables, (*nodes, *message), strict=True)) for message in messages]
                counts = (coded(tables, instance.constants | env, instance.values(), None)[0] for env in constants)
                if sum(counts) != value:
                    problem = f'"{measure.said}" is {value} in a state where its formula says something else'
                    raise Wrong(problem, position_of(measure.function))

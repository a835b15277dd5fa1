"""Measures tried on runs of small instances: the model's own Python tells whether each step lowers one.

Nothing of the formulas that a proof is about is needed for that, but each measure is compared with its own.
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
"""Instances have so many nodes at most."""

TRIED = 60
"""In so many states of each the formulas of measures are looked at."""

Level = tuple[int, ...]
"""What is lowered or raised as a whole."""


def check_endings(validation: SampledValidation, endings: Endings) -> None:
    """Raises ``Wrong`` where a step of a small instance lowers no measure, or a run ends otherwise than it should."""
    measures = endings.measures
    values = [validation.coder.function(one.value) for one in measures]
    names = [[str(variable) for variable in one.names] for one in measures]
    for instance, points in validation.instances():
        if instance.nodes <= NODES:
            trial = _Trial(instance, endings)
            for point in points:
                keep_going()
                if point.is_reached:
                    trial.check(point.state)
            for point in points[:: 1 + len(points) // TRIED]:
                _compare(trial, values, names, point)


class _Trial:
    """An instance whose steps are looked at."""

    def __init__(self, instance: Instance, endings: Endings) -> None:
        self.instance, self.measures, self._endings = instance, endings.measures, endings
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._known: dict[State, list[Level]] = {}

    def check(self, state: State) -> None:
        """Raises ``Wrong`` where a step from a state lowers nothing, or the run may end here and should not."""
        if self._holds(self._endings.fulfilled, state):
            return
        with_n = f"with n={self.instance.nodes}"
        outcomes = self._interpreter.outcomes(state)
        for one in outcomes:
            if one.state is None or self._endings.stops(one.step.rule):
                continue
            before, after = self._levels(state), self._levels(one.state)
            changed = next(((a, b) for a, b in zip(before, after, strict=True) if a != b), None)
            place = self._rules[one.step.rule].position
            if changed is None:
                raise Wrong(f"{one.step} {with_n} lowers no measure", place)
            if any(new > old for old, new in zip(*changed, strict=True)):
                raise Wrong(f"{one.step} {with_n} raises a measure and lowers none that comes before", place)
        goes_on = any(self._endings.goes_on(self._rules[one.step.rule]) for one in outcomes)
        if not goes_on and not self._holds(self._endings.ending, state) and not self._is_cut_short(state):
            raise Wrong(f"a run {with_n} may end in another state than the proof says")

    def value(self, measure: Measure, state: State) -> dict[tuple[Any, ...], int]:
        """A measure in a state, for all choices of nodes."""
        nodes = list(self._interpreter.evaluate(lambda m: m.Node, state))
        chosen = list(product(nodes, repeat=measure.arity))
        found = self._interpreter.evaluate(lambda m: [measure.function(m, *one) for one in chosen], state)
        return dict(zip(chosen, map(int, found), strict=True))

    def _levels(self, state: State) -> list[Level]:
        """What is compared one after the other."""
        if state not in self._known:
            found: list[Level] = []
            for one in self.measures:
                values = self.value(one, state)
                parts = groupby(values, key=lambda nodes: nodes[0]) if one.in_order else [(None, values)]
                found += [tuple(values[nodes] for nodes in part) for _, part in parts]
            self._known[state] = found
        return self._known[state]

    def _is_cut_short(self, state: State) -> bool:
        """Whether the model alone ends here, at its horizon."""
        return any(self._endings.goes_on(self._rules[one.rule]) for one in self._interpreter.beyond(state))

    def _holds(self, of: Normal, state: State) -> bool:
        """Whether a formula about one state is true."""
        match of:
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                predicate = atom.predicate
                return bool(self._interpreter.evaluate(lambda m: predicate(m, *atom.arguments), state)) is positive
            case All(parts):
                return all(self._holds(one, state) for one in parts)
            case Some(parts):
                return any(self._holds(one, state) for one in parts)
        return isinstance(of, Truth) and of.value


def _compare(trial: _Trial, values: Sequence[Any], names: Sequence[Sequence[str]], point: Point) -> None:
    """That formulas say of the measures what the model says, also in states that no run reaches."""
    instance = trial.instance
    tables = instance.tables(point.state, point.memory)
    sent = {key[2:] for table in tables if isinstance(table, Copies) for key in table}
    for measure, of, variables in zip(trial.measures, values, names, strict=True):
        parts = len(variables) - measure.arity
        messages = [one for one in sent if len(one) == parts] if parts else [()]
        with suppress(ModelFault):
            for nodes, value in trial.value(measure, point.state).items():
                constants = [dict(zip(variables, (*nodes, *one), strict=True)) for one in messages]
                told = (of(tables, instance.constants | one, instance.values(), None)[0] for one in constants)
                if sum(told) != value:
                    problem = f'"{measure.said}" is {value} in a state where its formula says something else'
                    raise Wrong(problem, position_of(measure.function))

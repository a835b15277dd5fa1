"""Tests ranking decrease on runs of small instances, by running the model's own Python code.

The test is independent of the translation. It also compares each measure with its translated formula.
"""

from collections.abc import Sequence
from contextlib import suppress
from itertools import groupby, product
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault
from conclave.every_n.termination.conditions import TerminationConditions
from conclave.every_n.termination.measures import Measure
from conclave.every_n.validation.errors import TranslationMismatch
from conclave.every_n.validation.formula_code import Function
from conclave.every_n.validation.instances import ConcreteInstance, CopyTable
from conclave.every_n.validation.sampled import SampledValidation, SamplePoint
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.formulas.formula import Atom
from conclave.language.formulas.negation_normal_form import Literal, Nnf, NnfAnd, NnfConstant, NnfOr
from conclave.language.model import State
from conclave.runs.interpreter import Interpreter

MAX_NODES = 4
"""The test skips instances with more nodes."""

COMPARED_STATES = 60
"""Number of states per instance in which the formulas of the measures are compared with Python."""

RankComponent = tuple[int, ...]
"""One component of the lexicographic rank. Its entries are compared pointwise."""


def check_ranking(validation: SampledValidation, conditions: TerminationConditions) -> None:
    """Raise an error if a step of a small instance decreases no measure, or a run ends in a wrong state."""
    formulas = [validation.coder.function(measure.value) for measure in conditions.measures]
    for instance, points in validation.instances():
        if instance.nodes <= MAX_NODES:
            checker = _RankingChecker(instance, conditions)
            for point in points:
                check_deadlines()
                if point.is_reached:
                    checker.check(point.state)
            for point in points[:: 1 + len(points) // COMPARED_STATES]:
                _compare_measures(checker, formulas, point)


class _RankingChecker:
    def __init__(self, instance: ConcreteInstance, conditions: TerminationConditions) -> None:
        self.instance = instance
        self.measures = conditions.measures
        self._conditions = conditions
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._ranks: dict[State, list[RankComponent]] = {}

    def check(self, state: State) -> None:
        """Check that every step from ``state`` decreases the rank, and that the property holds if the run may end."""
        if self._holds(self._conditions.fulfilled, state):
            return

        with_n = f"with n={self.instance.nodes}"
        outcomes = self._interpreter.outcomes(state)
        for outcome in outcomes:
            if outcome.state is None or self._conditions.is_assumed_finite(outcome.step.rule):
                continue
            before = self._rank(state)
            after = self._rank(outcome.state)
            # The order is lexicographic, so the first component that changes decides.
            changed = next(((a, b) for a, b in zip(before, after, strict=True) if a != b), None)
            position = self._rules[outcome.step.rule].position
            if changed is None:
                raise TranslationMismatch(f"{outcome.step} {with_n} lowers no measure", position)
            if any(new > old for old, new in zip(*changed, strict=True)):
                problem = f"{outcome.step} {with_n} raises a measure and lowers none that comes before"
                raise TranslationMismatch(problem, position)

        must_continue = any(self._conditions.prevents_end(self._rules[outcome.step.rule]) for outcome in outcomes)
        if not must_continue and not self._holds(self._conditions.ending, state) and not self._is_at_horizon(state):
            raise TranslationMismatch(f"a run {with_n} may end in another state than the proof says")

    def value(self, measure: Measure, state: State) -> dict[tuple[Any, ...], int]:
        declared = self.instance.rules.vocabulary.nodes
        nodes = list(self._interpreter.evaluate(lambda m: m.read_domain(declared, declared.name), state))
        tuples = list(product(nodes, repeat=measure.arity))
        values = self._interpreter.evaluate(lambda m: [measure.function(m, *args) for args in tuples], state)
        return dict(zip(tuples, map(int, values), strict=True))

    def _rank(self, state: State) -> list[RankComponent]:
        if state not in self._ranks:
            rank: list[RankComponent] = []
            for measure in self.measures:
                values = self.value(measure, state)
                if measure.in_order:  # one component for each first node
                    groups = groupby(values, key=lambda nodes: nodes[0])
                    rank += [tuple(values[nodes] for nodes in group) for _, group in groups]
                else:
                    rank.append(tuple(values.values()))
            self._ranks[state] = rank
        return self._ranks[state]

    def _is_at_horizon(self, state: State) -> bool:
        cut_off = self._interpreter.cut_off_steps(state)
        return any(self._conditions.prevents_end(self._rules[step.rule]) for step in cut_off)

    def _holds(self, formula: Nnf, state: State) -> bool:
        match formula:
            case Literal(Atom() as atom, positive):
                assert atom.predicate is not None
                predicate = atom.predicate
                return bool(self._interpreter.evaluate(lambda m: predicate(m, *atom.arguments), state)) is positive
            case NnfAnd(parts):
                return all(self._holds(part, state) for part in parts)
            case NnfOr(parts):
                return any(self._holds(part, state) for part in parts)
        return isinstance(formula, NnfConstant) and formula.value


def _compare_measures(checker: _RankingChecker, formulas: Sequence[Function], point: SamplePoint) -> None:
    """Check that the translated measures agree with Python at ``point``, which need not be reachable."""
    instance = checker.instance
    tables = instance.tables(point.state, point.memory)
    # A key of a network is the source, the target, and then the parts of the message.
    sent = {key[2:] for table in tables if isinstance(table, CopyTable) for key in table}

    for measure, coded in zip(checker.measures, formulas, strict=True):
        variables = [*map(str, measure.names)]
        parts = len(measure.names) - measure.arity
        messages = [message for message in sent if len(message) == parts] if parts else [()]
        with suppress(ModelFault):
            for nodes, value in checker.value(measure, point.state).items():
                constants = [dict(zip(variables, (*nodes, *message), strict=True)) for message in messages]
                counts = (coded(tables, instance.constants | env, instance.values(), None)[0] for env in constants)
                if sum(counts) != value:
                    problem = f'"{measure.description}" is {value} in a state where its formula says something else'
                    raise TranslationMismatch(problem, position_of(measure.function))

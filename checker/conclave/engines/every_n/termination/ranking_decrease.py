"""Tests ranking decrease on runs of small instances, by running the model's own Python code.

The test is independent of the translation. It also compares each measure with its translated formula.
"""

from collections.abc import Sequence
from contextlib import suppress
from itertools import combinations, groupby, product
from typing import Any

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault
from conclave.engines.every_n.termination.conditions import TerminationConditions
from conclave.engines.every_n.termination.measures import Measure
from conclave.engines.every_n.translation.formulas import symbols_in
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.validation.errors import TranslationMismatch
from conclave.engines.every_n.validation.formula_code import Function
from conclave.engines.every_n.validation.instances import ConcreteInstance, Table
from conclave.engines.every_n.validation.sampled import SampledValidation, SamplePoint
from conclave.language.diagnostics.source_positions import position_of
from conclave.language.formulas.formula import Atom
from conclave.language.formulas.negation_normal_form import Literal, Nnf, NnfAnd, NnfConstant, NnfOr
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter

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
            checker = _RankingChecker(instance, conditions, formulas)
            for point in points:
                check_deadlines()
                if point.is_reached:
                    checker.check(point.state)
            for point in points[:: 1 + len(points) // COMPARED_STATES]:
                checker.compare_measures(point)


class _RankingChecker:
    def __init__(
        self, instance: ConcreteInstance, conditions: TerminationConditions, formulas: Sequence[Function]
    ) -> None:
        self.instance = instance
        self.measures = conditions.measures
        self._conditions = conditions
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._formulas = dict(zip(self.measures, formulas, strict=True))
        self._ranks: dict[State, dict[Measure, list[RankComponent]]] = {}

    def check(self, state: State) -> None:
        """Check that every step from ``state`` decreases the rank, and that the property holds if the run may end."""
        if self._holds(self._conditions.fulfilled, state):
            return

        with_n = f"with n={self.instance.nodes}"
        outcomes = self._interpreter.outcomes(state)
        enabled = [outcome.step for outcome in outcomes]
        for outcome in outcomes:
            if outcome.state is None or self._conditions.is_assumed_finite(outcome.step.rule):
                continue
            if problem := self._problem(state, outcome.step, outcome.state, enabled):
                raise TranslationMismatch(f"{outcome.step} {with_n} {problem}", self._rules[outcome.step.rule].position)

        must_continue = any(self._conditions.prevents_end(self._rules[outcome.step.rule]) for outcome in outcomes)
        if not must_continue and not self._holds(self._conditions.ending, state) and not self._is_at_horizon(state):
            raise TranslationMismatch(f"a run {with_n} may end in another state than the proof says")

    def _problem(self, state: State, step: Step, successor: State, enabled: Sequence[Step]) -> str:
        """Say how a step fails to decrease the rank. The first component that changes decides."""
        for measure in self.measures:
            for before, after in zip(self._rank(state)[measure], self._rank(successor)[measure], strict=True):
                if any(new > old for old, new in zip(before, after, strict=True)):
                    return "raises a measure and lowers none that comes before"
                if before != after:
                    return ""

            if helpful := [other for other in enabled if other.rule == measure.options.lowered_by]:
                values = self._value(measure, state)
                due = [other for other in helpful if values[other.arguments[0].value,]]
                if step in due:
                    return f'does not lower "{measure.description}"'
                if due:
                    return ""
        return "lowers no measure"

    def compare_measures(self, point: SamplePoint) -> None:
        """Check that the translated measures agree with Python at ``point``, which need not be reachable."""
        tables = self.instance.tables(point.state, point.memory)
        for measure in self.measures:
            if measure.function is not None:
                with suppress(ModelFault):
                    for nodes, value in self._value(measure, point.state).items():
                        if self._formula_value(measure, nodes, tables) != value:
                            problem = f"is {value} in a state where its formula says something else"
                            raise TranslationMismatch(
                                f'"{measure.description}" {problem}', position_of(measure.function)
                            )

    def _value(self, measure: Measure, state: State) -> dict[tuple[Any, ...], int]:
        declared = self.instance.rules.vocabulary.nodes
        nodes = list(self._interpreter.evaluate(lambda m: m.read_domain(declared, declared.name), state))
        tuples = list(product(nodes, repeat=measure.arity))
        if (function := measure.function) is None:
            tables = self.instance.tables(state, self.instance.ghost_state(state))
            return {args: self._formula_value(measure, args, tables) for args in tuples}
        values = self._interpreter.evaluate(lambda m: [function(m, *args) for args in tuples], state)
        return dict(zip(tuples, map(int, values), strict=True))

    def _formula_value(self, measure: Measure, nodes: Sequence[Any], tables: Sequence[Table]) -> int:
        instance = self.instance
        messages: set[tuple[Any, ...]] = {()}
        if parts := len(measure.variables) - measure.arity:
            # A key is the source, the target, and then the parts of the message, of which some may be fixed.
            pairs = zip(instance.rules.leaves.values(), tables, strict=True)
            counted = (table for leaf, table in pairs if leaf.is_network and leaf.name in symbols_in(measure.value))
            messages = {chosen for table in counted for key in table for chosen in combinations(key[2:], parts)}

        names = [*map(name_of, measure.names)]
        constants = (instance.constants | dict(zip(names, (*nodes, *message), strict=True)) for message in messages)
        return int(sum(self._formulas[measure](tables, env, instance.values(), None)[0] for env in constants))

    def _rank(self, state: State) -> dict[Measure, list[RankComponent]]:
        if state not in self._ranks:
            self._ranks[state] = {measure: self._components(measure, state) for measure in self.measures}
        return self._ranks[state]

    def _components(self, measure: Measure, state: State) -> list[RankComponent]:
        values = self._value(measure, state)
        if not measure.options.in_order:
            return [tuple(values.values())]
        groups = groupby(sorted(values, reverse=measure.options.reverse), key=lambda nodes: nodes[0])
        return [tuple(values[nodes] for nodes in group) for _, group in groups]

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

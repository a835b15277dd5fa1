"""The formulas compared with the model's own Python, in sampled states.

In instances with few nodes, every initial state, every step and every property has to be the same both ways: in states
that runs reach, and in others of the same types. Only what formulas leave open may be as the model has it.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import suppress
from itertools import islice
from random import Random
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.base.errors import ConclaveError, Disabled, ModelFault, ModelMistake, Position
from conclave.every_n.invariants.lemmas import Lemma
from conclave.every_n.translation.evidence import Claim
from conclave.every_n.translation.signature import Leaf, Term, as_term, within
from conclave.every_n.translation.steps import Rules
from conclave.every_n.validation.coded_steps import CodedStep
from conclave.every_n.validation.compiled_instance import Size, with_size
from conclave.every_n.validation.findings import Wrong
from conclave.every_n.validation.formula_code import Coder, speaks_of_unknowns
from conclave.every_n.validation.instances import END, Held, Instance, Table, Undecided
from conclave.every_n.validation.points import Point, is_covered, points_of
from conclave.language.model import Action, Model, Rule, State
from conclave.language.source_places import place_in, position_of
from conclave.language.steps import Step as Taken
from conclave.runs.interpreter import Interpreter, StepOutcome
from conclave.runs.real_numbers import that_counts_on

NODES = 4
"""Instances have so many nodes at most."""

STATES = 120
"""So many states of each instance are reached."""

TRIED = 60
"""In so many of them lemmas are looked at."""

COMPARED = 30
"""So many steps of each rule are compared in each instance, and as many that are not possible."""

INITIAL = 20
"""So many initial states are compared."""


class SampledValidation:
    """Compares what formulas say of a model with what its own Python does."""

    def __init__(self, model: Model, rules: Rules) -> None:
        self._model, self._rules = model, rules
        self.coder = Coder(rules.vocabulary, rules.leaves)
        self._steps = {one.name: CodedStep(one, self.coder) for one in (*rules.steps, *rules.impossible)}
        self._beginning = CodedStep(rules.initially, self.coder)
        self._facts = [self.coder.function(one) for one in rules.facts if not _is_about_owners(one)]
        vocabulary = rules.vocabulary
        self._constants = [
            (vocabulary.leaves[name], self.coder.function(as_term(value)))
            for name, value in vocabulary.constants.items()
        ]
        self._instances: list[tuple[Instance, list[Point]]] = []

    def check_rules(self) -> None:
        """Raises ``Wrong`` where an initial state, a step, or what is taken for granted differs."""
        for instance, points in self.instances():
            self._check_beginning(instance)
            _Comparison(instance, self._steps, self._check_constants).run(points)
            for point in points:
                if point.is_reached:
                    self._check_facts(instance, point)

    def check_lemmas(self, lemmas: Sequence[Lemma]) -> None:
        """Raises ``Wrong`` where a lemma is false in a state that is reached."""
        others = [(one, self.coder.function(one.everywhere)) for one in lemmas]
        for instance, points in self.instances():
            for point in points[:: 1 + len(points) // TRIED]:
                keep_going()
                tables = instance.tables(point.state, point.memory)
                for lemma, of in others if point.is_reached else ():
                    with suppress(Undecided):
                        if not instance.is_true(of, tables):
                            told = lemma.said or str(lemma.formula)
                            raise Wrong(f"a lemma of the proof is violated with n={instance.nodes}: {told}")

    def check_property(self, function: Callable[[Any], bool], goal: Lemma) -> None:
        """Raises ``Wrong`` where a property is false in a state that is reached, or says something else."""
        said, is_open = self.coder.function(goal.everywhere), speaks_of_unknowns(goal.everywhere)
        for instance, points in self.instances():
            interpreter = Interpreter(instance.model)
            for point in points:
                keep_going()
                tables = instance.tables(point.state, point.memory)
                with suppress(ModelFault, Undecided):
                    holds = self._holds(interpreter, function, point)
                    if holds is None:
                        holds = instance.is_true(said, tables)
                    if point.is_reached and not holds:
                        raise Wrong(f"{function.__name__} is violated with n={instance.nodes}", position_of(function))
                    is_said = instance.is_true(said, tables)
                    if is_said != holds and (is_said or not is_open):
                        problem = f"{function.__name__} is {holds} in a state where its formula is {is_said}"
                        raise Wrong(problem, position_of(function))

    def _holds(self, interpreter: Interpreter, function: Callable[[Any], bool], point: Point) -> bool | None:
        """Whether a property is true, as the model's Python says; None where it speaks of earlier states."""
        try:
            return bool(interpreter.evaluate(function, point.state))
        except ModelMistake:
            return None

    def instances(self) -> list[tuple[Instance, list[Point]]]:
        """Instances, each with some states."""
        if not self._instances:
            least = self._rules.vocabulary.least
            for n in range(least, max(least, NODES) + 1):
                with suppress(ConclaveError):  # not every number of nodes may be possible
                    instance = self._instance(n)
                    self._instances.append((instance, points_of(instance, STATES if n <= NODES else STATES // 5)))
        return self._instances

    def _instance(self, nodes: int, numbers: int = Size.numbers) -> Instance:
        model = that_counts_on(with_size(self._model, Size(nodes, numbers)))
        return Instance(model, self._rules, self.coder, max(numbers, END))

    def check_states(self, size: Size, states: Sequence[State], claims: Sequence[Claim]) -> None:
        """Raises ``Wrong`` where a step or a predicate differs in one of some states, or in arbitrary others."""
        instance = self._instance(size.nodes, size.numbers)
        points = [Point(one, instance.remembered(one), is_reached=False) for one in states]
        for point in points:
            _Comparison(instance, self._steps, self._check_constants).run([point], most=None)
        others = points_of(instance, STATES // 5) if size.nodes > NODES else []
        _Comparison(instance, self._steps, self._check_constants).run(others)
        self._check_beginning(instance)
        for claim in claims:
            self._check_claim(instance, claim, [*points, *others])

    def _check_claim(self, instance: Instance, claim: Claim, points: Sequence[Point]) -> None:
        said, interpreter = self.coder.function(claim.formula), Interpreter(instance.model)
        for point in points:
            keep_going()
            with suppress(ModelFault, Undecided):
                holds = self._holds(interpreter, lambda model: claim.function(model, *claim.arguments), point)
                if holds is (not claim.value) and instance.is_true(said, instance.tables(point.state, point.memory)):
                    problem = f"{claim.function.__name__} is {holds} in a state where its formula is {claim.value}"
                    raise Wrong(problem, position_of(claim.function))

    def _check_beginning(self, instance: Instance) -> None:
        """That initial states are such for the formulas, too."""
        nothing: list[Table] = [
            frozenset() if one.value.sort == z3.BoolSort() else Held() for one in self._rules.leaves.values()
        ]
        for state in islice(instance.model.initial_states(), INITIAL):
            after = instance.tables(state, instance.remembered(state))
            self._beginning.check(instance, {}, nothing, after, f"the beginning with n={instance.nodes}")

    def _check_facts(self, instance: Instance, point: Point) -> None:
        """That what proofs take for granted is true of a state."""
        keep_going()
        tables = instance.tables(point.state, point.memory)
        if not all(instance.is_true(one, tables) for one in self._facts):
            raise Wrong(f"a variable has a value outside of its type with n={instance.nodes}")
        for leaf in self._rules.names:
            held = instance.table(leaf, point.state)
            if len({*held.values()}) < len(held):
                raise Wrong(f"{leaf.title} does not tell nodes apart", self._declared(leaf))
        self._check_constants(instance, point.state)

    def _check_constants(self, instance: Instance, state: State) -> None:
        for leaf, value in self._constants:
            (known,) = value((), instance.constants, instance.values(), None)
            if any(value != known for value in instance.held(leaf, state)):
                raise Wrong(
                    f"with n={instance.nodes}, {leaf.title} changes, although no formula says so", self._declared(leaf)
                )

    def _declared(self, leaf: Leaf) -> Position | None:
        found: Position | None = self._rules.vocabulary.declaration(leaf).position
        return found


class _Comparison:
    """The steps of an instance, each as the model takes it and as its formula says."""

    def __init__(
        self, instance: Instance, steps: dict[str, CodedStep], check_constants: Callable[[Instance, State], None]
    ) -> None:
        self._instance, self._steps, self._check_constants = instance, steps, check_constants
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._most: int | None = COMPARED
        self._done: dict[tuple[str, bool], int] = {}

    def run(self, points: Sequence[Point], most: int | None = COMPARED) -> None:
        """Raises ``Wrong`` where they differ. most: see ``COMPARED``; None: all steps."""
        self._most = most
        for point in Random(0).sample(points, len(points)):  # the first states of runs are much alike
            tables = self._instance.tables(point.state, point.memory)
            for one in self._interpreter.steps(point.state):
                keep_going()
                rule = self._rules[one.rule]
                if rule.name not in self._steps or self._is_enough(rule, is_possible=True):
                    continue
                outcome = self._interpreter.perform(point.state, one)
                if outcome is None:
                    self._check_impossible(rule, one, point, tables)
                elif outcome.state is not None and is_covered(self._instance, outcome.state):
                    self._check_possible(rule, outcome, point, tables)

    def _is_enough(self, rule: Rule, is_possible: bool) -> bool:
        return self._most is not None and self._done.get((rule.name, is_possible), 0) >= self._most

    def _check_possible(self, rule: Rule, outcome: StepOutcome, point: Point, tables: Sequence[Table]) -> None:
        coded, instance = self._steps.get(rule.name), self._instance
        what = f"{outcome.step} with n={instance.nodes}"
        assert outcome.state is not None
        if coded is None:
            return
        self._check_constants(instance, outcome.state)
        self._done[rule.name, True] = self._done.get((rule.name, True), 0) + 1
        after = instance.tables(outcome.state, instance.remembered(outcome.state, point.memory))
        coded.check(instance, instance.arguments(coded.step, outcome.step.arguments), tables, after, what)

    def _check_impossible(self, rule: Rule, one: Taken, point: Point, tables: Sequence[Table]) -> None:
        """That the formula does not allow a step either, where it says exactly when one is possible."""
        coded, instance = self._steps.get(rule.name), self._instance
        if coded is None or not coded.is_exact or rule.action is not Action.METHOD:
            return  # how many messages a network may still lose or double is left open
        if self._is_enough(rule, is_possible=False):
            return
        self._done[rule.name, False] = self._done.get((rule.name, False), 0) + 1
        if coded.allows(instance, instance.arguments(coded.step, one.arguments), tables):
            obstacle = self._interpreter.obstacle(point.state, one)
            if type(obstacle) is Disabled:  # a proof need not end at the horizon
                place = place_in(obstacle) or rule.position
                raise Wrong(f"{one} with n={instance.nodes} is not possible, but its formula says that it is", place)


def _is_about_owners(fact: Term) -> bool:
    """Whether a fact says whose name a value is, which no state tells directly."""
    return any(z3.is_app(one) and str(one.decl().name()).startswith("owner of ") for one in within(fact))

"""Differential testing of the formulas against the model's own Python code, on sampled states.

In small instances, both must agree on initial states, steps and properties, in reachable states and in other well-typed
ones. Havoc values may be chosen to match the model.
"""

from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from itertools import islice
from math import inf
from random import Random
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ConclaveError, Disabled, ModelFault, ModelMistake
from conclave.base.shared_work import shared_map
from conclave.engines.every_n.invariants.lemmas import Lemma
from conclave.engines.every_n.invariants.random_values import random_value
from conclave.engines.every_n.translation.evidence import PredicateFormula
from conclave.engines.every_n.translation.formulas import subterms, symbols_in
from conclave.engines.every_n.translation.signature import COPIES, Term, as_term
from conclave.engines.every_n.translation.transitions import TranslatedRules
from conclave.engines.every_n.translation.vocabulary import StateVariable
from conclave.engines.every_n.validation.coded_steps import CodedStep, PreState
from conclave.engines.every_n.validation.compiled_instance import InstanceSize, with_size
from conclave.engines.every_n.validation.errors import TranslationMismatch
from conclave.engines.every_n.validation.formula_code import FormulaCompiler, has_havoc_values
from conclave.engines.every_n.validation.instances import (
    COUNTER_VALUES,
    ConcreteInstance,
    GhostState,
    Table,
    TooManyCases,
    ValueTable,
)
from conclave.language.data import types
from conclave.language.data.counters import counter_values
from conclave.language.data.ever_sent import SentSetType
from conclave.language.diagnostics.source_positions import exception_position, position_of
from conclave.language.model import Model, Rule, RuleAction, State
from conclave.language.steps import Step as Taken
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.traces.absolute_counters import absolute_model

MAX_NODES = 4
"""Instances with up to this many nodes are always sampled."""

SAMPLED_STATES = 120
"""Number of reachable states sampled per instance."""

LARGE_INSTANCE_DIVISOR = 5
"""An instance with more than ``MAX_NODES`` nodes gets fewer states, by this factor."""

LEMMA_STATES = 60
"""Number of sampled states in which lemmas are evaluated."""

STEPS_PER_RULE = 30
"""Number of enabled steps, and of disabled ones, that are compared per rule and instance."""

COMPARED_INITIAL_STATES = 20
"""Number of initial states that are compared per instance."""

MAX_SUCCESSORS = 6
"""Number of steps that are followed from each sampled state."""

MUTATION_PROBABILITY = 0.7
"""The probability that a variable is mutated in a mutated state."""

INITIAL_POOL = 200
"""Number of initial states from which the starting states are chosen."""


@dataclass(frozen=True)
class SamplePoint:
    """A state with its history variables. Unless ``is_reached``, it is merely well typed."""

    state: State
    memory: GhostState
    is_reached: bool


def sample_points(instance: ConcreteInstance, limit: int) -> list[SamplePoint]:
    """Return at most ``limit`` reachable states, and half as many mutated ones."""
    random = Random(instance.nodes)
    interpreter = Interpreter(instance.model)
    initial = list(islice(instance.model.initial_states(), INITIAL_POOL))
    starts = random.sample(initial, min(len(initial), 1 + limit // 5))

    seen = dict.fromkeys((state, instance.ghost_state(state)) for state in starts)
    frontier = list(seen)
    taken = Counter[str]()
    while frontier and len(seen) < limit:
        check_deadlines()
        state, memory = frontier.pop(random.randrange(len(frontier)))
        moves = [(out.step.rule, out.state) for out in interpreter.outcomes(state) if out.state is not None]
        random.shuffle(moves)
        moves.sort(key=lambda e: taken[e[0]])  # prefer rules that were rarely taken
        for rule, target in moves[:MAX_SUCCESSORS]:
            taken[rule] += 1
            pair = target, instance.ghost_state(target, memory)
            if pair not in seen and is_covered(instance, target):
                seen[pair] = None
                frontier.append(pair)

    reached = [SamplePoint(state, memory, is_reached=True) for state, memory in seen]
    mutants = [_mutate_state(instance, point, random) for point in random.choices(reached, k=limit // 2)]
    return [*reached, *mutants]


def is_covered(instance: ConcreteInstance, state: State) -> bool:
    """Return whether all unbounded counters are within the range that the instance gives the formulas."""
    values = zip(instance.model.variables.values(), state, strict=True)
    return all(number < instance.end for typ, value in values for _, number in counter_values(typ, value))


def _mutate_state(instance: ConcreteInstance, point: SamplePoint, random: Random) -> SamplePoint:
    rules = instance.rules
    state = list(point.state)
    names = {leaf.variable for leaf in rules.identifiers}
    for k, (name, typ) in enumerate(instance.model.variables.items()):
        variable = rules.vocabulary.variables.get(name)
        is_mutable = isinstance(variable, StateVariable) and all(leaf.name in rules.leaves for leaf in variable.leaves)
        if is_mutable and name not in names and random.random() < MUTATION_PROBABILITY:
            state[k] = _mutate_value(typ, state[k], random)
    return SamplePoint(tuple(state), instance.ghost_state(tuple(state), point.memory), is_reached=False)


def _mutate_value(typ: Any, value: Any, random: Random) -> Any:
    if type(typ) is types.MapType:
        return tuple(_mutate_value(typ.element_type, item, random) if random.random() < 0.5 else item for item in value)
    if isinstance(typ, types.FifoType | types.BagType | SentSetType):
        return value if random.random() < 0.5 else typ.first
    return random_value(typ, random, COUNTER_VALUES - 2)


class SampledValidation:
    """Compares the formulas with the interpreter. Each check raises ``TranslationMismatch`` on a difference."""

    def __init__(self, model: Model, rules: TranslatedRules) -> None:
        self._model = model
        self._rules = rules
        self.coder = FormulaCompiler(rules.vocabulary, rules.leaves)
        self.steps = {step.name: CodedStep(step, self.coder) for step in (*rules.steps, *rules.impossible)}
        self._initial = CodedStep(rules.initially, self.coder)
        # A sample has no negative number of copies, and testing that would go through all possible messages.
        counted = {name for name, leaf in rules.leaves.items() if leaf.value is COPIES}
        tested = [fact for fact in rules.facts if counted.isdisjoint(symbols_in(fact))]
        self._facts = [self.coder.function(fact) for fact in tested if not _mentions_owner(fact)]

        vocabulary = rules.vocabulary
        constants = vocabulary.constants.items()
        self._constants = [(vocabulary.leaves[name], self.coder.function(as_term(value))) for name, value in constants]
        self._constant_cases: set[object] = set()  # the values that have passed ``check_constants``
        self._instances: list[tuple[ConcreteInstance, list[SamplePoint]]] = []

    def check_rules(self) -> None:
        """Compare initial states and steps, and check the axioms in reachable states."""
        list(shared_map(self._check_instance, self.instances()))

    def _check_instance(self, sample: tuple[ConcreteInstance, list[SamplePoint]]) -> None:
        instance, points = sample
        self._check_initial_states(instance)
        _StepComparison(instance, self).compare(points)
        for point in points:
            if point.is_reached:
                self._check_facts(instance, point)

    def check_lemmas(self, lemmas: Sequence[Lemma]) -> None:
        """Check that the lemmas hold in the reachable samples."""
        compiled = [(lemma, self.coder.function(lemma.closed)) for lemma in lemmas]
        for instance, points in self.instances():
            for point in points[:: 1 + len(points) // LEMMA_STATES]:
                check_deadlines()
                tables = instance.tables(point.state, point.memory)
                if not point.is_reached:
                    continue
                for lemma, function in compiled:
                    with suppress(TooManyCases):
                        if not instance.is_true(function, tables):
                            problem = f"a lemma of the proof is violated with n={instance.nodes}"
                            raise TranslationMismatch(f"{problem}: {lemma.description or lemma.formula}")

    def check_property(self, function: Callable[[Any], bool], goal: Lemma) -> None:
        """Check that a property holds in the reachable samples, and agrees with its formula in all samples."""
        compiled = self.coder.function(goal.closed)
        has_havoc = has_havoc_values(goal.closed)
        for instance, points in self.instances():
            interpreter = Interpreter(instance.model)
            for point in points:
                check_deadlines()
                tables = instance.tables(point.state, point.memory)
                with suppress(ModelFault, TooManyCases):
                    holds = self._holds(interpreter, function, point)
                    if holds is None:
                        holds = instance.is_true(compiled, tables)
                    if point.is_reached and not holds:
                        problem = f"{function.__name__} is violated with n={instance.nodes}"
                        raise TranslationMismatch(problem, position_of(function))

                    formula_holds = instance.is_true(compiled, tables)
                    # A formula with havoc values may be false where the property holds, but never the reverse.
                    if formula_holds != holds and (formula_holds or not has_havoc):
                        problem = f"{function.__name__} is {holds} in a state where its formula is {formula_holds}"
                        raise TranslationMismatch(problem, position_of(function))

    def _holds(self, interpreter: Interpreter, function: Callable[[Any], bool], point: SamplePoint) -> bool | None:
        """Evaluate a property in Python. Return None if it refers to history variables."""
        try:
            return bool(interpreter.evaluate(function, point.state))
        except ModelMistake:
            return None

    def instances(self) -> list[tuple[ConcreteInstance, list[SamplePoint]]]:
        if not self._instances:
            min_nodes = self._rules.vocabulary.min_nodes
            for n in range(min_nodes, max(min_nodes, MAX_NODES) + 1):
                with suppress(ConclaveError):  # the model may reject some numbers of nodes
                    instance = self._instance(n)
                    limit = SAMPLED_STATES if n <= MAX_NODES else SAMPLED_STATES // LARGE_INSTANCE_DIVISOR
                    self._instances.append((instance, sample_points(instance, limit)))
        return self._instances

    def _instance(self, nodes: int, numbers: int = InstanceSize.numbers) -> ConcreteInstance:
        model = absolute_model(with_size(self._model, InstanceSize(nodes, numbers)))
        return ConcreteInstance(model, self._rules, self.coder, max(numbers, COUNTER_VALUES))

    def check_states(self, size: InstanceSize, states: Sequence[State], predicates: Sequence[PredicateFormula]) -> None:
        """Compare steps and predicates in the given states and, for a large instance, in random ones."""
        instance = self._instance(size.nodes, size.numbers)
        points = [SamplePoint(state, instance.ghost_state(state), is_reached=False) for state in states]
        for point in points:
            _StepComparison(instance, self, limit=inf).compare([point])

        sampled = []
        if size.nodes > MAX_NODES:
            sampled = sample_points(instance, SAMPLED_STATES // LARGE_INSTANCE_DIVISOR)
        _StepComparison(instance, self).compare(sampled)
        self._check_initial_states(instance)
        for predicate in predicates:
            self._check_predicate(instance, predicate, [*points, *sampled])

    def _check_predicate(
        self, instance: ConcreteInstance, pred: PredicateFormula, points: Sequence[SamplePoint]
    ) -> None:
        coded = self.coder.function(pred.formula)
        interpreter = Interpreter(instance.model)
        for point in points:
            check_deadlines()
            with suppress(ModelFault, TooManyCases):
                holds = self._holds(interpreter, lambda model: pred.function(model, *pred.arguments), point)
                if holds is (not pred.value) and instance.is_true(coded, instance.tables(point.state, point.memory)):
                    problem = f"{pred.function.__name__} is {holds} in a state where its formula is {pred.value}"
                    raise TranslationMismatch(problem, position_of(pred.function))

    def _check_initial_states(self, instance: ConcreteInstance) -> None:
        leaves = self._rules.leaves.values()
        empty: list[Table] = [frozenset() if leaf.value.sort == z3.BoolSort() else ValueTable() for leaf in leaves]
        for state in islice(instance.model.initial_states(), COMPARED_INITIAL_STATES):
            after = instance.tables(state, instance.ghost_state(state))
            self._initial.check(PreState(instance, {}, empty), after, f"the beginning with n={instance.nodes}")

    def _check_facts(self, instance: ConcreteInstance, point: SamplePoint) -> None:
        check_deadlines()
        tables = instance.tables(point.state, point.memory)
        vocabulary = self._rules.vocabulary
        if not all(instance.is_true(fact, tables) for fact in self._facts):
            raise TranslationMismatch(f"a variable has a value outside of its type with n={instance.nodes}")
        for leaf in self._rules.identifiers:
            table = instance.table(leaf, point.state)
            if len({*table.values()}) < len(table):
                problem = f"{leaf.title} does not tell nodes apart"
                raise TranslationMismatch(problem, vocabulary.declaration(leaf).position)
        self.check_constants(instance, point.state)

    def check_constants(self, instance: ConcreteInstance, state: State) -> None:
        values = dict(zip(instance.model.variables, state, strict=True))
        for leaf, value in self._constants:
            case = instance, leaf, values[leaf.variable]
            if case in self._constant_cases:
                continue
            (expected,) = value((), instance.constants, instance.values(), None)
            if any(value != expected for value in instance.leaf_values(leaf, state)):
                problem = f"with n={instance.nodes}, {leaf.title} changes, although no formula says so"
                raise TranslationMismatch(problem, self._rules.vocabulary.declaration(leaf).position)
            self._constant_cases.add(case)


class _StepComparison:
    """Compares the interpreter's steps in one instance with their formulas, up to ``limit`` of each rule."""

    def __init__(
        self, instance: ConcreteInstance, validation: SampledValidation, limit: float = STEPS_PER_RULE
    ) -> None:
        self._instance = instance
        self._steps = validation.steps
        self._check_constants = validation.check_constants
        self._interpreter = Interpreter(instance.model)
        self._rules = {rule.name: rule for rule in instance.model.rules}
        self._limit = limit
        self._done = Counter[tuple[str, bool]]()

    def compare(self, points: Sequence[SamplePoint]) -> None:
        for point in Random(0).sample(points, len(points)):  # shuffled, since the first states of runs are similar
            tables = self._instance.tables(point.state, point.memory)
            for step in self._interpreter.steps(point.state):
                check_deadlines()
                rule = self._rules[step.rule]
                if rule.name not in self._steps or self._done[rule.name, True] >= self._limit:
                    continue
                outcome = self._interpreter.perform(point.state, step)
                if outcome is None:
                    self._check_disabled(rule, step, point, tables)
                elif outcome.state is not None and is_covered(self._instance, outcome.state):
                    self._check_enabled(rule, outcome, point, tables)

    def _check_enabled(self, rule: Rule, outcome: StepOutcome, point: SamplePoint, tables: Sequence[Table]) -> None:
        coded = self._steps[rule.name]
        instance = self._instance
        label = f"{outcome.step} with n={instance.nodes}"
        assert outcome.state is not None
        self._check_constants(instance, outcome.state)
        self._done[rule.name, True] += 1

        after = instance.tables(outcome.state, instance.ghost_state(outcome.state, point.memory))
        coded.check(PreState(instance, instance.arguments(coded.step, outcome.step.arguments), tables), after, label)

    def _check_disabled(self, rule: Rule, step: Taken, point: SamplePoint, tables: Sequence[Table]) -> None:
        """Check that an exact guard also rejects a step that the interpreter rejects."""
        coded = self._steps[rule.name]
        instance = self._instance
        if not coded.is_exact or rule.action is not RuleAction.METHOD:
            return  # the formulas do not track how many messages may still be lost or duplicated
        if self._done[rule.name, False] >= self._limit:
            return

        self._done[rule.name, False] += 1
        if coded.allows(PreState(instance, instance.arguments(coded.step, step.arguments), tables)):
            obstacle = self._interpreter.obstacle(point.state, step)
            if type(obstacle) is Disabled:  # a proof need not end at the horizon
                problem = f"{step} with n={instance.nodes} is not possible, but its formula says that it is"
                raise TranslationMismatch(problem, exception_position(obstacle) or rule.position)


def _mentions_owner(fact: Term) -> bool:
    """Return whether a fact uses the inverse of an identifier function, for which states have no table."""
    return any(z3.is_app(term) and str(term.decl().name()).startswith("owner of ") for term in subterms(fact))

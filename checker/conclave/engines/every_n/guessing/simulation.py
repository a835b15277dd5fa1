"""Random runs of the formulas, with their ghost variables.

Unlike runs of the model, they reorder all messages and ignore bounds, as a proof does. So what is false in one of their
states cannot be proved.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache, partial
from itertools import accumulate, chain, islice, product
from operator import ne
from random import Random
from typing import Any, NamedTuple

import z3

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ConclaveError
from conclave.engines.every_n.invariants.random_values import random_start
from conclave.engines.every_n.invariants.structures import NONE
from conclave.engines.every_n.translation.evidence import ChoiceWitness
from conclave.engines.every_n.translation.formulas import with_sizes
from conclave.engines.every_n.translation.history import LinkHistory
from conclave.engines.every_n.translation.signature import COPIES, Leaf, ScalarKind, Term, members_of
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.translation.writes import Write
from conclave.engines.every_n.validation.coded_steps import key_names
from conclave.engines.every_n.validation.errors import TranslationMismatch
from conclave.engines.every_n.validation.formula_code import FormulaCompiler, Function
from conclave.engines.every_n.validation.instances import ConcreteInstance, CopyTable, Key, Subsets, Table, ValueTable
from conclave.language.data.variant import copy_model
from conclave.language.model import Model, RuleAction
from conclave.language.rules import RuleKind

NUMBERS = 10
"""Unbounded numbers stay below this limit."""

STEPS_PER_NODE = 16
"""A run has up to this many steps for each node."""

MIN_LENGTH = 5
"""If the runs are shorter than this on average, fewer states are sampled."""

TRIES = 100
"""A run ends after this many disabled steps in a row."""

RATES = (0.05, 0.3, 1, 1)
"""Each run draws one of these rates for each rule and each link, so that some runs are calm and others are not."""

MESSAGE_RATES = (0.03, 1, 1, 1, 1)
"""Likewise for each message, so that some arrive very late."""

CONTINUED = 0.6
"""This share of the runs continues from an earlier state. Rare effects lead there as often as common ones."""

OVERDRAWN = 0.5
"""The probability that a fault leaves an ignored budget unchanged."""

DELIVERY_RATE = 2
FAULT_RATE = 0.3

Effect = tuple[object, ...]
"""The name of a step, which tables it has changed, and their ``_variety`` afterwards."""


class SampledState(NamedTuple):
    """A state: the values of n and of the other limits, and a table for each function of the rules."""

    constants: Mapping[str, int]
    tables: Sequence[Table]


class Transition(NamedTuple):
    step: str
    before: SampledState
    after: SampledState


class _Choice(NamedTuple):
    """A havoc value that has to satisfy a condition, which reads it as ``variable``."""

    variable: str
    parameters: Sequence[str]
    is_allowed: Function


class _Oracle:
    """Draws the havoc values of one step. One that the guard constrains gets an allowed value."""

    def __init__(
        self, instance: ConcreteInstance, state: SampledState, choice: Callable[[str], _Choice | None], random: Random
    ) -> None:
        self._instance = instance
        self._state = state
        self._choice = choice
        self._random = random
        self._chosen: dict[tuple[str, Key], Any] = {}

    def __call__(self, name: str, range_index: int, key: Key) -> Any:
        if (name, key) not in self._chosen:
            values = [*self._instance.values()[range_index]]
            if choice := self._choice(name):
                values = [value for value in values if self._allows(choice, key, value)] or values
            self._chosen[name, key] = self._random.choice(values)
        return self._chosen[name, key]

    def _allows(self, choice: _Choice, key: Key, value: Any) -> bool:
        constants = {**self._state.constants, **dict(zip(choice.parameters, key, strict=True)), choice.variable: value}
        return bool(choice.is_allowed(self._state.tables, constants, self._instance.values(), self)[0])


class _CodedWrite:
    """A write as a Python function. One that empties a collection is tried on the present elements only."""

    def __init__(self, leaf: Leaf, write: Write, coder: FormulaCompiler) -> None:
        self.index = coder.table_index[leaf.name]
        is_absent = z3.is_false(write.value) or (leaf.value is COPIES and write.value.eq(z3.IntVal(0)))
        self.is_clearing = is_absent and bool(write.loop_vars)
        if self.is_clearing:
            variables = key_names(leaf)
            self.applies = coder.function(write.at(tuple(variables))[0])
            self.effect = coder.function(z3.BoolVal(True), write.value, *variables)
        else:
            variables = [loop.variable for loop in write.loop_vars]
            parts = zip((leaf.value, *leaf.keys), (write.value, *write.keys), strict=True)
            fits = z3.And([kind.contains(part) for kind, part in parts])
            self.applies = coder.function(z3.And(write.condition, *(loop.in_range for loop in write.loop_vars)))
            self.effect = coder.function(fits, write.value, *write.keys)
        self.names = [*map(name_of, variables)]


class _CodedStep:
    """A step as Python functions. ``network`` is the index of the table from which it takes a message."""

    def __init__(self, step: GuardedTransition, model: Model, coder: FormulaCompiler, written: Sequence[Leaf]) -> None:
        self.name = step.name
        self.arguments = [*map(name_of, step.parameters)]
        self.is_enabled = coder.function(z3.And([condition for condition, _ in step.requirements]))
        self.facts = coder.function(step.guard) if coder.vocabulary.tallies else None
        self.writes = [_CodedWrite(leaf, write, coder) for leaf in written for write in step.writes.get(leaf.name, ())]

        self.network: int | None = None
        self.rate: float = 1
        rule = next((rule for rule in model.rules if rule.name == step.name), None)
        if rule is not None:
            self.network = coder.table_index.get(f"self.{rule.network}")
            if rule.kind is RuleKind.FAULT or rule.action is not RuleAction.METHOD:
                self.rate = FAULT_RATE
            elif rule.network is not None:
                self.rate = DELIVERY_RATE


class Simulation:
    """Samples runs of ``rules``, which start in initial states of ``model``.

    ``ignored_budgets``: faults often leave these unchanged. A lemma that does not read them has to hold even so.
    """

    def __init__(self, model: Model, rules: TranslatedRules, ignored_budgets: Collection[Leaf] = ()) -> None:
        self._model = model
        self._rules = rules
        self._random = Random(0)
        self._coder = coder = FormulaCompiler(rules.vocabulary, rules.leaves)
        self._instances: dict[int, ConcreteInstance] = {}
        self._false_fact = ""
        self._domain = cache(self._values_of)
        self._function = cache(coder.function)
        self._choice = cache(self._choice_of)
        self._unspent = [coder.table_index[leaf.name] for leaf in ignored_budgets]
        self._reached: dict[int, dict[Effect, list[Sequence[Table]]]] = {}

        links = {history.leaf: history.tracked[0] for history in rules.histories if isinstance(history, LinkHistory)}
        index = coder.table_index
        self._links = [(index[ghost.name], index[net.name]) for ghost, net in links.items() if net.name in index]
        written = [leaf for leaf in rules.leaves.values() if leaf not in links]
        declared = rules.vocabulary.leaves
        self._ghosts = [leaf for leaf in rules.leaves.values() if leaf.name not in declared]
        self._steps = [_CodedStep(step, model, coder, written) for step in rules.steps]
        self._first = _CodedStep(rules.initially, model, coder, [leaf for leaf in written if leaf in self._ghosts])

    def states(self, nodes: int, count: int) -> list[SampledState]:
        """Return about ``count`` states of further runs. There are none if the model rejects this number of nodes."""
        return [transition.after for transition in self.transitions(nodes, count)]

    def transitions(self, nodes: int, count: int) -> list[Transition]:
        """Like ``states``, with the step that has led to each. The first step of a run starts in its own result."""
        if nodes not in self._instances:
            try:
                small = copy_model(self._model, parameters={"n": nodes})
            except ConclaveError:
                return []
            self._instances[nodes] = ConcreteInstance(small, self._rules, self._coder, NUMBERS)
        instance = self._instances[nodes]
        runs = (self._run(instance) for _ in range(count // MIN_LENGTH + 1))
        return list(islice(chain.from_iterable(runs), count))

    def transitions_from(self, start: SampledState, runs: int) -> list[Transition]:
        """Return the steps of some runs from a state, which need not be reachable."""
        instance = self._instances[start.constants["n"]]
        return [transition for _ in range(runs) for transition in self._run(instance, start.tables)]

    def evaluator(self, *terms: Term) -> Callable[[SampledState, Mapping[str, int]], Sequence[Any]]:
        """Return a function that evaluates ``terms`` in a sample, given the values of their variables."""
        function: Function = self._function(*terms)

        def evaluate(sample: SampledState, variables: Mapping[str, int]) -> Any:
            instance = self._instances[sample.constants["n"]]
            state = SampledState({**sample.constants, **variables}, sample.tables)
            oracle = _Oracle(instance, state, self._choice, self._random)
            return function(state.tables, state.constants, instance.values(), oracle)

        return evaluate

    def satisfies(self, samples: Sequence[SampledState], formula: Term) -> bool:
        """Return whether a closed formula holds in all ``samples``, for random havoc values."""
        function: Function = self._function(formula)
        for constants, tables in samples:
            check_deadlines()
            instance = self._instances[constants["n"]]
            oracle = _Oracle(instance, SampledState(constants, tables), self._choice, self._random)
            if not function(tables, constants, instance.values(), oracle)[0]:
                return False
        return True

    def check_tallies(self, samples: Sequence[SampledState]) -> None:
        """Raise ``TranslationMismatch`` if a step has assumed a false fact, or a counted set has not its size."""
        if self._false_fact:
            raise TranslationMismatch(self._false_fact)
        index = self._coder.table_index
        for tally, (_, tables) in product(self._rules.vocabulary.tallies.values(), samples):
            if Counter(key[:1] for key in tables[index[tally.members.name]]) != Counter(tables[index[tally.size.name]]):
                raise TranslationMismatch(f"the set {tally.members.name} has another size than the formulas say")

    def _run(self, instance: ConcreteInstance, tables: Sequence[Table] | None = None) -> Iterator[Transition]:
        random = self._random
        sample = partial(SampledState, instance.constants)
        reached = self._reached.setdefault(instance.nodes, {})
        length = STEPS_PER_NODE * instance.nodes
        if tables is not None:
            length //= 2
        elif reached and random.random() < CONTINUED:
            tables = random.choice(random.choice([*reached.values()]))
            length //= 2
        elif (tables := self._initial_tables(instance)) is not None:
            yield Transition(self._first.name, sample(tables), sample(tables))

        if tables is not None:
            for step, after in islice(self._walk(instance, tables), length):
                reached.setdefault((step.name, *map(ne, tables, after), *map(_variety, after)), []).append(after)
                yield Transition(step.name, sample(tables), sample(after))
                tables = after

    def _walk(self, instance: ConcreteInstance, tables: Sequence[Table]) -> Iterator[tuple[_CodedStep, list[Table]]]:
        """Yield random steps, each with the state after it."""
        random = self._random
        rates = [step.rate * random.choice(RATES) for step in self._steps]
        link_rate = cache(lambda link: random.choice(RATES))
        message_rate = cache(lambda key: link_rate(key[:2]) * random.choice(MESSAGE_RATES))
        while taken := self._random_step(instance, tables, rates, message_rate):
            check_deadlines()
            _, after = taken
            if random.random() < OVERDRAWN:
                for k in self._unspent:
                    after[k] = tables[k]
            tables = after
            yield taken

    def _random_step(
        self,
        instance: ConcreteInstance,
        before: Sequence[Table],
        rates: Sequence[float],
        message_rate: Callable[[Key], float],
    ) -> tuple[_CodedStep, list[Table]] | None:
        """Return a step that changes the state, and the next state. Return None if none is found."""
        moves: list[tuple[_CodedStep, Key]] = []
        weights = []
        for step, rate in zip(self._steps, rates, strict=True):
            if step.network is None:
                moves.append((step, ()))
                weights.append(rate)
                continue
            for key in sorted(before[step.network]):
                source, target, *parts = key
                moves.append((step, (target, source, *parts)))
                weights.append(rate * message_rate(key))

        totals = list(accumulate(weights))
        for _ in range(TRIES if moves else 0):
            ((step, given),) = self._random.choices(moves, cum_weights=totals)
            after = self._take(instance, step, given, before)
            if after is not None and after != before:
                return step, after
        return None

    def _choice_of(self, name: str) -> _Choice | None:
        witness = self._rules.vocabulary.witnesses.get(name)
        if witness is None or not isinstance(witness.meaning, ChoiceWitness):
            return None
        meaning = witness.meaning
        return _Choice(
            name_of(meaning.variable), [*map(name_of, witness.parameters)], self._function(meaning.condition)
        )

    def _initial_tables(self, instance: ConcreteInstance) -> Sequence[Table] | None:
        state = tuple(random_start(values, self._random) for values in instance.model.initial_values.values())
        tables: list[Table] = []
        for leaf in self._rules.leaves.values():
            if leaf not in self._ghosts:
                tables.append(instance.table(leaf, state))
            else:
                tables.append(frozenset() if leaf.value.low is None else ValueTable())
        return self._take(instance, self._first, (), tables)

    def _take(
        self, instance: ConcreteInstance, step: _CodedStep, given: Key, before: Sequence[Table]
    ) -> list[Table] | None:
        """Take a step whose first arguments are ``given``. Return None if it is disabled, or leaves a type."""
        constants = {**instance.constants, **dict(zip(step.arguments, given, strict=False))}
        for name in step.arguments[len(given) :]:
            constants[name] = self._random.choice(self._domain(name, instance.nodes) or [NONE])
        oracle = _Oracle(instance, SampledState(constants, before), self._choice, self._random)
        context = before, constants, instance.values(), oracle
        if not step.is_enabled(*context)[0]:
            return None
        if step.facts is not None and not step.facts(*context)[0]:
            self._false_fact = f"step {step.name} with n={instance.nodes} assumes something false of a counted set"

        after = list(before)
        for write in step.writes:
            domains = (self._domain(name, instance.nodes) for name in write.names)
            for values in after[write.index] if write.is_clearing else product(*domains):
                constants.update(zip(write.names, values, strict=True))
                if write.applies(*context)[0]:
                    fits, value, *key = write.effect(*context)
                    if fits:
                        after[write.index] = _with_entry(after[write.index], tuple(key), value)
                    elif NONE not in key:  # a history skips None
                        return None
        for ghost, network in self._links:
            after[ghost] = after[ghost].union(after[network])
        return after

    def _values_of(self, name: str, nodes: int) -> Sequence[Any]:
        return self._members(self._rules.vocabulary.kinds[name], nodes)

    def _members(self, kind: ScalarKind, nodes: int) -> Sequence[Any]:
        if kind.element is not None:
            return list(Subsets(self._members(kind.element, nodes)))
        if members := members_of(kind.sort):
            return range(len(members))

        numbers = range(NUMBERS)
        with suppress(AttributeError, z3.Z3Exception):  # the limits may be missing, or depend on the state
            sizes = self._rules.vocabulary.sizes(nodes, NUMBERS)
            numbers = range(with_sizes(kind.low, sizes).as_long(), with_sizes(kind.high, sizes).as_long())
        return [NONE, *numbers] if kind.optional else numbers


def _variety(table: Table) -> int:
    """Return whether a table has no, one or several values."""
    return min(len(table if isinstance(table, frozenset | CopyTable) else {*table.values()}), 2)


def _with_entry(table: Table, key: Key, value: Any) -> Table:
    if isinstance(table, frozenset):
        return table | {key} if value else table - {key}
    changed = type(table)(table)
    changed[key] = value
    if isinstance(table, CopyTable) and not value:
        del changed[key]
    return changed

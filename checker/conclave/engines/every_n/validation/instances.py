"""Concrete instances: states as tables, on which the compiled formulas are evaluated.

``ConcreteInstance`` converts a state of the interpreter to a table for each function of the formulas, and updates the
history variables along a run. ``sampled.py`` passes these tables to the Python functions that ``formula_code.py`` has
made from the formulas.

Havoc values are found by backtracking, without a solver. A formula asks an oracle for each, and if that value is not
chosen yet, ``is_satisfiable`` tries every candidate and evaluates the formula again.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from functools import cache
from itertools import combinations, islice
from random import Random
from typing import Any

import z3

from conclave.engines.every_n.invariants.random_values import random_value
from conclave.engines.every_n.invariants.structures import (
    COLLECTIONS,
    NONE,
    element_type,
    entries_of,
    map_entries,
    numbers_of,
)
from conclave.engines.every_n.translation.formulas import with_sizes
from conclave.engines.every_n.translation.history import History, LinkHistory
from conclave.engines.every_n.translation.records import constants_of
from conclave.engines.every_n.translation.signature import COPIES, Leaf, ScalarKind, Term
from conclave.engines.every_n.translation.term_views import name_of
from conclave.engines.every_n.translation.transitions import GuardedTransition, TranslatedRules
from conclave.engines.every_n.translation.vocabulary import StateVariable
from conclave.engines.every_n.validation.formula_code import FormulaCompiler, Function
from conclave.language.data import types
from conclave.language.model import Model, State
from conclave.language.steps import Argument

COUNTER_VALUES = 6
"""Number of values that an unbounded counter has."""

MAX_TRIES = 4000
"""Number of conditions that one search for havoc values may evaluate."""

MAX_HAVOC_VALUES = 300
"""Number of havoc values that such a search may assign. Each one takes a level of recursion."""

Key = tuple[int, ...]
Table = Any
"""The set of keys at which a function is true, or a value for each key."""

GhostState = tuple[frozenset[Key], ...]
"""The contents of each history variable."""


class ValueTable(dict[Key, int]):
    """A value for each key. Other keys do not matter, and yield some value of the type."""

    fallback: int = 0

    def __missing__(self, key: Key) -> int:
        return next(iter(self.values()), self.fallback)


class CopyTable(ValueTable):
    """The number of copies of each message in transit."""

    def __missing__(self, key: Key) -> int:
        return 0


class Subsets(Collection[frozenset[Any]]):
    """All subsets of some values, smallest first, without storing them."""

    def __init__(self, values: Collection[Any]) -> None:
        self._values = values

    def __len__(self) -> int:
        return 1 << len(self._values)

    def __contains__(self, item: object) -> bool:
        return isinstance(item, frozenset) and item <= {*self._values}

    def __iter__(self) -> Iterator[frozenset[Any]]:
        for size in range(len(self._values) + 1):
            yield from map(frozenset, combinations(self._values, size))


class TooManyCases(Exception):
    """The search for havoc values has reached a limit."""


class _UnassignedHavoc(Exception):
    """A formula has read a havoc value that is not assigned yet."""

    def __init__(self, key: tuple[str, Key], range_index: int) -> None:
        self.key = key
        self.range_index = range_index


class ConcreteInstance:
    """A model with a fixed number of nodes, whose unbounded counters are not normalized and stay below ``end``."""

    def __init__(self, model: Model, rules: TranslatedRules, coder: FormulaCompiler, end: int = COUNTER_VALUES) -> None:
        self.model = model
        self.rules = rules
        self.coder = coder
        self.end = end
        self.nodes = int(model.parameters["n"])
        self._sizes = rules.vocabulary.sizes(self.nodes, end)
        self.constants: dict[str, Any] = {str(name): size for name, size in self._sizes.items()}
        numbers = integer_bounds(types_of(model))
        self._numbers = range(min([0, *numbers]) - 1, max([self.nodes, end, *numbers]) + 2)
        self._values: list[Collection[Any]] = []
        self._domain = cache(self._declared_values)
        self._tables: dict[tuple[str, Any], Mapping[str, Table]] = {}

    def tables(self, state: State, memory: GhostState = ()) -> list[Table]:
        """Return the table of each function of the rules in a state."""
        tables: dict[str, Table] = {}
        for name, value in zip(self.model.variables, state, strict=True):
            tables |= self._variable_tables(name, value)
        ghosts = {history.leaf.name: keys for history, keys in zip(self.rules.histories, memory, strict=True)}
        return [tables[name] if name in tables else ghosts[name] for name in self.rules.leaves]

    def table(self, leaf: Leaf, state: State) -> Table:
        """Return the table of one function, which may be constant."""
        index = list(self.model.variables).index(leaf.variable)
        return self._variable_tables(leaf.variable, state[index])[leaf.name]

    def leaf_values(self, leaf: Leaf, state: State) -> Iterator[Any]:
        """Yield all values of a function, which may be constant. For sets and links, one per element."""
        variable = self.rules.vocabulary.variable_of(leaf)
        if variable.leaves[0].is_length:
            table = self.table(leaf, state)
            if isinstance(table, ValueTable):
                yield from table.values()
            else:
                yield from map(bool, table)
            return

        index = variable.leaves.index(leaf)
        value = state[list(self.model.variables).index(leaf.variable)]
        yield from (values[index] for _, values in entries_of(self.model.variables[leaf.variable], value))

    def ghost_state(self, state: State, memory: GhostState | None = None) -> GhostState:
        """Update the history variables for ``state``. ``memory`` is None for an initial state."""
        current = tuple(frozenset(self._current_entries(history, state)) for history in self.rules.histories)
        return current if memory is None else tuple(map(frozenset.union, memory, current))

    def _current_entries(self, history: History, state: State) -> Iterator[Key]:
        tables = [self.table(leaf, state) for leaf in history.tracked]
        if isinstance(history, LinkHistory):
            yield from tables[0]
            return
        flags = [self.table(leaf, state) for leaf in history.presence_flags]
        typ = self.model.variables[history.tracked[0].variable]
        for key in (numbers_of(typ.domain, node) for node in typ.keys):  # type: ignore[attr-defined]
            values = tuple(key in table if isinstance(table, frozenset) else table[key] for table in tables)
            if NONE not in values and all(key in table for table in flags):
                yield (*key, *values)

    def _variable_tables(self, name: str, value: Any) -> Mapping[str, Table]:
        if (name, value) not in self._tables:
            variable = self.rules.vocabulary.variables.get(name)
            tables: dict[str, Table] = {}
            if isinstance(variable, StateVariable) and variable.leaves[0].is_length:
                tables = _queue_tables(variable, list(map_entries(self.model.variables[name], value)))
            elif isinstance(variable, StateVariable):
                entries = [*entries_of(self.model.variables[name], value)]
                for index, leaf in enumerate(variable.leaves):
                    if leaf.value.sort == z3.BoolSort():
                        tables[leaf.name] = frozenset(keys for keys, values in entries if values[index])
                    elif leaf.value is COPIES:
                        tables[leaf.name] = CopyTable(Counter(keys for keys, _ in entries))
                    else:
                        tables[leaf.name] = ValueTable({keys: values[index] for keys, values in entries})
            self._tables[name, value] = tables
        return self._tables[name, value]

    def random_key(self, leaf: Leaf, random: Random) -> Key | None:
        """Return a random key of a function, or None for history variables and queues."""
        variable = self.rules.vocabulary.variables.get(leaf.variable)
        is_queue = isinstance(variable, StateVariable) and variable.leaves[0].is_length
        typ = self.model.variables.get(leaf.variable)
        if is_queue or typ is None:
            return None
        return tuple(_random_key(typ, random))

    def arguments(self, step: GuardedTransition, given: Sequence[Argument]) -> dict[str, Any]:
        """Bind the constants for a step's parameters to concrete arguments."""
        bindings: dict[str, Any] = {}
        for symbolic, argument in zip(step.arguments, given, strict=False):
            if parts := constants_of(symbolic):
                bindings |= zip(map(name_of, parts), numbers_of(argument.type, argument.value), strict=True)
        return bindings

    # Evaluation of formulas.

    def values(self) -> Sequence[Collection[Any]]:
        """Return the values for each of the compiler's ranges, with one extra value on both sides."""
        for sort, kind in self.coder.ranges[len(self._values) :]:
            self._values.append(self._values_of(sort, kind))
        return self._values

    def _values_of(self, sort: Any, kind: ScalarKind | None) -> Collection[Any]:
        if sort == z3.BoolSort():
            return (False, True)
        if sort.kind() == z3.Z3_ARRAY_SORT:
            return Subsets(self._values_of(sort.domain(), None if kind is None else kind.element))
        if sort != z3.IntSort():
            return range(sort.num_constructors())

        if kind is not None:
            low = self._number(kind.low)
            high = self._number(kind.high)
            if low is not None and high is not None:
                return (NONE, *range(low - 1, high + 1))
        return (NONE, *self._numbers)

    def _number(self, bound: Term) -> int | None:
        """Evaluate a bound of a type, or return None if the instance does not determine it."""
        value = with_sizes(bound, self._sizes)
        return int(value.as_long()) if z3.is_int_value(value) else None

    def _declared_values(self, kind: ScalarKind) -> Collection[Any]:
        values = self._values_of(kind.sort, kind)
        if kind.low is None:
            return values
        return range(self._number(kind.low) or 0, self._number(kind.high) or 0) or values

    def random_value(self, variable: str, random: Random) -> Any:
        values = self._domain(self.rules.vocabulary.kinds[variable])
        return next(islice(values, random.randrange(len(values)), None))

    def is_satisfiable(self, conditions: Sequence[Callable[[Any], bool]]) -> bool:
        """Search for havoc values that satisfy all ``conditions``, by backtracking. Raises ``TooManyCases``."""
        values = self.values()
        chosen: dict[tuple[str, Key], Any] = {}
        tries = 0

        def oracle(name: str, range_index: int, key: Key) -> Any:
            if (name, key) not in chosen:
                raise _UnassignedHavoc((name, key), range_index)
            return chosen[name, key]

        def holds(first: int) -> bool:
            nonlocal tries
            for k in range(first, len(conditions)):
                tries += 1
                if tries > MAX_TRIES or len(chosen) > MAX_HAVOC_VALUES:
                    raise TooManyCases
                try:
                    if not conditions[k](oracle):
                        return False
                except _UnassignedHavoc as missing:
                    key = missing.key
                    range_index = missing.range_index
                else:
                    continue

                # The condition has read a value that is not chosen yet: try each, and evaluate it again.
                for value in values[range_index]:
                    chosen[key] = value
                    if holds(k):
                        return True
                    del chosen[key]
                return False
            return True

        return holds(0)

    def is_true(self, function: Function, tables: Sequence[Table]) -> bool:
        """Return whether a formula holds in a state for all havoc values. Raises ``TooManyCases``."""
        values = self.values()
        return not self.is_satisfiable([lambda oracle: not all(function(tables, self.constants, values, oracle))])


def _queue_tables(variable: StateVariable, queues: Sequence[tuple[Key, Any, Any]]) -> dict[str, Table]:
    length, *parts = variable.leaves
    tables: dict[str, Table] = {length.name: ValueTable({keys: len(items) for keys, _, items in queues})}
    for k, leaf in enumerate(parts):
        entries = {}
        for keys, queue_type, items in queues:
            for position, item in enumerate(items):
                entries[(*keys, position)] = numbers_of(queue_type.element_type, item)[k]

        if leaf.value.sort == z3.BoolSort():
            tables[leaf.name] = frozenset(key for key, item in entries.items() if item)
        else:
            tables[leaf.name] = ValueTable(entries)
            element = queues[0][1].element_type
            tables[leaf.name].fallback = numbers_of(element, element.first)[k]
    return tables


def _random_key(typ: Any, random: Random) -> Iterator[int]:
    if isinstance(typ, COLLECTIONS):
        yield from numbers_of(element_type(typ), random_value(element_type(typ), random, COUNTER_VALUES))
    elif isinstance(typ, types.MapType):
        yield from numbers_of(typ.domain, random.choice(typ.keys))
        yield from _random_key(typ.element_type, random)


def types_of(model: Model) -> set[types.Type]:
    """Return the types of the variables and the rules' parameters, and all types nested in them."""
    return nested_types([*model.variables.values(), *(param.type for rule in model.rules for param in rule.parameters)])


def nested_types(outermost: Iterable[types.Type]) -> set[types.Type]:
    nested = list(outermost)
    for typ in nested:  # the list grows during the loop
        parts = (getattr(typ, "element_type", None), getattr(typ, "domain", None), *getattr(typ, "types", ()))
        nested += [part for part in parts if isinstance(part, types.Type)]
    return set(nested)


def integer_bounds(among: Collection[types.Type]) -> list[int]:
    return [bound for typ in among if isinstance(typ, types.IntType) for bound in (typ.least, typ.most)]

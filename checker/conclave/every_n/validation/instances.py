"""States of a model with a known number of nodes as tables, and formulas about every n as functions over them."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from itertools import combinations, islice
from random import Random
from typing import Any

import z3

from conclave.base.errors import ModelMistake
from conclave.every_n.invariants.worlds import NONE, entries_of, numbers_of, queues_in
from conclave.every_n.translation.history import History
from conclave.every_n.translation.records import Fields
from conclave.every_n.translation.signature import COPIES, Kind, Leaf, N, Term, is_term
from conclave.every_n.translation.steps import Rules, Step
from conclave.every_n.translation.vocabulary import Variable
from conclave.every_n.validation.formula_code import Coder, Function
from conclave.language import types
from conclave.language.ever_sent import SaidType
from conclave.language.model import Model, State
from conclave.language.steps import Argument

END = 6
"""So many endless numbers are there."""

TRIES = 4000
"""So often what is unknown in a formula is guessed anew."""

MOST_OPEN = 300
"""So many things may be unknown at once."""

Key = tuple[int, ...]
Table = Any
"""The keys for which a function is true, or a value for each key."""

Memory = tuple[frozenset[Key], ...]
"""For each history what is part of it."""


class Held(dict[Key, int]):
    """A value for each key. What a function is for other keys nobody asks: some value of its type."""

    some: int = 0

    def __missing__(self, key: Key) -> int:
        return next(iter(self.values()), self.some)


class Copies(Held):
    """How many messages are on their way, for each that is."""

    def __missing__(self, key: Key) -> int:
        return 0


class Subsets(Collection[frozenset[Any]]):
    """All sets of some values, one after the other."""

    def __init__(self, values: Collection[Any]) -> None:
        self._values = values

    def __len__(self) -> int:
        return 1 << len(self._values)

    def __contains__(self, one: object) -> bool:
        return isinstance(one, frozenset) and one <= {*self._values}

    def __iter__(self) -> Iterator[frozenset[Any]]:
        for size in range(len(self._values) + 1):
            yield from map(frozenset, combinations(self._values, size))


class Undecided(Exception):
    """There are too many cases."""


class _Open(Exception):
    """A formula asks for something unknown that has no value yet."""

    def __init__(self, key: tuple[str, Key], place: int) -> None:
        self.key, self.place = key, place


class Instance:
    """A model with its number of nodes known, which keeps endless numbers themselves: those below ``end``."""

    def __init__(self, model: Model, rules: Rules, coder: Coder, end: int = END) -> None:
        self.model, self.rules, self.coder, self.end = model, rules, coder, end
        self.nodes = int(model.parameters["n"])
        self.constants: dict[str, Any] = {"n": self.nodes, **{str(one.high): end for one in rules.vocabulary.endless}}
        parameters = (one.type for rule in model.rules for one in rule.parameters)
        numbers = [one for of in (*model.variables.values(), *parameters) for one in _bounds(of)]
        self._numbers = range(min([0, *numbers]) - 1, max([self.nodes, end, *numbers]) + 2)
        self._values: list[Collection[Any]] = []
        self._tables: dict[tuple[str, Any], Mapping[str, Table]] = {}

    def tables(self, state: State, memory: Memory = ()) -> list[Table]:
        """What each function of the rules is in a state."""
        found: dict[str, Table] = {}
        for name, value in zip(self.model.variables, state, strict=True):
            found |= self._of_variable(name, value)
        remembered = {one.leaf.name: held for one, held in zip(self.rules.histories, memory, strict=True)}
        return [found[name] if name in found else remembered[name] for name in self.rules.leaves]

    def table(self, leaf: Leaf, state: State) -> Table:
        """What one function is, also one that never changes."""
        place = list(self.model.variables).index(leaf.variable)
        return self._of_variable(leaf.variable, state[place])[leaf.name]

    def held(self, leaf: Leaf, state: State) -> Iterator[Any]:
        """All values of one function, which may never change; of sets and links, what is in."""
        variable = self.rules.vocabulary.variables[leaf.variable]
        assert isinstance(variable, Variable)
        if variable.leaves[0].is_length:
            table = self.table(leaf, state)
            yield from table.values() if isinstance(table, Held) else map(bool, table)
            return
        place = variable.leaves.index(leaf)
        value = state[list(self.model.variables).index(leaf.variable)]
        yield from (values[place] for _, values in entries_of(self.model.variables[leaf.variable], value))

    def remembered(self, state: State, memory: Memory | None = None) -> Memory:
        """What has been held up to a state; None: it is the first one."""
        found = []
        for k, history in enumerate(self.rules.histories):
            before: frozenset[Key] = frozenset() if memory is None else memory[k]
            found.append(before | frozenset(self._held_now(history, state)))
        return tuple(found)

    def _held_now(self, history: History, state: State) -> Iterator[Key]:
        tables = [self.table(leaf, state) for leaf in history.of]
        where = [self.table(leaf, state) for leaf in history.where]
        of = self.model.variables[history.of[0].variable]
        for key in (numbers_of(of.domain, one) for one in of.keys):  # type: ignore[attr-defined]
            values = tuple(key in one if isinstance(one, frozenset) else one[key] for one in tables)
            if NONE not in values and all(key in one for one in where):
                yield (*key, *values)

    def _of_variable(self, name: str, value: Any) -> Mapping[str, Table]:
        """The functions that a variable consists of."""
        if (name, value) not in self._tables:
            variable = self.rules.vocabulary.variables.get(name)
            found: dict[str, Table] = {}
            if isinstance(variable, Variable) and variable.leaves[0].is_length:
                found = _of_queues(variable, list(queues_in(self.model.variables[name], value)))
            elif variable is not None and not isinstance(variable, ModelMistake):
                entries = [*entries_of(self.model.variables[name], value)]
                for place, leaf in enumerate(variable.leaves):
                    if leaf.value.sort == z3.BoolSort():
                        found[leaf.name] = frozenset(keys for keys, values in entries if values[place])
                    elif leaf.value is COPIES:
                        found[leaf.name] = Copies(Counter(keys for keys, _ in entries))
                    else:
                        found[leaf.name] = Held({keys: values[place] for keys, values in entries})
            self._tables[name, value] = found
        return self._tables[name, value]

    def key(self, leaf: Leaf, random: Random) -> Key | None:
        """Some key of a function; None for one that remembers, and for queues."""
        variable = self.rules.vocabulary.variables.get(leaf.variable)
        is_queue = isinstance(variable, Variable) and variable.leaves[0].is_length
        of = None if is_queue else self.model.variables.get(leaf.variable)
        return None if of is None else tuple(_key(of, random))

    def arguments(self, step: Step, given: Sequence[Argument]) -> dict[str, Any]:
        """The values of the constants that stand for the parameters of a step."""
        found: dict[str, Any] = {}
        for one, argument in zip(step.arguments, given, strict=False):
            parts = one.parts if isinstance(one, Fields) else (one,) if is_term(one) else ()
            if parts:
                found |= zip(map(str, parts), numbers_of(argument.type, argument.value), strict=True)
        return found

    # What formulas say.

    def values(self) -> Sequence[Collection[Any]]:
        """For each range of the coder the values that a variable may have, and one more on both sides."""
        for sort, kind in self.coder.ranges[len(self._values) :]:
            self._values.append(self._values_of(sort, kind))
        return self._values

    def _values_of(self, sort: Any, kind: Kind | None) -> Collection[Any]:
        if sort == z3.BoolSort():
            return (False, True)
        if sort.kind() == z3.Z3_ARRAY_SORT:
            return Subsets(self._values_of(sort.domain(), None if kind is None else kind.element))
        if sort != z3.IntSort():
            return range(sort.num_constructors())
        low, high = (None, None) if kind is None else (self._number(kind.low), self._number(kind.high))
        few = self._numbers if low is None or high is None else range(low - 1, high + 1)
        return (NONE, *few)

    def _number(self, bound: Term) -> int | None:
        """A bound of a type; None where it depends on more than the instance."""
        known = [
            (N, z3.IntVal(self.nodes)),
            *((one.high, z3.IntVal(self.end)) for one in self.rules.vocabulary.endless),
        ]
        found = z3.simplify(z3.substitute(bound, *known))
        return int(found.as_long()) if z3.is_int_value(found) else None

    def some(self, variable: Term, random: Random) -> Any:
        """Some value that the type of a variable has."""
        kind = self.rules.vocabulary.kinds[str(variable)]
        values: Collection[Any] = self._values_of(kind.sort, kind)
        if kind.low is not None:
            values = range(self._number(kind.low) or 0, self._number(kind.high) or 0) or values
        return next(islice(values, random.randrange(len(values)), None))

    def can_be(self, conditions: Sequence[Callable[[Any], bool]]) -> bool:
        """Whether conditions are true for some values of what they leave open. Raises ``Undecided``."""
        values = self.values()
        chosen: dict[tuple[str, Key], Any] = {}
        tries = 0

        def unknown(name: str, place: int, key: Key) -> Any:
            if (name, key) not in chosen:
                raise _Open((name, key), place)
            return chosen[name, key]

        def holds(first: int) -> bool:
            nonlocal tries
            for k in range(first, len(conditions)):
                tries += 1
                if tries > TRIES or len(chosen) > MOST_OPEN:
                    raise Undecided
                try:
                    if not conditions[k](unknown):
                        return False
                except _Open as problem:
                    key, place = problem.key, problem.place
                else:
                    continue
                for value in values[place]:
                    chosen[key] = value
                    if holds(k):
                        return True
                    del chosen[key]
                return False
            return True

        return holds(0)

    def is_true(self, function: Function, tables: Sequence[Table]) -> bool:
        """Whether what a function tells is true of a state, whatever is left open. Raises ``Undecided``."""
        values = self.values()
        return not self.can_be([lambda unknown: not all(function(tables, self.constants, values, unknown))])


def _of_queues(variable: Variable, queues: Sequence[tuple[Key, Any, Any]]) -> dict[str, Table]:
    """The functions that say how long queues are, and what is at their places."""
    length, *parts = variable.leaves
    found: dict[str, Table] = {length.name: Held({keys: len(held) for keys, _, held in queues})}
    for k, leaf in enumerate(parts):
        entries = {(*keys, p): numbers_of(of.of, one)[k] for keys, of, held in queues for p, one in enumerate(held)}
        if leaf.value.sort == z3.BoolSort():
            found[leaf.name] = frozenset(key for key, one in entries.items() if one)
        else:
            found[leaf.name] = Held(entries)
            found[leaf.name].some = next(numbers_of(of.of, of.of.first)[k] for _, of, _ in queues)
    return found


def _key(of: Any, random: Random) -> Iterator[int]:
    """Some key of a variable."""
    if isinstance(of, SaidType | types.SetType | types.FifoType | types.BagType):
        inner = of.domain if isinstance(of, SaidType) else of.of
        yield from numbers_of(inner, _some(inner, random))
    elif isinstance(of, types.MapType):
        yield from numbers_of(of.domain, random.choice(of.keys))
        yield from _key(of.of, random)


def _some(of: Any, random: Random) -> Any:
    """Some value that an element or a message may have."""
    if isinstance(of, types.RecordType):
        return tuple(_some(part, random) for part in of.types)
    if isinstance(of, types.OptionalType):
        return _some(of.of, random) if random.random() < 0.8 else None
    if isinstance(of, types.CounterType):
        return random.randrange(END)
    return of.at(random.randrange(of.size)) if of.is_numbered else of.first


def _bounds(of: Any) -> Iterator[int]:
    """The least and the largest numbers of a type."""
    if isinstance(of, types.IntType):
        yield from (of.least, of.most)
    for inner in (getattr(of, "of", None), getattr(of, "domain", None), *getattr(of, "types", ())):
        if isinstance(inner, types.Type):
            yield from _bounds(inner)

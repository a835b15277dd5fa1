"""The observable part of a state: messages in transit, the predicates of properties, and selected variables.

Versions of a model are compared by observations alone, so their variables, rules and layout may differ.
"""

import re
from collections.abc import Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import chain, compress, product
from typing import Any, NamedTuple

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.base.errors import ModelFault, UsageError
from conclave.engines.liveness.graph.step_names import matches_step_name
from conclave.engines.liveness.resolve import resolve_atoms
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.search.exploration import Exploration
from conclave.engines.search.handover import level_blocks
from conclave.language.data.data_types import UnionType
from conclave.language.data.types import BagType, FifoType, IntType, Plain, RecordType, Type
from conclave.language.election import Election
from conclave.language.formulas.formula import Atom, atoms_of, steps_of
from conclave.language.model import Model, State
from conclave.language.properties import LeftOut, Scope, is_checked_if_enabled, temporal_of
from conclave.semantics.interpreter.interpreter import Interpreter

MESSAGES = "messages"
PROPERTIES = "properties"
"""The default kinds of observations."""

Column = tuple[str, NDArray[np.int64]]
"""The title of an observation, and its value in each state as a number from ``ValueTable``."""


TERMINAL = "nothing more can happen"
QUIESCENT = "only faults can still happen"
"""Titles for the states in which a run may end."""
_ENABLED = "{} is possible"
_VIOLATED = "{} is violated"

ABSENT = False
"""The value of a false predicate or an empty link. It equals an observation that a version lacks."""

_MAX_KEYS = 1 << 62
"""Keys of groups stay below this, so that they fit into signed 64-bit integers."""


class Wording(NamedTuple):
    """The texts for a Boolean observation that becomes true, and for one that becomes false."""

    begins: str
    ends: str


def _quoted(title: str) -> Wording:
    return Wording(f'"{title}" becomes true', f'"{title}" becomes false')


@dataclass
class ValueTable:
    """Interns observed values for both versions. Number 0 is ``ABSENT``."""

    numbers: dict[Hashable, int] = field(default_factory=lambda: {ABSENT: 0})
    links: set[str] = field(default_factory=set)
    """The titles that denote links."""
    wordings: dict[str, Wording] = field(default_factory=dict)
    """The wording of each Boolean observation, by title."""
    spellings: dict[tuple[str, str], str] = field(default_factory=dict)
    """The first text of each value, by its title and its text without the names of fields, which may be renamed."""
    unused_fields: dict[str, set[str]] = field(default_factory=dict)
    """For each link, the fields of messages that only one version has, and that can have only one value."""

    @classmethod
    def between(cls, old: Model, new: Model) -> ValueTable:
        table = cls()
        for (name, before), after in zip(old.networks.items(), new.networks.values(), strict=False):
            fewer, more = sorted((_message_fields(before.link), _message_fields(after.link)), key=len)
            unused = {name for name in more.keys() - fewer.keys() if _has_one_value(more[name])}
            if unused and 0 < len(fewer) < len(more):  # with as many fields, one has only been renamed
                table.unused_fields |= dict.fromkeys(_link_titles(old, name), unused)
        return table

    def intern(self, value: Hashable) -> int:
        return self.numbers.setdefault(value, len(self.numbers))

    def value(self, number: int) -> Hashable:
        return next(value for value, index in self.numbers.items() if index == number)


def _message_fields(link: Type) -> dict[str, Type]:
    """Return nothing unless all messages are records of one type."""
    message = link.element_type if isinstance(link, FifoType | BagType) else None
    return dict(message.fields) if isinstance(message, RecordType) and not isinstance(message, UnionType) else {}


def _has_one_value(typ: Type) -> bool:
    return isinstance(typ, IntType) and not typ.is_open and typ.size == 1


def _show_without(unused: set[str], link: Any, messages: Any) -> str:
    """Format the content of a link without some fields of its messages."""
    fields = link.element_type.fields
    is_kept = [name not in unused for name, _ in fields]
    narrow = replace(link, element_type=replace(link.element_type, fields=tuple(compress(fields, is_kept))))
    return str(narrow.show(tuple(tuple(compress(message, is_kept)) for message in messages)))


def observation_ids(states: int, columns: Sequence[Column], table: ValueTable) -> NDArray[np.int64]:
    """Return one number per state. States of either version get the same number if they agree in all columns."""
    first, group = _group_states(states, [values for _, values in columns])
    titles = [title for title, _ in columns]
    if columns:
        rows = list(zip(*(values[first].tolist() for _, values in columns), strict=True))
    else:
        rows = [()] * len(first)

    # Absent values are left out of the key, so that a column that one version lacks makes no difference.
    numbers = [table.intern(frozenset(pair for pair in zip(titles, row, strict=True) if pair[1])) for row in rows]
    return np.array(numbers, np.int64)[group]


def _group_states(states: int, columns: Sequence[NDArray[np.int64]]) -> tuple[NDArray[np.int64], NDArray[np.int64]]:
    """Group the states that agree in all columns. Return the first state of each group and the group of each state."""
    # A state's key has one digit for each column, in a mixed radix.
    keys = np.zeros(states, np.int64)
    size = 1
    for values in columns:
        distinct, group = np.unique(values, return_inverse=True)
        if size * len(distinct) >= _MAX_KEYS:  # renumber the keys densely to make room for the next digit
            used, keys = np.unique(keys, return_inverse=True)
            size = len(used)
        keys = keys * len(distinct) + group
        size = size * len(distinct)

    _, first, group = np.unique(keys, return_index=True, return_inverse=True)
    return first, group


def describe_change(before: Mapping[str, int], after: Mapping[str, int], table: ValueTable) -> list[str]:
    """Describe how the observations of two states differ. Both are given as value numbers by title."""
    parts = []
    for title in sorted(dict.fromkeys([*before, *after]), key=table.links.__contains__):
        old = table.value(before.get(title, 0))
        new = table.value(after.get(title, 0))
        if old == new or (title == QUIESCENT and after.get(TERMINAL)):
            continue

        if True in (old, new):
            wording = table.wordings[title]
            parts.append(wording.begins if new else wording.ends)
        elif title in table.links and not (old and new):
            parts.append(f"{title} gets {new}" if new else f"{title} no longer holds {old}")
        elif title in table.links and str(new).startswith(kept := f"{str(old)[:-1]}, "):
            parts.append(f"{title} gets {kept[0]}{str(new).removeprefix(kept)}")
        else:
            parts.append(f"{title} changes from {old or 'empty'} to {new or 'empty'}")
    return parts


def temporal_atoms(model: Model) -> tuple[dict[str, Atom], set[str]]:
    """Return the predicates (by name) and the step names that occur in the model's own temporal properties."""
    atoms: dict[str, Atom] = {}
    steps: set[str] = set()
    for prop in temporal_of(model):
        formula = prop.formula(model)
        if not isinstance(formula, LeftOut):
            atoms |= atoms_of(resolve_atoms(model, formula))
            steps.update(steps_of(formula))
    return atoms, steps


def temporal_titles(model: Model) -> set[str]:
    """Return the titles of the columns that come from the model's own temporal properties."""
    atoms, steps = temporal_atoms(model)
    return {*atoms, *map(_ENABLED.format, steps)}


def check_observed(model: Model, observed: Sequence[str]) -> None:
    """Raise ``UsageError`` for a name that cannot be observed."""
    unknown = set(observed) - {MESSAGES, PROPERTIES, *model.variables}
    if unknown:
        listed = ", ".join([MESSAGES, PROPERTIES, *(name for name in model.variables if name not in model.networks)])
        names = ", ".join(sorted(unknown))
        raise UsageError(f"{type(model).__name__} has no variable {names}; what may be seen: {listed}")


def observed_atoms(model: Model, shared: set[str]) -> tuple[list[Atom], list[Atom]]:
    """Return the predicates that count as properties: those that are seen if true, and the invariants."""
    temporal, _ = temporal_atoms(model)
    atoms = [atom for atom, _ in _election_atoms(model)] if isinstance(model, Election) else []
    atoms += [temporal[name] for name in temporal if name in shared]
    return atoms, [Atom(name, getattr(type(model), name)) for name in model.invariant_names]


def _observed_steps(model: Model, shared: set[str]) -> list[str]:
    _, steps = temporal_atoms(model)
    return sorted(name for name in steps if _ENABLED.format(name) in shared)


def _wordings(model: Model, shared: set[str]) -> dict[str, Wording]:
    """Return the wording of each Boolean observation, by title."""
    atoms, invariants = observed_atoms(model, shared)
    wordings = {atom.name: _quoted(atom.name) for atom in atoms}
    if isinstance(model, Election):
        wordings |= {atom.name: wording for atom, wording in _election_atoms(model) if wording is not None}
    for atom in invariants:
        wordings[_VIOLATED.format(atom.name)] = Wording(f"{atom.name} becomes violated", f"{atom.name} holds again")
    for name in _observed_steps(model, shared):
        wordings[_ENABLED.format(name)] = Wording(f"{name} becomes enabled", f"{name} becomes disabled")
    wordings[TERMINAL] = Wording("no step is enabled", "a step is enabled")
    wordings[QUIESCENT] = Wording("only faults are enabled", "a step other than a fault is enabled")
    return wordings


class StateObserver:
    """Observes single states in the interpreter, as ``columns_of`` does all states of a graph."""

    def __init__(self, model: Model, observed: Sequence[str], table: ValueTable, shared: set[str]) -> None:
        self.model = model
        self.table = table
        self._observed = observed
        self._interpreter = Interpreter(model)
        self._atoms, self._invariants = observed_atoms(model, shared)
        self._steps = _observed_steps(model, shared)
        self._links = {name: list(_link_titles(model, name)) for name in model.networks if MESSAGES in observed}
        table.links.update(*self._links.values())
        table.wordings.update(_wordings(model, shared))

    def observe(self, state: State) -> dict[str, int]:
        """Return the numbers of the values that are not absent, by title. Raise ``ModelFault`` if a predicate fails."""
        check_deadlines()
        true = self._true_titles(state) if PROPERTIES in self._observed else ()
        values = {title: number for title, number in self._values(state) if number}
        return dict.fromkeys(true, self.table.intern(True)) | values

    def has_values(self, state: State, wanted: Mapping[str, int]) -> bool:
        """Return whether links and variables look as wanted. This is the cheap part of ``observe``."""
        return all(wanted.get(title, 0) == number for title, number in self._values(state))

    def _values(self, state: State) -> Iterator[tuple[str, int]]:
        for (name, value_type), value in zip(self.model.variables.items(), state, strict=True):
            if name in self._links:
                link = self.model.networks[name].link
                for title, content in zip(self._links[name], chain(*value), strict=True):
                    yield title, _value_id(title, link, content, self.table)
            elif name in self._observed:
                yield name, _value_id(name, value_type, value, self.table)

    def _true_titles(self, state: State) -> Iterator[str]:
        yield from (atom.name for atom in self._atoms if self._holds(atom, state))
        yield from (_VIOLATED.format(atom.name) for atom in self._invariants if not self._holds(atom, state))

        interpreter = self._interpreter
        for name in self._steps:
            steps = (outcome.step for outcome in interpreter.outcomes(state))
            if any(matches_step_name(self.model, name, step.rule, step.arguments) for step in steps):
                yield _ENABLED.format(name)

        if self._is_in_scope(state, Scope.QUIESCENT):
            yield TERMINAL if self._is_in_scope(state, Scope.STUCK) else QUIESCENT

    def _holds(self, atom: Atom, state: State) -> bool:
        predicate = atom.predicate
        assert predicate is not None
        if atom.arguments:
            return bool(self._interpreter.evaluate(lambda model: predicate(model, *atom.arguments), state))
        return bool(self._interpreter.evaluate(predicate, state))

    def _is_in_scope(self, state: State, scope: Scope) -> bool:
        rules = [rule for rule in self.model.rules if not is_checked_if_enabled(rule, scope)]
        rules.sort(key=lambda rule: rule.network is None)  # a delivery is the most likely step to be enabled
        return not any(self._interpreter.is_enabled(state, step) for step in self._interpreter.steps(state, rules))


def columns_of(runs: RunGraph, observed: Sequence[str], table: ValueTable, shared: set[str]) -> Iterator[Column]:
    """Yield all observations.

    observed: any of ``messages``, ``properties`` and the names of variables.
    shared: the ``temporal_titles`` common to both versions. Other temporal atoms are ignored.
    """
    exploration = runs.exploration
    model = exploration.model
    words = packed_states(exploration)

    check_observed(model, observed)
    if PROPERTIES in observed:
        table.wordings.update(_wordings(model, shared))
        yield from _property_columns(runs, table, shared)
        yield from _ending_columns(runs, table)

    for name, (value_type, cells) in exploration.system.places.items():
        if name in model.networks and MESSAGES in observed:
            titles = list(_link_titles(model, name))
            table.links.update(titles)
            size = len(cells) // len(titles)
            for k, title in enumerate(titles):
                link_cells = cells[k * size : (k + 1) * size]
                yield title, _value_ids(title, exploration, words, model.networks[name].link, link_cells, table)
        elif name in observed:
            yield name, _value_ids(name, exploration, words, value_type, cells, table=table)


def _property_columns(runs: RunGraph, table: ValueTable, shared: set[str]) -> Iterator[Column]:
    """Yield the columns for invariants, temporal atoms and, in an election, leaders and followers.

    Raise ``ModelFault`` if evaluating one of them is a model error.
    """
    model = runs.exploration.model
    atoms, invariants = observed_atoms(model, shared)
    runs.evaluate([*atoms, *invariants])
    for atom in (*atoms, *invariants):
        values = runs.values(atom)
        if values.error_state >= 0:
            raise ModelFault(f"there is a state in which it cannot be told whether {atom.name}")

    for atom in atoms:
        yield atom.name, np.where(runs.values(atom).holds, table.intern(True), 0)
    for atom in invariants:
        yield _VIOLATED.format(atom.name), np.where(runs.values(atom).holds, 0, table.intern(True))

    graph = runs.graph
    for name in _observed_steps(model, shared):
        sources = np.searchsorted(graph.offsets, np.flatnonzero(runs.step_mask(name)[graph.labels]), side="right") - 1
        is_enabled = np.bincount(sources, minlength=graph.states) > 0
        yield _ENABLED.format(name), np.where(is_enabled, table.intern(True), 0)


def _ending_columns(runs: RunGraph, table: ValueTable) -> Iterator[Column]:
    graph = runs.graph
    sources = np.repeat(np.arange(graph.states), np.diff(graph.offsets))
    quiescent, terminal = (
        np.bincount(sources[~runs.labels.checked_while_enabled(scope)[graph.labels]], minlength=graph.states) == 0
        for scope in (Scope.QUIESCENT, Scope.STUCK)
    )
    yield TERMINAL, np.where(terminal, table.intern(True), 0)
    yield QUIESCENT, np.where(quiescent & ~terminal, table.intern(True), 0)


def _link_titles(model: Model, network: str) -> Iterator[str]:
    suffix = ""
    if len(model.networks) > 1:  # by position, since the versions may name their networks differently
        suffix = f" on network {list(model.networks).index(network) + 1}"
    for source, target in product(model.networks[network].type.keys, repeat=2):
        yield f"the link from {source} to {target}{suffix}"


def packed_states(exploration: Exploration) -> NDArray[np.uint64]:
    search = exploration.all_in_memory
    return np.concatenate([block.copy() for level in range(search.depth + 1) for block in level_blocks(search, level)])


def _value_id(title: str, value_type: Type, value: Plain, table: ValueTable) -> int:
    unused = table.unused_fields.get(title)
    text = _show_without(unused, value_type, value) if unused else value_type.show(value)
    spelling = table.spellings.setdefault((title, re.sub(r"\w+=", "", text)), text)
    return table.intern(spelling if value != () else ABSENT)


def _value_ids(
    title: str, exploration: Exploration, words: NDArray[np.uint64], typ: Type, cells: Sequence[int], table: ValueTable
) -> NDArray[np.int64]:
    """Return the interned value of ``cells`` in each state. Each distinct value is decoded only once."""
    layout = exploration.compiled.layout
    constants = exploration.system.constants
    fields = [place for cell in cells if cell in layout.places for place in layout.places[cell].fields]
    parts = [(words[:, f.word] >> np.uint64(f.shift) & np.uint64(f.mask)).astype(np.int64) for f in fields]
    first, group = _group_states(len(words), parts)
    if parts:
        rows = np.stack([part[first] for part in parts], axis=1).tolist()
    else:  # all cells are constants
        rows = [[]]

    numbers = []
    for row in rows:
        raw = iter(row)
        leaves = []
        for cell in cells:
            if cell in layout.places:
                place = layout.places[cell]
                leaves.append(place.decode([next(raw) for _ in place.fields]))
            else:
                leaves.append(constants[cell])
        numbers.append(_value_id(title, typ, typ.join(leaves), table))
    return np.array(numbers, np.int64)[group]


def _election_atoms(model: Election) -> Iterator[tuple[Atom, Wording | None]]:
    """Yield the predicates that are seen of every election, each with its own wording if it has one."""
    yield Atom("a leader can be elected", _can_elect), None
    nodes = list(model.Node)
    for i in nodes:
        yield Atom(f"{i} is up", _is_up, (i,)), Wording(f"node {i} restarts", f"node {i} goes down")
        yield Atom(f"{i} leads", _leads, (i,)), Wording(f"node {i} becomes leader", f"node {i} stops leading")
        for j in nodes:
            if type(model).leader_of is not Election.leader_of:
                wording = Wording(f"node {i} begins to follow {j}", f"node {i} stops following {j}")
                yield Atom(f"{i} follows {j}", _follows, (i, j)), wording
            if i < j:
                yield Atom(f"{i} and {j} lead in one term", _lead_together, (i, j)), None


def _can_elect(m: Election) -> bool:
    return m.can_elect()


def _is_up(m: Election, i: int) -> bool:
    return m.is_alive(i)


def _leads(m: Election, i: int) -> bool:
    return m.is_alive(i) and m.is_leader(i)


def _follows(m: Election, i: int, j: int) -> bool:
    return m.is_alive(i) and m.leader_of(i) == j


def _lead_together(m: Election, i: int, j: int) -> bool:
    return m.is_alive(i) and m.is_alive(j) and m.is_leader(i) and m.is_leader(j) and m.term_of(i) == m.term_of(j)

"""What is seen of each state from outside: messages on their way, and what properties ask about; variables if wanted.

Two versions of a model are compared by this alone. So their variables, rules and layout may differ.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.errors import ModelFault, UsageError
from conclave.language.election import Election
from conclave.language.formula import Atom, atoms_of, steps_of
from conclave.language.model import Model
from conclave.language.properties import LeftOut, Scope, temporal_of
from conclave.language.types import MapType, Type
from conclave.liveness.resolve import resolved
from conclave.liveness.run_graph import RunGraph
from conclave.search.exploration import Exploration
from conclave.search.handover import level_of

MESSAGES, PROPERTIES = "messages", "properties"
"""What is seen unless somebody says otherwise."""

Column = tuple[str, NDArray[np.int64]]
"""Something that is seen, in words, and for each state the number of its value in ``Names``."""


STUCK, QUIET = "nothing more can happen", "only faults can still happen"
"""Where runs may end."""
_ENABLED = "{} is possible"

NOTHING = False
"""What is not the case, and a link without messages: as if the other version had no such thing at all."""


@dataclass
class Names:
    """Numbers for what is seen, the same for both versions; 0 for ``NOTHING``."""

    numbers: dict[Hashable, int] = field(default_factory=lambda: {NOTHING: 0})
    links: set[str] = field(default_factory=set)
    """The titles that stand for the messages on a link."""

    def of(self, value: Hashable) -> int:
        """The number of a value."""
        return self.numbers.setdefault(value, len(self.numbers))

    def value(self, number: int) -> Hashable:
        """The value that has a number."""
        return next(value for value, known in self.numbers.items() if known == number)


def seen_of(states: int, columns: Sequence[Column], names: Names) -> NDArray[np.int64]:
    """For each state a number: states that look alike have the same one, in both versions."""
    first, places = _alike(states, [values for _, values in columns])
    titles = [title for title, _ in columns]
    rows = zip(*(values[first].tolist() for _, values in columns), strict=True) if columns else [()] * len(first)
    numbers = [names.of(tuple(pair for pair in zip(titles, row, strict=True) if pair[1])) for row in rows]
    return np.array(numbers, np.int64)[places]


def _alike(states: int, columns: Sequence[NDArray[np.int64]]) -> tuple[NDArray[np.int64], NDArray[np.int64]]:
    """States that look different from each other, one of each kind, and for each state which of them it looks like."""
    looks, size = np.zeros(states, np.int64), 1
    for values in columns:
        kinds, places = np.unique(values, return_inverse=True)
        if size * len(kinds) >= 1 << 62:
            found, looks = np.unique(looks, return_inverse=True)
            size = len(found)
        looks, size = looks * len(kinds) + places, size * len(kinds)
    _, first, places = np.unique(looks, return_index=True, return_inverse=True)
    return first, places


_CHANGES = (
    (r"(\S+) is up", r"node \1 restarts", r"node \1 goes down"),
    (r"(\S+) leads", r"node \1 becomes leader", r"node \1 stops leading"),
    (r"(\S+) follows (\S+)", r"node \1 begins to follow \2", r"node \1 stops following \2"),
    (r"(.+) is violated", r"\1 becomes violated", r"\1 holds again"),
    (r"(.+) is possible", r"\1 becomes enabled", r"\1 becomes disabled"),
    (STUCK, "no step is enabled", "a step is enabled"),
    (QUIET, "only faults are enabled", "a step other than a fault is enabled"),
    (r"(.+)", r'"\1" becomes true', r'"\1" becomes false'),
)
"""Titles of what is or is not the case, each with the words for its beginning and for its end."""


def told(before: Mapping[str, int], after: Mapping[str, int], names: Names) -> str:
    """What is seen of a state that was not seen of the one before, in words. Both: numbers by title."""
    parts = []
    for title in dict.fromkeys([*before, *after]):
        old, new = names.value(before.get(title, 0)), names.value(after.get(title, 0))
        if old == new:
            continue
        if title == QUIET and after.get(STUCK):
            continue
        if True in (old, new):
            pattern, begins, ends = next(one for one in _CHANGES if re.fullmatch(one[0], title))
            parts.append(re.sub(pattern, begins if new else ends, title, count=1))
        elif title in names.links and not (old and new):
            parts.append(f"{title} gets {new}" if new else f"{title} is emptied of {old}")
        else:
            parts.append(f"{title} changes from {old or 'empty'} to {new or 'empty'}")
    return "; ".join(parts)


def asked_by(model: Model) -> tuple[dict[str, Atom], set[str]]:
    """The predicates, by name, and the names of steps that the model's own temporal properties speak of."""
    atoms: dict[str, Atom] = {}
    steps: set[str] = set()
    for one in temporal_of(model):
        claim = one.formula(model)
        if not isinstance(claim, LeftOut):
            atoms |= atoms_of(resolved(model, claim))
            steps.update(steps_of(claim))
    return atoms, steps


def titles_asked(model: Model) -> set[str]:
    """The titles of the columns that the model's own temporal properties give rise to."""
    atoms, steps = asked_by(model)
    return {*atoms, *map(_ENABLED.format, steps)}


def columns_of(runs: RunGraph, what: Sequence[str], names: Names, shared: set[str]) -> Iterator[Column]:
    """Everything that is seen. what: ``messages``, ``properties``, and variables of the model.

    shared: the ``titles_asked`` of both versions. Of what temporal properties ask, only these count.
    """
    exploration = runs.exploration
    model, words = exploration.model, words_of(exploration)
    unknown = set(what) - {MESSAGES, PROPERTIES, *model.variables}
    if unknown:
        listed = ", ".join([MESSAGES, PROPERTIES, *(name for name in model.variables if name not in model.networks)])
        raise UsageError(
            f"{type(model).__name__} has no variable {', '.join(sorted(unknown))}; what may be seen: {listed}"
        )
    if PROPERTIES in what:
        yield from _properties(runs, names, shared)
        yield from _endings(runs, names)
    for name, (of, cells) in exploration.system.places.items():
        if name in model.networks and MESSAGES in what:
            where = f" on network {list(model.networks).index(name) + 1}" if len(model.networks) > 1 else ""
            for title, link, own in _links(of, cells):
                names.links.add(f"{title}{where}")
                yield f"{title}{where}", _values(exploration, words, link, own, names)
        elif name in what:
            yield name, _values(exploration, words, of, cells, names)


def _properties(runs: RunGraph, names: Names, shared: set[str]) -> Iterator[Column]:
    """What properties see: which invariants fail, what temporal properties ask, and of an election who leads whom.

    Raises ``ModelFault`` where that cannot be told.
    """
    model = runs.exploration.model
    invariants = [Atom(name, getattr(type(model), name)) for name in model.invariant_names]
    asked, steps = asked_by(model)
    atoms = [
        *(_view(model) if isinstance(model, Election) else ()),
        *(asked[name] for name in asked if name in shared),
    ]
    runs.evaluate([*atoms, *invariants])
    for atom in (*atoms, *invariants):
        found = runs.values(atom)
        if found.fault >= 0:
            raise ModelFault(f"there is a state in which it cannot be told whether {atom.name}")
    for atom in atoms:
        yield atom.name, np.where(runs.values(atom).holds, names.of(True), 0)
    for atom in invariants:
        yield f"{atom.name} is violated", np.where(runs.values(atom).holds, 0, names.of(True))
    graph = runs.graph
    for name in sorted(name for name in steps if _ENABLED.format(name) in shared):
        places = np.searchsorted(graph.offsets, np.flatnonzero(runs.named(name)[graph.labels]), side="right") - 1
        is_enabled = np.bincount(places, minlength=graph.states) > 0
        yield _ENABLED.format(name), np.where(is_enabled, names.of(True), 0)


def _endings(runs: RunGraph, names: Names) -> Iterator[Column]:
    """Where runs may end, which properties of quiescent and of stuck states ask about."""
    graph = runs.graph
    sources = np.repeat(np.arange(graph.states), np.diff(graph.offsets))
    quiet, stuck = (
        np.bincount(sources[~runs.labels.asked_beside(scope)[graph.labels]], minlength=graph.states) == 0
        for scope in (Scope.QUIESCENT, Scope.STUCK)
    )
    yield STUCK, np.where(stuck, names.of(True), 0)
    yield QUIET, np.where(quiet & ~stuck, names.of(True), 0)


def _links(of: Type, cells: Sequence[int]) -> Iterator[tuple[str, Type, Sequence[int]]]:
    """The links of a network: between whom, their type, and their cells."""
    assert isinstance(of, MapType) and isinstance(of.of, MapType)
    link, start = of.of.of, 0
    size = len(cells) // (len(of.keys) * len(of.of.keys))
    for source in of.keys:
        for target in of.of.keys:
            yield f"the link from {source} to {target}", link, cells[start : start + size]
            start += size


def words_of(exploration: Exploration) -> NDArray[np.uint64]:
    """The packed states in the order of their numbers."""
    search = exploration.search.all_in_memory
    return np.concatenate([block.copy() for level in range(search.depth + 1) for block in level_of(search, level)])


def _values(
    exploration: Exploration, words: NDArray[np.uint64], of: Type, cells: Sequence[int], names: Names
) -> NDArray[np.int64]:
    """For each state the number of the value that some cells make up: each value that occurs is looked at once."""
    layout, constants = exploration.native.layout, exploration.system.constants
    fields = [place for cell in cells if cell in layout.places for place in layout.places[cell].fields]
    parts = [(words[:, f.word] >> np.uint64(f.shift) & np.uint64(f.mask)).astype(np.int64) for f in fields]
    first, places = _alike(len(words), parts)
    numbers = []
    for row in np.stack([part[first] for part in parts], axis=1).tolist() if parts else [[]]:
        given = iter(row)
        leaves = [
            layout.places[cell].decode([next(given) for _ in layout.places[cell].fields])
            if cell in layout.places
            else constants[cell]
            for cell in cells
        ]
        value = of.join(leaves)
        numbers.append(names.of(of.show(value) if value != () else NOTHING))
    return np.array(numbers, np.int64)[places]


def _view(model: Election) -> Iterator[Atom]:
    yield _atom("a leader can be elected", _can_elect)
    nodes = list(model.Node)
    for i in nodes:
        yield _atom(f"{i} is up", _is_up, i)
        yield _atom(f"{i} leads", _leads, i)
        for j in nodes:
            if type(model).leader_of is not Election.leader_of:
                yield _atom(f"{i} follows {j}", _follows, i, j)
            if i < j:
                yield _atom(f"{i} and {j} lead in one term", _lead_together, i, j)


def _atom(name: str, predicate: Callable[..., bool], *arguments: Any) -> Atom:
    return Atom(name, predicate, arguments)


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

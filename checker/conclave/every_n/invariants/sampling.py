"""Reachable states to guess from: the nearest ones by breadth-first search, others by random walks.

What is guessed is proved afterwards, so nothing rests on how many states are seen.
"""

from __future__ import annotations

from itertools import islice
from typing import Any

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import keep_going
from conclave.compiler.system import count_initial
from conclave.language import types
from conclave.language.model import InitialKind, InitialValues, State
from conclave.language.rules import RuleKind
from conclave.language.types import Plain, Type
from conclave.smt.batch import Batches, Rows
from conclave.smt.limits import Limits

MOST_INITIAL = 5000
"""So many initial states are listed; where there are more, so many are drawn at random."""
AT_ONCE = 4096
"""States whose successors are found in one go."""
RARENESS = 10
"""So much rarer than other steps are faults in random walks."""


class Sample:
    """Different reachable states as ``rows``; ``complete`` if they are all.

    They are found breadth first, up to about ``most`` states.
    """

    def __init__(self, batches: Batches, most: int, limits: Limits, seed: int = 0) -> None:
        self.batches = batches
        self.complete = False
        self._limits = limits
        self._random = np.random.default_rng(seed)
        kinds = [batches.system.rules[one.rule].kind for one in batches.system.instances]
        self._rareness = np.array([[RARENESS if kind is RuleKind.FAULT else 1] for kind in kinds])
        self._seen: set[bytes] = set()
        self._blocks: list[Rows] = []
        self.initial = self._initial_rows()
        self._explore(self.add(self.initial), most)

    @property
    def rows(self) -> Rows:
        """All states, in the order in which they were found."""
        if len(self._blocks) > 1:
            self._blocks = [np.concatenate(self._blocks)]
        return self._blocks[0]

    def __len__(self) -> int:
        return len(self._seen)

    def __contains__(self, row: Any) -> bool:
        return np.ascontiguousarray(row).tobytes() in self._seen

    def add(self, rows: Rows) -> Rows:
        """Take up states that are reachable; returns those that are new."""
        fresh = []
        for k, row in enumerate(np.ascontiguousarray(rows)):
            keep_going()
            key = row.tobytes()
            if key not in self._seen:
                self._seen.add(key)
                fresh.append(k)
        new = rows[fresh]
        self._blocks.append(new)
        return new

    def _explore(self, level: Rows, most: int) -> None:
        while len(level) and len(self) < most:
            found = [level[:0]]
            for at in range(0, len(level), AT_ONCE):
                self._limits.check_time()
                found.append(self.add(self._successors(level[at : at + AT_ONCE])))
                if len(self) >= most:
                    return
            level = np.concatenate(found)
        self.complete = not len(level)

    def _successors(self, rows: Rows) -> Rows:
        found = [rows[:0]]
        for instance in self.batches.system.instances:
            able = rows[self.batches.enabled(instance, rows)]
            if len(able):
                found.append(self.batches.after(instance, able))
        return np.concatenate(found)

    def random_step(self, rows: Rows) -> tuple[Rows, NDArray[np.bool_]]:
        """One step of each walker; those that have none drop out. Also told is who goes on."""
        instances = self.batches.system.instances
        able = np.zeros((len(instances), len(rows)), np.bool_)
        for k, instance in enumerate(instances):
            able[k] = self.batches.enabled(instance, rows)
        goes_on = np.asarray(able.any(axis=0))
        rows, able = rows[goes_on], able[:, goes_on]
        luck = self._random.random(able.shape) ** self._rareness
        choice = (luck * able).argmax(axis=0) if len(rows) else np.zeros(0, np.int64)
        after = rows.copy()
        for k in np.unique(choice):
            after[choice == k] = self.batches.after(instances[k], rows[choice == k])
        return after, goes_on

    # Initial states.

    def _initial_rows(self) -> Rows:
        system = self.batches.system
        if count_initial(system.model) <= MOST_INITIAL:
            return self.batches.rows(system.initial_states())
        drawn = [state for state in (self._draw() for _ in range(MOST_INITIAL)) if system.model.may_start(state)]
        return self.batches.rows(map(system.encode, drawn or islice(system.model.initial_states(), MOST_INITIAL)))

    def _draw(self) -> State:
        return tuple(self._draw_value(values) for values in self.batches.system.model.initial_values.values())

    def _draw_value(self, values: InitialValues) -> Plain:
        if values.kind is InitialKind.LISTED:
            return values.listed[self._random.integers(len(values.listed))]
        if values.kind is InitialKind.PERMUTATIONS:
            assert isinstance(values.type, types.MapType)
            pool = list(values.type.of.values())
            chosen = self._random.permutation(len(pool))[: len(values.type.keys)]
            return tuple(pool[k] for k in chosen)
        return self._anything(values.type)

    def _anything(self, of: Type) -> Plain:
        """Some value of a type, drawn at random."""
        draw = self._random.integers
        if isinstance(of, types.MapType):
            return tuple(self._anything(of.of) for _ in of.keys)
        if isinstance(of, types.RecordType):
            return tuple(self._anything(part) for part in of.types)
        if isinstance(of, types.OptionalType) and not of.is_scalar:
            return self._anything(of.of) if draw(2) else None
        if isinstance(of, types.FifoType):
            return tuple(self._anything(of.of) for _ in range(draw(of.capacity + 1)))
        if isinstance(of, types.BagType):
            return of.canonical([self._anything(of.of) for _ in range(draw(of.most + 1))])
        if isinstance(of, types.SetType):
            return of.join((int(draw(of.size)),))
        return of.at(int(draw(of.size)))

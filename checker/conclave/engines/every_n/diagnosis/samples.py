"""Samples the reachable states of a compiled model.

``StateSample`` steps many states at once with NumPy. It takes the first states breadth first, and reaches deeper ones
by random walks. All randomness is seeded, so the samples are repeatable.
"""

from itertools import islice
from random import Random

import numpy as np
from numpy.typing import NDArray

from conclave.base.deadline import check_deadlines
from conclave.engines.every_n.invariants.random_values import random_start
from conclave.language.rules import RuleKind
from conclave.semantics.transitions.batch import BatchEvaluator, Rows
from conclave.semantics.transitions.system import count_initial

MAX_INITIAL_STATES = 5000
"""Maximum number of initial states. If there are more, this many are chosen at random."""
BATCH_SIZE = 4096
"""Number of states that are expanded at once."""
FAULT_RARITY = 10
"""Factor by which random walks take faults less often than other steps."""


class StateSample:
    """Up to about ``max_states`` distinct reachable states, found breadth first; all if ``complete``."""

    def __init__(self, batches: BatchEvaluator, max_states: int) -> None:
        self.batches = batches
        self.complete = False
        self._random = np.random.default_rng(0)
        kinds = [batches.system.rules[instance.rule].kind for instance in batches.system.instances]
        self._rarity = np.array([[FAULT_RARITY if kind is RuleKind.FAULT else 1] for kind in kinds])

        self._seen: set[bytes] = set()
        self._blocks: list[Rows] = []
        self.initial = self._initial_rows()
        self._explore(self.add(self.initial), max_states)

    @property
    def rows(self) -> Rows:
        if len(self._blocks) > 1:
            self._blocks = [np.concatenate(self._blocks)]
        return self._blocks[0]

    def __len__(self) -> int:
        return len(self._seen)

    def add(self, rows: Rows) -> Rows:
        """Add reachable states, and return those that are new."""
        fresh = []
        for k, row in enumerate(np.ascontiguousarray(rows)):
            check_deadlines()
            key = row.tobytes()
            if key not in self._seen:
                self._seen.add(key)
                fresh.append(k)
        new = rows[fresh]
        self._blocks.append(new)
        return new

    def _explore(self, level: Rows, max_states: int) -> None:
        while len(level) and len(self) < max_states:
            next_level = [level[:0]]
            for start in range(0, len(level), BATCH_SIZE):
                next_level.append(self.add(self._successors(level[start : start + BATCH_SIZE])))
                if len(self) >= max_states:
                    return
            level = np.concatenate(next_level)
        self.complete = not len(level)

    def _successors(self, rows: Rows) -> Rows:
        successors = [rows[:0]]
        for instance in self.batches.system.instances:
            enabled = rows[self.batches.enabled(instance, rows)]
            if len(enabled):
                successors.append(self.batches.successors(instance, enabled))
        return np.concatenate(successors)

    def random_step(self, rows: Rows) -> tuple[Rows, NDArray[np.bool_]]:
        """Advance each walker by one step. Return the new states and a mask of the walkers that had an enabled step."""
        instances = self.batches.system.instances
        enabled = np.zeros((len(instances), len(rows)), np.bool_)
        for k, instance in enumerate(instances):
            enabled[k] = self.batches.enabled(instance, rows)

        survivors = np.asarray(enabled.any(axis=0))
        rows = rows[survivors]
        enabled = enabled[:, survivors]

        # The enabled step with the highest score is taken. The power makes the scores of faults small.
        scores = self._random.random(enabled.shape) ** self._rarity
        choice = (scores * enabled).argmax(axis=0) if len(rows) else np.zeros(0, np.int64)

        after = rows.copy()
        for k in np.unique(choice):
            after[choice == k] = self.batches.successors(instances[k], rows[choice == k])
        return after, survivors

    def _initial_rows(self) -> Rows:
        system = self.batches.system
        if count_initial(system.model) <= MAX_INITIAL_STATES:
            return self.batches.rows(system.initial_states())

        random = Random(0)
        variables = system.model.initial_values.values()
        drawn = (tuple(random_start(values, random) for values in variables) for _ in range(MAX_INITIAL_STATES))
        states = [*filter(system.model.may_start, drawn)]
        states = states or [*islice(system.model.initial_states(), MAX_INITIAL_STATES)]
        return self.batches.rows(map(system.encode, states))

"""Simulates single runs of a compiled model in native code, either at random or along a given list of labels.

A walk calls the same step and check functions as a search, but keeps no visited set, so its memory does not depend on
the number of states. A random run is determined by its seed. It favors steps that are no faults, and makes some rules
rare, different ones in each run. Following a list skips the steps that are not enabled, which lets ``shrinking.py`` try
a counterexample with steps left out.

The functions on ``RandomWalk`` are kernels. ``Walker`` calls them from Python.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import check_deadlines
from conclave.base.work import RANDOM_STEP, spend
from conclave.engines.search.memory.kernels_check import check_state
from conclave.language.properties import Property, Scope
from conclave.language.rules import RuleKind
from conclave.semantics.native.kernels.fields import Struct, Structs
from conclave.semantics.native.kernels.kernel_language import Bytes, Halves, Kernel, Longs, Word
from conclave.semantics.native.kernels.kernel_machine import call_step, folded_multiply, load, store
from conclave.semantics.native.kernels.structs import EVERY_STATE, GROUP_BITS, TERMINAL, Checks, Violations

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from conclave.semantics.native.compiled import NativeSystem
    from conclave.semantics.native.kernels.load_kernels import Kernels

    Words = NDArray[np.uint64]
    Labels = NDArray[np.uint32]

_SLICE = 20_000
"""Maximum number of steps between two checks of the clock."""

_NON_FAULT_WEIGHT = 4
"""A fault has the weight 1. With equal weights, the fault budget is spent too early and fewer bugs are found."""
_RARITY = 16
"""In each run, a quarter of the rules are so many times less likely than usual."""

# Return codes of ``continue_walk``.
_PAUSED = 0
_ENDED = 1
_FAILED = 2


class RandomWalk(Struct):
    """A run in progress. It is random, or follows a plan and skips the steps that are not enabled."""

    step: int  # address of the step function
    checks: Checks
    violations: Structs[Violations]  # states are identified by their position in the run
    words: int  # words per state
    kinds: Halves  # by label: its rule, shifted by GROUP_BITS
    weights: Longs  # by rule: the relative probability of its steps
    situation_of: Bytes  # by rule: the situation of a state in which only this rule is enabled
    taken: Longs  # by rule: the number of steps taken
    state: int  # address of the current state
    successors: int
    labels: Halves  # of the successors
    path: Halves  # the labels of the steps so far
    length: int
    visits: int  # address of the record: for each position, the state and then its situation
    recorded: int  # number of positions that the record has room for
    random: Word
    plan: Halves
    planned: int  # length of the plan; -1 for a random run
    next: int  # position in the plan


def continue_walk(walk: RandomWalk, end: int) -> int:
    """Take steps until the run has the length ``end`` or cannot continue."""
    while True:
        check_state(walk.checks, EVERY_STATE, walk.state, walk.violations, walk.length)
        count = call_step(walk.step, walk.state, walk.successors, int(walk.labels), 0, int(walk.kinds))
        if count < 0:
            return _FAILED

        total = 0
        situation = TERMINAL
        for i in range(count):
            rule = walk.kinds[walk.labels[i]] >> GROUP_BITS
            total += walk.weights[rule]
            situation = min(situation, int(walk.situation_of[rule]))
        if situation != EVERY_STATE:
            check_state(walk.checks, situation, walk.state, walk.violations, walk.length)
        if walk.length < walk.recorded:
            record_visit(walk, situation)

        if count == 0:
            return _ENDED
        if walk.length == end:
            return _PAUSED

        chosen = choose_successor(walk, count, total)
        if chosen < 0:
            return _ENDED
        label = walk.labels[chosen]
        walk.path[walk.length] = label
        walk.length += 1
        walk.taken[walk.kinds[label] >> GROUP_BITS] += 1

        source = walk.successors + 8 * walk.words * chosen
        for k in range(walk.words):
            store(walk.state + 8 * k, load(source + 8 * k))


def record_visit(walk: RandomWalk, situation: int) -> None:
    row = walk.visits + 8 * (walk.words + 1) * walk.length
    for k in range(walk.words):
        store(row + 8 * k, load(walk.state + 8 * k))
    store(row + 8 * walk.words, Word(situation))


def choose_successor(walk: RandomWalk, count: int, total: int) -> int:
    """Return the index of the next successor, by the plan or at random by weight; -1 at the end of the plan."""
    if walk.planned >= 0:
        return planned_successor(walk, count)

    # The wyrand generator. Its upper half is scaled to the total weight, which needs no division.
    walk.random += 0xA0761D6478BD642F
    remaining = int(folded_multiply(walk.random, walk.random ^ 0xE7037ED1A0B428DB) >> 32) * total >> 32
    chosen = 0
    while True:
        remaining -= walk.weights[walk.kinds[walk.labels[chosen]] >> GROUP_BITS]
        if remaining < 0:
            return chosen
        chosen += 1


def planned_successor(walk: RandomWalk, count: int) -> int:
    """Return the successor for the next enabled step of the plan, or -1."""
    while walk.next < walk.planned:
        wanted = walk.plan[walk.next]
        walk.next += 1
        for i in range(count):
            if walk.labels[i] == wanted:
                return i
    return -1


@cache
def _kernels() -> Kernels:
    from conclave.base.cache import read_cached, write_cached
    from conclave.semantics.native.kernels.load_kernels import Kernels, kernel_cache_path

    path = kernel_cache_path(Path(__file__))
    code = read_cached(path)
    if code is None:
        code = _compile_kernels()
        write_cached(path, code)
    return Kernels(code)


def _compile_kernels() -> bytes:
    from conclave.semantics.native.kernels.kernel_compiler import compile_kernels
    from conclave.semantics.native.kernels.load_kernels import compile_object

    helpers = [Kernel(function) for function in (check_state, record_visit, choose_successor, planned_successor)]
    return compile_object(compile_kernels([*helpers, Kernel(continue_walk, is_exported=True)]))


class Walker:
    """Simulates runs of at most ``steps`` steps. ``pause`` is called before each run and periodically during it.

    recorded_steps: the states of a run are kept up to this step.
    """

    def __init__(
        self,
        native: NativeSystem,
        properties: Sequence[Property],
        steps: int,
        pause: Callable[[], None] = check_deadlines,
        recorded_steps: int | None = None,
    ) -> None:
        import numpy as np

        from conclave.engines.search.memory.checks import FirstViolations, PropertyChecks, situations
        from conclave.engines.search.memory.sleep_sets import LabelKinds

        rules = native.system.rules
        masks = dict.fromkeys(Scope, 0)
        for k, prop in enumerate(properties):
            masks[prop.scope] |= 1 << k

        self._native = native
        self._steps = steps
        self._pause = pause
        self._checks = PropertyChecks(native.check, masks[Scope.ALWAYS], masks[Scope.QUIESCENT], masks[Scope.STUCK])
        self.violations = FirstViolations(self._checks.parts)

        recorded = 0 if recorded_steps is None else recorded_steps + 1
        self._arrays: dict[str, NDArray[Any]] = {
            "violations": self.violations.rows,
            "kinds": LabelKinds(np.array(native.system.rule_start, np.uint32)).by_label,
            "weights": np.array([1 if rule.kind is RuleKind.FAULT else _NON_FAULT_WEIGHT for rule in rules], np.int64),
            "situation_of": situations(rules),
            "taken": np.zeros(len(rules), np.int64),
            "state": np.zeros(native.words, np.uint64),
            "successors": np.empty((native.fanout + 1) * native.words, np.uint64),
            "labels": np.empty(native.fanout + 1, np.uint32),
            "path": np.empty(steps, np.uint32),
            "visits": np.empty((recorded, native.words + 1), np.uint64),
        }

        self._walk = RandomWalk.new(
            step=native.address("step"), checks=self._checks.fields, words=native.words, planned=-1, recorded=recorded
        )
        self._walk.set(**self._arrays)
        self._weights: list[int] = self._arrays["weights"].tolist()

    @property
    def length(self) -> int:
        """Number of steps in the last run."""
        return self._walk.length

    def path(self, length: int) -> Labels:
        """Return the first ``length`` labels of the last run."""
        return self._arrays["path"][:length].copy()

    @property
    def visited(self) -> Words:
        """The recorded states of the last run, until the next one. The run must have no model error."""
        return self._arrays["visits"][: self.length + 1, :-1]

    def quiescent_positions(self) -> list[int]:
        """Return the recorded positions of the last run at which only faults and optional deliveries are enabled."""
        situations = self._arrays["visits"][: self.length + 1, -1]
        return list(map(int, (situations != EVERY_STATE).nonzero()[0]))

    @property
    def taken(self) -> list[int]:
        """By rule, the number of steps taken in all runs."""
        return list(map(int, self._arrays["taken"]))

    def walk_randomly(self, start: Words, seed: int) -> bool:
        """Return whether a random run ends in a model error. Properties violated earlier are not checked again."""
        # The first column is the mask of the violated properties, which is kept.
        self.violations.rows[:, 1:] = -1
        self._walk.random = seed

        # With fixed weights all runs are alike: a fault is spent early, and ends soon. So each run has its rare rules.
        # Two bits of the seed decide on each rule: a generator of its own would take longer than the run.
        are_rare = (seed >> (2 * rule % 64) & 3 == 0 for rule in range(len(self._weights)))
        self._arrays["weights"][:] = [
            weight if is_rare else weight * _RARITY for weight, is_rare in zip(self._weights, are_rare, strict=True)
        ]
        return self._simulate(start)

    def follow(self, start: Words, plan: Labels) -> bool:
        """Take the enabled steps of ``plan``, and return whether the run ends in a model error."""
        self.violations.clear()
        self._walk.set(plan=plan, planned=len(plan), next=0)
        return self._simulate(start)

    def _simulate(self, start: Words) -> bool:
        self._arrays["state"][:] = start
        self._walk.length = end = 0
        while True:
            self._pause()
            # In slices, since neither a deadline nor Ctrl-C can stop a kernel.
            end = min(self._steps, end + _SLICE)
            outcome = _kernels().continue_walk(self._walk, end)
            if outcome != _PAUSED or end == self._steps or self.violations.first.max() >= 0:
                spend(RANDOM_STEP, self.length)
                return outcome == _FAILED

"""Single runs of a compiled model in native code: random walks, and runs that follow a given list of steps.

The functions on ``RandomWalk`` are kernels, which are compiled to machine code. ``Walker`` calls them from Python.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import cache
from typing import TYPE_CHECKING, Any

from conclave.base.deadline import keep_going
from conclave.language.properties import Property, Scope
from conclave.language.rules import RuleKind
from conclave.native.kernels.fields import Struct, Structs
from conclave.native.kernels.kernel_language import Bytes, Halves, Kernel, Longs, Word
from conclave.native.kernels.kernel_machine import call_step, fold, load, store
from conclave.native.kernels.structs import EVERY_STATE, GROUP_BITS, STUCK, Questions, Violations
from conclave.search.memory.kernels_check import check_state

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from conclave.native.compiled import Native
    from conclave.native.kernels.load_kernels import Kernels

    Words = NDArray[np.uint64]
    Labels = NDArray[np.uint32]

_SLICE = 20_000
"""Steps between two looks at the clock, at most."""
_RATHER = 4
"""So many times as likely as a fault is any other step: faults that come at once are soon used up, and find less."""

# How a walk ended, or that it did not.
_GOES_ON = 0
_OVER = 1
_FAILED = 2


class RandomWalk(Struct):
    """A run on its way: a random one, or one along a plan, of which steps that are not possible are left out."""

    step: int  # address of the steps
    questions: Questions
    violations: Structs[Violations]  # by number of steps
    words: int  # of a state
    kinds: Halves  # for each label its rule, above the lowest bits
    weights: Longs  # by rule, how likely its steps are: 1 for faults, more for others
    situation_of: Bytes  # by rule, the situation of a state with such steps only
    taken: Longs  # by rule: how many steps
    state: int  # address of the words where the walk is
    successors: int
    labels: Halves  # of the successors
    path: Halves  # the labels of the steps so far
    length: int
    random: Word
    plan: Halves
    planned: int  # steps; -1 for a random run
    next: int  # of the plan


def go_on(walk: RandomWalk, end: int) -> int:
    """Take steps until there are ``end`` of them, or no more."""
    while True:
        check_state(walk.questions, EVERY_STATE, walk.state, walk.violations, walk.length)
        made = call_step(walk.step, walk.state, walk.successors, int(walk.labels), 0, int(walk.kinds))
        if made < 0:
            return _FAILED
        total = 0
        situation = STUCK
        for i in range(made):
            rule = walk.kinds[walk.labels[i]] >> GROUP_BITS
            total += walk.weights[rule]
            situation = min(situation, int(walk.situation_of[rule]))
        if situation != EVERY_STATE:
            check_state(walk.questions, situation, walk.state, walk.violations, walk.length)
        if made == 0:
            return _OVER
        if walk.length == end:
            return _GOES_ON
        chosen = next_step(walk, made, total)
        if chosen < 0:
            return _OVER
        label = walk.labels[chosen]
        walk.path[walk.length] = label
        walk.length += 1
        walk.taken[walk.kinds[label] >> GROUP_BITS] += 1
        source = walk.successors + 8 * walk.words * chosen
        for k in range(walk.words):
            store(walk.state + 8 * k, load(source + 8 * k))


def next_step(walk: RandomWalk, made: int, total: int) -> int:
    """Which successor to go on with: that of the plan, or -1 after its end; else any one, as likely as its rule is."""
    if walk.planned >= 0:
        return planned_step(walk, made)
    walk.random += 0xA0761D6478BD642F
    left = int(fold(walk.random, walk.random ^ 0xE7037ED1A0B428DB) >> 32) * total >> 32
    chosen = 0
    while True:
        left -= walk.weights[walk.kinds[walk.labels[chosen]] >> GROUP_BITS]
        if left < 0:
            return chosen
        chosen += 1


def planned_step(walk: RandomWalk, made: int) -> int:
    """The successor by the next step of the plan that is possible; -1 if there is none."""
    while walk.next < walk.planned:
        wanted = walk.plan[walk.next]
        walk.next += 1
        for i in range(made):
            if walk.labels[i] == wanted:
                return i
    return -1


@cache
def _kernels() -> Kernels:
    from conclave.native.kernels.kernel_compiler import assembly
    from conclave.native.kernels.load_kernels import Kernels, machine_code

    below = [Kernel(one) for one in (check_state, next_step, planned_step)]
    return Kernels(machine_code(assembly([*below, Kernel(go_on, is_exported=True)])))


class Walker:
    """Takes steps of a model, at most so many in a run; ``pause`` is called before a run and now and then in it."""

    def __init__(
        self, native: Native, properties: Sequence[Property], steps: int, pause: Callable[[], None] = keep_going
    ) -> None:
        import numpy as np

        from conclave.search.memory.label_kinds import Kinds
        from conclave.search.memory.questions import Questions, Violations, situations

        rules, masks = native.system.rules, dict.fromkeys(Scope, 0)
        for k, one in enumerate(properties):
            masks[one.scope] |= 1 << k
        self._native, self._steps, self._pause = native, steps, pause
        self._questions = Questions(native.check, masks[Scope.ALWAYS], masks[Scope.QUIESCENT], masks[Scope.STUCK])
        self.seen = Violations(self._questions.parts)
        self._arrays: dict[str, NDArray[Any]] = {
            "violations": self.seen.rows,
            "kinds": Kinds(np.array(native.system.rule_start, np.uint32)).of,
            "weights": np.array([1 if rule.kind is RuleKind.FAULT else _RATHER for rule in rules], np.int64),
            "situation_of": situations(rules),
            "taken": np.zeros(len(rules), np.int64),
            "state": np.zeros(native.words, np.uint64),
            "successors": np.empty((native.fanout + 1) * native.words, np.uint64),
            "labels": np.empty(native.fanout + 1, np.uint32),
            "path": np.empty(steps, np.uint32),
        }
        self._walk = RandomWalk.new(
            step=native.step, questions=self._questions.fields, words=native.words, planned=-1, **self._arrays
        )

    @property
    def length(self) -> int:
        """How many steps the last run took."""
        return self._walk.length

    def path(self, length: int) -> Labels:
        """The labels of the first steps of the last run."""
        return self._arrays["path"][:length].copy()

    @property
    def taken(self) -> list[int]:
        """By rule, how many steps were taken in all runs."""
        return list(map(int, self._arrays["taken"]))

    def at_random(self, start: Words, random: int) -> bool:
        """Make a random run; whether it ends in a model error. What earlier ones violated is not asked again."""
        self.seen.rows[:, 1:] = -1
        self._walk.random = random
        return self._go(start)

    def along(self, start: Words, plan: Labels) -> bool:
        """Take the steps of a plan, without those that are not possible; whether that ends in a model error."""
        self.seen.clear()
        self._walk.set(plan=plan, planned=len(plan), next=0)
        return self._go(start)

    def _go(self, start: Words) -> bool:
        self._arrays["state"][:] = start
        self._walk.length = end = 0
        while True:
            self._pause()
            end = min(self._steps, end + _SLICE)
            ending = _kernels().go_on(self._walk, end)
            if ending != _GOES_ON or end == self._steps or self.seen.first.max() >= 0:
                return ending == _FAILED

"""Makes a run of the model from a path of a search that saturates numbers, or skips obsolete and idle messages."""

from collections.abc import Sequence
from functools import partial

from conclave.engines.search.real_numbers import endless_rounds, step_in
from conclave.engines.search.search import NoConcreteRun
from conclave.language.data.types import FifoLeaf
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import CellState, Condition, IgnoredMessages, TransitionSystem

_MAX_ROUNDS = 32
"""A loop is repeated until the obsolete messages repeat, too. That takes as many rounds as one of them can wait."""

Transition = tuple[int, CellState]
"""A label, and the stored state after it."""


class FullLink(Exception):
    """The obsolete messages of a run do not fit into a link. ``trace`` ends with that model error."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace


def satisfies(system: TransitionSystem, condition: Condition | None, cells: CellState, message: int) -> bool:
    if condition is None:
        return False
    node = len(condition) + 1
    while node > 1:
        cell, bit, if_set, if_clear = condition[node - 2]
        leaf = system.cells[cell].leaf
        code = message if isinstance(leaf, FifoLeaf) else cells[cell] - leaf.low
        node = if_set if code >> bit & 1 else if_clear
    return bool(node)


class RestoredRun:
    """The model's own Python takes the steps. Raises ``FullLink``, or ``NoConcreteRun`` if a spread is in the way."""

    def __init__(self, system: TransitionSystem, initial: CellState) -> None:
        self._system = system
        self._model = system.model if system.gaps is None else system.gaps.real
        self._interpreter = Interpreter(self._model)
        self._cells = initial
        self.initial: State = system.decode(initial)
        self._states = [self.initial]
        self.steps: list[Step] = []

    def follow(self, path: Sequence[Transition]) -> None:
        system = self._system
        for label, target in path:
            if system.rules[system.block_of(label).rule] in HORIZONS:
                continue
            while link := self._idle_link_before(label, target):
                self._receive(link)
            self._take([label])

    def repeat(self, loop: Sequence[Transition]) -> int:
        """Follow a loop until it closes, and return the number of steps before it."""
        if self._system.gaps is not None:
            start, end = endless_rounds(self._system.gaps, self._states, partial(self.follow, loop))
            del self.steps[end:]
            return start
        starts: dict[CellState, int] = {}
        while self._cells not in starts:
            if len(starts) > _MAX_ROUNDS:
                raise NoConcreteRun("the obsolete messages of a loop do not repeat")
            starts[self._cells] = len(self.steps)
            self.follow(loop)
        return starts[self._cells]

    def _idle_link_before(self, label: int, target: CellState) -> IgnoredMessages | None:
        """Return a link whose idle head the transition receives, since its step alone would not get to ``target``."""
        system = self._system
        idle = [link for link in system.ignored if self._has_head(link, link.idle)]
        if not idle:
            return None

        # The link of the step comes first, since it decides what the step does to the others.
        own = [link for link in idle if link.cell == system.block_of(label).queue]
        outcome = self._outcome(label)
        after = self._cells if outcome is None or outcome.state is None else self._encoded(outcome.state)
        return next((link for link in own or idle if self._stored_length(link, after) > len(target[link.cell])), None)

    def _stored_length(self, link: IgnoredMessages, cells: CellState) -> int:
        held = 1 if cells[link.stall] else 0
        behind = cells[link.cell][held:]
        return held + sum(not satisfies(self._system, link.obsolete, cells, message) for message in behind)

    def _has_head(self, link: IgnoredMessages, condition: Condition | None) -> bool:
        cells = self._cells
        messages = cells[link.cell]
        return bool(messages) and not cells[link.stall] and satisfies(self._system, condition, cells, messages[0])

    def _receive(self, link: IgnoredMessages) -> None:
        self._take([block.first for block in self._system.blocks if block.queue == link.cell])

    def _take(self, labels: Sequence[int]) -> None:
        """Take the first of some steps that is enabled, and then the obsolete messages that are at a head."""
        system = self._system
        outcome = next(filter(None, map(self._outcome, labels)), None)
        if outcome is None:
            raise NoConcreteRun("a step of the path is disabled while the obsolete messages are in transit")
        self.steps.append(outcome.step)
        if outcome.state is None:
            raise FullLink(replay(self._model, self.initial, self.steps))

        self._states.append(outcome.state)
        self._cells = self._encoded(outcome.state)
        for link in system.ignored:
            if self._has_head(link, link.obsolete):
                self._receive(link)

    def _encoded(self, state: State) -> CellState:
        gaps = self._system.gaps
        return self._system.encode(state if gaps is None else gaps.saturated(state))

    def _outcome(self, label: int) -> StepOutcome | None:
        block = self._system.block_of(label)
        step = step_in(self._model, self._states[-1], self._system, block, label - block.first)
        return None if step is None else self._interpreter.perform(self._states[-1], step)

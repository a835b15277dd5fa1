"""Makes a run of the model from a path of a search that drops obsolete messages, by receiving these at the head."""

from collections.abc import Sequence

from conclave.engines.search.search import NoConcreteRun
from conclave.language.data.types import FifoLeaf
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.replay import replay
from conclave.semantics.traces.trace import Trace
from conclave.semantics.transitions.system import CellState, ObsoleteMessages, TransitionSystem

_MAX_ROUNDS = 32
"""A loop is repeated until the obsolete messages repeat, too. That takes as many rounds as one of them can wait."""


class FullLink(Exception):
    """The obsolete messages of a run do not fit into a link. ``trace`` ends with that model error."""

    def __init__(self, trace: Trace) -> None:
        self.trace = trace


def is_obsolete(system: TransitionSystem, link: ObsoleteMessages, cells: CellState, message: int) -> bool:
    node = len(link.condition) + 1
    while node > 1:
        cell, bit, if_set, if_clear = link.condition[node - 2]
        leaf = system.cells[cell].leaf
        code = message if isinstance(leaf, FifoLeaf) else cells[cell] - leaf.low
        node = if_set if code >> bit & 1 else if_clear
    return bool(node)


class RestoredRun:
    """The model's own Python takes the steps. Raises ``FullLink``, or ``NoConcreteRun`` if a spread is in the way."""

    def __init__(self, system: TransitionSystem, initial: State) -> None:
        self._system = system
        self._interpreter = Interpreter(system.model)
        self._initial = initial
        self._state = initial
        self._cells = system.encode(initial)
        self.steps: list[Step] = []

    def follow(self, labels: Sequence[int]) -> None:
        system = self._system
        for label in labels:
            if system.rules[system.block_of(label).rule] in HORIZONS:
                continue
            self._take([label])
            while link := next(filter(self._has_obsolete_head, system.obsolete), None):
                self._take([block.first for block in system.blocks if block.queue == link.cell])

    def repeat(self, loop: Sequence[int]) -> int:
        """Follow a loop until it closes, and return the number of steps before it."""
        starts: dict[State, int] = {}
        while self._state not in starts:
            if len(starts) > _MAX_ROUNDS:
                raise NoConcreteRun("the obsolete messages of a loop do not repeat")
            starts[self._state] = len(self.steps)
            self.follow(loop)
        return starts[self._state]

    def _has_obsolete_head(self, link: ObsoleteMessages) -> bool:
        messages = self._cells[link.cell]
        is_stalled = link.stall is not None and self._cells[link.stall]
        return bool(messages) and not is_stalled and is_obsolete(self._system, link, self._cells, messages[0])

    def _take(self, labels: Sequence[int]) -> None:
        """Take the first of some steps that is enabled."""
        system = self._system
        for label in labels:
            link = system.block_of(label).queue
            if link is not None and not self._cells[link]:
                continue
            outcome = self._interpreter.perform(self._state, system.step(label, self._cells))
            if outcome is None:
                continue

            self.steps.append(outcome.step)
            if outcome.state is None:
                raise FullLink(replay(system.model, self._initial, self.steps))
            self._state = outcome.state
            self._cells = system.encode(outcome.state)
            return
        raise NoConcreteRun("a step of the path is disabled while the obsolete messages are in transit")

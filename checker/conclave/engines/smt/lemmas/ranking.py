"""Proves that steps cannot go on forever, by stabilizing signals.

A signal that none of the steps can raise changes at most once, so an infinite run ends with steps that keep it. Among
those steps, further signals cannot rise, and so on. If no step is left in the end, there is no infinite run. See
K. Claessen and N. Sörensson, *A Liveness Checking Algorithm that Counts* (FMCAD 2012).

The signals, in the order in which they settle, are a lexicographic ranking function.
"""

from collections.abc import Collection, Mapping, Sequence
from contextlib import ExitStack, closing
from itertools import chain
from typing import NamedTuple

from conclave.base.deadline import check_deadlines
from conclave.engines.smt.bit_blasting import CircuitStep, SystemCircuit
from conclave.engines.smt.circuit import Literal
from conclave.engines.smt.lemmas.queries import StepSolver
from conclave.engines.smt.limits import Limits


class Ranking(NamedTuple):
    """The names of the signals that settle in each round, and the indices of the steps that may repeat forever."""

    levels: tuple[tuple[str, ...], ...]
    endless: tuple[int, ...]


def find_ranking(
    system: SystemCircuit,
    signals: Mapping[str, Literal],
    steps: Collection[int],
    assumed: Sequence[Literal],
    limits: Limits,
) -> Ranking:
    """Rank the steps with these indices, from the well-typed states that satisfy ``assumed``."""
    levels = []
    unsettled = set(signals)
    with ExitStack() as solvers:
        left = []
        for compiled in system.steps:
            if compiled.instance in steps:
                solver = solvers.enter_context(closing(StepSolver(system, limits)))
                solver.assume([*system.types, *assumed])
                left.append(_RankedStep(system, compiled, solver, signals))

        while left := [step for step in left if step.is_possible()]:
            stable = unsettled.difference(*(example.raised for step in left for example in step.examples))
            for step in left:
                step.remove_raised(stable)
            if not stable:
                break

            unsettled -= stable
            levels.append(tuple(name for name in signals if name in stable))
            for step in left:
                step.freeze(levels[-1])
    return Ranking(tuple(levels), tuple(step.index for step in left))


class _Example(NamedTuple):
    """What one transition does to the signals."""

    raised: frozenset[str]
    lowered: frozenset[str]


class _RankedStep:
    """The transitions of one step that keep all frozen signals. ``examples`` are some of them, to save queries."""

    def __init__(
        self, system: SystemCircuit, step: CircuitStep, solver: StepSolver, signals: Mapping[str, Literal]
    ) -> None:
        check_deadlines()
        self.index = step.instance
        self.examples: list[_Example] = []
        self._solver = solver
        self._circuit = system.circuit

        changed = {name: literal for name, literal in signals.items() if system.may_change(step, literal)}
        before = [*changed.values()]
        after = system.after(step, before)
        self._signals = {name: (old, new) for name, old, new in zip(changed, before, after, strict=True) if old != new}
        solver.include([step.enabled, *chain(*self._signals.values())])
        solver.assume([step.enabled])

    def is_possible(self) -> bool:
        if not self.examples and self._solver.is_possible():
            self._note_example()
        return bool(self.examples)

    def remove_raised(self, stable: set[str]) -> None:
        """Remove the signals that the step can raise."""
        circuit = self._circuit
        while True:
            rises = [circuit.and_(old ^ 1, new) for name, (old, new) in self._signals.items() if name in stable]
            if not rises or not self._solver.is_any_possible(rises):
                return
            stable -= self._note_example().raised

    def freeze(self, names: Sequence[str]) -> None:
        """Keep only the transitions that change none of these signals."""
        self.examples = [example for example in self.examples if example.lowered.isdisjoint(names)]
        for name in names:
            if name in self._signals:
                self._solver.assume_equal(*self._signals.pop(name))

    def _note_example(self) -> _Example:
        value = self._solver.value
        changes = [(name, value(new)) for name, (old, new) in self._signals.items() if value(old) != value(new)]

        raised = frozenset(name for name, new in changes if new)
        lowered = frozenset(name for name, new in changes if not new)
        self.examples.append(_Example(raised, lowered))
        return self.examples[-1]

"""Runs of one length after the other as constraints: states, and between two of them a selector for each instance.

Exactly one instance is selected at each step.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

import z3

from conclave.base.deadline import keep_going
from conclave.compiler.system import CellState
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.smt.encoding import Encoding
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term
from conclave.smt.variables import StateVector


class Unrolling:
    """Runs of ``length`` steps in one solver; they start in any type-correct state unless more is asserted."""

    def __init__(self, encoding: Encoding, limits: Limits) -> None:
        self.encoding = encoding
        self.solver = limits.solver()
        self.frames: list[StateVector] = []
        self.selectors: list[list[Term]] = []
        self._add_frame()
        self.assert_at(encoding.well_typed, 0)

    @property
    def length(self) -> int:
        """How many steps the runs have."""
        return len(self.selectors)

    def at(self, term: Term, frame: int) -> Term:
        """A term over ``now`` said of a state of the runs."""
        return self.encoding.at(term, self.frames[frame])

    def assert_at(self, term: Term, frame: int) -> None:
        """Demand something of a state of the runs."""
        self.solver.add(self.at(term, frame))

    def named(self, term: Term, name: str, frame: int) -> Term:
        """A Boolean constant that implies a term about a state, to be used as an assumption."""
        flag = z3.Bool(f"{name}@{frame}")
        self.solver.add(z3.Implies(flag, self.at(term, frame)))
        return flag

    def extend(self) -> None:
        """One step more."""
        before, k = self.frames[-1], self.length
        after = self._add_frame()
        selectors = [z3.Bool(f"step {j}@{k}") for j in range(len(self.encoding.instances))]
        add_step(self.solver, self.encoding, before, after, selectors, f"number@{k}")
        self.selectors.append(selectors)

    def _add_frame(self) -> StateVector:
        self.frames.append(self.encoding.vector(f"@{len(self.frames)}"))
        return self.frames[-1]

    # Reading a run.

    def instances(self, model: Any) -> tuple[CellState, list[int]]:
        """The first state of the run that a Z3 model stands for, and the instances taken."""
        taken = [
            next(j for j, one in enumerate(selectors) if z3.is_true(model.eval(one, model_completion=True)))
            for selectors in self.selectors
        ]
        return self.frames[0].read(model), taken

    def run(self, model: Any) -> tuple[State, tuple[Step, ...]]:
        """The same as a state of the model, and steps."""
        first, taken = self.instances(model)
        steps = (self.encoding.step(one, frame.read(model)) for one, frame in zip(taken, self.frames, strict=False))
        return self.encoding.system.decode(first), tuple(steps)


def add_step(
    solver: Any, encoding: Encoding, before: StateVector, after: StateVector, selectors: Sequence[Term], name: str
) -> None:
    """Demand that one instance, the selected one, is enabled and steps from a state to another; nothing else changes.

    selectors: a constant for each instance. name: of the constants that spell its number.
    """
    exactly_one(solver, selectors, name)
    terms = [term for i in encoding.instances for term in (i.enabled, *i.after.values())]
    moved = iter(encoding.at_all(terms, before))
    writers: dict[int, list[Term]] = {}
    for selector, instance in zip(selectors, encoding.instances, strict=True):
        keep_going()
        solver.add(z3.Implies(selector, next(moved)))
        for index in instance.after:
            solver.add(z3.Implies(selector, after.terms[index] == next(moved)))
            writers.setdefault(index, []).append(selector)
    for index, (old, new) in enumerate(zip(before.terms, after.terms, strict=True)):
        solver.add(z3.Or(new == old, *writers.get(index, [])))


def exactly_one(solver: Any, selectors: Sequence[Term], name: str) -> None:
    """Demand that one selector is true and no other: the bits ``name`` spell its number."""
    solver.add(z3.Or(*selectors))
    bits = [z3.Bool(f"{name} {b}") for b in range((len(selectors) - 1).bit_length())]
    for j, selector in enumerate(selectors):
        keep_going()
        for b, bit in enumerate(bits):
            solver.add(z3.Or(z3.Not(selector), bit if j >> b & 1 else z3.Not(bit)))

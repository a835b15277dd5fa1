"""Unrolls the transition relation step by step, with a state vector per frame and one-hot instance selectors."""

from collections.abc import Sequence
from typing import Any

import z3

from conclave.base.deadline import check_deadlines
from conclave.compiler.system import CellState
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.smt.encoding import Encoding
from conclave.smt.limits import Limits
from conclave.smt.numbers import Term
from conclave.smt.variables import StateVector


class Unrolling:
    """All runs of ``length`` steps, in one solver. Unless constrained further, they start in any well-typed state."""

    def __init__(self, encoding: Encoding, limits: Limits) -> None:
        self.encoding = encoding
        self.solver = limits.solver()
        self.frames: list[StateVector] = []
        self.selectors: list[list[Term]] = []
        self._add_frame()
        self.assert_at(encoding.well_typed, 0)

    @property
    def length(self) -> int:
        return len(self.selectors)

    def at(self, term: Term, frame: int) -> Term:
        """Substitute the state of ``frame`` for ``now`` in ``term``."""
        return self.encoding.at(term, self.frames[frame])

    def assert_at(self, term: Term, frame: int) -> None:
        self.solver.add(self.at(term, frame))

    def assumption(self, term: Term, name: str, frame: int) -> Term:
        """Return an activation literal that implies ``term`` in ``frame``."""
        flag = z3.Bool(f"{name}@{frame}")
        self.solver.add(z3.Implies(flag, self.at(term, frame)))
        return flag

    def extend(self) -> None:
        """Add one step."""
        before, k = self.frames[-1], self.length
        after = self._add_frame()
        selectors = [z3.Bool(f"step {j}@{k}") for j in range(len(self.encoding.instances))]
        add_step(self.solver, self.encoding, before, after, selectors, f"number@{k}")
        self.selectors.append(selectors)

    def _add_frame(self) -> StateVector:
        self.frames.append(self.encoding.vector(f"@{len(self.frames)}"))
        return self.frames[-1]

    def instances(self, model: Any) -> tuple[CellState, list[int]]:
        """Return the first state and the instances taken in a Z3 model."""
        taken = [
            next(j for j, s in enumerate(selectors) if z3.is_true(model.eval(s, model_completion=True)))
            for selectors in self.selectors
        ]
        return self.frames[0].read(model), taken

    def decode_run(self, model: Any) -> tuple[State, tuple[Step, ...]]:
        """Decode a Z3 model to an initial state and steps."""
        first, taken = self.instances(model)
        steps = (self.encoding.step(k, frame.read(model)) for k, frame in zip(taken, self.frames, strict=False))
        return self.encoding.system.decode(first), tuple(steps)


def add_step(
    solver: Any, encoding: Encoding, before: StateVector, after: StateVector, selectors: Sequence[Term], name: str
) -> None:
    """Assert that exactly the selected instance steps from ``before`` to ``after``, and that nothing else changes.

    ``name`` is the prefix of the auxiliary constants of ``exactly_one``.
    """
    exactly_one(solver, selectors, name)
    terms = [term for i in encoding.instances for term in (i.enabled, *i.updates.values())]
    shifted = iter(encoding.at_all(terms, before))
    writers: dict[int, list[Term]] = {}
    for selector, instance in zip(selectors, encoding.instances, strict=True):
        check_deadlines()
        solver.add(z3.Implies(selector, next(shifted)))
        for index in instance.updates:
            solver.add(z3.Implies(selector, after.terms[index] == next(shifted)))
            writers.setdefault(index, []).append(selector)
    for index, (old, new) in enumerate(zip(before.terms, after.terms, strict=True)):
        solver.add(z3.Or(new == old, *writers.get(index, [])))


def exactly_one(solver: Any, selectors: Sequence[Term], name: str) -> None:
    """Assert that exactly one selector is true, by the binary encoding, with auxiliary bits prefixed by ``name``."""
    solver.add(z3.Or(*selectors))
    bits = [z3.Bool(f"{name} {b}") for b in range((len(selectors) - 1).bit_length())]
    for j, selector in enumerate(selectors):
        check_deadlines()
        for b, bit in enumerate(bits):
            solver.add(z3.Or(z3.Not(selector), bit if j >> b & 1 else z3.Not(bit)))

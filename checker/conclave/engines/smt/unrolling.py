"""Unrolls the transition relation step by step, with a state vector per frame and one-hot instance selectors."""

from collections.abc import Sequence

import z3

from conclave.base.deadline import check_deadlines
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.numbers import Term
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.semantics.transitions.system import CellState


class Unrolling:
    """All runs of ``length`` steps, in one solver. Unless constrained further, they start in any well-typed state."""

    def __init__(self, encoding: Encoding, limits: Limits) -> None:
        self.encoding = encoding
        self.solver = limits.solver()
        self.frames = [encoding.vector("@0")]
        self.selectors: list[list[Term]] = []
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
        """Add one step: exactly the selected instance leads to a new frame, and nothing else changes."""
        encoding = self.encoding
        solver = self.solver
        k = self.length
        before = self.frames[-1]
        after = encoding.vector(f"@{k + 1}")
        self.frames.append(after)

        selectors = [z3.Bool(f"step {j}@{k}") for j in range(len(encoding.instances))]
        exactly_one(solver, selectors, f"number@{k}")

        writers: dict[int, list[Term]] = {}
        for selector, instance in zip(selectors, encoding.instances, strict=True):
            solver.add(z3.Implies(selector, self.at(instance.enabled, k)))
            for index, value in instance.updates.items():
                solver.add(z3.Implies(selector, after.terms[index] == self.at(value, k)))
                writers.setdefault(index, []).append(selector)

        # The frame condition: a constant changes only if a step that writes it is selected.
        for index, (old, new) in enumerate(zip(before.terms, after.terms, strict=True)):
            solver.add(z3.Or(new == old, *writers.get(index, [])))
        self.selectors.append(selectors)

    def instances(self, model: z3.ModelRef) -> tuple[CellState, list[int]]:
        """Return the first state and the instances taken in a Z3 model."""
        taken = [
            next(j for j, s in enumerate(selectors) if z3.is_true(model.eval(s, model_completion=True)))
            for selectors in self.selectors
        ]
        return self.frames[0].read(model), taken

    def decode_run(self, model: z3.ModelRef) -> tuple[State, tuple[Step, ...]]:
        """Decode a Z3 model to an initial state and steps."""
        first, taken = self.instances(model)
        steps = (self.encoding.step(k, frame.read(model)) for k, frame in zip(taken, self.frames, strict=False))
        return self.encoding.system.decode(first), tuple(steps)


def exactly_one(solver: z3.Solver, selectors: Sequence[Term], name: str) -> None:
    """Assert that exactly one selector is true, by the binary encoding, with auxiliary bits prefixed by ``name``."""
    solver.add(z3.Or(*selectors))

    # Each selector forces the bits to spell its index, so no two can be true.
    bits = [z3.Bool(f"{name} {b}") for b in range((len(selectors) - 1).bit_length())]
    for j, selector in enumerate(selectors):
        check_deadlines()
        for b, bit in enumerate(bits):
            solver.add(z3.Or(z3.Not(selector), bit if j >> b & 1 else z3.Not(bit)))

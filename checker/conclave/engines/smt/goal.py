"""The safety goal of the symbolic engines, and their result."""

from dataclasses import dataclass, field, replace
from functools import cached_property

import numpy as np
import z3

from conclave.base.deadline import Cause
from conclave.base.text import Text
from conclave.engines.smt.encoding import Encoding
from conclave.engines.smt.numbers import Term
from conclave.language.model import State
from conclave.language.properties import Scope
from conclave.language.steps import Step
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.transitions.batch import BatchEvaluator, Mask, Rows
from conclave.semantics.transitions.system import CellState, Predicate

FAILURE_KINDS = {
    "violated": (Outcome.VIOLATED, "the last state violates the property"),
    "undefined": (Outcome.MODEL_ERROR, "the property cannot be evaluated in the last state"),
    "fault": (Outcome.MODEL_ERROR, "the last step is a fault of the model"),
}
"""The ways in which a state can fail, in order of priority, each with its outcome and message."""


@dataclass(frozen=True)
class FailingRun:
    """A run to a state that fails the goal.

    kind: a key of ``FAILURE_KINDS``.
    cells: the states of the run.
    instances: the index of each instance taken. If a step has a model error, that step is appended.
    """

    kind: str
    cells: tuple[CellState, ...]
    instances: tuple[int, ...]


@dataclass(frozen=True)
class SafetyGoal:
    """A state property holds whenever it is in scope, and no step has a model error."""

    encoding: Encoding
    predicate: Predicate
    scope: Scope

    @cached_property
    def violated(self) -> Term:
        """The condition that the property is in scope and false."""
        error, value = self.encoding.translator.values([self.predicate.error, self.predicate.value])
        return z3.simplify(z3.And(self.encoding.in_scope(self.scope), z3.Not(error), z3.Not(value)))

    @cached_property
    def undefined(self) -> Term:
        """The condition that the property is in scope and has a model error."""
        encoding = self.encoding
        return z3.simplify(z3.And(encoding.in_scope(self.scope), encoding.translator.truth(self.predicate.error)))

    @property
    def error(self) -> Term:
        return self.encoding.error

    @cached_property
    def bad(self) -> Term:
        """The condition that the state fails in any way."""
        return z3.simplify(z3.Or(self.violated, self.undefined, self.error))

    def evaluate(self, batches: BatchEvaluator, rows: Rows) -> tuple[dict[str, Mask], list[Mask]]:
        """Return the states that fail, for each key of ``FAILURE_KINDS``, and those that enable each instance."""
        has_error = np.zeros(len(rows), bool)
        is_blocked = np.ones(len(rows), bool)
        enabled = []

        for encoded in self.encoding.instances:
            guard, error = batches.masks([encoded.instance.guard, encoded.instance.error], rows)
            enabled.append(guard & ~error)
            has_error |= error
            if self.scope not in encoded.checked_scopes:
                is_blocked &= ~guard

        value, error = batches.masks([self.predicate.value, self.predicate.error], rows)
        if self.scope is Scope.ALWAYS:
            in_scope = np.ones(len(rows), bool)
        else:
            in_scope = is_blocked & ~has_error
        return {"violated": in_scope & ~error & ~value, "undefined": in_scope & error, "fault": has_error}, enabled


@dataclass(frozen=True)
class SymbolicResult:
    """An outcome with its evidence.

    reason: a sentence on how the property was proved, why it fails, or what stopped the engine.
    depth: the number of steps up to which all runs were searched; None if the engine does not search.
    initial, steps: the run to a violation or model error. The last step may be the one that fails.
    loop_start: the length of the prefix, if the run is a lasso.
    is_shortest: whether no counterexample has fewer steps.
    invariant: conditions over the encoding's ``now`` that are inductive together with the property and type
        correctness. Empty if no strengthening is needed; None if the proof has another form.
    listed: the number of enumerated states that the result relies on; 0 if the solver alone found it.
    cause: why the outcome is unknown, if it is.
    method: the name of the method that found the run.
    is_normalized: whether the run was found with growing counters, then translated back to the given model.
    """

    outcome: Outcome
    reason: str
    depth: int | None = None
    initial: State | None = None
    steps: tuple[Step, ...] = ()
    loop_start: int | None = None
    is_shortest: bool = True
    invariant: tuple[Term, ...] | None = field(default=None, repr=False)
    listed: int = 0
    cause: Cause = Cause.INCONCLUSIVE
    method: str = ""
    is_normalized: bool = False

    @property
    def interrupted(self) -> bool:
        return self.cause is Cause.INTERRUPT

    def with_method(self, method: str) -> SymbolicResult:
        """Attribute the result to ``method``. For a proof, the method becomes part of the reason."""
        if self.outcome is Outcome.HOLDS:
            return replace(self, reason=Text(f"by {method}; ", self.reason))
        return replace(self, method=method)


def failure_result(
    encoding: Encoding, failure: FailingRun, safe_depth: int, is_shortest: bool = False
) -> SymbolicResult:
    """Convert a failing run to a result. ``safe_depth`` is the depth known to be free of failures, or -1."""
    outcome, reason = FAILURE_KINDS[failure.kind]
    states = failure.cells[: len(failure.instances)]
    steps = tuple(encoding.step(k, cells) for k, cells in zip(failure.instances, states, strict=True))
    initial = encoding.system.decode(failure.cells[0])

    # No run of up to ``safe_depth`` steps fails, so one of ``safe_depth + 1`` steps is a shortest one.
    is_shortest = is_shortest or len(failure.cells) <= safe_depth + 2
    depth = safe_depth if safe_depth >= 0 else None
    return SymbolicResult(outcome, reason, depth, initial, steps, is_shortest=is_shortest)

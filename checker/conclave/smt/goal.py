"""The safety goal of the symbolic engines: the property holds whenever in scope, and no step has a model error."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

import numpy as np
import z3
from numpy.typing import NDArray

from conclave.compiler.system import CellState, Predicate
from conclave.language.properties import Scope
from conclave.runs.verdict import Outcome
from conclave.smt.batch import BatchEvaluator, Column, Rows
from conclave.smt.encoding import Encoding
from conclave.smt.numbers import Term, simplified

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
    """A state property with its scope, over one encoding."""

    encoding: Encoding
    predicate: Predicate
    scope: Scope

    @cached_property
    def violated(self) -> Term:
        """The condition that the property is in scope and false."""
        return self.encoding.violated(self.predicate, self.scope)

    @cached_property
    def undefined(self) -> Term:
        """The condition that the property is in scope and has a model error."""
        return self.encoding.undefined(self.predicate, self.scope)

    @property
    def error(self) -> Term:
        """The condition that some step has a model error."""
        return self.encoding.error

    @cached_property
    def bad(self) -> Term:
        """The condition that the state fails in any way."""
        return simplified(z3.Or(self.violated, self.undefined, self.error))

    def evaluate_guards(self, batches: BatchEvaluator, rows: Rows) -> list[tuple[NDArray[np.bool_], NDArray[np.bool_]]]:
        """Return, for each instance, the masks of the states in which its guard holds and in which it has an error."""
        masks = []
        for instance in self.encoding.system.instances:
            guard, error = batches.evaluate([instance.guard, instance.error], rows)
            masks.append((_broadcast(guard, rows), _broadcast(error, rows)))
        return masks

    def failure_masks(
        self, batches: BatchEvaluator, rows: Rows, steps: Sequence[tuple[NDArray[np.bool_], NDArray[np.bool_]]]
    ) -> dict[str, NDArray[np.bool_]]:
        """Return the mask of the failing states for each key of ``FAILURE_KINDS``, given ``evaluate_guards``."""
        has_error, is_blocked = np.zeros(len(rows), bool), np.ones(len(rows), bool)
        for instance, (guard, error) in zip(self.encoding.instances, steps, strict=True):
            has_error |= error
            if self.scope not in instance.checked_scopes:
                is_blocked &= ~guard
        value, predicate_error = batches.evaluate([self.predicate.value, self.predicate.error], rows)
        in_scope = np.ones(len(rows), bool) if self.scope is Scope.ALWAYS else is_blocked & ~has_error
        undefined = in_scope & _broadcast(predicate_error, rows)
        return {
            "violated": in_scope & ~undefined & ~_broadcast(value, rows),
            "undefined": undefined,
            "fault": has_error,
        }


def _broadcast(value: Column, rows: Rows) -> NDArray[np.bool_]:
    return np.broadcast_to(np.asarray(value, bool), len(rows))

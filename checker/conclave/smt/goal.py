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
from conclave.smt.batch import Batches, Column, Rows
from conclave.smt.encoding import Encoding
from conclave.smt.numbers import Term, simplified

SAID = {
    "violated": (Outcome.VIOLATED, "the last state violates the property"),
    "undefined": (Outcome.MODEL_ERROR, "the property cannot be evaluated in the last state"),
    "fault": (Outcome.MODEL_ERROR, "the last step is a fault of the model"),
}
"""The ways in which a state can fail, in order of priority, each with its outcome and message."""


@dataclass(frozen=True)
class Mistake:
    """A run to a state that fails the goal.

    kind: a key of ``FAILURE_KINDS``.
    cells: the states of the run.
    instances: the index of each instance taken. If a step has a model error, that step is appended.
    """

    what: str
    cells: tuple[CellState, ...]
    instances: tuple[int, ...]


@dataclass(frozen=True)
class Goal:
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
    def fault(self) -> Term:
        """The condition that some step has a model error."""
        return self.encoding.fault

    @cached_property
    def bad(self) -> Term:
        """The condition that the state fails in any way."""
        return simplified(z3.Or(self.violated, self.undefined, self.fault))

    def steps(self, batches: Batches, rows: Rows) -> list[tuple[NDArray[np.bool_], NDArray[np.bool_]]]:
        """Return, for each instance, the masks of the states in which its guard holds and in which it has an error."""
        masks = []
        for instance in self.encoding.system.instances:
            guard, error = batches.evaluate([instance.guard, instance.fault], rows)
            masks.append((_column(guard, rows), _column(error, rows)))
        return masks

    def judged(
        self, batches: Batches, rows: Rows, steps: Sequence[tuple[NDArray[np.bool_], NDArray[np.bool_]]]
    ) -> dict[str, NDArray[np.bool_]]:
        """Return the mask of the failing states for each key of ``FAILURE_KINDS``, given ``evaluate_guards``."""
        has_error, is_blocked = np.zeros(len(rows), bool), np.ones(len(rows), bool)
        for instance, (guard, error) in zip(self.encoding.instances, steps, strict=True):
            has_error |= error
            if self.scope not in instance.beside:
                is_blocked &= ~guard
        value, predicate_error = batches.evaluate([self.predicate.value, self.predicate.fault], rows)
        in_scope = np.ones(len(rows), bool) if self.scope is Scope.ALWAYS else is_blocked & ~has_error
        undefined = in_scope & _column(predicate_error, rows)
        return {"violated": in_scope & ~undefined & ~_column(value, rows), "undefined": undefined, "fault": has_error}


def _column(value: Column, rows: Rows) -> NDArray[np.bool_]:
    return np.broadcast_to(np.asarray(value, bool), len(rows))

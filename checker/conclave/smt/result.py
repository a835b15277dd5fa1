"""The result of a symbolic engine for one property."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from conclave.base.deadline import Cause
from conclave.language.model import State
from conclave.language.steps import Step
from conclave.runs.verdict import Outcome
from conclave.smt.encoding import Encoding
from conclave.smt.goal import FAILURE_KINDS, FailingRun
from conclave.smt.numbers import Term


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
            return replace(self, reason=f"by {method}; {self.reason}")
        return replace(self, method=method)


def failure_result(
    encoding: Encoding, failure: FailingRun, safe_depth: int, is_shortest: bool = False
) -> SymbolicResult:
    """Convert a failing run to a result. ``safe_depth`` is the depth known to be free of failures, or -1."""
    outcome, reason = FAILURE_KINDS[failure.kind]
    states = failure.cells[: len(failure.instances)]
    steps = tuple(encoding.step(k, cells) for k, cells in zip(failure.instances, states, strict=True))
    initial = encoding.system.decode(failure.cells[0])
    return SymbolicResult(
        outcome,
        reason,
        safe_depth if safe_depth >= 0 else None,
        initial,
        steps,
        is_shortest=is_shortest or len(failure.cells) <= safe_depth + 2,
    )

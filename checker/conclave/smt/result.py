"""What a symbolic engine concludes about one property, with its evidence."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from conclave.language.model import State
from conclave.language.steps import Step
from conclave.runs.verdict import Outcome
from conclave.smt.encoding import Encoding
from conclave.smt.goal import SAID, Mistake
from conclave.smt.numbers import Term


@dataclass(frozen=True)
class SymbolicResult:
    """The answer of a symbolic engine.

    reason: in a sentence, how it was proved, why it is wrong, or what stopped the engine.
    depth: up to how many steps every run has been searched for a violation, or None if the engine does not search.
    initial, steps: for a violation or a model error a run to it; for a model error the last step may be the fault.
    loop_start: where the run is a lasso, the number of steps before its loop.
    is_shortest: whether no run to a violation has fewer steps.
    invariant: where the property is proved by one, an inductive invariant: conditions over the encoding's ``now`` that,
        together with the property and type-correctness, hold at first and are kept by every step (the property alone
        may do: an empty list). None where the proof is not of this form.
    listed: how many states were listed without Z3, on which the answer rests; 0 where Z3 alone gave it.
    interrupted: whether somebody stopped the engine.
    method: which of several methods of the engine has found the run, in words.
    is_lowered: whether the run was found with growing counters, and then translated to the model as it was given.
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
    interrupted: bool = False
    method: str = ""
    is_lowered: bool = False

    def by(self, method: str) -> SymbolicResult:
        """The same, as the answer of a method. The reason of a proof names it."""
        if self.outcome is Outcome.HOLDS:
            return replace(self, reason=f"by {method}; {self.reason}")
        return replace(self, method=method)


def run_to(encoding: Encoding, mistake: Mistake, clean: int, is_shortest: bool = False) -> SymbolicResult:
    """The answer that a run to something wrong is. clean: up to how many steps all runs have been searched, or -1."""
    outcome, reason = SAID[mistake.what]
    states = mistake.cells[: len(mistake.instances)]
    steps = tuple(encoding.step(k, cells) for k, cells in zip(mistake.instances, states, strict=True))
    initial = encoding.system.decode(mistake.cells[0])
    return SymbolicResult(
        outcome,
        reason,
        clean if clean >= 0 else None,
        initial,
        steps,
        is_shortest=is_shortest or len(mistake.cells) <= clean + 2,
    )

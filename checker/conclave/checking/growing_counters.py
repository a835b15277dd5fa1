"""Bounded model checking without normalizing the counters.

A normalized state stores only the differences between counters, so any step may shift all of them, which makes all
steps interfere. Runs of bounded length can keep absolute values up to a limit instead. A result is used only if it
carries over to the original model.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from conclave.checking.finite_runs import Resting
from conclave.compiler.compile import compile_model
from conclave.language.counters import kinds_of, lowest_numbers
from conclave.language.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.steps import Step
from conclave.runs.interpreter import Interpreter
from conclave.runs.real_numbers import raised, that_counts_on
from conclave.runs.replay import ReplayError, replay
from conclave.runs.trace import TraceStep
from conclave.runs.verdict import Outcome
from conclave.smt.effort import Effort
from conclave.smt.goal import Goal
from conclave.smt.result import SymbolicResult
from conclave.smt.symbolic_engines import SymbolicEngines


class GrowingCounters:
    """A variant of a model with absolute counters, which have as many bits as the differences need, or one more."""

    def __init__(self, model: Model, states: Sequence[Property]) -> None:
        self._model = model
        spread = max(kind.spread for kind in kinds_of(model))
        self._room = (1 << (spread + 1).bit_length()) - 1
        self.engines = SymbolicEngines(compile_model(that_counts_on(model, self._room), list(states)))
        self._may_prove = (
            not hasattr(model, "never_returns")
            or self.engines.system.compile_predicate("nobody is lost", _nobody_is_lost).is_always_true
        )

    def check(self, k: int, prop: Property, effort: Effort, original_goal: Callable[[], Goal]) -> SymbolicResult | None:
        """Check property ``k``. Return None if the result does not carry over to the original model.

        original_goal: the property in the original model, whose states are enumerated if that may help.
        """
        goal = self.engines.goal(self.engines.system.predicates[k], prop.scope)
        return self._of_the_model(self.engines.search(goal, effort, original_goal), effort)

    def decide_by_ends(self, formula: Formula, effort: Effort) -> SymbolicResult | None:
        """Like ``check``, for an LTL formula; see ``verdicts/finite_runs.py``."""
        ends_well = Resting(self.engines.system, formula).predicate
        return self._of_the_model(self.engines.decide_by_ends(ends_well, effort), effort)

    def _of_the_model(self, result: SymbolicResult, effort: Effort) -> SymbolicResult | None:
        if result.listed or result.interrupted:
            return result
        if result.initial is not None:
            return self._lowered(result)
        if self._may_prove and self.engines.stays_within_bounds(effort):
            return result
        return None if result.outcome is Outcome.HOLDS else replace(result, depth=None)

    def _lowered(self, result: SymbolicResult) -> SymbolicResult | None:
        """Translate a counterexample to the original model. Return None if it crosses that model's horizon."""
        model, steps = self._model, []
        assert result.initial is not None
        for taken in replay(self.engines.system.model, result.initial, result.steps):
            model.load(taken.before)
            offsets = {replace(kind, spread=self._room): -low for kind, low in lowest_numbers(model).items()}
            steps.append(raised(taken.step, offsets))
        try:
            trace = replay(model, result.initial, steps)
        except ReplayError:
            return None
        return replace(result, steps=tuple(_own_step(Interpreter(model), t) for t in trace), is_lowered=True)


def _own_step(interpreter: Interpreter, taken: TraceStep) -> Step:
    """Return the original model's step with the same argument values. Only the counters' types differ."""
    values = [arg.value for arg in taken.step.arguments]
    candidates = interpreter.steps(taken.before, [taken.rule])
    return next(step for step in candidates if [arg.value for arg in step.arguments] == values)


def _nobody_is_lost(m: Any) -> bool:
    return not any(m.never_returns(i) for i in m.Node)

"""Bounded model checking without normalizing the counters.

A normalized state stores only the differences between counters, so any step may shift all of them, which makes all
steps interfere. Runs of bounded length can keep absolute values up to a limit instead. A result is used only if it
carries over to the original model.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from typing import Any

from conclave.checking.adapters.symbolic.finite_runs import final_state_predicate
from conclave.engines.smt.effort import Effort
from conclave.engines.smt.goal import SafetyGoal, SymbolicResult
from conclave.engines.smt.lemmas.counters import narrow_limit
from conclave.engines.smt.symbolic_engines import SymbolicEngines
from conclave.language.data.counters import counter_minima
from conclave.language.formulas.formula import Formula
from conclave.language.model import Model
from conclave.language.properties import Property
from conclave.language.steps import Step
from conclave.semantics.compiler.compile import compile_model
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.verdict import Outcome
from conclave.semantics.traces.absolute_counters import absolute_model, shift_step
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import TraceStep


class GrowingCounters:
    """A variant of a model with absolute counters, which have as many bits as the differences need, or one more."""

    def __init__(self, model: Model, states: Sequence[Property]) -> None:
        self._model = model
        self._max_value = narrow_limit(model)
        self.engines = SymbolicEngines(compile_model(absolute_model(model, self._max_value), list(states)))
        self._may_prove = (
            not hasattr(model, "never_returns")
            or self.engines.system.compile_predicate("nobody is lost", _all_may_return).is_always_true
        )

    def check(
        self, k: int, prop: Property, effort: Effort, original_goal: Callable[[], SafetyGoal]
    ) -> SymbolicResult | None:
        """Check property ``k``. Return None if the result does not carry over to the original model.

        original_goal: the property in the original model, whose states are enumerated if that may help.
        """
        result = self.engines.search(self.engines.system.predicates[k], prop.scope, effort, original_goal)
        return self._carry_over(result, effort)

    def decide_by_ends(self, formula: Formula, effort: Effort) -> SymbolicResult | None:
        """Like ``check``, for an LTL formula; see ``finite_runs.py``."""
        ends_well = final_state_predicate(self.engines.system, formula)
        return self._carry_over(self.engines.decide_by_final_states(ends_well, effort), effort)

    def _carry_over(self, result: SymbolicResult, effort: Effort) -> SymbolicResult | None:
        if result.listed or result.interrupted:
            return result
        if result.initial is not None:
            return self._normalize_run(result)
        if self._may_prove:
            within_bounds = self.engines.check_bounds(effort)
            if within_bounds.interrupted:
                return within_bounds
            if within_bounds.outcome is Outcome.HOLDS:
                return result

        # Runs may pass the limit of the counters, so neither a proof nor a depth carries over.
        if result.outcome is Outcome.HOLDS:
            return None
        return replace(result, depth=None)

    def _normalize_run(self, result: SymbolicResult) -> SymbolicResult | None:
        """Translate a counterexample to the original model. Return None if it crosses that model's horizon."""
        model = self._model
        steps = []
        assert result.initial is not None
        for taken in replay(self.engines.system.model, result.initial, result.steps):
            model.load(taken.before)
            offsets = {replace(kind, spread=self._max_value): -low for kind, low in counter_minima(model).items()}
            steps.append(shift_step(taken.step, offsets))

        try:
            trace = replay(model, result.initial, steps)
        except ReplayError:
            return None
        return replace(result, steps=tuple(_original_step(Interpreter(model), t) for t in trace), is_normalized=True)


def _original_step(interpreter: Interpreter, taken: TraceStep) -> Step:
    """Return the original model's step with the same argument values. Only the counters' types differ."""
    values = [arg.value for arg in taken.step.arguments]
    candidates = interpreter.steps(taken.before, [taken.rule])
    return next(step for step in candidates if [arg.value for arg in step.arguments] == values)


def _all_may_return(m: Any) -> bool:
    return not any(m.never_returns(i) for i in m.Node)

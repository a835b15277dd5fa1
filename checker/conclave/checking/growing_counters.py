"""Bounded search over models whose counters simply grow.

A state keeps how far counters are apart, so that each step may have to lower all of them. Runs of bounded length do not
need that: there the numbers stay as they are, up to ``room``, and steps have little to do with each other. Whatever is
found there is a run of the model itself, or nothing is said.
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
    """A model with counters that grow, up to what fits into as many bits as their distances, or one more."""

    def __init__(self, model: Model, states: Sequence[Property]) -> None:
        self._model = model
        spread = max(kind.spread for kind in kinds_of(model))
        self._room = (1 << (spread + 1).bit_length()) - 1
        self.engines = SymbolicEngines(compile_model(that_counts_on(model, self._room), list(states)))
        self._may_prove = (
            not hasattr(model, "never_returns")
            or self.engines.system.compile_predicate("nobody is lost", _nobody_is_lost).is_always_true
        )

    def check(self, k: int, one: Property, effort: Effort, listed: Callable[[], Goal]) -> SymbolicResult | None:
        """What bounded search says about the k-th property; None where that does not hold for the model itself.

        listed: the property as one of the model itself, whose states are listed where that may help.
        """
        goal = self.engines.goal(self.engines.system.predicates[k], one.scope)
        return self._of_the_model(self.engines.search(goal, effort, listed), effort)

    def decide_by_ends(self, claim: Formula, effort: Effort) -> SymbolicResult | None:
        """The same of a formula of linear time; see ``finite_runs.py``."""
        ends_well = Resting(self.engines.system, claim).predicate
        return self._of_the_model(self.engines.decide_by_ends(ends_well, effort), effort)

    def _of_the_model(self, found: SymbolicResult, effort: Effort) -> SymbolicResult | None:
        if found.listed or found.interrupted:
            return found
        if found.initial is not None:
            return self._lowered(found)
        if self._may_prove and self.engines.stays_within_bounds(effort):
            return found
        return None if found.outcome is Outcome.HOLDS else replace(found, depth=None)

    def _lowered(self, found: SymbolicResult) -> SymbolicResult | None:
        """The same run of the model itself; None where that ends at its horizon."""
        model, steps = self._model, []
        assert found.initial is not None
        for taken in replay(self.engines.system.model, found.initial, found.steps):
            model.load(taken.before)
            lowest = {replace(kind, spread=self._room): -low for kind, low in lowest_numbers(model).items()}
            steps.append(raised(taken.step, lowest))
        try:
            trace = replay(model, found.initial, steps)
        except ReplayError:
            return None
        return replace(found, steps=tuple(_own_step(Interpreter(model), one) for one in trace), is_lowered=True)


def _own_step(interpreter: Interpreter, taken: TraceStep) -> Step:
    """The step as the model itself lists it, whose counters have other bounds."""
    values = [one.value for one in taken.step.arguments]
    own = interpreter.steps(taken.before, [taken.rule])
    return next(one for one in own if [other.value for other in one.arguments] == values)


def _nobody_is_lost(m: Any) -> bool:
    return not any(m.never_returns(i) for i in m.Node)

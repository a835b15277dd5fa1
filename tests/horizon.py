"""The interpreter with the step that leads nowhere, which compiled models take at the horizon."""

from __future__ import annotations

from conclave.language.data.counters import ignoring_dead_counters
from conclave.language.model import Model, Rule, State
from conclave.language.properties import Scope, is_checked_if_enabled
from conclave.language.steps import Step
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter, StepOutcome
from conclave.semantics.transitions.system import TransitionSystem


class UpToHorizon(Interpreter):
    """Sees what compiled models see."""

    @classmethod
    def of(cls, system: TransitionSystem) -> UpToHorizon:
        """Of another instance of a model that was compiled."""
        model = type(system.model)(**system.model.parameters)
        return cls(ignoring_dead_counters(model, [one.name for one in system.model.counting if one.ignores_dead]))

    def outcomes(self, state: State) -> list[StepOutcome]:
        rules = {rule.name: rule for rule in self.model.rules}
        beyond = [rules[step.rule] for step in self.cut_off_steps(state)]
        due = any(not is_checked_if_enabled(rule, Scope.QUIESCENT) for rule in beyond)
        nowhere = [StepOutcome(Step(HORIZONS[not due].name, ()), state, None)] if beyond else []
        return [*super().outcomes(state), *nowhere]


def rules_of(model: Model) -> tuple[Rule, ...]:
    """The rules of a compiled model that has a horizon."""
    return (*model.rules, *HORIZONS)

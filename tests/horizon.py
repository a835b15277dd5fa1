"""The interpreter with the step that leads nowhere, which compiled models take at the horizon."""

from __future__ import annotations

from conclave.compiler.system import TransitionSystem
from conclave.language.counters import forgetting
from conclave.language.model import Model, Rule, State
from conclave.language.properties import Scope, is_asked_beside
from conclave.language.steps import Step
from conclave.runs.horizon import HORIZONS
from conclave.runs.interpreter import Interpreter, StepOutcome


class UpToHorizon(Interpreter):
    """Sees what compiled models see."""

    @classmethod
    def of(cls, system: TransitionSystem) -> UpToHorizon:
        """Of another instance of a model that was compiled."""
        model = type(system.model)(**system.model.parameters)
        return cls(forgetting(model, [one.name for one in system.model.counting if one.is_by_node]))

    def outcomes(self, state: State) -> list[StepOutcome]:
        rules = {rule.name: rule for rule in self.model.rules}
        beyond = [rules[step.rule] for step in self.beyond(state)]
        due = any(not is_asked_beside(rule, Scope.QUIESCENT) for rule in beyond)
        nowhere = [StepOutcome(Step(HORIZONS[not due].name, ()), state, None)] if beyond else []
        return [*super().outcomes(state), *nowhere]


def rules_of(model: Model) -> tuple[Rule, ...]:
    """The rules of a compiled model that has a horizon."""
    return (*model.rules, *HORIZONS)

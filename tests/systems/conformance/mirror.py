"""A system for every model: it has the model's own Python do what it is asked."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from conclave.language.data.types import MapType
from conclave.language.data.values import to_view
from conclave.language.steps import Step
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.systems.conformance.abstraction import plain_python


class Mirror:
    """Messages and values are plain Python, as those of a stranger would be."""

    def __init__(self, model: Any, send: Any) -> None:
        self.model, self.send, self.state = model, send, model.dump()
        self.interpreter = Interpreter(type(model)(**model.parameters))
        self.receives = {rule.name: rule.network for rule in model.rules if rule.function is not None}
        for rule in model.rules:  # whatever the environment does
            setattr(self, rule.name, lambda *arguments, name=rule.name: self.step(name, *arguments))

    def _perform(self, is_meant: Callable[[Step], bool]) -> None:
        before = self.model.dump()
        outcomes = (self.interpreter.perform(before, step) for step in self.interpreter.steps(before) if is_meant(step))
        outcome = next(outcome for outcome in outcomes if outcome is not None)
        self.state = outcome.state
        for one in outcome.sent:
            self.send(one.source, one.target, plain_python(self.model.networks[one.network].carries, one.content))

    def step(self, rule: str, *arguments: Any) -> None:
        """Any step but a receipt."""
        self._perform(lambda step: step.rule == rule and _lifted(step) == [*arguments])

    def deliver(self, i: Any, sender: Any, message: Any, *others: Any) -> None:
        """Whatever rule takes the message."""

        def is_meant(step: Step) -> bool:
            if self.receives.get(step.rule) is None:
                return False
            told = plain_python(step.arguments[2].type, step.arguments[2].value)
            values = _lifted(step)
            return told == message and values[:2] == [i, sender] and values[3:] == [*others]

        self._perform(is_meant)

    def view(self, i: Any) -> dict[str, Any]:
        """All variables."""
        found = {}
        for (name, of), value in zip(self.model.variables.items(), self.state, strict=True):
            if name in self.model.declared_variables and name not in self.model.networks:
                is_own = isinstance(of, MapType) and i in of.domain
                found[name] = (
                    plain_python(of.element_type, value[of.keys.index(i)]) if is_own else plain_python(of, value)
                )
        return found


def _lifted(step: Step) -> list[Any]:
    return [to_view(one.type, one.value) for one in step.arguments]

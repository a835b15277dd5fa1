"""Compares the variables of a system's nodes, and the steps that they want to take, with the model."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.bound_rules import Rule
from conclave.language.model import State, did_you_mean
from conclave.language.rules import RuleKind
from conclave.language.steps import Step
from conclave.language.types import Plain
from conclave.language.values import show
from conclave.runs.scope_text import belongs_to_environment
from conclave.systems.conformance.abstraction import TypeMismatch, to_model_value
from conclave.systems.conformance.driver import SystemDriver
from conclave.systems.conformance.lazy_graph import PackedState
from conclave.systems.conformance.setup import ConformanceSetup


class ViewChecker:
    def __init__(self, setup: ConformanceSetup, driver: SystemDriver) -> None:
        self._setup, self._driver = setup, driver

    def differences(self, state: State) -> Iterator[str]:
        for party in self._setup.live_parties(state):
            view = self._driver.call("view", party)
            if not isinstance(view, Mapping):
                raise UsageError(f'view({show(party)}) returns {view!r}; return variables by name: {{"leader": 2}}')
            for name, value in view.items():
                self._setup.compared.add(name)
                yield from self._difference(state, party, name, value)

    def _difference(self, state: State, party: Plain, name: str, value: Any) -> Iterator[str]:
        slot = self._setup.slot(party, name)
        if slot is None:
            yield from self._query_difference(state, party, name, value)
            return
        expected, var_type = slot.read(state), slot.type
        try:
            actual = to_model_value(var_type, value, expected)
        except TypeMismatch as error:
            yield f"{slot.name} is {var_type.show(expected)} in the model; in the system {error}"
            return
        if actual != expected:
            yield f"{slot.name} is {var_type.show(expected)} in the model, and {var_type.show(actual)} in the system"

    def _query_difference(self, state: State, party: Plain, name: str, value: Any) -> Iterator[str]:
        model = self._setup.visible
        method = getattr(type(model), name, None)
        if not callable(method) or name in model.networks:
            variables = [key for key in model.variables if key not in model.networks]
            raise UsageError(
                f"view({show(party)}) tells of {name}, which the model has not{did_you_mean(name, variables)}\n"
                f"    its variables: {', '.join(variables)}"
            )
        model.load(state)
        if (expected := method(model, party)) != value:
            yield f"{name}({show(party)}) is {show(expected)} in the model, and {show(value)} in the system"

    def wanted_step_differences(self, state: State, packed: PackedState) -> Iterator[str]:
        """Report wanted steps that the model does not enable, and a system that is idle while the model is not."""
        if not self._driver.has_method("wants"):
            return
        enabled = [edge.step for edge in self._setup.graph.edges_from(packed)]
        live = self._setup.live_parties(state)
        requests = [(party, request) for party in live for request in self._driver.call("wants", party)]
        for party, request in requests:
            rule, *arguments = (request,) if isinstance(request, str) else request
            if rule not in self._setup.rules:
                hint = did_you_mean(rule, self._setup.rules)
                raise UsageError(f"wants({show(party)}) names {rule}, which is no rule of the model{hint}")
            wanted = [party, *arguments]
            if not any(step.rule == rule and _begins_with(step, wanted) for step in enabled):
                allowed = ", ".join(str(step) for step in enabled if _begins_with(step, [party])) or "nothing"
                shown = ", ".join(map(show, wanted))
                yield f"the system would do {rule}({shown}) now; the model allows {allowed} there"
        rules = self._setup.rules
        progress_steps = [str(step) for step in enabled if _is_algorithm_rule(rules[step.rule])]
        if progress_steps and not requests and not any(rules[step.rule].kind is RuleKind.RECEIVE for step in enabled):
            yield f"nobody in the system would do anything now; the model goes on with {' or '.join(progress_steps)}"


def _is_algorithm_rule(rule: Rule) -> bool:
    return rule.kind is not RuleKind.FAULT and not belongs_to_environment(rule)


def _begins_with(step: Step, values: list[Any]) -> bool:
    return [argument.value for argument in step.arguments[: len(values)]] == values

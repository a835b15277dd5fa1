"""``start_within``: each node is down at first, and starts at its own time within a window.

The start is an ordinary step, which calls no hook and spends no budget. In a model with durations, it has a timeout
from 0 to the end of the window (``timeouts/clock_binding.py``). In a model that has only a ``Timer``, one more timer
measures the window, and an urgent step starts the nodes that are left. Only a model with a window imports this module.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from typing import Any

from conclave.base.errors import UsageError
from conclave.language.classes.bound_rules import Rule, RuleParameter
from conclave.language.classes.bytecode import is_environment_class
from conclave.language.classes.referenced_names import reachable_names
from conclave.language.data.domains import Bool, Map
from conclave.language.data.initial_values import InitialKind, initial_values
from conclave.language.data.types import IntType
from conclave.language.rules import Fairness, Pace, RuleKind, when
from conclave.language.timeouts.clock import HiddenVariable
from conclave.language.timeouts.parameters import START_WITHIN, start_window
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import AWAITS_START, TimerLeaf

_WINDOW_LEFT = "_start_window_left"

_FAULTS_OF_STARTED_NODES = ("restart", "cut")
"""The faults of the environment that do not ask whether their node is up."""


def start_variables(model: Any) -> dict[str, HiddenVariable]:
    """Return the variables of the start. Raise ``UsageError`` if the model cannot have them."""
    cls = type(model)
    for name in (AWAITS_START, _WINDOW_LEFT):
        if hasattr(cls, name):
            raise UsageError(f"{START_WITHIN} needs the name {name}, and {cls.__name__} has its own; rename that")

    variables = {AWAITS_START: HiddenVariable(model.variables["alive"], Map(cls.Node, Bool))}
    if model._timers and not timing_of(model).has_durations:
        window = start_window(model)
        if window % 1:
            raise UsageError(f"a model with a Timer has ticks of 1: give {START_WITHIN} as a whole number")
        variables[_WINDOW_LEFT] = HiddenVariable(IntType(0, int(window), is_timer=True), Bool, int(window))
    return variables


def start_rules(model: Any) -> Iterator[Rule]:
    if _WINDOW_LEFT in model.variables:
        yield _start_rule(model, "starts", _start_in_window, Pace.LATE)
        yield _start_rule(model, "starts_at_latest", _start_at_latest, Pace.PROMPT)
    else:
        yield _start_rule(model, "starts", _start, Pace.LATE)


def _start_rule(model: Any, name: str, function: Callable[..., None], pace: Pace) -> Rule:
    while hasattr(type(model), name):
        name += "_"
    return Rule(
        name=name,
        kind=RuleKind.RULE,
        fairness=Fairness.WEAK,
        parameters=(RuleParameter("i", model.Node, is_random=False),),
        function=function,
        doc="The node starts, with its initial values.",
        timing=pace,
        first_node=0,
        is_start=True,
    )


def _start(self: Any, i: int) -> None:
    self.__start__(i)


def _start_in_window(self: Any, i: int) -> None:
    when(self._start_window_left > 0)
    self.__start__(i)
    if not self.__is_starting__():
        self._start_window_left = 0  # the rest of the window would only add states


def _start_at_latest(self: Any, i: int) -> None:
    when(self._start_window_left == 0)
    self.__start__(i)


def hold_nodes_back(model: Any) -> None:
    """Let the nodes that are up at first await their start instead. This is the last part of binding."""
    _reject_own_lifecycle(model)
    values = model.initial_values
    values[AWAITS_START] = values["alive"]
    values["alive"] = initial_values(model.variables["alive"], False, model)

    attributes = vars(model)
    attributes["_timers"] = [replace(timer, awaits_start=_runs_from_start(model, timer)) for timer in model._timers]
    attributes["rules"] = tuple(_after_start(rule) if _needs_start(model, rule) else rule for rule in model.rules)


def checks_after_step(model: Any, rule: Rule, values: Sequence[Any]) -> Iterator[tuple[Callable[..., None], list[Any]]]:
    """Yield the functions that keep a step from bringing up a node before its start, each with its arguments.

    Such a step would cut the window short. If it is about that node, it waits. Any other one is a model error, since
    its other effects must not wait.
    """
    own_values = values[len(values) - len(rule.parameters) :]
    for parameter, value in zip(rule.parameters, own_values, strict=True):
        if parameter.type == model.Node and not parameter.is_random:
            yield _wait_for_start, [value]
    yield _reject_early_start, []


def _wait_for_start(self: Any, i: int) -> None:
    when(not (self._awaits_start[i] and self.alive[i]))


def _reject_early_start(self: Any) -> None:
    for i in self.Node:
        assert not (self._awaits_start[i] and self.alive[i]), (
            "the step brings up a node before its start: with start_within, make that node a parameter of the step"
        )


def _reject_own_lifecycle(model: Any) -> None:
    """Raise ``UsageError`` if ``alive`` cannot hold a node back. The model is in the state of all first values."""
    cls = type(model)
    refusal = f"{START_WITHIN} does not work with {cls.__name__}"
    if "alive" not in reachable_names(cls, ["is_alive"]) or any(model.is_alive(i) for i in model.Node):
        raise UsageError(f"{refusal}: let its is_alive return False unless super().is_alive(i) holds")
    if "alive" in reachable_names(cls, cls.initial_names):
        raise UsageError(f"{refusal}: an initial condition asks which nodes are up; give alive an initial= instead")


def _runs_from_start(model: Any, timer: TimerLeaf) -> bool:
    """Return whether a timer on the clock of a node may have an initial value above 0."""
    if timer.clock is None:
        return False
    initial = model.initial_values[timer.variable]
    split = model.variables[timer.variable].split
    return initial.kind is not InitialKind.LISTED or any(split(value)[timer.leaf] for value in initial.listed)


def _needs_start(model: Any, rule: Rule) -> bool:
    if rule.name not in _FAULTS_OF_STARTED_NODES or rule.is_node_step or rule.expiry is not None:
        return False
    is_inherited = any(rule.name in vars(base) for base in type(model).__mro__ if is_environment_class(base))
    return is_inherited and [parameter.type for parameter in rule.parameters] == [model.Node]


def _after_start(rule: Rule) -> Rule:
    """Add the guard from outside, since a model may have replaced the method."""
    return replace(rule, function=_restart_if_started if rule.name == "restart" else _cut_if_started)


def _restart_if_started(self: Any, i: int) -> None:
    when(not self._awaits_start[i])
    self.restart(i)


def _cut_if_started(self: Any, i: int) -> None:
    when(not self._awaits_start[i])
    self.cut(i)

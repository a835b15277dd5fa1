"""Which parameters of a model may have a range, as far as their declarations tell."""

from fractions import Fraction
from typing import Any

from conclave.base.errors import UsageError
from conclave.base.open_time import CannotOpen, Ranges
from conclave.language.classes.binding import parameter_values
from conclave.language.diagnostics.source_positions import is_environment_file
from conclave.language.params import Parameter, PerNodeParameter
from conclave.language.timeouts.parameters import (
    LEADER_WITHIN,
    LONGEST_STALL,
    RESOLUTION,
    SLOW_LINKS,
    START_WITHIN,
    TimeParameter,
)
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.suspend_parameters import SUSPEND_LENGTH, SuspendParameter, suspends_of
from conclave.language.timeouts.timing import timing_of

_MEANING_OF_ZERO = {
    LONGEST_STALL: "stands for the sum of all timeouts",
    SUSPEND_LENGTH: "stands for the sum of all timeouts",
    START_WITHIN: "turns late starts off",
}


def check_ranges(model: Any, ranges: Ranges) -> None:
    """Raise ``UsageError`` for an invalid range, and ``CannotOpen`` for one that only samples can cover."""
    if not timing_of(model).has_durations:
        raise CannotOpen((), f"{type(model).__name__} has no timeout with after=")
    if drift_rate_of(model) or (_has_drift(model) and model.parameters["drift"]):
        raise CannotOpen((), "clocks drift")
    if suspends_of(model):
        raise CannotOpen((), "a host is suspended")

    check_ends(model, ranges)
    for name in ranges:
        declared = model.declared_parameters[name]
        if isinstance(declared, PerNodeParameter):
            raise CannotOpen([name], f"{name} has a value for each node", declared.position)
        if not may_be_duration(model, declared):
            raise CannotOpen([name], f"{name} is no duration")


def check_ends(model: Any, ranges: Ranges) -> None:
    """Raise ``UsageError`` for an invalid range."""
    for name, (low, high) in ranges.items():
        for end in (low, high):
            parameter_values(type(model), {name: end.numerator if end.denominator == 1 else end})
        if low < 0:
            raise UsageError(f"the range of {name} has negative values: begin it at 0 or above")
        is_built_in = isinstance(model.declared_parameters[name], TimeParameter | SuspendParameter)
        if low == 0 and is_built_in and name in _MEANING_OF_ZERO:
            raise UsageError(f"{name}=0 {_MEANING_OF_ZERO[name]}: begin its range above 0")


def may_be_duration(model: Any, parameter: Parameter) -> bool:
    """Return whether a parameter is one number, which does not count nodes or faults, or configure the clocks."""
    name = parameter.name
    if isinstance(parameter, SuspendParameter):
        return False
    if isinstance(parameter, TimeParameter):
        return name not in (SLOW_LINKS, RESOLUTION, LEADER_WITHIN)
    is_of_clocks = parameter.is_rate or parameter.is_of_wall_clocks or (name == "drift" and _has_drift(model))
    is_count = name == "n" or any(rule.bound == name for rule in model.rules)
    is_inherited = parameter.position is None or is_environment_file(parameter.position.file)
    return type(model.parameters[name]) in (int, Fraction) and not (is_of_clocks or is_count or is_inherited)


def _has_drift(model: Any) -> bool:
    return hasattr(type(model), "spend_drift")

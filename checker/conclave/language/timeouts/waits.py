"""A *wait* is one step that stands for several ticks in a row. Only a model without a ``Timer`` has such steps."""

from dataclasses import replace
from typing import Any

from conclave.language.classes.bound_rules import Rule
from conclave.language.data.types import IntType
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import bound_timers

_TICKS = IntType(1, 1 << 60)
_MAX_COARSE_TICKS = 20
"""If a duration has more, a walk of single ticks sees few expiries, and zones are faster than ticks."""


def has_waits(model: Any) -> bool:
    timing = timing_of(model)
    return timing.has_durations and all(timer.variable in timing.variables for timer in bound_timers(model))


def has_fine_ticks(model: Any) -> bool:
    timing = timing_of(model)
    return max([timing.latency, *timing.waits.values()]) > _MAX_COARSE_TICKS and has_waits(model)


def control_copy(model: Any) -> Any:
    """Return the copy that a search of zones compiles."""
    variant = replace(variant_of(model), is_control=True)
    return copy_model(model, variant=variant)


def without_fine_ticks(model: Any) -> Any:
    """Return a copy for questions to the compiler that are not about time. A long latency would take it minutes."""
    return control_copy(model) if has_fine_ticks(model) else model


def tick_of(model: Any) -> Rule:
    rules: tuple[Rule, ...] = model.rules
    return next(rule for rule in rules if rule.timing is Pace.TICK and rule.kind is not RuleKind.FAULT)


def wait(model: Any, ticks: int) -> Step:
    return Step(tick_of(model).name, () if ticks == 1 else (Argument("ticks", _TICKS, ticks),))


def is_wait(step: Step) -> bool:
    return len(step.arguments) == 1 and step.arguments[0].type == _TICKS


def ticks_of(step: Step) -> int:
    """Return the length of a step that lets time pass, and 1 for any other."""
    return int(step.arguments[0].value) if is_wait(step) else 1

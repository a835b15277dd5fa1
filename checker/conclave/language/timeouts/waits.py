"""A *wait* is one step that stands for several ticks in a row."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import groupby
from typing import Any

from conclave.language.classes.bound_rules import Rule
from conclave.language.data.types import IntType
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.rules import Pace, RuleKind
from conclave.language.steps import Argument, Step
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import TimerLeaf, bound_timers, has_instants

NO_DRIFTING_TICKS = "only zones can give a Timer a drift_rate; drift= works with single ticks"
NO_TICKS_FOR_INSTANTS = "only zones can search a model with an Instant"
SHORT_LATENCY = 20
"""In ticks. A link has a variable for each, so more are slow to compile."""

_TICKS = IntType(1, 1 << 60)
_MAX_COARSE_TICKS = 20
"""If a duration has more, a walk of single ticks sees few expiries, and zones are faster than ticks."""
_SHORT_TIMER = 300


def own_timers(model: Any) -> list[TimerLeaf]:
    """Return the timers that the author has declared. Actors and programs have none, and let time pass themselves."""
    if hasattr(type(model), "__conclave_implementations__"):
        return []
    of_clock = timing_of(model).variables
    return [timer for timer in bound_timers(model) if timer.variable not in of_clock]


def has_phases(model: Any) -> bool:
    """Return whether guards and predicates may change as time passes, since they read a ``Timer`` or a clock."""
    return has_instants(model) or bool(own_timers(model))


def can_count_ticks(model: Any) -> bool:
    """Return whether a search of single ticks has the runs of the model."""
    return not has_instants(model) and not has_drifting_timers(model)


def has_drifting_timers(model: Any) -> bool:
    """Return whether a ``drift_rate`` applies to a ``Timer`` or to instants; see ``timer_clocks.py``."""
    if not model.parameters.get("drift_rate") or not model.declared_parameters["drift_rate"].is_rate:
        return False
    clocks = variant_of(model).clocks
    are_exact = clocks is not None and clocks.rates is not None and all(rate == 1 for _, rate in clocks.rates)
    return not are_exact and has_phases(model)


def longest_waits(model: Any) -> list[int]:
    """Return the longest duration of each timeout and of each ``Timer``, in ticks."""
    timing = timing_of(model)
    if timing.has_durations:
        return [*timing.waits.values()]
    return [model.variables[timer.variable].leaves[timer.leaf].high for timer in own_timers(model)]


def has_waits(model: Any) -> bool:
    """Return whether runs have waits. With a ``Timer`` and coarse ticks, they show how each tick counts it down."""
    return has_fine_ticks(model) if own_timers(model) else timing_of(model).has_durations


def has_fine_ticks(model: Any) -> bool:
    timing = timing_of(model)
    starts = (timeout.most for timeout in timing.starts_and_wake_ups)
    return has_instants(model) or max([timing.latency, *starts, *longest_waits(model)]) > _MAX_COARSE_TICKS


def has_short_timers(model: Any) -> bool:
    """Return whether a model has a ``Timer``, and so few ticks that these can answer what zones leave open."""
    if has_instants(model):
        return False
    return bool(own_timers(model)) and max(longest_waits(model)) <= _SHORT_TIMER and not has_drifting_timers(model)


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


def join_ticks(model: Any, steps: Sequence[Step]) -> list[Step]:
    """Make one wait of the fine ticks in a row, whose replay one by one can take longer than their search."""
    if not (has_waits(model) and has_fine_ticks(model) and can_count_ticks(model)):
        return list(steps)

    tick = wait(model, 1)
    joined: list[Step] = []
    for step, repeats in groupby(steps):
        row = list(repeats)
        joined += [wait(model, len(row))] if step == tick else row
    return joined

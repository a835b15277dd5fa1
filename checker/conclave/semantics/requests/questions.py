"""The questions that a model and its parameters stand for. Every command takes them from here.

The first question is the model as it is bound. If its early timeouts are left open, further ones follow with more of
them. ``checking/plan.py`` asks each of these, and beyond its horizon, too. So the states of the bound model do not
decide a verdict: a command gets its verdicts from ``run_engine``, and whatever it reads off a graph, it limits to that
question.
"""

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from conclave.base.exact import Time, exact
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.language.parameter_text import parse_parameters
from conclave.language.params import UNLIMITED
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, has_timeouts, has_unstated_budget, with_early_timeouts
from conclave.language.timeouts.competition import competing_timing
from conclave.language.timeouts.expansion import fairness_for_starvation
from conclave.language.timeouts.parameters import AUTOMATIC, LONGEST_STALL, RESOLUTION, SLOW_LINKS, has_durations
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.requests.request import Request

FIRST_BUDGET = 1
FALLBACK_BUDGET = 3
"""The early timeouts that are covered if any number is too many: each of three nodes may time out once."""


@dataclass(frozen=True)
class TimingQuestion:
    """The ``configuration`` that the user has given, with ``budget`` early timeouts."""

    configuration: Model
    budget: int

    @cached_property
    def model(self) -> Model:
        return with_early_timeouts(self.configuration, self.budget)


def has_default_stall(model: Model) -> bool:
    timing = timing_of(model)
    if not timing.links or timing.too_long or model.parameters[LONGEST_STALL] != AUTOMATIC:
        return False
    return bool(model.parameters[SLOW_LINKS] or timing.pauses)


def longest_stall(model: Model) -> Time:
    """Return how long a link may stall, or a node be paused, in the unit of the model's durations."""
    timing = timing_of(model)
    return (timing.longest_stall - timing.slack) * timing.resolution


def with_longer_stall(model: Model, time: Time) -> Model:
    """Lengthen a default stall by ``time``."""
    variant = variant_of(model)
    return copy_model(model, variant=replace(variant, extra_stall=variant.extra_stall + time))


def with_finer_tick(model: Model, tick: Time) -> Model:
    """Return a copy with this tick and the same limits. Raise ``UsageError`` or ``ModelMistake`` if there is none."""
    if not has_default_stall(model):
        return copy_model(model, parameters={RESOLUTION: tick})
    # The default stall ends with one tick, so it would shrink with the tick.
    finer = copy_model(model, parameters={RESOLUTION: tick}, variant=replace(variant_of(model), extra_stall=0))
    return with_longer_stall(finer, exact(longest_stall(model) - longest_stall(finer)))


def first_question(model: Model) -> Model:
    """Return the model for a command that has room for one question only. Its title then shows what is covered."""
    from conclave.language.timeouts.rates import refuse_drift_rate

    refuse_drift_rate(model, "this command")
    return TimingQuestion(model, FIRST_BUDGET).model if has_unstated_budget(model) else model


def further_questions(model: Model, is_bounded: bool = False) -> list[TimingQuestion]:
    """Return the searches, each of which covers those after it."""
    if is_bounded or not has_unstated_budget(model):
        return []
    return [TimingQuestion(model, budget) for budget in (UNLIMITED, *range(FALLBACK_BUDGET, FIRST_BUDGET, -1))]


def starves_as_given(request: Request) -> bool:
    """Return whether the question about starved timeouts is about the same states and fairness as the user's."""
    model = request.model
    is_same = not further_questions(model, request.policy.is_bounded)
    return timing_of(model).has_timeouts and is_same and not fairness_for_starvation(model)


def asks_about_competition(request: Request) -> bool:
    """Return whether the invariants are also checked with competing candidates."""
    return request.question.tries_competition and bool(competing_timing(request.model))


def default_timing(cls: type[Model]) -> dict[str, Any]:
    """Return the parameters for the faults of timing, each with the value that a check has unless one is given."""
    names = [SLOW_LINKS] if has_durations(cls) or getattr(cls, "__has_stalls__", False) else []
    if has_timeouts(cls):
        names.append(EARLY_TIMEOUTS)
    supplied = parse_parameters(cls, ())
    return {name: supplied.get(name, cls.declared_parameters[name].default) for name in names}

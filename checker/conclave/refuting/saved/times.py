"""Converts the times of a saved run to the ticks of a model, which may have other settings."""

import re
from contextlib import suppress
from dataclasses import replace
from fractions import Fraction

from conclave.base.errors import ConclaveError, UsageError
from conclave.base.exact import as_fraction, exact
from conclave.language.data.variant import ClockSetting, copy_model, variant_of
from conclave.language.faults.skew import OFFSET, OFFSET_VARIABLES, is_clock_step, with_offsets
from conclave.language.faults.suspends import LENGTH, is_suspend, with_lengths
from conclave.language.model import Model
from conclave.language.parameter_text import instantiate, parameters_from_table
from conclave.language.rules import Pace
from conclave.language.timeouts.parameters import RESOLUTION
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.timer_clocks import clocks_of
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_waits
from conclave.refuting.saved.saved_run import TIME, SavedRun, SavedStep

_TIME = r"[0-9]{1,15}(\.[0-9]{1,18}|/[1-9][0-9]{0,18})?"


def with_saved_times(model: Model, saved: SavedRun) -> tuple[Model, SavedRun]:
    """Return the model with the clocks, suspends and tick that the run needs, and the run with a time for each tick."""
    model = _with_saved_lengths(_with_saved_offsets(model, saved), saved)
    return _with_common_tick(_with_saved_rates(model, saved), saved)


def _with_saved_rates(model: Model, saved: SavedRun) -> Model:
    """Return the model with the run's clocks, if its ``drift_rate`` allows them, and else with exact ones."""
    bound = drift_rate_of(model)
    if not bound or variant_of(model).clocks is not None:
        return model
    rates = {name: Fraction(saved.clock_rates.get(name, 1)) for name in clocks_of(model)}
    if any(abs(rate - 1) > bound for rate in rates.values()):
        rates = dict.fromkeys(rates, Fraction(1))
    return copy_model(model, variant=replace(variant_of(model), clocks=ClockSetting(tuple(rates.items()))))


def _with_saved_offsets(model: Model, saved: SavedRun) -> Model:
    """Return the model with the offsets of the run's wall clocks, as far as its skew allows them."""
    clock_steps = {rule.name for rule in model.rules if is_clock_step(rule)}
    texts = [step.arguments.get(OFFSET) for step in saved.steps if step.rule in clock_steps]
    for initial in map(saved.initial.get, OFFSET_VARIABLES):
        texts += initial if isinstance(initial, list) else []
    return with_offsets(model, (int(text) for text in map(str, texts) if re.fullmatch("[0-9]{1,10}", text)))


def _with_saved_lengths(model: Model, saved: SavedRun) -> Model:
    """Return the model with the lengths of the run's suspends, unless the user has given one."""
    suspends = {rule.name for rule in model.rules if is_suspend(rule)}
    texts = (str(step.arguments.get(LENGTH)) for step in saved.steps if step.rule in suspends)
    return with_lengths(model, [exact(Fraction(text)) for text in texts if re.fullmatch(_TIME, text)])


def _with_common_tick(model: Model, saved: SavedRun) -> tuple[Model, SavedRun]:
    """Return the model with a tick that divides all times of the run, and the run with a time for each tick."""
    if not has_waits(model):
        return model, saved

    cls = type(model)
    passing = {rule.name for rule in model.rules if rule.timing is Pace.TICK}
    tick = old_tick = _tick_length(model)
    if any(step.rule in passing and TIME not in step.arguments for step in saved.steps):  # as 0.9.0 has saved them
        with suppress(ConclaveError):
            old_tick = _tick_length(instantiate(cls, parameters_from_table(cls, saved.parameters_for(cls))))
    default = {TIME: str(old_tick)}
    steps = [SavedStep(s.rule, {**default, **s.arguments}) if s.rule in passing else s for s in saved.steps]

    for time in {_time_of(step) for step in steps if step.rule in passing}:
        rest = time
        while rest:
            tick, rest = rest, tick % rest
    if tick != _tick_length(model):
        variant = variant_of(model).with_clocks_only()
        model = copy_model(model, parameters={RESOLUTION: tick}, variant=variant, keeps_sizes=False)
    return model, replace(saved, steps=steps)


def saved_ticks(model: Model, step: SavedStep) -> int:
    """Return the ticks of a step with a time, and 1 for any other."""
    if TIME in step.arguments and any(rule.name == step.rule and rule.timing is Pace.TICK for rule in model.rules):
        return int(_time_of(step) // _tick_length(model))
    return 1


def _time_of(step: SavedStep) -> Fraction:
    text = str(step.arguments[TIME])
    if not re.fullmatch(_TIME, text) or not Fraction(text):
        raise UsageError(f"the saved run waits for {text}: a time must be a positive number below 10^15")
    return Fraction(text)


def _tick_length(model: Model) -> Fraction:
    return as_fraction(timing_of(model).resolution)

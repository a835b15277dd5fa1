"""Says on which clock each ``Timer`` runs, if the model has a ``drift_rate``.

Rules read a ``Timer``, so its unit cannot be divided. Zones stretch its phases, in whole ticks. The interpreter counts
it down exactly in a widened copy, and at its clock's rate in a fixed one (``interpreter/drifting_timers.py``).
Monotonic clocks advance in the same way. Wall clocks keep real time, apart from their offsets.
"""

from collections.abc import Iterator
from fractions import Fraction
from typing import Any

from conclave.language.data.types import IntType, MapType
from conclave.language.instants import NODE_CLOCKS, PARTY_CLOCKS
from conclave.language.party import PartyType
from conclave.language.timeouts.clock import Stretch
from conclave.language.timeouts.rates import drift_rate_of
from conclave.language.timeouts.stretching import SHARED_CLOCK, clock_name, fixed_rates
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import own_timers
from conclave.language.timers import TimerLeaf, has_instants

MAX_LAG = 3
"""In ticks. A clock never lags so far behind its rate."""


def clock_of(model: Any, timer: TimerLeaf) -> str:
    """Return the name of a timer's clock; empty if Conclave has added the timer, to measure real time."""
    typ = model.variables[timer.variable]
    if timer.variable not in model.declared_variables:
        return ""
    if not isinstance(typ, MapType) or (timer.clock is None and not isinstance(typ.domain, PartyType)):
        return SHARED_CLOCK
    key = typ.keys[timer.leaf // len(typ.element_type.leaves)]
    return clock_name(typ.domain.show(key), is_node=timer.clock is not None)


def monotonic_clocks(model: Any) -> dict[str, list[str]]:
    """Return each variable with the readings of monotonic clocks, and the names of these."""
    if not has_instants(model):
        return {}
    clocks = {NODE_CLOCKS: [clock_name(model.Node.show(i), is_node=True) for i in model.Node]}
    if (parties := model.party_type) is not None:
        clocks[PARTY_CLOCKS] = [clock_name(parties.show(party), is_node=False) for party in parties]
    return clocks


def clocks_of(model: Any) -> list[str]:
    """Return the names of the clocks that drive a timeout or a ``Timer``, or that a model can read."""
    names = {timer.clock for timer in timing_of(model).timers.values()}
    names |= {clock_of(model, timer) for timer in own_timers(model)}
    names.update(*monotonic_clocks(model).values())
    return sorted(names - {""})


def phase_stretch(model: Any, clock: str) -> Stretch:
    """Return how the phases of a timer become the time of zones."""
    if rates := fixed_rates(model):
        factor = 1 / rates.get(clock, Fraction(1))
        return Stretch(factor, factor)
    rate = drift_rate_of(model)
    if timing_of(model).has_durations:
        return Stretch(1 / (1 + rate), 1 / (1 - rate))
    # Nothing observes real time. On the fastest clock, no phase is rounded down to an instant.
    return Stretch(most=(1 + rate) / (1 - rate))


def remainder_variable(clock: str) -> str:
    """Return the variable with the part of a tick that a clock has run since its last whole one."""
    return f"_remainder_of_{clock.replace(' ', '_')}"


def remainder_variables(model: Any) -> Iterator[tuple[str, IntType, int]]:
    """Yield the name, type and initial value of each. Half a tick rounds each reading to the nearest."""
    for clock, rate in fixed_rates(model).items():
        yield remainder_variable(clock), IntType(0, (MAX_LAG - 1) * rate.denominator), rate.denominator // 2

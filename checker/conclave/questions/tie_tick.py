"""Chooses a tick in which the ranges of random timeouts have room for all rivals.

Zones prove that chance ends the ties only if each timer can expire more than a latency after the one before. A range
from 200 to 400 in ticks of 100 has three values, and so no room for five nodes. In ticks of 1 it has, and the zones
are about as many. The search tests that room itself, so a wrong choice only leaves a property unknown.
"""

from contextlib import suppress
from dataclasses import replace

from conclave.base.errors import ModelMistake, UsageError
from conclave.language.data.variant import copy_model, variant_of
from conclave.language.model import Model
from conclave.language.timeouts.parameters import AUTOMATIC, RESOLUTION
from conclave.language.timeouts.timing import timing_of
from conclave.language.timeouts.waits import has_phases
from conclave.questions.time_method import Drift, time_method
from conclave.semantics.requests.request import Request
from conclave.semantics.results.engine_names import AUTO, EXPLORER

FINE_PARTS = 100
"""As many as the search for near ties has (``checking/further/near_ties.py``), which then is not needed."""


def with_tick_for_ties(request: Request, engine: str) -> Request:
    """Return the request with a finer tick if its zones need one. Suites and checkpoints record theirs."""
    model = request.model
    if _has_room(model, 1) or not _has_room(model, FINE_PARTS) or not _may_divide_tick(request, engine):
        return request
    with suppress(ModelMistake, UsageError):  # a duration has only so many ticks
        finer = request.about(copy_model(model, variant=replace(variant_of(model), tick_parts=FINE_PARTS)))
        return finer if time_method(finer).is_by_zones else request
    return request


def _may_divide_tick(request: Request, engine: str) -> bool:
    is_first = request.question.is_single and not request.question.is_follow_up
    if not is_first or engine not in (AUTO, EXPLORER) or request.options.get("checkpoint"):
        return False
    method = time_method(request)
    variant = variant_of(request.model)
    is_open = variant.tick_parts == 1 and request.model.parameters[RESOLUTION] == AUTOMATIC
    has_exact_clocks = method.drift is Drift.AS_MODELED and variant.clocks is None
    return method.is_by_zones and has_exact_clocks and not has_phases(request.model) and is_open


def _has_room(model: Model, parts: int) -> bool:
    """Return whether each range is wide enough if a tick has so many parts. One that reads the state counts as wide."""
    timing = timing_of(model)
    rivals = [timer.duration for timer in timing.timers.values() if timer.timeout.can_tie]
    ranges = [duration for duration in rivals if duration is not None and duration.shortest < duration.longest]
    may_return = any(shortest <= timing.latency for shortest, _ in ranges)
    needed = (len(rivals) - 1 + may_return) * (parts * timing.latency + 1)
    return all(parts * (longest - shortest) >= needed for shortest, longest in ranges)

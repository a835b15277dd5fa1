"""The lengths of suspends as an artificial limit: how a proof names them, and how they are widened."""

from collections.abc import Iterator

from conclave.base.exact import exact
from conclave.language.faults.suspends import default_length, has_chosen_lengths, tried_lengths, with_lengths
from conclave.language.model import Model
from conclave.language.timeouts.suspend_parameters import suspends_of
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.cutoffs import Cutoff, CutoffKind
from conclave.semantics.traces.trace_text import join_with_and

_MAX_PARTS = 16
"""All suspends of a run share so many. Each sum of lengths adds cuts, and an instant has room for 64."""
_AFFORDABLE_PARTS = 4
_MAX_LISTED = 7


def length_cutoffs(model: Model) -> Iterator[Cutoff]:
    """Yield the limit, unless the user has given the length, or a suspend may have any."""
    if not has_chosen_lengths(model):
        return
    lengths = tried_lengths(model)
    if len(lengths) <= _MAX_LISTED:
        yield Cutoff(CutoffKind.SUSPENDS, f"for suspends of {join_with_and([*map(str, lengths)])}")
    else:
        yield Cutoff(CutoffKind.SUSPENDS, f"for suspends of {len(lengths)} lengths from {lengths[0]} to {lengths[-1]}")


def with_more_lengths(model: Model, factor: int, is_demanded: bool) -> Model:
    """Return a copy that divides the default length into ``factor`` parts, and also tries ``factor`` times that length.

    Unless the user has demanded that many, the parts are few enough for a short search.
    """
    tick = timing_of(model).resolution
    ticks = default_length(model) // tick
    parts = min(factor, (_MAX_PARTS if is_demanded else _AFFORDABLE_PARTS) // suspends_of(model))
    shorter = (ticks * part // parts for part in range(1, parts))
    return with_lengths(model, (exact(length * tick) for length in (*shorter, factor * ticks)))

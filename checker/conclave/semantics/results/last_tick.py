"""Recognizes the last tick, at which runs in absolute time end, among the limits of a verdict."""

from dataclasses import replace

from conclave.base.deadline import Cause
from conclave.semantics.results.limits import Limit, LimitKind
from conclave.semantics.results.verdict import Outcome, Run, Verdict


def _is_last_tick(limit: Limit) -> bool:
    """The compiler knows this bound only as a ``within`` in the model of actors, or in that of programs."""
    return limit.text == "last_tick" or limit.text.startswith("now <= ")


def with_last_tick_named(result: Run) -> Run:
    def named(verdict: Verdict) -> Verdict:
        limits = (replace(one, kind=LimitKind.LAST_TICK) if _is_last_tick(one) else one for one in verdict.limits)
        return replace(verdict, extent=replace(verdict.extent, limits=tuple(limits)))

    return replace(result, verdicts=tuple(map(named, result.verdicts)))


def ends_at_last_tick(verdict: Verdict) -> bool:
    """Return whether a later last tick could change a verdict."""
    is_open = verdict.cause is Cause.HORIZON or (verdict.outcome is Outcome.HOLDS and not verdict.has_witness)
    return is_open and any(map(_is_last_tick, verdict.limits))

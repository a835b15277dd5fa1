"""Finds the counts that a bound cuts short, if no counter can replace that bound.

Such a model has no spread for ``wider_spreads.py`` to widen. Without its bounds it has no end, but the first states
show whether a variable other than the terms takes more values than it does up to the horizon.
"""

from collections import Counter
from collections.abc import Iterator

from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.checking.asking.search import Check
from conclave.checking.evidence import Doubt, Evidence, if_cut_short
from conclave.checking.lifted.lifting import extensible_ranges, lift
from conclave.checking.lifted.number_flow import endless_slots
from conclave.checking.timing.variety import FEW_STATES, cost_of, is_worth_widening, limit_after, variety_in
from conclave.language.properties import NO_MODEL_ERROR
from conclave.semantics.results.safeguards import Safeguard
from conclave.semantics.results.verdict import Run, Stop
from conclave.semantics.traces.trace_text import join_with_and


def hidden_counts(check: Check, names: list[str]) -> Iterator[Evidence]:
    bounded = check.result
    model = bounded.model
    endless = endless_slots(model)
    lifted = lift(model, {})
    if lifted is None or not is_worth_widening(model, cost_of(bounded), endless):
        return
    lifted = lift(model, extensible_ranges(lifted)) or lifted

    if not variety_in(bounded):  # only the explorer measures it
        bounded = check.explore(model, [NO_MODEL_ERROR.name])
    try:
        found = check.explore(lifted, [NO_MODEL_ERROR.name], limit_after(bounded, FEW_STATES))
    except ModelMistake:  # its types may be too large to compile
        return

    for search in bounded, found:
        verdict = search.verdict(NO_MODEL_ERROR.name)
        if verdict.cause in (Cause.TIME, Cause.MEMORY, Cause.INTERRUPT):
            yield _doubt(names, f"the search beyond it is unfinished: {verdict.reason}", verdict.cause)
            yield from if_cut_short(search)
            return
    if hidden := sorted({slot for slot, _ in _value_counts(found) - _value_counts(bounded)} - endless):
        yield _doubt(names, f"it hides values of {join_with_and(hidden)}; widen the bound", Cause.HORIZON)


def _value_counts(found: Run) -> Counter[tuple[str, int]]:
    """The values themselves cannot be compared, since wider types store them in another way."""
    return Counter((slot, leaf) for slot, leaf, _ in variety_in(found))


def _doubt(names: list[str], problem: str, cause: Cause) -> Doubt:
    reason = f"no violation up to the horizon (--bounded accepts that), but {problem}"
    return Doubt(names, Stop(cause, reason, Safeguard.STOPPED_TIME))

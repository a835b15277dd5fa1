"""Says how many faults of timing a violation needs."""

from conclave.base.numerals import plural
from conclave.checking.shrinking.changes import Change
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.shrinking.variant_search import VariantSearch
from conclave.language.data.variant import variant_of
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace


def describe_timing_faults(verdict: Verdict, search: VariantSearch) -> str:
    """Say how many early timeouts and slow links a violation needs, if the property holds with one less."""
    trace = verdict.trace
    if trace is None or budget_of(trace.model) is None:
        return ""

    if variant_of(trace.model).clocks is not None:  # what holds at these rates may fail at others
        return ""

    early = _describe_need(trace, verdict.property, search, EARLY_TIMEOUTS)
    if timing_of(trace.model).has_durations:
        return f"{_describe_need(trace, verdict.property, search, SLOW_LINKS)} {early}".strip()
    if early and trace.model.parameters.get("pauses"):
        return f"{early} But after a pause, a node's timeout can be overdue however long it is; after= checks that."
    return early


def _describe_need(trace: Trace, name: str, search: VariantSearch, budget: str) -> str:
    needed = count_faults(trace)[budget]
    if not 0 < needed <= len(trace):  # those of a loop have no number
        return ""

    fewer = search.verdict(Change(((budget, needed - 1),)), name)
    if fewer is None or fewer.outcome is not Outcome.HOLDS:
        return ""
    faults = plural(needed, "slow link" if budget == SLOW_LINKS else "early timeout")
    return (
        f"The violation needs {faults}; the property holds{fewer.limit_qualifier} with {budget}={needed - 1}, "
        f"which assumes {'that fault' if needed == 1 else 'one of them'} away."
    )

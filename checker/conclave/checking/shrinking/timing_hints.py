"""Says what timing has to do with a counterexample."""

from conclave.base.numerals import plural
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.shrinking.variants import Variant, VariantSearch
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of
from conclave.runs.verdict import Outcome, Verdict


def describe_early_timeouts(verdict: Verdict, search: VariantSearch) -> str:
    """Say how many early timeouts a violation needs, if a search shows that the property holds with one less."""
    trace = verdict.trace
    if trace is None or budget_of(trace.model) is None:
        return ""
    needed = count_faults(trace)[EARLY_TIMEOUTS]
    if not 0 < needed <= len(trace):  # those of a loop have no number
        return ""

    fewer = search.verdict(Variant(((EARLY_TIMEOUTS, needed - 1),)), verdict.property)
    if fewer is None or fewer.outcome is not Outcome.HOLDS:
        return ""
    holds = f"holds{fewer.limit_qualifier} with {EARLY_TIMEOUTS}={needed - 1}"
    return f"The violation needs {plural(needed, 'early timeout')}; the property {holds}."

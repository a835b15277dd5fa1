"""Says what timing has to do with a counterexample."""

from conclave.base.numerals import plural
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.shrinking.variants import Variant, VariantSearch
from conclave.checking.timing.unordered import describe_earliness, is_users
from conclave.engines.counterexamples.confirm import Observer
from conclave.language.rules import Timing
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace_text import join_with_or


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
    finding = f"The violation needs {plural(needed, 'early timeout')}; the property {holds}."
    return f"{finding} {describe_earliness(trace)}".strip()


def describe_late_steps(verdict: Verdict) -> str:
    """Name the user's steps that wait in the loop of a run while time passes."""
    trace = verdict.trace
    if trace is None or trace.loop_start is None or not Traits.of(trace.model).has_editable_rules:
        return ""

    may_be_late = [rule for rule in trace.model.rules if rule.is_fair and rule.timing is Timing.LATE and is_users(rule)]
    observer = Observer(trace.model)
    ticks = (step for step in trace.steps[trace.loop_start :] if step.rule.timing is Timing.TICK)
    waiting = {step.rule for tick in ticks for step in observer.enabled(tick.before)}
    late = list(dict.fromkeys(rule.method for rule in may_be_late if rule.name in waiting))
    if not late:
        return ""
    return (
        f"Time passes in the loop while {join_with_or(late)} is enabled; prompt=True would assume that such a step is "
        "never late, and so remove these runs from every check."
    )

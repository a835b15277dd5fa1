"""Says what timing has to do with a counterexample."""

from conclave.base.numerals import plural
from conclave.checking.shrinking.diagnosis import Diagnosis
from conclave.checking.shrinking.fault_counts import count_faults
from conclave.checking.shrinking.variants import Variant, VariantSearch
from conclave.checking.timing.races import describe_race
from conclave.checking.timing.unordered import describe_earliness, describe_overtaking, is_users
from conclave.engines.counterexamples.confirm import Observer
from conclave.language.rules import Timing
from conclave.language.timeouts.budget import EARLY_TIMEOUTS, budget_of
from conclave.language.timeouts.clock import clock_of
from conclave.language.timeouts.parameters import SLOW_LINKS
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_or


def describe_timing_faults(verdict: Verdict, search: VariantSearch) -> str:
    """Say how many early timeouts and slow links a violation needs, if the property holds with one less."""
    trace = verdict.trace
    if trace is None or budget_of(trace.model) is None:
        return ""

    early = _describe_need(trace, verdict.property, search, EARLY_TIMEOUTS)
    if clock_of(trace.model) is not None:
        return f"{_describe_need(trace, verdict.property, search, SLOW_LINKS)} {early}".strip()
    return f"{early} {describe_earliness(trace)}".strip() if early else ""


def _describe_need(trace: Trace, name: str, search: VariantSearch, budget: str) -> str:
    needed = count_faults(trace)[budget]
    if not 0 < needed <= len(trace):  # those of a loop have no number
        return ""

    fewer = search.verdict(Variant(((budget, needed - 1),)), name)
    if fewer is None or fewer.outcome is not Outcome.HOLDS:
        return ""
    faults = plural(needed, "slow link" if budget == SLOW_LINKS else "early timeout")
    return f"The violation needs {faults}; the property holds{fewer.limit_qualifier} with {budget}={needed - 1}."


def describe_timers(trace: Trace, diagnosis: Diagnosis) -> str:
    """Say what the timeouts contribute to the run that is shown, unless it needs a fault of timing."""
    if diagnosis.timing:
        return ""
    if clock_of(trace.model) is None:
        return describe_overtaking(trace, diagnosis.needless)
    late = describe_late_steps(trace) if trace.loop_start in (None, len(trace)) else ""
    return f"{describe_overtaking(trace, diagnosis.needless) or describe_race(trace)} {late}".strip()


def describe_late_loop(verdict: Verdict) -> str:
    trace = verdict.trace
    return "" if trace is None or trace.loop_start in (None, len(trace)) else describe_late_steps(trace)


def describe_late_steps(trace: Trace) -> str:
    """Name the user's steps that wait while time passes: in the loop of a run, if it has one."""
    model = trace.model
    if not Traits.of(model).has_editable_rules:
        return ""

    may_be_late = [rule for rule in model.rules if rule.is_fair and rule.timing is Timing.LATE and is_users(rule)]
    if clock_of(model) is not None:  # durations and the latency bound the others
        may_be_late = [rule for rule in may_be_late if rule.expiry is None and rule.network is None]
    if not may_be_late:
        return ""

    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    observer = Observer(model)
    ticks = (step for step in loop or trace if step.rule.timing is Timing.TICK)
    waiting = {step.rule for tick in ticks for step in observer.enabled(tick.before)}
    late = list(dict.fromkeys(rule.method for rule in may_be_late if rule.name in waiting))
    if not late:
        return ""
    return (
        f"Time passes{' in the loop' if loop else ''} while {join_with_or(late)} is enabled; prompt=True would assume "
        "that such a step is never late, and so remove these runs from every check."
    )

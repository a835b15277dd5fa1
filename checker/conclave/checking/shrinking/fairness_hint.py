"""Says what fairness has to do with a loop, and whether ``fair="strong"`` ends it."""

from conclave.checking.shrinking.variants import Variant, VariantSearch
from conclave.checking.timing.link_guards import guard_reads_network
from conclave.engines.counterexamples.confirm import rules_owed_by_strong_fairness
from conclave.language.timeouts.clock import clock_of
from conclave.semantics.interpreter.subject import Traits
from conclave.semantics.results.scope_text import belongs_to_environment
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and


def strong_fairness_hint(verdict: Verdict, search: VariantSearch) -> str:
    """Name the rules whose strong fairness ends a loop, unless a search finds that another run would fail then."""
    trace = verdict.trace
    if trace is None or not Traits.of(trace.model).has_editable_rules:
        return ""
    strong = _starved_rules(trace)
    if not strong:
        return ""

    while (found := search.verdict(Variant(strong=strong), verdict.property)) is not None:
        if found.outcome is not Outcome.VIOLATED or found.trace is None:
            break
        further = _starved_rules(found.trace)
        if not further:
            return ""
        strong += further
    remedy = f'fair="strong" on {join_with_and(strong)} would end this loop, by assuming that it never happens'
    if _wait_for_the_network(trace, strong):
        remedy = f"for a timeout, write @timeout in place of its guard on the network. Otherwise, {remedy}"
    return f"Weak fairness lets the loop starve a step; {remedy}."


def _wait_for_the_network(trace: Trace, names: tuple[str, ...]) -> bool:
    rules = (rule for rule in trace.model.rules if rule.name in names)
    return all(rule.network is None and guard_reads_network(trace.model, rule) for rule in rules)


def _starved_rules(trace: Trace) -> tuple[str, ...]:
    own = (rule for rule in rules_owed_by_strong_fairness(trace) if not belongs_to_environment(rule))
    return tuple(rule.name for rule in own if not (rule.expiry and clock_of(trace.model)))  # the clock makes it expire

"""Loops that repeat a random choice. Such a run has probability 0, so it refutes no claim "with probability 1"."""

from conclave.language.formulas.formula import Formula, always_eventually, step
from conclave.language.model import Model, Rule
from conclave.language.properties import TemporalProperty
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.traces.trace import Trace


def chooses_at_random(rule: Rule) -> bool:
    return any(parameter.is_random for parameter in rule.parameters)


def random_rules_in_loop(trace: Trace | None) -> list[str]:
    """Return the names of the rules that choose at random in the loop of a lasso."""
    if trace is None or trace.loop_start is None:
        return []
    loop = trace.steps[trace.loop_start :]
    return list(dict.fromkeys(taken.rule.name for taken in loop if chooses_at_random(taken.rule)))


def repeats_ties(trace: Trace) -> bool:
    """Return whether the loop has a tie of random durations. Only a search shows whether chance stops these."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    return any(
        timing_of(trace.model).has_timer(step.rule) and step.rule.expiry and step.rule.expiry.is_tie for step in loop
    )


def needs_trap(prop: TemporalProperty, trace: Trace) -> bool:
    """Return whether a lasso refutes the property only if no outcome of its random choices forces the run out."""
    return prop.is_almost_sure and bool(random_rules_in_loop(trace))


def refutable_by_one_run(prop: TemporalProperty, formula: Formula, model: Model) -> Formula:
    """Return a formula each of whose counterexamples refutes the property. A proof of it may prove nothing."""
    names = [rule.name for rule in model.rules if chooses_at_random(rule)]
    if not prop.is_almost_sure or not names:
        return formula
    return formula | always_eventually(step(*names))

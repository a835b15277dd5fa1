"""Loops that repeat a random choice or duration. Such a run alone refutes no claim "with probability 1"."""

from conclave.language.classes.marks import mark_value
from conclave.language.formulas.formula import Formula, always_eventually, step
from conclave.language.model import Model, Rule
from conclave.language.properties import TemporalProperty
from conclave.language.timeouts.clock import RuleTimer
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace


def chooses_at_random(rule: Rule) -> bool:
    return any(parameter.is_random for parameter in rule.parameters)


def random_rules_in_loop(trace: Trace | None) -> list[str]:
    """Return the names of the rules that choose at random in the loop of a lasso."""
    if trace is None or trace.loop_start is None:
        return []
    loop = trace.steps[trace.loop_start :]
    return list(dict.fromkeys(taken.rule.name for taken in loop if chooses_at_random(taken.rule)))


def drawn_timers(model: Model) -> list[RuleTimer]:
    """Return the timers whose durations chance draws from a range."""
    timers = (timer for timer in timing_of(model).timers.values() if timer.timeout.has_deadline)
    declared = (timer for timer in timers if timer.timeout.rule.name in model.rule_names)
    random = (timer for timer in declared if mark_value(type(model), timer.timeout.rule.name).is_random)
    return [timer for timer in random if timer.duration is None or timer.duration.shortest < timer.duration.longest]


def random_durations_in_loop(trace: Trace) -> list[str]:
    """Return the timeouts for which a lasso's loop needs certain draws: they expire, or outlast their shortest one."""
    timers = drawn_timers(trace.model)
    if trace.loop_start is None or not timers:
        return []
    clocked = Interpreter(trace.model).clocked
    assert clocked is not None
    names = []
    for taken in trace.steps[trace.loop_start :]:
        now = clocked.moment(taken.before)
        expired = clocked.clock.timer_of(taken.rule, taken.step.arguments)
        for timer in filter(now.runs, timers):
            shortest, longest = now.duration(timer)
            if shortest < longest and (timer is expired or now.waited(timer) > shortest):
                names.append(timer.timeout.rule.name)
    return list(dict.fromkeys(names))


def draws_in_loop(trace: Trace) -> list[str]:
    """Return the names of the rules whose random choices or durations the loop of a lasso repeats."""
    return list(dict.fromkeys([*random_rules_in_loop(trace), *random_durations_in_loop(trace)]))


def repeats_ties(trace: Trace) -> bool:
    """Return whether the loop has a tie of random durations. Only a search shows whether chance stops these."""
    loop = () if trace.loop_start is None else trace.steps[trace.loop_start :]
    return any(
        timing_of(trace.model).has_timer(step.rule) and step.rule.expiry and step.rule.expiry.is_tie for step in loop
    )


def needs_trap(prop: TemporalProperty, trace: Trace) -> bool:
    """Return whether a lasso refutes the property only if no outcome of its random choices forces the run out."""
    return prop.is_almost_sure and bool(draws_in_loop(trace))


def refutable_by_one_run(prop: TemporalProperty, formula: Formula, model: Model) -> Formula:
    """Return a formula whose counterexamples repeat no random choice. A proof of it may prove nothing.

    They may still repeat random durations, which ``needs_trap`` tells.
    """
    names = [rule.name for rule in model.rules if chooses_at_random(rule)]
    if not prop.is_almost_sure or not names:
        return formula
    return formula | always_eventually(step(*names))

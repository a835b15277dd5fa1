"""A timeout waits for the model to halt, so steps that go on forever, such as heartbeats, can starve it.

A real timer would expire in such a run. The run thus refutes nothing, and what would follow the timeout is missing from
the model's runs. No property gets a ✓ until ``none_starves`` is shown.

With durations, timeouts starve if time stops: infinitely many steps happen in one instant (a Zeno run).
"""

from typing import Any

from conclave.language.classes.bound_rules import Expiry
from conclave.language.formulas.formula import Atom, Formula, always, eventually, step
from conclave.language.model import Model, Rule, State
from conclave.language.properties import TemporalProperty
from conclave.language.rules import Fairness, RuleKind
from conclave.language.timeouts.timing import timing_of
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.traces.trace import Trace
from conclave.semantics.traces.trace_text import join_with_and


def must_expire(rule: Rule) -> bool:
    return rule.expiry is Expiry.ON_TIME and rule.fairness is not Fairness.NONE


def _running_in(model: Model, state: State) -> list[str]:
    """Return the names of the timeouts that run in a state, and must expire."""
    timing = Interpreter(model).timing
    names = {step.rule for step in timing.running_timeouts(state)} if timing else set()
    return [rule.name for rule in model.rules if rule.name in names and must_expire(rule)]


def timeout_runs(model: Any) -> bool:
    """The predicate that some timeout runs. The compiler has its own definition."""
    state = model.dump()
    clocked = Interpreter(model).clocked
    is_running = bool(_running_in(model, state) if clocked is None else clocked.moment(state).waiting_clocks)
    model.load(state)
    return is_running


def none_starves(model: Model) -> Formula:
    """Infinitely often, a timeout expires or its clock ticks, a fault happens, or no timeout runs."""
    excuses = [rule.name for rule in model.rules if timing_of(model).ends_wait(rule) or rule.kind is RuleKind.FAULT]
    return always(eventually(step(*excuses) | ~Atom("a timeout runs", timeout_runs)))


NO_STARVED_TIMEOUT = TemporalProperty("(no starved timeout)", none_starves)
"""Checked only by name, on behalf of the state properties."""


def describe_starvation(trace: Trace | None) -> str:
    """Say which timeouts the loop of a run starves, and what to do; empty if it starves none."""
    if trace is None or trace.loop_start is None:
        return ""
    loop = trace.steps[trace.loop_start :]
    if not loop or any(timing_of(trace.model).ends_wait(taken.rule) or taken.is_fault_of_environment for taken in loop):
        return ""
    if (clocked := Interpreter(trace.model).clocked) is not None:
        is_waiting = all(clocked.moment(taken.before).waiting_clocks for taken in loop)
        return _describe_standstill([taken.rule for taken in loop]) if is_waiting else ""

    running = [_running_in(trace.model, taken.before) for taken in loop]
    if not all(running):
        return ""

    starved = join_with_and(list(dict.fromkeys(name for names in running for name in names)))
    rules = [taken.rule for taken in loop if taken.rule.delays_timeouts]
    spontaneous = list(dict.fromkeys(rule.name for rule in rules if rule.network is None))
    if spontaneous:
        busy = join_with_and(spontaneous)
        return f"{starved} never expires while {busy} keeps the model busy; if a timer drives that, use @timeout"
    remedy = "if they should not, that is the bug; if they should, let a @timeout send the next one"
    return f"{starved} never expires while messages go round forever; {remedy}"


def _describe_standstill(loop: list[Rule]) -> str:
    names = join_with_and(list(dict.fromkeys(rule.method for rule in loop)))
    if any(rule.expiry for rule in loop):
        remedy = "give the timeout a duration above 0"
    elif any(rule.network is None for rule in loop):
        remedy = "if a timer drives that, use @timeout(after=...)"
    else:
        remedy = "if messages should go round forever, give a latency=, or let a @timeout(after=...) send the next one"
    return f"time cannot pass: steps of {names} follow each other forever in one instant; {remedy}"

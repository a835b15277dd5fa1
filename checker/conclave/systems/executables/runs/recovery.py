"""Decides whether a run that has not recovered after several failovers violates *recovery*.

A node may back off for long, so the run goes on without faults for much longer. That wait is no part of the
counterexample, but each replay repeats it. No finite run proves that a node never recovers, so the verdict names it.
"""

from contextlib import closing
from typing import Any

from conclave.base.text import Text, with_headline
from conclave.language.rules import Pace
from conclave.semantics.traces.timeline import format_seconds
from conclave.semantics.traces.trace import Trace
from conclave.specs.election import who_follows_whom
from conclave.systems.executables.live.states import NEVER
from conclave.systems.executables.runs.loop import PlainRun
from conclave.systems.programs.live.run import Rules
from conclave.systems.programs.timeline.moments import times_of

RECOVERY = "recovery"
_LEAST_WAIT = 120_000
_LEAST_FACTOR = 20
"""Times the wait so far, which is several failovers."""
_LEAST_EVENTS = 20_000
_MAX_EVENTS = 1_000_000
"""A run that would need more accuses nobody."""


def time_in_vain(run: PlainRun) -> int | None:
    """Go on without faults. Return how long after the last one the run has still not recovered; None if it does.

    A leader that was lost without a fault, such as a holder that has released its lock, begins the wait anew.
    """
    given: int = run.system.recovery_within
    since = max(run.last_fault, run.last_recovered)
    rest = max(run.now - run.last_fault, 1)
    wait = given or _LEAST_WAIT
    while not given and wait < _LEAST_FACTOR * rest:
        wait *= 2
    work = run.work
    run.begin_waiting()
    while not run.is_over and run.work < work + _MAX_EVENTS:
        if run.take_step():
            continue
        if run.is_recovered():
            if not run.has_followers or run.is_settled(rest) or not run.pass_time(run.last_change + rest):
                return None
        elif run.now < since + wait:
            if not run.pass_time(since + wait):
                return NEVER if run.is_quiescent else None
        elif given or run.work >= work + _LEAST_EVENTS:
            return run.now - run.last_fault
        else:
            wait *= 2
    return None


def why_unrecovered(trace: Trace) -> str | None:
    """Return how the nodes fail to recover after a run; None if they recover."""
    model: Any = trace.model
    times = times_of(trace)
    faults = [step.number for step in trace if step.rule.timing not in (Pace.PROMPT, Pace.TICK)]
    last_fault = max(faults, default=0)
    has_followers = _has_followers(trace)

    with closing(model._constants.behavior), model._constants.behavior.stepping():
        rules = Rules(model)

        def run_after(number: int) -> PlainRun:
            run = PlainRun(rules, (), [1] * model._constants.size, 0, trace.states[number])
            run.has_followers = has_followers
            return run

        ticks = [step.number for step in trace if step.number > last_fault and step.rule.timing is Pace.TICK]
        recovered = (times[number] for number in reversed(ticks) if run_after(number - 1).is_recovered())
        run = run_after(len(trace))
        run.last_fault = times[last_fault]
        run.last_recovered = next(recovered, 0)
        waited = None if run.is_recovered() else time_in_vain(run)
        beliefs = who_follows_whom(run.system)
    if waited is None:
        return None

    if waited == NEVER:
        headline = Text(beliefs, ", and nothing more happens")
    else:
        when = f"{format_seconds(waited)} after the {'last fault' if faults else 'start'}, "
        is_changing = run.last_recovered > times[len(trace)]
        headline = Text("no leader lasts: " * is_changing, when, beliefs, " (recovery_within= sets that time)")
    return with_headline(f"The nodes do not recover: {headline}.", headline)


def _has_followers(trace: Trace) -> bool:
    model: Any = trace.model
    place = [*model.variables].index("actor")
    numbers = {number for state in trace.states for number in state[place]}
    return any(
        local.leader not in (None, local.me) for local in map(model._constants.local_states.__getitem__, numbers)
    )

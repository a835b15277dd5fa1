"""Explains a bug of timing as a race between two sums of waits.

A race is a cause only if another setting wins it. Some duration must occur more often in the early sum than in the
late one, and a replay in which the early timer lasts longer must avoid the violation.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from conclave.checking.timing.sums import (
    DELAY,
    LATE_MESSAGE,
    LATENCY,
    REST,
    Chains,
    Wait,
    continued,
    format_sum,
    moment_of,
    set_back,
    total,
)
from conclave.checking.timing.unordered import is_heartbeat
from conclave.engines.counterexamples.counterfactual import Counterfactual
from conclave.language.model import State
from conclave.language.properties import Property, Scope
from conclave.language.rules import Pace
from conclave.language.timeouts.expansion import RESUMPTIONS
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import node_name

_MAX_EXPIRIES = 4
"""So many are tried, since each needs a run of its own."""
_MAX_POSTPONING_STEPS = 12
"""An expiry is postponed by at most so many steps more than its remedy is known to need. Each costs a replay."""


class Race(NamedTuple):
    """Two chains from one step. The ``early`` one does harm, which the ``late`` one would have prevented."""

    origin: str
    harm: str
    early: list[Wait]
    remedy: str
    late: list[Wait]

    def __str__(self) -> str:
        order = "; either may come first" if total(self.early) == total(self.late) else ""
        return (
            f"Counted from {self.origin}, {self.harm} after {format_sum(self.early)}, "
            f"but {self.remedy} can take {format_sum(self.late)}{order}."
        )


def lost_race(trace: Trace, name: str, trials: Counterfactual | None = None) -> Race | None:
    """Return the race that best explains a counterexample to the named property.

    With ``trials``, a race against a timer counts only if the violation does not occur once the other side has won.
    """
    return next(filter(None, _races(trace, name, trials)), None) if trace.steps else None


def _races(trace: Trace, name: str, trials: Counterfactual | None) -> Iterator[Race | None]:
    states = select_properties(trace.model, [name]).states
    invariants = [one for one in states if one.name == name and one.scope is Scope.ALWAYS and not one.is_about_steps]
    ending = _with_end_of_violation(trace, invariants[0], trials) if invariants else None
    if ending is not None and (ending.late[-1].timer is not None or has_instants(trace.model)):  # a lease ends too late
        yield ending

    if invariants:
        steps = [trace[one.end - 1] for one in reversed(Chains(trace).to(len(trace))) if one.timer and one.length]
    else:
        # The run of another property may go on after the decisive step.
        latest = trace.steps[::-1] if trace.loop_start is None else trace.steps[trace.loop_start :]
        steps = [step for step in latest if timing_of(trace.model).has_timer(step.rule)]
    expiries = [step for step in steps if not step.rule.is_clocked_tie and not is_heartbeat(trace.model, step)]
    # An expiry that comes before the fault which makes the last one harmful has lost no race that matters.
    last = max((step.number for step in expiries), default=0)
    fault = max((step.number for step in trace[:last] if step.is_fault_of_environment), default=0)
    expiries = [step for step in expiries if step.number > fault or trace.loop_start is not None]
    yield from (_with_restart(trace, step, trials) for step in expiries[:_MAX_EXPIRIES])
    # Postponing an earlier expiry may only put the later steps of this run out of order.
    if invariants and trials and trace[-1] in expiries:
        yield _with_message(trials, trace[-1])
    yield ending


def _with_end_of_violation(trace: Trace, invariant: Property, trials: Counterfactual | None) -> Race | None:
    longer = continued(trace, partial(Interpreter(trace.model).evaluate, invariant.function))
    if longer is None:
        return None
    last = longer[-1]
    if invariant.name == "uniqueness":
        race = _race(trace, "the second leader arises", longer, f"{_event(longer, last)}, which deposes one,")
    else:
        race = _race(trace, "the violation comes", longer, f"{_event(longer, last)}, which ends it,")
    if race is None or trials is None:
        return race

    expiries = [trace[one.end - 1] for one in race.early if one.timer and _is_decisive(one, race)]
    if not expiries:  # a stored deadline has no timer to hold
        return race
    if {step.rule.method for step in expiries} <= {one.name for one in race.late if one.length}:
        return None  # the same timeout lets both nodes try, so it is not what should keep them apart
    return race if _postponed(trials, expiries[-1], len(longer) - expiries[-1].number) else None


def _with_message(trials: Counterfactual, expiry: TraceStep) -> Race | None:
    """Return the race of an expiry against a message that leaves the timer running, but makes its expiry harmless."""
    longer = _postponed(trials, expiry)
    if longer is None or len(longer) < expiry.number or longer[-1].received is None:
        return None
    harmful = replace(trials.trace, steps=trials.trace.steps[: expiry.number])
    remedy = f"{_event(longer, longer[-1])}, which would make that harmless,"
    return _race(harmful, f"{expiry.step} expires", longer, remedy)


def _postponed(trials: Counterfactual, expiry: TraceStep, known_steps: int = 0) -> Trace | None:
    """Hold a timer until its expiry and the steps after it avoid the violation. Return the run up to there."""
    trace = trials.trace
    interpreter = Interpreter(trace.model)
    timer = timing_of(trace.model).timer_of(expiry.rule, expiry.step.arguments)
    assert timer is not None
    waited = moment_of(interpreter, expiry.before).waited(timer)

    def is_harmless(state: State) -> bool:
        if moment_of(interpreter, state).runs(timer):
            state = set_back(interpreter, state, timer, waited)
        return trials.is_prevented_from(state, expiry.number - 1)

    before = replace(trace, steps=trace.steps[: expiry.number - 1])
    return continued(before, is_harmless, timer, known_steps + _MAX_POSTPONING_STEPS)


def _with_restart(trace: Trace, expiry: TraceStep, trials: Counterfactual | None) -> Race | None:
    interpreter = Interpreter(trace.model)
    timer = timing_of(trace.model).timer_of(expiry.rule, expiry.step.arguments)
    assert timer is not None
    if not timer.timeout.has_deadline or expiry.is_fault_of_environment:
        return None
    before = replace(trace, steps=trace.steps[: expiry.number - 1], loop_start=None)
    if not moment_of(interpreter, expiry.before).waited(timer):
        return None
    longer = continued(before, lambda state: not moment_of(interpreter, state).waited(timer), held=timer)
    if longer is None:
        return None
    if trials and not trials.is_prevented_from(longer.states[-1], expiry.number):
        return None
    harm = f"{expiry.step} expires"
    remedy = f"{_event(longer, longer[-1])}, which would stop or restart it,"
    return _race(replace(before, steps=(*before.steps, expiry)), harm, longer, remedy)


def _event(trace: Trace, step: TraceStep) -> str:
    if step.rule.timing is Pace.TICK and not step.is_fault_of_environment:
        return "the passing of time" if has_instants(trace.model) else "the countdown of a timer"
    if step.received is None:
        return str(step.step)
    return f"the message from {node_name(trace.model, step.received.source)}"


def _race(harmful: Trace, harm: str, mending: Trace, remedy: str) -> Race | None:
    """Compare the chains to the ends of two runs, which differ only from the last step of the first on."""
    early = Chains(harmful).to(len(harmful))
    late = Chains(mending).to(len(mending))
    is_stall_given = harmful.model.parameters[LONGEST_STALL]
    if not is_stall_given and any(one.name in (LATE_MESSAGE, *RESUMPTIONS) and one.end >= len(harmful) for one in late):
        return None  # no setting outlasts the default stall or pause
    is_after_harm = mending[len(harmful) - 1] is harmful[-1]
    if is_after_harm and any(one.start == len(harmful) for one in late):
        return None  # the remedy is a consequence of the harm

    origin = max({one.start for one in early} & {one.start for one in late})
    faults = [one.end for one in early if one.end > origin and harmful[one.end - 1].is_fault_of_environment]
    if faults:  # they come at any time, so the wait for them explains nothing
        origin = faults[-1]
        early, late = (Chains(run).to(len(run), origin) for run in (harmful, mending))
    else:
        early, late = (chain[[one.start for one in chain].index(origin) :] for chain in (early, late))

    if not is_after_harm and any(one.length and one.name.startswith(DELAY) for one in late):
        return None  # no timer outlasts a step without a deadline

    lasting = ([one for one in chain if one.length] for chain in (early, late))
    for first, second in zip(*lasting, strict=False):  # timers that run side by side cancel out
        if first.timer is None or first.length != second.length or not _is_same_duration(first, second):
            break
        origin = first.end
        early = early[early.index(first) + 1 :]
        late = late[late.index(second) + 1 :]
    race = Race(f"step {origin}" if origin else "the start", harm, early, remedy, late)
    return race if total(late) and any(_is_decisive(one, race) for one in early) else None


def _is_decisive(wait: Wait, race: Race) -> bool:
    """Return whether a longer setting of a wait delays the harm more than the remedy."""
    if not wait.length or wait.name in (LATENCY, LATE_MESSAGE) or wait.name.startswith(DELAY):
        return False  # it can take no time with any setting
    early, late = (
        sum(_is_same_duration(wait, one) for one in chain if one.length) for chain in (race.early, race.late)
    )
    return early > late


def _is_same_duration(first: Wait, second: Wait) -> bool:
    """Return whether one setting governs both waits. A timeout may have another duration at each node."""
    if first.timer and second.timer and first.timer.duration != second.timer.duration:
        return False
    return first.name.removeprefix(f"{REST} ") == second.name.removeprefix(f"{REST} ")

"""Explains a bug of timing as a contest between two sums of waits.

A contest is a cause only if another setting wins it, so it is told only if the trial of ``advice/settings.py``
succeeds.
Some duration must occur more often in the early sum than in the late one. A replay with the two events in the other
order finds further contests. For that, the early timer is held, or the ``Instant`` of the late event is moved.
"""

from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from conclave.base.exact import exact
from conclave.explaining.timing.passed_instants import passed_instant, with_moved_instant
from conclave.explaining.timing.sums import (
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
from conclave.explaining.why.blame import FaultEvents
from conclave.explaining.why.causality import CausalGraph, differences
from conclave.explaining.why.counterfactual import Counterfactual
from conclave.hints.recording.cells import StatePath, value_at
from conclave.language.data.types import Plain
from conclave.language.faults.skew import OFFSET_VARIABLES
from conclave.language.model import Model, State
from conclave.language.properties import Property, Scope
from conclave.language.rules import Pace
from conclave.language.timeouts.expansion import RESUMPTIONS
from conclave.language.timeouts.parameters import LONGEST_STALL
from conclave.language.timeouts.timing import timing_of
from conclave.language.timers import has_instants
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.property_selection import select_properties
from conclave.semantics.traces.trace import Trace, TraceStep
from conclave.semantics.traces.trace_text import budget_names, node_name

_MAX_EXPIRIES = 4
"""So many are tried, since each needs a run of its own."""
_MAX_POSTPONING_STEPS = 12
"""An expiry is postponed by at most so many steps more than its remedy is known to need. Each costs a replay."""


class Contest(NamedTuple):
    """Two chains from step ``origin``. The ``early`` one does harm, which the ``late`` one would have prevented."""

    origin: int
    early: list[Wait]
    late: list[Wait]
    sentence: str = ""

    def told(self, harm: str, remedy: str) -> Contest:
        """Add the sentence. The two clauses have the durations in them."""
        start = f"step {self.origin}" if self.origin else "the start"
        order = "; either may come first" if total(self.early) == total(self.late) else ""
        return self._replace(sentence=f"counted from {start}, {harm}, but {remedy}{order}")


def lost_contest(trace: Trace, name: str, trials: Counterfactual | None = None) -> Contest | None:
    """Return the contest that best explains a counterexample to the named property.

    With ``trials``, a contest counts only if the violation does not occur once the other side has won.
    """
    return next(filter(None, _contests(trace, name, trials)), None) if trace.steps else None


def _contests(trace: Trace, name: str, trials: Counterfactual | None) -> Iterator[Contest | None]:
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
    expiries = [step for step in steps if _may_compete(trace, step)]
    # An expiry that comes before the fault which makes the last one harmful has lost no contest that matters.
    last = max((step.number for step in expiries), default=0)
    fault = max((step.number for step in trace[:last] if step.is_fault_of_environment), default=0)
    expiries = [step for step in expiries if step.number > fault or trace.loop_start is not None]
    yield from (_with_restart(trace, step, trials) for step in expiries[:_MAX_EXPIRIES])
    if invariants and trials:
        yield from (_with_message(trials, step) for step in _critical_expiries(trials)[:_MAX_EXPIRIES])
    yield ending


def _critical_expiries(trials: Counterfactual) -> list[TraceStep]:
    """Return the expiries whose own writes make the last state bad, the latest first."""
    trace = trials.trace
    numbers = {len(trace), *CausalGraph(trace).critical_writes(trials.is_bad)}
    steps = (trace[number - 1] for number in sorted(numbers, reverse=True))
    return [step for step in steps if timing_of(trace.model).has_timer(step.rule) and _may_compete(trace, step)]


def is_heartbeat(model: Model, step: TraceStep) -> bool:
    """Return whether a step only sends. The timer of such a timeout runs on, so it is periodic."""
    return bool(step.sent) and {change.variable for change in step.changes} <= budget_names(model)


def _may_compete(trace: Trace, expiry: TraceStep) -> bool:
    return not expiry.rule.is_clocked_tie and not is_heartbeat(trace.model, expiry)


def _with_end_of_violation(trace: Trace, invariant: Property, trials: Counterfactual | None) -> Contest | None:
    longer = continued(trace, partial(Interpreter(trace.model).evaluate, invariant.function))
    contest = None if longer is None else _contest(trace, longer)
    if longer is None or contest is None:
        return None
    leaders = _handover(trace, longer) if invariant.name == "uniqueness" else None
    if trials and not _is_avoided_after_end(trials, contest, longer):
        return None

    early = _sum_of_harm(trace, contest.early)
    is_deadline = _is_wait(longer[-1]) and sum(bool(one.length) for one in contest.late) == 1
    late = str(total(contest.late)) if is_deadline else format_sum(contest.late)
    if leaders:
        new, old = (node_name(trace.model, node, trace.initial) for node in leaders)
        remedy = f"{old} steps down only after {late}" if is_deadline else f"{old} can take {late} to step down"
        return contest.told(f"{new} takes over after {early}", remedy)
    remedy = f"{_event(longer, longer[-1])}, which would prevent it, can take {late}"
    return contest.told(f"the violation begins after {early}", remedy)


def _is_avoided_after_end(trials: Counterfactual, contest: Contest, longer: Trace) -> bool:
    """Return whether the last step is harmless if it comes after the event that ends the violation in ``longer``."""
    trace = trials.trace
    expiries = [trace[one.end - 1] for one in contest.early if one.timer and _is_decisive(one, contest)]
    if expiries:
        if {step.rule.method for step in expiries} <= {one.name for one in contest.late if one.length}:
            return False  # the same timeout lets both nodes try, so it is not what should keep them apart
        return _postponed(trials, expiries[-1], len(longer) - expiries[-1].number) is not None

    passed = passed_instant(Interpreter(trace.model), longer.states[-1]) if has_instants(trace.model) else None
    if passed is None:
        return False
    overlap = int(total(contest.late) - total(contest.early))
    ended = with_moved_instant(trace.model, trace[-1].before, *passed, -overlap)
    return trials.is_prevented_from(ended, len(trace) - 1)


def _handover(trace: Trace, longer: Trace) -> tuple[Plain, Plain] | None:
    """Return the node that takes over in the last step of a run, and another that steps down in ``longer``."""
    faults = FaultEvents(trace)

    def gained(before: State, after: State) -> list[Plain]:
        return [node for node in trace.nodes if faults.leads(after, node) and not faults.leads(before, node)]

    new = gained(trace[-1].before, trace.states[-1])
    old = gained(longer.states[-1], trace.states[-1])
    return (new[0], old[0]) if len(new) == len(old) == 1 and new != old else None


def _sum_of_harm(trace: Trace, waits: list[Wait]) -> str:
    """A timeout that polls a clock only fills the time, so its periods explain nothing."""
    timers = [one.timer for one in waits if one.timer and one.length]
    is_polled = has_instants(trace.model) and len(set(timers)) < len(timers)
    return str(total(waits)) if is_polled else format_sum(waits)


def _with_message(trials: Counterfactual, expiry: TraceStep) -> Contest | None:
    """Return the contest of an expiry with a message that leaves the timer running, but makes its expiry harmless."""
    longer = _postponed(trials, expiry)
    if longer is None or len(longer) < expiry.number or longer[-1].received is None:
        return None
    # Postponing an earlier expiry may only put the later steps of the run out of order.
    if expiry.number < len(trials.trace) and not _changes_effect(longer, expiry):
        return None
    harmful = replace(trials.trace, steps=trials.trace.steps[: expiry.number])
    return _against_expiry(harmful, longer, "which would make that harmless")


def _changes_effect(longer: Trace, expiry: TraceStep) -> bool:
    """Return whether an expiry would act differently after the writes of the last step of a run."""
    written = {cell: value_at(longer.states[-1], cell) for cell in _written_cells(longer, longer[-1])}
    return CausalGraph(longer).behaves_differently(expiry, written)


def _written_cells(trace: Trace, step: TraceStep) -> Iterator[StatePath]:
    """Yield what a step changes, clock offsets included, but not links and timers."""
    others = {*timing_of(trace.model).variables, *trace.model.networks} - {*OFFSET_VARIABLES}
    for k, (name, typ) in enumerate(trace.model.variables.items()):
        if name not in others and step.state is not None:
            yield from (cell for cell, _ in differences(typ, step.before[k], step.state[k], (k,)))


def _against_expiry(harmful: Trace, longer: Trace, effect: str) -> Contest | None:
    if (contest := _contest(harmful, longer)) is None:
        return None
    contest = contest._replace(late=_with_full_latency(contest.late, harmful))
    remedy = f"{_event(longer, longer[-1])}, {effect}, can take {format_sum(contest.late)}"
    return contest.told(f"{harmful[-1].step} expires after {_sum_of_harm(harmful, contest.early)}", remedy)


def _with_full_latency(waits: list[Wait], trace: Trace) -> list[Wait]:
    """Let each message of a chain take its longest time, unless a later wait of another kind would absorb that."""
    if not all(one.timer or one.name == LATENCY for one in waits):
        return waits
    timing = timing_of(trace.model)
    return [one if one.timer else one._replace(length=exact(timing.latency * timing.resolution)) for one in waits]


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


def _with_restart(trace: Trace, expiry: TraceStep, trials: Counterfactual | None) -> Contest | None:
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
    return _against_expiry(replace(before, steps=(*before.steps, expiry)), longer, "which would stop or restart it")


def _is_wait(step: TraceStep) -> bool:
    return step.rule.timing is Pace.TICK and not step.is_fault_of_environment


def _event(trace: Trace, step: TraceStep) -> str:
    if _is_wait(step):
        return f"the expiry of {Chains(trace).to(step.number)[-1].name}"
    return str(step.step) if step.received is None else FaultEvents(trace).describe_receipt(step.received)


def _contest(harmful: Trace, mending: Trace) -> Contest | None:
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
    if not is_after_harm and _reads_later_fault(harmful, origin):
        return None  # the fault may as well come just before the expiry, however long that waits
    contest = Contest(origin, early, late)
    return contest if total(late) and any(_is_decisive(one, contest) for one in early) else None


def _reads_later_fault(trace: Trace, origin: int) -> bool:
    """Return whether the last step acts on what a fault has written since step ``origin``."""
    causes = CausalGraph(trace)
    faults = (step for step in trace.steps[origin:-1] if step.is_fault_of_environment)
    undone = ({cell: value_at(fault.before, cell) for cell in _written_cells(trace, fault)} for fault in faults)
    return any(causes.behaves_differently(trace[-1], values) for values in undone)


def _is_decisive(wait: Wait, contest: Contest) -> bool:
    """Return whether a longer setting of a wait delays the harm more than the remedy."""
    if not wait.length or wait.name in (LATENCY, LATE_MESSAGE) or wait.name.startswith(DELAY):
        return False  # it can take no time with any setting
    early, late = (
        sum(_is_same_duration(wait, one) for one in chain if one.length) for chain in (contest.early, contest.late)
    )
    return early > late


def _is_same_duration(first: Wait, second: Wait) -> bool:
    """Return whether one setting governs both waits. A timeout may have another duration at each node."""
    if first.timer and second.timer and first.timer.duration != second.timer.duration:
        return False
    return first.name.removeprefix(f"{REST} ") == second.name.removeprefix(f"{REST} ")

"""Withholds "holds" if time cannot pass, since processes keep taking urgent steps, which take no time.

A search then ends without having seen a timeout expire. Such a timelock is a bottom SCC of the graph of urgent steps.
The local steps alone rule one out for most systems, so that graph is rarely built.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, NamedTuple

from conclave.actors.local import Behavior, LocalState, MoveOutcome
from conclave.actors.model import ActorSystem
from conclave.actors.process import ActorEvent, EventKind
from conclave.actors.steps import outcome_of
from conclave.base.deadline import Cause, GaveUp, cancel_alarm, check_deadlines, interruptible
from conclave.language.model import State
from conclave.language.rules import RuleKind, Timing
from conclave.runs.interpreter import Interpreter
from conclave.runs.request import Request
from conclave.runs.verdict import Outcome, Run, Stop, Verdict

if TYPE_CHECKING:
    from conclave.search.exploration import Exploration

_UNTESTED = "while testing whether time can always pass"


def withhold_if_time_stops(request: Request, result: Run) -> Run:
    model = result.model
    assert isinstance(model, ActorSystem)
    if not any(map(_is_proved, result.verdicts)) or not may_stop_time(model._tables.behavior):
        return result

    try:
        stop = _find_timelock(replace(request, model=model, on_progress=None))
    except MemoryError:
        stop = Stop(Cause.MEMORY, f"out of memory, {_UNTESTED}")
    except GaveUp as problem:
        cancel_alarm()
        stop = Stop(problem.cause, f"{problem}, {_UNTESTED}")
    if stop is None:
        return result

    def withheld(verdict: Verdict) -> Verdict:
        return replace(verdict, outcome=Outcome.UNKNOWN, cause=stop.cause, reason=stop.reason, vacuous=None)

    return replace(result, verdicts=tuple(withheld(one) if _is_proved(one) else one for one in result.verdicts))


def _is_proved(verdict: Verdict) -> bool:
    return verdict.outcome is Outcome.HOLDS and not verdict.has_witness


# The local steps


class _Transition(NamedTuple):
    """A local step as in a Petri net. Its tokens are local states, messages on their links, and timers that are due."""

    consumed: tuple[Hashable, ...]
    produced: tuple[Hashable, ...]


def may_stop_time(behavior: Behavior) -> bool:
    """Return whether some urgent local steps produce all that they consume, as those of a cycle must."""
    states = behavior.states.values()
    if not behavior.has_stopwatches and not any(any(local.timers.values()) for local in states):
        return False

    transitions = [
        _transition(local, event, outcome)
        for local in states
        for event, step in local.steps.items()
        if event.kind in (EventKind.MESSAGE, EventKind.TIMEOUT) and not behavior.has_time_passed(local, event)
        for outcome in step.outcomes
        if outcome.after is not None
    ]
    while True:
        produced = {token for transition in transitions for token in transition.produced}
        supplied = [transition for transition in transitions if produced.issuperset(transition.consumed)]
        if len(supplied) == len(transitions):
            return bool(supplied)
        transitions = supplied


def _transition(local: LocalState, event: ActorEvent, outcome: MoveOutcome) -> _Transition:
    assert outcome.after is not None
    me = local.me
    trigger = (event.sender, me, event.payload) if event.kind is EventKind.MESSAGE else (me, event.payload)
    messages = [(me, target, message) for target, message in outcome.sent]

    ticks = dict(outcome.ticks)
    untouched = {name for name, is_timed in local.timers.items() if is_timed} - {*ticks, event.payload}
    started = [name for name, is_timed in outcome.after.timers.items() if is_timed and name not in untouched]
    due = [(me, name) for name in started if not ticks.get(name)]
    return _Transition((local, trigger), (outcome.after, *messages, *due))


# The state graph


def _find_timelock(request: Request) -> Stop | None:
    """Search again, with the steps that the first search has tabulated."""
    from conclave.search.exploration import explore

    exploration = explore(request, for_graph=True)
    if exploration.interrupted:
        raise KeyboardInterrupt

    assert isinstance(request.model, ActorSystem)
    with interruptible(request.deadline):
        check_deadlines()
        if not exploration.is_complete:
            return Stop(Cause.INCONCLUSIVE, f"the search has not ended, {_UNTESTED}")
        for component in _closed_urgent_cycles(exploration):
            check_deadlines()
            if names := _processes_that_stop_time(request.model, component):
                problem = f"time cannot pass, since a loop of {' and '.join(names)} goes on without a wait"
                return Stop(Cause.INCONCLUSIVE, f"{problem}; add a sleep or a timer to that loop")
    return None


def _closed_urgent_cycles(exploration: Exploration) -> Iterator[list[State]]:
    """Yield the states of each SCC of urgent steps that has such a step, and that no such step leaves."""
    import numpy as np

    from conclave.liveness.graph.scc import find_sccs
    from conclave.liveness.run_graph import RunGraph

    runs = RunGraph(exploration)
    is_urgent = np.array([rule.timing is Timing.PROMPT for rule in exploration.system.rules])
    graph = runs.graph.restricted(is_urgent[runs.labels.rules()][runs.graph.labels])
    sccs = find_sccs(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), np.arange(graph.states))

    sources = np.repeat(sccs.component, np.diff(graph.offsets))
    with_exit = sources[sources != sccs.component[graph.targets]]
    for component in np.setdiff1d(sources, with_exit):
        numbers = sccs.order[sccs.bounds[component] : sccs.bounds[component + 1]]
        yield [exploration.state(int(number)) for number in numbers]


def _processes_that_stop_time(model: ActorSystem, component: Sequence[State]) -> list[str]:
    """Return the names of those that take the steps of a closed cycle; none if nothing waits for time all along."""
    interpreter = Interpreter(model)
    ticks = [rule for rule in model.rules if rule.timing is Timing.TICK and rule.kind is not RuleKind.FAULT]
    urgent = {rule.name: rule for rule in model.rules if rule.timing is Timing.PROMPT}
    busy = set()
    restarted: set[tuple[int, Hashable]] = set()

    for state in component:
        if all(interpreter.obstacle(state, tick) for tick in interpreter.steps(state, ticks)):
            return []
        for step in list(interpreter.steps(state, [*urgent.values()])):
            if interpreter.perform(state, step) and (move := outcome_of(model, urgent[step.rule], step, state)):
                local, outcome = move
                busy.add(local.me)
                restarted.update((local.me, name) for name, _ in outcome.ticks)

    # A timer that the cycle keeps restarting, as that for the loss of a token, would not expire in real time either.
    behavior = model._tables.behavior
    if not behavior.has_stopwatches and _running_timers(model, component[0]) <= restarted:
        return []
    return [behavior.config.names[i] for i in sorted(busy)]


def _running_timers(model: ActorSystem, state: State) -> set[tuple[int, Hashable]]:
    model.load(state)
    names = model._tables.numbering.timers
    return {(i, names[timer]) for i in model.Member for timer in model.Alarm if model._left(i, timer) > 0}

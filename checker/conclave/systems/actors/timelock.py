"""Withholds "holds" if time cannot pass, since processes keep taking urgent steps, which take no time.

A search then ends without having seen a timeout expire. Such a timelock is a bottom SCC of the graph of urgent steps.
If choices may be rare, an SCC that only a choice leaves counts, too.
The local steps alone rule a timelock out for most systems, so that graph is rarely built.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterator, Sequence
from dataclasses import replace
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from conclave.base.deadline import Cause, GaveUp, cancel_alarm, check_deadlines, interruptible
from conclave.language.model import State
from conclave.language.rules import Pace, RuleKind
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.requests.memory_limit import memory_remedy
from conclave.semantics.requests.request import Request
from conclave.semantics.results.reasons import with_remedies
from conclave.semantics.results.verdict import Outcome, Run, Stop, Verdict, withheld
from conclave.systems.actors.local import Behavior, LocalState, MoveOutcome
from conclave.systems.actors.model import ActorSystem
from conclave.systems.actors.process import ActorEvent, EventKind
from conclave.systems.actors.steps import outcome_of

if TYPE_CHECKING:
    from conclave.engines.search.exploration import Exploration

_Timer = tuple[int, Hashable]
"""A process, and the name of one of its timers."""

_UNTESTED = "while testing whether time can always pass"
_OUT_OF_TIME = Stop(Cause.TIME, with_remedies(f"out of time, {_UNTESTED}", "give more with --seconds"))


def withhold_if_time_stops(request: Request, result: Run) -> Run:
    model = result.model
    assert isinstance(model, ActorSystem)
    if not any(map(_needs_all_states, result.verdicts)):
        return result

    try:
        if not may_stop_time(model._tables.behavior):
            return result
        stop = _find_timelock(request.about(model))
    except MemoryError:
        stop = Stop(Cause.MEMORY, with_remedies(f"out of memory, {_UNTESTED}", memory_remedy()))
    except (GaveUp, KeyboardInterrupt) as problem:
        cancel_alarm()
        if request.deadline.cause_of(problem) is Cause.TIME:
            stop = _OUT_OF_TIME
        elif isinstance(problem, GaveUp):
            stop = Stop(problem.cause, f"{problem}, {_UNTESTED}")
        else:
            stop = Stop(Cause.INTERRUPT, f"interrupted, {_UNTESTED}")
    return result if stop is None else _withhold(result, stop)


def withholding_untested_results(request: Request) -> Request:
    """A partial result stands if the time ends, although it has not been tested for a timelock."""

    def revise(result: Run) -> Run:
        assert isinstance(result.model, ActorSystem)
        is_in_doubt = any(map(_needs_all_states, result.verdicts)) and may_stop_time(result.model._tables.behavior)
        return _withhold(result, _OUT_OF_TIME) if is_in_doubt else result

    return request.revising_partial_results(revise)


def _withhold(result: Run, stop: Stop) -> Run:
    """Keep only what a run shows. Probabilities and costs depend on the states behind a timelock, too."""
    interrupted = result.interrupted or stop.cause is Cause.INTERRUPT
    return replace(withheld(result, stop, _needs_all_states), chances=None, costs=(), interrupted=interrupted)


def _needs_all_states(verdict: Verdict) -> bool:
    """Return whether a verdict says that no run violates a property, or that none reaches a goal."""
    return verdict.outcome in (Outcome.HOLDS, Outcome.VIOLATED) and verdict.trace is None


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
    from conclave.engines.search.exploration import explore

    exploration = explore(request, for_graph=True)
    if exploration.interrupted:
        raise KeyboardInterrupt

    assert isinstance(request.model, ActorSystem)
    with interruptible(request.deadline):
        check_deadlines()
        if not exploration.is_complete:
            return Stop(Cause.INCONCLUSIVE, f"the search has not ended, {_UNTESTED}")
        for component in _urgent_cycles(exploration, request.model._tables.behavior.has_rare_choices):
            check_deadlines()
            if names := _processes_that_stop_time(request.model, component):
                problem = f"time cannot pass, since a loop of {' and '.join(names)} goes on without a wait"
                return Stop(Cause.INCONCLUSIVE, with_remedies(problem, "add a sleep or a timer to that loop"))
    return None


def _urgent_cycles(exploration: Exploration, may_have_exit: bool) -> Iterator[list[State]]:
    """Yield the states of each SCC of urgent steps that has a cycle. An exit is an urgent step that leaves the SCC."""
    import numpy as np

    from conclave.engines.liveness.graph.scc import find_sccs
    from conclave.engines.liveness.run_graph import RunGraph

    runs = RunGraph(exploration)
    is_urgent = np.array([rule.timing is Pace.PROMPT for rule in exploration.system.rules])
    graph = runs.graph.restricted(is_urgent[runs.labels.rules()][runs.graph.labels])
    sccs = find_sccs(graph.offsets, graph.targets, np.zeros(graph.states, np.int32), np.arange(graph.states))

    sources = np.repeat(sccs.component, np.diff(graph.offsets))
    is_exit = sources != sccs.component[graph.targets]
    for component in np.setdiff1d(sources[~is_exit], [] if may_have_exit else sources[is_exit]):
        numbers = sccs.order[sccs.bounds[component] : sccs.bounds[component + 1]]
        yield [exploration.state(int(number)) for number in numbers]


class _Edge(NamedTuple):
    """An urgent step. ``event`` is the step without its choices, and ``restarted`` has the timers that it sets."""

    target: int | None
    """None if the step leaves the SCC."""
    event: Hashable
    restarted: set[_Timer]


def _processes_that_stop_time(model: ActorSystem, component: Sequence[State]) -> list[str]:
    """Return the names of those that take the steps of an SCC; none if nothing waits for time all along."""
    behavior = model._tables.behavior
    interpreter = Interpreter(model)
    ticks = [rule for rule in model.rules if rule.timing is Pace.TICK and rule.kind is not RuleKind.FAULT]
    urgent = {rule.name: rule for rule in model.rules if rule.timing is Pace.PROMPT}
    numbers = {state: number for number, state in enumerate(component)}
    edges: list[list[_Edge]] = [[] for _ in component]
    waiting: defaultdict[_Timer | None, list[int]] = defaultdict(list)
    busy = set()

    for state, number in numbers.items():
        check_deadlines()
        if not all(interpreter.obstacle(state, tick) for tick in interpreter.steps(state, ticks)):
            # With stopwatches, a timer that is set again may keep its deadline, so no step counts as a restart.
            for timer in [None] if behavior.has_stopwatches else _running_timers(model, state):
                waiting[timer].append(number)

        for step in list(interpreter.steps(state, [*urgent.values()])):
            taken = interpreter.perform(state, step)
            if taken is None or taken.state is None:
                continue
            restarted: set[_Timer] = set()
            if taken.state in numbers and (move := outcome_of(model, urgent[step.rule], step, state)):
                local, outcome = move
                busy.add(local.me)
                restarted = {(local.me, name) for name, _ in outcome.ticks}
            event = step.rule, *(one.value for one in step.arguments if one.name not in ("way", "draw"))
            edges[number].append(_Edge(numbers.get(taken.state), event, restarted))

    if not any(_can_wait_forever(timer, states, edges) for timer, states in waiting.items()):
        return []
    return [behavior.config.names[i] for i in sorted(busy)]


def _can_wait_forever(timer: _Timer | None, states: Sequence[int], edges: Sequence[Sequence[_Edge]]) -> bool:
    """Return whether a cycle within ``states`` leaves a timer alone, and is weakly fair to events, but not to choices.

    A timer that each such cycle restarts, as that for the loss of a token, would not expire in real time either.
    """
    import numpy as np

    from conclave.engines.liveness.graph.scc import find_sccs

    kept = [
        [edge for edge in outgoing if edge.target is not None and timer not in edge.restarted] for outgoing in edges
    ]
    offsets = np.cumsum([0, *map(len, kept)], dtype=np.int64)
    targets = np.array([edge.target for outgoing in kept for edge in outgoing], np.uint32)
    roots = np.array(states, np.int64)
    region = np.full(len(edges), -1, np.int32)
    region[roots] = 0
    sccs = find_sccs(offsets, targets, region, roots)

    for start, end in pairwise(sccs.bounds):
        members = set(sccs.order[start:end].tolist())
        taken = {edge.event for state in members for edge in kept[state] if edge.target in members}
        if taken and taken >= set.intersection(*({edge.event for edge in edges[state]} for state in members)):
            return True
    return False


def _running_timers(model: ActorSystem, state: State) -> set[_Timer]:
    model.load(state)
    names = model._tables.numbering.timers
    return {(i, names[timer]) for i in model.Member for timer in model.Alarm if model._left(i, timer) > 0}

"""The longest time without a leader in a model with durations: a longest path in the state graph.

The path runs through states that are owed a leader and takes no fault, and each tick on it counts. If ties can prolong
it without end, the figure is about the outages that have none. ``leader within`` holds from this figure on.
The copy of ``language/isolation.py`` owes a leader in other states, and its path may take faults.

For example, if the leader crashes just after a heartbeat, and its successor waits 550 ms, the path has 550 ms of ticks.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import cached_property, partial
from itertools import dropwhile

import numpy as np

from conclave.checking.answers.forced_ties import Moves
from conclave.engines.liveness.costs.bounds import Extremum, dijkstra, longest_stretch
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray, Graph, region_of
from conclave.engines.liveness.graph.lasso import Path, path_along
from conclave.engines.liveness.graph.scc import find_sccs
from conclave.engines.liveness.graph.shortest_paths import PathTree, breadth_first, paths_from
from conclave.engines.liveness.graph.valuation import Valuation
from conclave.engines.liveness.run_graph import RunGraph
from conclave.engines.liveness.symmetry.quotient_lasso import NeedsFullGraph
from conclave.language.data.variant import GAIN_TICK
from conclave.language.formulas.formula import Atom
from conclave.language.isolation import restarts_outage
from conclave.language.model import Rule
from conclave.language.rules import Pace, RuleKind
from conclave.language.timeouts.settling import tying_timeouts
from conclave.language.timeouts.timing import Timing, timing_of
from conclave.language.timeouts.waits import has_phases, join_ticks, ticks_of
from conclave.semantics.interpreter.clocked_steps import is_owed_a_leader
from conclave.semantics.interpreter.horizon import HORIZONS
from conclave.semantics.interpreter.interpreter import Interpreter
from conclave.semantics.results.outage import Failover
from conclave.semantics.traces.replay import ReplayError, replay
from conclave.semantics.traces.trace import Trace, with_inner_states, with_waits

LEADERLESS = Atom("a leader is owed", is_owed_a_leader)


def longest_failover(runs: RunGraph, clock: Timing) -> Failover:
    """Raise ``NeedsFullGraph`` if a graph of representatives cannot give the figure, or its run."""
    runs.evaluate([LEADERLESS])
    is_leaderless = runs.values(LEADERLESS).holds
    is_exact = runs.sink is None and not runs.exploration.system.may_miss_horizon
    # On representatives, this also shows that the predicate is symmetric.
    if not runs.holds_somewhere(LEADERLESS, Valuation({LEADERLESS.name: is_leaderless}, {})):
        return Failover(0, is_exact)

    # Ticks are left out while no timer runs, but time passes all the same until a plain rule is taken.
    is_idle = is_leaderless & ~runs.graph.origins(runs.transitions_of(lambda rule: keeps_time(clock, rule)))
    if is_idle.any():
        trace = with_waits(runs.exploration.trace(int(np.argmax(is_idle))))
        return Failover(None, True, replace(trace, remark="No timer runs, so any time may pass before the next step."))

    outages = _Outages(runs, is_leaderless)
    excludes_ties = outages.have_endless_ties()
    longest = outages.longest_between_ties() if excludes_ties else outages.longest()
    excludes_ties &= longest.value is not None  # an outage that outlasts its last tie forever is not excused
    if excludes_ties:
        longest = outages.longest_without_ties()
    if excludes_ties and longest.value is not None and outages.have_forced_ties(longest.value):
        return Failover(None, is_exact, has_forced_ties=True)

    trace = with_waits(_replay_path(runs, longest, outages.way_without_ties if excludes_ties else outages.shortest_way))
    counted = final_ticks(trace)
    if counted == longest.value:
        return Failover(counted * clock.resolution, is_exact, trace, excludes_ties)
    if longest.lasso is not None and counted:
        return Failover(None, True, trace)
    raise ReplayError(f"a run that is to be without a leader for {longest.value} ticks is so for {counted}")


def keeps_time(clock: Timing, rule: Rule) -> bool:
    """Return whether a step is a tick, or one for which ticks may wait."""
    if rule in HORIZONS:
        return rule is HORIZONS[0]
    is_clocked = rule.timing is not Pace.LATE or rule.expiry is not None or clock.is_urgent(rule)
    return is_clocked and rule.kind is not RuleKind.FAULT


def passes_real_time(rule: Rule) -> bool:
    return rule.timing is Pace.TICK and rule.name != GAIN_TICK


class _Outages:
    """The paths through the states that are owed a leader, without a step that restarts the count."""

    def __init__(self, runs: RunGraph, is_leaderless: BoolArray) -> None:
        self._runs = runs
        self._graph = runs.graph
        self._is_leaderless = is_leaderless
        self._restarts = partial(restarts_outage, runs.model)
        self._goes_on = runs.labels_of(lambda rule: not self._restarts(rule) and rule not in HORIZONS)
        self._is_tie = runs.labels_of(lambda rule: rule.is_clocked_tie)
        self._is_untied = self._goes_on & ~self._is_tie
        self._is_tick = runs.labels_of(passes_real_time)

    @cached_property
    def _part(self) -> Graph:
        return self._graph.part(self._is_leaderless, self._goes_on)

    @cached_property
    def _is_cut_off(self) -> BoolArray:
        return self._is_leaderless & self._graph.origins(self._runs.transitions_of(lambda rule: rule is HORIZONS[0]))

    def longest(self) -> Extremum:
        return longest_stretch(self._graph, ~self._is_leaderless, self._goes_on, self._is_tick, self._runs.trimmed)

    def longest_between_ties(self) -> Extremum:
        return longest_stretch(self._graph, ~self._is_leaderless, self._is_untied, self._is_tick, self._runs.trimmed)

    def longest_without_ties(self) -> Extremum:
        return longest_stretch(self._graph, self._untied.depth < 0, self._is_untied, self._is_tick, self._runs.trimmed)

    def have_endless_ties(self) -> bool:
        """Return whether an outage can repeat a tie, or ties add whole rounds to it until a bound ends it."""
        if not self._is_tie.any():
            return False
        part = self._part
        ties = Moves.of(part).where(part.labeled(self._is_tie))
        region = region_of(self._is_leaderless)
        component = find_sccs(part.offsets, part.targets, region, ties.sources.astype(np.int64)).component
        if (component[ties.sources] == component[ties.targets]).any():
            return True
        if not exists_until(part, self._is_cut_off)[ties.targets].any():
            return False

        model = self._runs.exploration.model
        clock = timing_of(model)
        one_round = min(clock.waits.get(name, 0) for name in clock.random_timeouts(model.rules))
        tied = self.longest().value
        untied = self.longest_without_ties().value
        return tied is not None and untied is not None and tied >= untied + one_round

    def have_forced_ties(self, longest: int) -> bool:
        """Return whether leaving out the ties would leave out outages that are long for another reason."""
        part = self._without_haste()
        ends = ~self._is_leaderless | self._is_cut_off
        must_tie = (self._untied.depth >= 0) & ~exists_until(part, ends, labels=self._is_untied)
        if must_tie[self._graph.initial].any():
            return True
        if not must_tie.any():
            return False

        # Two timers may be about to tie already. That is harmless if the outage can then end as soon as any other.
        moves = Moves.of(part.part(paths_from(part, np.flatnonzero(must_tie)).depth >= 0, self._goes_on))
        order = np.argsort(moves.targets, kind="stable")
        offsets = np.append(np.int64(0), np.bincount(moves.targets, minlength=moves.states).cumsum())
        backward = Graph.from_arrays(offsets, moves.sources[order], moves.labels[order], np.flatnonzero(ends))
        soonest, *_ = dijkstra(backward, backward.labeled(self._is_tick).astype(np.uint32), np.zeros_like(ends))
        return bool(((soonest < 0) | (soonest > longest))[must_tie].any())

    def _without_haste(self) -> Graph:
        """Return the outages in which a step waits as long as it may, unless it is a receipt or chance decides."""
        part = self._part
        runs = self._runs
        rules = runs.exploration.system.rules
        random = tying_timeouts(rules)
        taken = [rules[k] for k in np.unique(runs.labels.rules()[np.flatnonzero(np.bincount(part.labels))])]
        methods = {rule.method for rule in taken if rule.network is None and rule.timing is Pace.LATE} - {*random}

        can_tick = part.origins(part.labeled(self._is_tick))
        is_hasty = np.zeros(part.transitions, np.bool_)
        for method in methods:
            is_own = np.array([rule.method == method for rule in rules])[runs.labels.rules()]
            may_wait = exists_until(part, can_tick, labels=~is_own)
            is_hasty |= part.labeled(is_own) & np.repeat(may_wait, np.diff(part.offsets))
        return part.restricted(~is_hasty)

    @cached_property
    def _beginnings(self) -> BoolArray:
        """The transitions after which the time counts from 0."""
        graph = self._graph
        restarts = self._runs.transitions_of(lambda rule: self._restarts(rule) and rule not in HORIZONS)
        return np.asarray(restarts | np.repeat(~self._is_leaderless, np.diff(graph.offsets)))

    @cached_property
    def _untied_part(self) -> Graph:
        return self._part.part(self._is_leaderless, self._is_untied)

    @cached_property
    def _untied(self) -> PathTree:
        """The ways from the beginnings of outages, up to the first tie."""
        begins = np.zeros_like(self._is_leaderless)
        begins[self._graph.initial] = True
        begins[self._graph.targets[self._beginnings]] = True
        part = self._untied_part
        sources = np.flatnonzero(begins & self._is_leaderless)
        return breadth_first(part.offsets, part.targets, region_of(self._is_leaderless), sources)

    def shortest_way(self, state: int) -> Path:
        graph = self._graph
        is_nearer = np.arange(graph.states) <= state  # the search numbers the states level by level
        tree = breadth_first(graph.offsets, graph.targets, region_of(is_nearer), graph.initial)
        return path_along(graph, tree.path(state))

    def way_without_ties(self, state: int) -> Path:
        """Return a run to a state, whose last outage has no tie."""
        graph = self._graph
        outage = path_along(self._untied_part, self._untied.path(state))
        if outage.initial in graph.initial:
            return outage
        beginning = int(np.argmax(self._beginnings & (graph.targets == outage.initial)))
        before = self.shortest_way(graph.source(beginning))
        return Path(before.initial, (*before.steps, graph.step(beginning), *outage.steps))


def _replay_path(runs: RunGraph, longest: Extremum, way_to: Callable[[int], Path]) -> Trace:
    """Return the path or the lasso, after a run to its first state."""
    lasso = longest.lasso
    if lasso is not None and runs.exploration.is_reduced:
        raise NeedsFullGraph
    outage = longest.path if lasso is None else Path(lasso.initial, lasso.prefix)
    assert outage is not None

    before = way_to(outage.initial)
    steps = (*before.steps, *outage.steps)
    if lasso is None:
        model = runs.exploration.model
        initial, decoded = runs.decode_path(before.initial, steps)
        # With a ``Timer``, an outage may begin within a wait.
        return replay(model, initial, decoded if has_phases(model) else join_ticks(model, decoded))
    return replay(runs.exploration.model, *runs.lasso(replace(lasso, initial=before.initial, prefix=steps)))


def final_ticks(trace: Trace) -> int:
    """Count, by the model's own Python, the ticks without a leader with which a run ends."""
    clocked = Interpreter(trace.model).clocked
    assert clocked is not None
    trace = with_inner_states(trace, [is_owed_a_leader])
    ticks = 0
    # The step that elects may be followed by the receipt of messages that the search has dropped.
    for step in dropwhile(lambda step: not clocked.moment(step.before).is_owed_a_leader, reversed(trace.steps)):
        if restarts_outage(trace.model, step.rule) or not clocked.moment(step.before).is_owed_a_leader:
            break
        ticks += ticks_of(step.step) if passes_real_time(step.rule) else 0
    return ticks

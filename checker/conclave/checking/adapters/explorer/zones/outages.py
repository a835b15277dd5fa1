"""The time without a leader: a search of the outages alone, with one more clock.

A loop without a leader makes the time unbounded. Otherwise it is the highest value that this clock reaches.
``docs/time-reference.md`` defines the figure, and ``answers/failover.py`` computes it from ticks.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from dataclasses import replace
from functools import lru_cache, partial

import numpy as np

from conclave.checking.answers.failover import final_ticks, keeps_time
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.search.memory.allocation import reserve
from conclave.engines.zones.automaton import Kind, Move
from conclave.engines.zones.following import run_of
from conclave.engines.zones.graph import ZoneGraph, without_stamps
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location
from conclave.engines.zones.loops import LoopQuery
from conclave.engines.zones.schedule import Schedule, schedule_to, stay_in
from conclave.engines.zones.search import BATCH, ZoneSearch, has_outage, initial_locations
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.variant import variant_of
from conclave.language.isolation import restarts_outage
from conclave.language.model import Model
from conclave.language.timeouts.waits import has_drifting_timers
from conclave.semantics.results.outage import Failover
from conclave.semantics.traces.trace import Trace, with_waits

_MAX_OUTAGE = UNBOUNDED // 2
_FOLDED_OUTAGE = 4
"""Times the sum of all timeouts."""


class Outages:
    """Measures the outages of a zone graph. One lasts while a leader is owed, or until ``restarts_outage``."""

    def __init__(self, zones: ZoneGraph, model: Model) -> None:
        space = self._space = zones.space
        self._zones = zones
        self._model = model
        self._has_hulls = zones.search.has_unreal_paths
        self.real_graphs: Callable[[], Iterable[ZoneGraph]] = tuple
        """Returns graphs with only real runs, in which one may attain the longest outage of the hulls."""
        self._goes_on = space.labels_of(lambda move: not restarts_outage(model, move.rule))
        self._ties = space.labels_of(lambda move: move.rule.is_clocked_tie)
        self.untied = self._goes_on & ~self._ties
        self.is_leaderless = has_outage(space, zones.locations)
        self._is_cut_off = zones.enabling(self._goes_on & space.labels_of(lambda move: not move.has_target))

    def lasting(self, ticks: int) -> Trace | None:
        """Return a run whose last outage lasts for ``ticks`` without a tie, or None if there is none."""
        search = self.search(self.untied, ticks)
        return self._longest_run(search) if search.fields.longest_outage == ticks else None

    def failover(self, is_exact: bool) -> Failover:
        """Return the failover time (the longest outage), with a run that attains it or shows it to be unbounded."""
        zones = self._zones
        timing = self._space.automaton.timing
        idle = self.is_leaderless & zones.enabling(self._space.labels_of(lambda move: move.kind is Kind.IDLING))
        is_stretched = has_drifting_timers(self._model)  # ``checking/drift/`` takes no run from such zones
        if is_stretched and (idle.any() or self._endless_outage(self.untied)):
            return Failover(None)
        if idle.any():
            schedule = schedule_to(zones.search, stay_in(self._space, int(zones.locations[idle][0])))
            trace = with_waits(run_of(self._space, self._model, schedule).trace())
            return Failover(
                None, True, replace(trace, remark="Nothing is due, so any time may pass before the next step.")
            )
        if loop := self._endless_outage(self.untied):
            return Failover(None, True, with_waits(run_of(self._space, self._model, loop).trace()))

        search, excludes_ties = self._deciding_search()
        longest = search.fields.longest_outage
        if longest == _MAX_OUTAGE:
            raise Undecided(f"a failover lasts for more than {_MAX_OUTAGE} ticks", "count in a larger unit")
        # A race that the graph lacks may avoid a tie.
        may_force_ties = excludes_ties and not zones.search.omits_races
        if may_force_ties and not variant_of(self._model).asks_only_untied and self.have_forced_ties(longest):
            if self._has_hulls:
                raise Undecided("the hulls may have valuations that cannot avoid ties, although all runs can")
            return Failover(None, is_exact, has_forced_ties=True)

        time = longest * timing.resolution
        if is_stretched:
            return Failover(time, is_exact, excludes_ties=excludes_ties)
        attained, worst = self._longest_known(search, excludes_ties) if longest else (0, None)
        if attained == longest:
            return Failover(time, is_exact, worst, excludes_ties)
        if self._ties.any():  # the questions about ties need the time of a run
            raise Undecided("no run is known to attain the slowest failover of the hulls")
        return Failover(time, is_exact=False, is_upper_bound=True, attained=attained * timing.resolution)

    def _endless_outage(self, labels: BoolArray) -> Schedule | None:
        """Return a lasso whose loop has no leader. With eager steps, a further search may meet one unawares."""
        lasso = LoopQuery(labels, is_fair=False).find(self._zones, self.is_leaderless)
        targets = [int(edge.target) for _, edge in (lasso.loop if lasso else ()) if edge is not None]
        if not has_outage(self._space, np.array(targets, np.int64)).all():
            raise Undecided("the zones have a loop that could be neither confirmed nor ruled out")
        return lasso

    def _longest_known(self, search: ZoneSearch, excludes_ties: bool) -> tuple[int, Trace | None]:
        """Return the longest outage that has a run, and that run. Only for hulls may the search have a longer one."""
        longest = search.fields.longest_outage
        if not self._has_hulls:
            return longest, self._longest_run(search)
        with suppress(Undecided):
            return longest, self._longest_run(search)
        real = None
        for zones in self.real_graphs():
            real = Outages(zones, self._model).search(self.untied if excludes_ties else self._goes_on, longest)
            if real.fields.longest_outage == longest:
                return longest, self._longest_run(real)
        if real is not None and real.fields.longest_outage:
            with suppress(Undecided):
                return real.fields.longest_outage, self._longest_run(real)
        return 0, None

    def upper_bound(self) -> Failover:
        """Return an upper bound on the outages without ties, if the search finds one.

        With folded links, a backlog may last for any time, so the search needs a limit.
        """
        timing = self._space.automaton.timing
        limit = min(_FOLDED_OUTAGE * sum(timing.waits.values()), _MAX_OUTAGE)
        longest = self.search(self.untied, limit).fields.longest_outage
        return Failover(longest * timing.resolution if longest < limit else None)

    def have_forced_ties(self, longest: int) -> bool:
        """Return whether an outage reaches, without a tie, a state from which it cannot end within ``longest`` ticks.

        A backward search collects the valuations that can end it in time, until they include all reachable ones or stop
        growing. If that search reaches its limit of work, the answer is False.
        """
        space = self._space
        zones = self._zones
        is_open = self.is_leaderless & ~self._is_cut_off
        is_due = space.labels_of(lambda move: keeps_time(space.automaton.timing, move.rule))
        # An expiry that waits for its rivals adds nothing to the tie, which is the same step without that wait.
        is_due &= ~space.labels_of(lambda move: any(not b.is_upper and b.ticks.low > 0 for b in move.bounds[1:]))
        edges = np.unique(zones.edges[is_open[zones.sources] & zones.graph.labeled(is_due)])
        edges = edges[::-1].copy()  # the newest first, so that one round goes back many steps
        slots = np.array([*map(self._slowest_slot, space.automaton.moves)])
        stack = reserve(space.max_locations * Location.bytes, np.uint8)  # a matrix for each zone that there can be
        untied = ZoneGraph(self.search(self.untied, 0))  # with this limit, the time counts from each moment
        asked = np.isin(untied.locations, zones.locations[is_open])
        dbm_of = space.dbm_of
        if zones.search.eager is not None:  # only such moments are sure to be real
            asked &= untied.are_quiet()
            dbm_of = partial(without_stamps, space)
        late = np.column_stack((untied.locations, untied.zones))[asked].tolist()
        rest_of = lru_cache(1)(dbm_of)  # each test of a zone goes on with what the last has left of its DBM

        timely = ZoneSearch(space, region=zones.region(is_open), outage_limit=longest)
        done = np.zeros_like(edges)
        found = -1
        while late and found < timely.fields.stored:
            found = timely.fields.stored
            for k in range(0, edges.size, BATCH):
                count = min(BATCH, edges.size - k)
                space.kernels.add_ways_out(timely.fields, edges[k:], count, slots, done[k:], stack)
                timely.finished()  # it raises if the time or the memory has run out
            while late and space.kernels.is_in_union(timely.fields, late[-1][0], rest_of(late[-1][1]), stack):
                late.pop()
        return bool(late)

    def _slowest_slot(self, move: Move) -> int:
        """Return the slot of the timer if it takes its longest duration, since chance has no say in it; or else 0."""
        automaton = self._space.automaton
        is_drawn = move.rule.method in automaton.timing.random_timeouts(self._model.rules)
        is_slow = move.rule.expiry is not None and move.bounds and not is_drawn
        return automaton.clocks.slots.index(move.bounds[0].slot) if is_slow else 0

    def _deciding_search(self) -> tuple[ZoneSearch, bool]:
        """Return the search whose longest outage is the failover time, and whether it leaves out ties.

        Leave the ties out if an outage can repeat them, or they add whole rounds until a bound ends it.
        If races are missing, these may repeat any tie, so only the time without ties is a lower bound.
        """
        zones = self._zones
        graph = zones.graph
        if variant_of(self._model).asks_only_untied or (zones.search.omits_races and self._ties.any()):
            return self.search(self.untied), True
        if self._ties.any() and self._endless_outage(self._goes_on):
            return self.search(self.untied), True

        tied = self.search(self._goes_on)
        is_cut = self.is_leaderless & self._is_cut_off
        if (zones.enabling(self._ties) & exists_until(graph, is_cut, self.is_leaderless, self._goes_on)).any():
            untied = self.search(self.untied)
            timing = self._space.automaton.timing
            one_round = min(timing.waits[name] for name in timing.random_timeouts(self._model.rules))
            if tied.fields.longest_outage >= untied.fields.longest_outage + one_round:
                return untied, True
        return tied, False

    def search(self, labels: BoolArray, limit: int = _MAX_OUTAGE) -> ZoneSearch:
        """Search the leaderless locations from the start of each outage, until one reaches a positive ``limit``."""
        zones = self._zones
        graph = zones.graph
        may_begin = ~self.is_leaderless[zones.sources] | ~graph.labeled(self._goes_on)
        begins = np.flatnonzero(may_begin & self.is_leaderless[graph.targets] & (zones.edges != 0))
        starts = initial_locations(self._space)

        search = zones.search_again(labels, region=zones.region(self.is_leaderless), outage_limit=limit)
        search.from_zones(zones.search, zones.zones[zones.sources[begins]], zones.edges[begins])
        heap = self._space.fields
        halfway = (heap.free + heap.limit) // 2
        for _ in search.from_start(starts[has_outage(self._space, starts)]).slices():
            if search.fields.longest_outage == limit > 0:
                break
            # Hulls may grow forever along a cycle that no run repeats, in memory that the exact search needs.
            if self._has_hulls and heap.free > halfway:
                raise Undecided("the leaderless periods of the hulls keep growing")
        return search

    def _longest_run(self, search: ZoneSearch) -> Trace:
        """Return a run of the model that ends with the longest outage of a search."""
        end = stay_in(self._space, search.fields.worst, search.fields.longest_outage)
        trace = run_of(self._space, self._model, schedule_to(search, end)).trace()
        if final_ticks(trace) < search.fields.longest_outage:  # in the zones, a stall of a refused message ends early
            raise Undecided("the slowest failover of the zones could not be made a run")
        return with_waits(trace)

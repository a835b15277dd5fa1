"""The time without a leader: a search of the outages alone, with one more clock.

``docs/timed-runs.md`` defines the figure, and ``verdicts/failover.py`` computes it from ticks.
"""

from dataclasses import replace

import numpy as np

from conclave.checking.verdicts.failover import final_ticks
from conclave.engines.liveness.ctl import exists_until
from conclave.engines.liveness.graph.csr import BoolArray
from conclave.engines.zones.automaton import Kind
from conclave.engines.zones.concrete import run_of
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_matrix import UNBOUNDED
from conclave.engines.zones.loops import LoopQuery
from conclave.engines.zones.schedule import schedule_to, stay_in
from conclave.engines.zones.search import ZoneSearch, has_outage, initial_locations
from conclave.engines.zones.space import Undecided
from conclave.language.data.sizes import size_overrides
from conclave.language.model import Model
from conclave.language.timeouts.expansion import ONLY_UNTIED
from conclave.semantics.results.outage import Failover
from conclave.semantics.traces.trace import Trace

_MAX_OUTAGE = UNBOUNDED // 2


class Outages:
    def __init__(self, zones: ZoneGraph, model: Model) -> None:
        space = self._space = zones.space
        self._zones = zones
        self._model = model
        self._goes_on = space.labels_of(lambda move: not move.is_fault)
        self._ties = space.labels_of(lambda move: move.rule.is_clocked_tie)
        self.untied = self._goes_on & ~self._ties
        self.is_leaderless = has_outage(space, zones.locations)

    def lasting(self, ticks: int) -> Trace | None:
        """Return a run whose last outage lasts so long without a tie."""
        search = self._search(self.untied, ticks)
        return self._longest_run(search) if search.fields.longest_outage == ticks else None

    def failover(self, is_exact: bool) -> Failover:
        zones = self._zones
        timing = self._space.automaton.timing
        idle = self.is_leaderless & zones.enabling(self._space.labels_of(lambda move: move.kind is Kind.IDLING))
        if idle.any():
            schedule = schedule_to(zones.search, stay_in(self._space, int(zones.locations[idle][0])))
            trace = run_of(self._space, self._model, schedule).trace()
            return Failover(
                None, True, replace(trace, remark="Nothing is due, so any time may pass before the next step.")
            )
        if loop := LoopQuery(self.untied, is_fair=False).find(zones, self.is_leaderless):
            return Failover(None, True, run_of(self._space, self._model, loop).trace())

        search, excludes_ties = self._deciding_search()
        longest = search.fields.longest_outage
        if longest == _MAX_OUTAGE:
            raise Undecided(f"an outage lasts for more than {_MAX_OUTAGE} ticks")
        worst = self._longest_run(search) if longest else None
        return Failover(longest * timing.resolution, is_exact, worst, excludes_ties)

    def _deciding_search(self) -> tuple[ZoneSearch, bool]:
        """Leave the ties out if an outage can repeat them, or they add whole rounds until a bound ends it."""
        zones = self._zones
        graph = zones.graph
        if ONLY_UNTIED in size_overrides(self._model):
            return self._search(self.untied), True
        if self._ties.any() and LoopQuery(self._goes_on, is_fair=False).find(zones, self.is_leaderless):
            return self._search(self.untied), True

        tied = self._search(self._goes_on)
        is_cut = self.is_leaderless & zones.enabling(self._goes_on & self._space.labels_of(lambda m: not m.has_target))
        if (zones.enabling(self._ties) & exists_until(graph, is_cut, self.is_leaderless, self._goes_on)).any():
            untied = self._search(self.untied)
            timing = self._space.automaton.timing
            one_round = min(timing.waits[name] for name in timing.random_timeouts(self._model.rules))
            if tied.fields.longest_outage >= untied.fields.longest_outage + one_round:
                return untied, True
        return tied, False

    def _search(self, labels: BoolArray, limit: int = _MAX_OUTAGE) -> ZoneSearch:
        zones = self._zones
        graph = zones.graph
        may_begin = ~self.is_leaderless[zones.sources] | ~graph.labeled(self._goes_on)
        begins = np.flatnonzero(may_begin & self.is_leaderless[graph.targets] & (zones.edges != 0))
        starts = initial_locations(self._space)

        search = ZoneSearch(self._space, labels, zones.region(self.is_leaderless), outage_limit=limit)
        search.from_zones(zones.search, zones.zones[zones.sources[begins]], zones.edges[begins])
        for _ in search.from_start(starts[has_outage(self._space, starts)]).slices():
            if search.fields.longest_outage == limit:
                break
        return search

    def _longest_run(self, search: ZoneSearch) -> Trace:
        end = stay_in(self._space, search.fields.worst, search.fields.longest_outage)
        trace = run_of(self._space, self._model, schedule_to(search, end)).trace()
        if final_ticks(trace) < search.fields.longest_outage:  # in the zones, a stall of a refused message ends early
            raise Undecided("the longest outage of the zones could not be made a run")
        return trace

"""Proves properties by one convex hull for each location, if the exact search has far more zones than locations.

The hull of a location subsumes the successor of every hull by every edge into it. By induction, each run therefore
follows a path of their graph, with its own locations and edges. That is all that ``temporal.py`` and ``outages.py``
assume of a graph, since one with subsumption also has paths that no run follows. So these proofs carry over:

* A state property, and the absence of model errors and of cut-off steps, are read from locations and edges.
* Liveness. The edges that a run takes infinitely often lie in one component. A component is dismissed only for what
  *all* its edges do: they keep one clock with a deadline, or neglect one fair step, or miss a recurring condition.
  Then the run does so, too. A fair step has no clock guard, so the location alone tells whether it is enabled.
  A strongly fair step that no edge of the component takes is enabled only finitely often in the run.
  So the run ends among the other locations of the component, to which the same tests apply.
  Those with end components need no more than that path, either (``engines/zones/draws.py``).
* Stopped time and lasting ties are ruled out by such tests, too. That chance can avoid ties depends on locations alone.
* *No dead end* follows from two such claims: time can pass, and each run without faults and ties reaches the goal,
  at least with probability 1.
  A loop does no harm if an exact backward search finds a way to the goal for each valuation of its hulls.
  That search applies the guards of the edges and reads no hull, so each way that it finds from a real state is a run.
* A further search begins in hulls, which include all real beginnings. Its longest outage is thus an upper bound.
  It may join zones that the first search has only covered. If a model error then stops it, it decides nothing.

A claim that some run exists does not carry over. A counterexample, a model error or a failover time counts once the
interpreter has replayed it. A proof is not vacuous only if a search with few races shows that.
The exact search goes on with whatever the hulls leave open.

The tests at a horizon (``horizon.py``) may doubt more or less in a larger graph. They only choose between a ◐, which is
true of its scope, and an *unknown*, which the copy without bounds takes over. So either counts as an answer.
"""

from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, suppress
from functools import cached_property
from typing import Any

from conclave.base import budgets
from conclave.base.thresholds import threshold
from conclave.base.work import Allowance
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings, in_scope
from conclave.checking.adapters.explorer.zones.temporal import Conditions, ZoneRuns
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.search.search import NoConcreteRun
from conclave.engines.zones.audit import Visit
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.search import Approximation, ZoneSearch, initial_locations
from conclave.engines.zones.undecided import Undecided
from conclave.language.model import Model
from conclave.language.properties import Property, TemporalProperty
from conclave.questions.ahead import JobsAhead
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.replay import ReplayError
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.specs.election import uniqueness
from conclave.verdicts.claims import evidence_of
from conclave.verdicts.decision import carried
from conclave.verdicts.evidence import REPLAYED, Carries, Relation, StandIn

HULLS = StandIn(Relation.OVER_APPROXIMATION, confirms=REPLAYED | Carries.CTL | Carries.PROBABILITY | Carries.TIES)
"""Zones report a dead end or a trap only if no path leaves it, and then no run does."""

_NO_RUN = (Undecided, NoConcreteRun, ReplayError)


def are_hulls_promising(exact: ZoneSearch) -> bool:
    return exact.seconds > threshold(budgets.WORK_BEFORE_HULLS, low=0.0) and _gain(exact) >= 1


def _gain(exact: ZoneSearch) -> float:
    """Return the zones for each location, as a multiple of the number at which hulls begin to pay."""
    return exact.fields.stored / exact.fields.reached / threshold(budgets.ZONES_PER_HULL, low=0.01)


class HullFindings(ZoneFindings):
    """The search of hulls on the locations of an exact search. Its ``verdicts`` lack what it leaves open."""

    def __init__(
        self,
        request: Request,
        model: Model,
        conditions: Conditions,
        exact: ZoneFindings,
        search: ZoneSearch | None = None,
    ) -> None:
        search = search or ZoneSearch(exact.search.space, approximation=Approximation.HULLS)
        super().__init__(request, model, conditions, search)
        self._exact = exact
        self.is_over = False
        self._spurious: set[str] = set()
        """The invariants that a hull violates, but not yet a run."""
        self._exact_work_at_end = 0.0
        self._real: ZoneRuns | None = None

    def are_behind(self) -> bool:
        """Return whether the hulls have had less than their share of the work."""
        return self._is_under_way and self.search.seconds < self._share() * self._exact.search.seconds

    @property
    def _is_under_way(self) -> bool:
        """Whether it goes on. It stops once half of the memory is in use."""
        space = self._space
        return not self.is_over and space.memory <= space.fields.limit - space.fields.free

    def _share(self) -> float:
        """Return its work as a multiple of that of the exact search."""
        if self._spurious - self._exact.verdicts.keys():  # the exact search is needed in any case
            return budgets.HULL_SHARE_IF_SPURIOUS
        return min(_gain(self._exact.search), threshold(budgets.MAX_HULL_SHARE, low=100.0))

    def are_enough(self) -> bool:
        """Return whether the exact search may end. It gets some more work if it may have a sharper answer."""
        needed = {*self._request.selection.names}
        if self._request.question.asks_about_starvation:
            needed.add(NO_STARVED_TIMEOUT.name)
        if self.runs is None or not needed <= self.verdicts.keys() | self._exact.verdicts.keys():
            return False
        return self._are_sharp or self._exact.search.seconds > self._exact_work_at_end + self._work_afterwards

    @property
    def _work_afterwards(self) -> float:
        return budgets.WORK_AFTER_HULLS

    @cached_property
    def _are_sharp(self) -> bool:
        """Whether the verdicts have no doubt, no mere upper bound, and no horizon that only the hulls may reach."""
        assert self.runs is not None
        for verdict in self.verdicts.values():
            if verdict.outcome is Outcome.UNKNOWN or (verdict.failover and verdict.failover.is_upper_bound):
                return False
        return not self.runs.at_horizon.any() or any(real.at_horizon.any() for real in self._real_runs())

    def advance(self, walks: PiecesAhead[list[Visit]], ahead: JobsAhead) -> None:
        """Search for a slice, and decide if that was the last. Raise ``FullLink`` with a real run to a model error."""
        self.verdicts |= self._exact.verdicts
        try:
            next(self.search.slices())
            self.find_violations()
            if self.search.has_failed:
                raise FullLink(self.failing_run())
        except _NO_RUN:
            self.is_over = True  # first, since a snapshot may be taken once the obstacle is gone
            self.search.abandon()
            return
        if self.search.is_finished:
            self.is_over = True
            self._exact_work_at_end = self._exact.search.seconds
            self.decide(walks, ahead)

    def progress(self) -> dict[str, Any]:
        return super().progress() | {"is_over": self.is_over, "exact_work_at_end": self._exact_work_at_end}

    def restore_ending(self, progress: Mapping[str, Any], walks: PiecesAhead[list[Visit]], ahead: JobsAhead) -> None:
        """Decide again if the restored search had finished, and stop it if it had ended in any way."""
        if self.search.is_finished:
            self.advance(walks, ahead)
        if progress["is_over"]:
            self.is_over = True
            self._exact_work_at_end = progress["exact_work_at_end"]

    def _record_violation(self, prop: Property, location: int) -> None:
        try:
            violation = self._violation(prop, location)
        except _NO_RUN:
            self._spurious.add(prop.name)
        else:
            self._exact.verdicts[prop.name] = violation
            self._report(violation)

    def _record(self, prop: Property | TemporalProperty, decide: Callable[[], Verdict]) -> None:
        if prop.name in self.verdicts:
            return
        with suppress(Undecided), self._limited():
            verdict = carried(evidence_of(HULLS, self._request, decide()))
            if verdict.may_be_vacuous:
                self._require_real_occasions(prop)
            self.verdicts[prop.name] = verdict.revise_proof(may_be_vacuous=False)

    def _prepare_figure(self, runs: ZoneRuns, ahead: JobsAhead) -> None:
        """Keep the work in this process, where its budget counts it."""
        runs.outages.real_graphs = lambda: (real.zones for real in self._real_runs())

    def _limited(self) -> AbstractContextManager[None]:
        """Give a question not much more work than the search."""
        work = budgets.HULL_QUESTION_WORK + budgets.HULL_QUESTION_FACTOR * self.search.seconds
        return self._within(Allowance(work, "a proof by hulls"))

    # Real runs.

    def _require_real_occasions(self, prop: Property | TemporalProperty) -> None:
        """Raise ``Undecided`` unless real runs put a property to the test in each way in which the hulls do."""
        assert self.runs is not None
        expected = self._occasions(self.runs, prop)
        # A verdict depends on these runs, so they may cost as much as its proof.
        if all(self._occasions(real, prop) != expected for real in self._real_runs(self.search.seconds)):
            raise Undecided("the property may hold only vacuously")

    def _occasions(self, runs: ZoneRuns, prop: Property | TemporalProperty) -> object:
        """Return all that the tests for vacuity read from a graph."""
        if isinstance(prop, TemporalProperty):
            formula = next(formula for other, formula in self._request.selection.temporal if other is prop)
            return runs.occasions(prop, formula)
        return runs.unreached if prop.function is uniqueness else in_scope(runs.zones, prop.scope).any()

    def _real_runs(self, further_work: float = 0.0) -> Iterator[ZoneRuns]:
        """Yield ever larger parts of the graph with few races, up to a budget."""
        search = self._few_races
        if self._real is not None:
            yield self._real
        budget = budgets.REAL_RUNS_WORK + further_work
        while (search.omits_races or not search.is_finished) and search.seconds < budget:
            if search.has_failed:
                return
            if search.is_finished:
                search.admit_race()
            end = 3 * search.fields.work
            for work in search.slices():
                if work > end:
                    break
            self._real = ZoneRuns(ZoneGraph(search), self._model, self._conditions)
            yield self._real

    @cached_property
    def _few_races(self) -> ZoneSearch:
        return ZoneSearch(self._space, approximation=Approximation.FEW_RACES).from_start(initial_locations(self._space))

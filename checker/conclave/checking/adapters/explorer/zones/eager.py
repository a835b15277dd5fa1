"""Proves the properties of an election by hulls with eager steps (``engines/zones/kernels_lookahead.py``).

Each run of the model has a reordered twin that follows a path of this graph. The twin has the same leaders at the same
times, and in each node it follows whomever the run follows. So the argument of ``hulls.py`` carries over for these:

* Uniqueness, termination, *leader within* and the failover time read only the leaders, and who is up.
  So does validity, if the right to lead is in a node's ``View``.
* Recovery also asks of each node that it follows nobody else from some time on.
* A quiescent state has no step to reorder, so it is in the graph, up to the variables of nodes that are down.
* *No dead end* follows from recovery with a lasting leader, unless a step that is no fault can prevent elections.
* An invariant that reads nothing which a node's step writes.

Random timers are never eager, so the twin has the same ties. No step in a window exceeds the spread of a counter, and
the lowest counter never falls, so the twin of a run within that bound is within it, too.

A twin needs finitely many eager steps for each step of its run, so the graph must have no cycle of eager steps.
A run may also loop within one instant and be fair, while its twin is not. Or something is due all along it, but not in
its twin. So such a loop counts in either case (``loops.py``), and the exact search decides what it means.

All else stays open, and so does every claim that something never happens, other than the properties.
"""

from collections.abc import Callable
from functools import partial

from conclave.base import budgets
from conclave.base.stopwatch import AUDIT, REDUCTIONS, activity
from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.findings import AUDITS, ZoneFindings
from conclave.checking.adapters.explorer.zones.hulls import HullFindings
from conclave.checking.adapters.explorer.zones.proof_budget import prove_with_diagrams
from conclave.checking.adapters.explorer.zones.temporal import Conditions
from conclave.checking.engine import has_bdd_library
from conclave.engines.zones.audit import Visit, random_walk
from conclave.engines.zones.eager_audit import audit_eager_steps
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.locality import Locality
from conclave.engines.zones.lookahead import EagerSteps
from conclave.engines.zones.search import Approximation, ZoneSearch
from conclave.language.election import has_lasting_cuts
from conclave.language.model import Model
from conclave.language.properties import Property, TemporalProperty
from conclave.questions.ahead import JobsAhead
from conclave.questions.time_method import needs_eager_steps
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Verdict
from conclave.semantics.traces.starved_timeouts import NO_STARVED_TIMEOUT
from conclave.specs import election
from conclave.specs.operation import leader_within

_REFRESHING_WORK = 1.0
_KEPT = (
    election.uniqueness,
    election.termination,
    election.recovery,
    election.agreement,
    election.no_dead_leader,
    election.no_stuck_state,
)


class EagerFindings(HullFindings):
    """The search of hulls with eager steps, in a space of its own. It takes turns with an exact search."""

    def __init__(
        self, request: Request, model: Model, conditions: Conditions, exact: ZoneFindings, locality: Locality
    ) -> None:
        # It has the memory that the graph of the exact search would need.
        space = exact.search.space.with_bars(request.memory // 4)
        search = ZoneSearch(space, approximation=Approximation.HULLS, eager=EagerSteps(space, locality))
        super().__init__(request, model, conditions, exact, search)
        self._locality = locality
        self._has_tried_refreshing = False

    @property
    def is_promising(self) -> bool:
        """Whether it is under way, most of its zones have an eager step, and finding that step is cheap."""
        fields = self.search.fields
        is_young = self.search.seconds < budgets.WORK_BEFORE_HULLS
        is_frequent = is_young or fields.eager_zones >= budgets.EAGER_ZONES * fields.expanded
        return self._is_under_way and is_frequent and not self._is_costly

    @property
    def is_overdue(self) -> bool:
        """Whether it has had its chance. Its chains need not converge, however many zones have an eager step."""
        fields = self.search.fields
        is_ending = fields.expanded >= budgets.EXPANDED_NEAR_THE_END * fields.stored
        patience = budgets.WORK_OF_EAGER_STEPS_ALONE * (budgets.PATIENCE_NEAR_THE_END if is_ending else 1)
        return self.is_promising and self.search.seconds > patience

    @property
    def _is_costly(self) -> bool:
        """Whether the search is long, and its lookahead takes far more work than the zones themselves."""
        own = self.search
        exact = self._exact.search
        if own.seconds < budgets.WORK_BEFORE_EAGER_STEPS:
            return False
        return own.seconds * exact.fields.stored > budgets.EAGER_ZONE_COST * exact.seconds * own.fields.stored

    def _share(self) -> float:
        return budgets.MAX_HULL_SHARE if self.is_promising else budgets.EAGER_SHARE_IF_RARE

    @property
    def _work_afterwards(self) -> float:
        return 0 if needs_eager_steps(self._request) else super()._work_afterwards

    def advance(self, walks: PiecesAhead[list[Visit]], ahead: JobsAhead) -> None:
        """Search for a slice. If the hulls end without all that they might prove, begin again without them."""
        try:
            super().advance(walks, ahead)
        except MemoryError:  # the other searches have their own space
            self.is_over = True
            return
        if self.is_over and self.search.approximation is Approximation.HULLS and self._may_prove_more():
            self.begin_without_hulls()
        elif not self.is_over and self._is_costly and not self._has_tried_refreshing:
            self.begin_with_refreshing()

    def begin_with_refreshing(self) -> bool:
        """Begin again with only the refreshing deliveries, which need no lookahead. Return whether there are any."""
        self._has_tried_refreshing = True
        automaton = self._space.automaton
        if automaton.timing.latency or not has_bdd_library():
            return False
        from conclave.engines.confluence.refreshing_messages import find_refreshing

        proof = partial(find_refreshing, automaton.control, self._request.memory)
        with activity(REDUCTIONS):
            refreshing = prove_with_diagrams("the proof of refreshing messages", _REFRESHING_WORK, proof)
        if refreshing:
            eager = EagerSteps(self._space, self._locality, refreshing)
            self._begin(ZoneSearch(self._space, approximation=self.search.approximation, eager=eager))
        return bool(refreshing)

    def begin_without_hulls(self) -> None:
        self.is_over = False
        self._spurious.clear()
        self._begin(ZoneSearch(self._space, eager=self.search.eager))

    def _may_prove_more(self) -> bool:
        known = self.verdicts.keys() | self._exact.verdicts.keys()
        return any(prop.name not in known and self._keeps(prop) for prop in self._request.selection.properties)

    def decide(self, walks: PiecesAhead[list[Visit]], ahead: JobsAhead) -> None:
        if not ZoneGraph(self.search).has_cycle_of_eager_steps():
            super().decide(PiecesAhead(AUDIT, partial(random_walk, self.search, self._model)), ahead)

    def _audit(self, zones: ZoneGraph, walks: PiecesAhead[list[Visit]]) -> None:
        with activity(AUDIT):
            audit_eager_steps(zones, walks.results(AUDITS[0]))

    def _record(self, prop: Property | TemporalProperty, decide: Callable[[], Verdict]) -> None:
        assert self.runs is not None
        if prop.function is election.uniqueness and election.has_equal_terms in self.runs.unreached:
            return  # two nodes may share a term only in an order that is left out
        if prop.function is election.no_dead_end:
            if self._recovery_implies_way_out():
                super()._record(prop, lambda: self.builder.build(prop, Outcome.HOLDS))
        elif self._keeps(prop):
            super()._record(prop, decide)

    def _keeps(self, prop: Property | TemporalProperty) -> bool:
        if prop.function is leader_within:  # with ties, it depends on whether chance can avoid them in every state
            return not self._space.automaton.clocks.ties
        if prop.function is election.validity:
            return self._locality.shows_validity
        if isinstance(prop, TemporalProperty) or prop.function in _KEPT:
            return prop.function in _KEPT or prop is NO_STARVED_TIMEOUT
        predicate = self._space.system.predicates[self._states.index(prop)]
        return not prop.is_about_steps and self._locality.is_invisible(predicate)

    def _recovery_implies_way_out(self) -> bool:
        model = self._locality.model
        recovery = self.verdicts.get("recovery")
        is_lasting = recovery is not None and recovery.is_proof and not model.takes_turns()
        return is_lasting and not has_lasting_cuts(model) and self._locality.only_faults_prevent_elections

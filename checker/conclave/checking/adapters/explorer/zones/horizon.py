"""Tells whether a loop may be missing from the zones only because a bound cuts it off.

Behind an absolute bound, anything may happen, so that is left to the saturated copy, or to the ticks. A spread is
relative, and faults and ties exceed any. It hides a loop only if *rounds*, the steps that it cuts off somewhere, go on
without them, or if ties begin anew in a steady state.
"""

from functools import cached_property

import numpy as np

from conclave.engines.liveness.ctl import exists_next, exists_until
from conclave.engines.liveness.graph.csr import BoolArray, Int64Array
from conclave.engines.liveness.graph.shortest_paths import paths_from, reached_after, reached_from
from conclave.engines.zones.automaton import Kind
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.loops import LoopQuery
from conclave.language.rules import RuleKind
from conclave.semantics.results.limits import LimitKind, without_bars
from conclave.semantics.results.scope_text import belongs_to_environment


class Horizon:
    """The part of a zone graph in which a bound cuts off steps.

    ``reached`` has the vertices of the whole graph in which a step is cut off.
    """

    def __init__(self, zones: ZoneGraph) -> None:
        space = zones.space
        graph = zones.graph
        self._zones = zones
        own_bounds = without_bars(space.system.horizon)
        only_barred = {name for bound in space.system.horizon for name in bound.cuts}
        only_barred -= {name for bound in own_bounds for name in bound.cuts}
        self._cuts = space.labels_of(lambda move: move.kind is Kind.CUT_OFF and move.rule.name not in only_barred)
        self._ties = space.labels_of(lambda move: move.rule.is_clocked_tie)
        self.reached = zones.enabling(self._cuts)

        rules = [space.automaton.moves[label].rule for label in np.unique(graph.labels[graph.labeled(self._cuts)])]
        methods = {rule.method for rule in rules}
        self._rounds = space.labels_of(lambda move: move.kind is Kind.STEP and move.rule.method in methods)
        bounds = (bound for bound in own_bounds if any(rule.name in bound.cuts for rule in rules))
        self._is_relative = all(bound.kind is LimitKind.SPREAD for bound in bounds)

    def doubts(self, zones: ZoneGraph, vertices: BoolArray, query: LoopQuery) -> BoolArray:
        """Return the vertices of a part of the graph from which a run of the query may go on past the horizon."""
        graph = zones.graph
        labels = query.labels
        is_cut = vertices & zones.enabling(self._cuts & (labels | self._ties))
        if not is_cut.any() or not self._is_relative or not self._has_room:
            return is_cut

        calm = vertices & ~_has_temporary_fault(zones)
        if query.recurring:
            calm &= reached_from(graph.part(calm, labels), np.any(zones.values(query.recurring), axis=0))
        part = graph.part(calm, labels)
        is_calm_cut = calm & zones.enabling(self._cuts & labels)
        # If a fault has brought one node to the horizon, the rounds of the others fail while they catch up.
        has_room = ~exists_until(part, is_calm_cut, labels=~self._rounds)
        is_settled = ~_has_backlog(zones)
        restless = is_calm_cut & is_settled & reached_after(part, has_room & is_settled, self._rounds)
        restless |= is_calm_cut & reached_after(part, np.isin(zones.locations, self._undisturbed), self._rounds)

        # A loop that chance ends counts, too: the run may come back to it from beyond the horizon.
        steady = LoopQuery(labels).suspects(zones, vertices).vertices
        return restless | (is_cut & reached_from(graph.part(vertices, labels | self._ties), steady))

    @cached_property
    def _has_room(self) -> bool:
        """Whether two rounds fit between the start and the horizon."""
        graph = self._zones.graph
        at_once = exists_until(graph, self.reached, labels=~self._rounds)
        after_one = exists_until(graph, at_once | exists_next(graph, at_once), labels=~self._rounds)
        return not after_one[self._zones.initial].any()

    @cached_property
    def _undisturbed(self) -> Int64Array:
        """The locations that runs reach without ties and temporary faults."""
        zones = self._zones
        part = zones.graph.part(~_has_temporary_fault(zones), ~self._ties)
        return zones.locations[paths_from(part, zones.initial).depth >= 0]


def _has_backlog(zones: ZoneGraph) -> BoolArray:
    """Return the mask of the vertices in which a message is overdue and a receipt is enabled.

    In the instant in which a fault ends, the messages that it has held up still keep the lowest counter down.
    """
    automaton = zones.space.automaton
    overdue = (link.is_due for link in automaton.clocks.links.values())
    deliveries = zones.space.labels_of(lambda move: move.kind is Kind.STEP and move.rule.kind is RuleKind.RECEIVE)
    return zones.values([automaton.system.terms.or_(*overdue)])[0] & zones.enabling(deliveries)


def _has_temporary_fault(zones: ZoneGraph) -> BoolArray:
    """Return the mask of the vertices in which a link is stalled, or a fair repair of a fault is enabled."""
    space = zones.space
    (is_stalled,) = zones.values([space.automaton.clocks.is_stalled])
    repairs = space.labels_of(lambda m: m.kind is Kind.STEP and m.rule.is_fair and belongs_to_environment(m.rule))
    return is_stalled | zones.enabling(repairs)

"""Tests a finished search with eager steps on a sample, by other means than its lookahead.

Random runs of the model's Python take their steps in any order. Whenever they are quiet, no step is left to reorder,
so a zone must have that moment. And for some eager steps, a search without any follows all that can happen first. In
whole locations, each of its steps must commute with the eager one.
"""

from collections.abc import Iterable
from itertools import chain

import numpy as np

from conclave.engines.audit.discrepancy import AuditError
from conclave.engines.zones.audit import Visit, audit_zones
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.kernels_locations import Edge
from conclave.engines.zones.kernels_matrix import Location
from conclave.engines.zones.search import Approximation, ZoneSearch, invariant_of
from conclave.engines.zones.space import ZoneSpace
from conclave.semantics.transitions.evaluate_expr import evaluator

_EAGER_STEPS = 20
_TRANSITIONS_PER_STEP = 50
_WORK_PER_STEP = 20_000


def audit_eager_steps(zones: ZoneGraph, walks: Iterable[list[Visit]]) -> None:
    """Raise ``AuditError`` if a quiet moment of a run is missing, or an eager step does not commute."""
    audit_zones(zones.search, [_quiet_visits(zones.search, chain.from_iterable(walks))])

    eager = np.flatnonzero(zones.is_eager())
    # Only the first eager step of a zone is judged with the bars of its location.
    firsts = eager[np.unique(zones.sources[eager], return_index=True)[1]]
    for transition in firsts[:: firsts.size // _EAGER_STEPS + 1].tolist():
        _audit_eager_step(zones, int(zones.sources[transition]), int(zones.graph.labels[transition]))


def _quiet_visits(search: ZoneSearch, visits: Iterable[Visit]) -> list[Visit]:
    """Return the moments in which all nodes are up, the links are empty, and no timer is due."""
    assert search.eager is not None
    space = search.space
    terms = space.system.terms
    clocks = space.automaton.clocks
    is_empty = (terms.not_(terms.truth(terms.length(clocks.cells[link.queue]))) for link in clocks.links)
    is_quiet = evaluator(terms.and_(*search.eager.locality.alive, *is_empty))

    def is_kept(visit: Visit) -> bool:
        if visit.failure or not is_quiet(space.native.layout.unpack(visit.state))[0]:
            return False
        deadlines = invariant_of(space, space.kernels.location_of(space.fields, visit.state))
        return bool((visit.valuation < deadlines)[1:].all())

    return [*filter(is_kept, visits)]


def _audit_eager_step(zones: ZoneGraph, vertex: int, label: int) -> None:
    eager = zones.search.eager
    assert eager is not None
    space = zones.space
    others = ~eager.labels_that_end(label)
    search = ZoneSearch(space, others, is_plain=True, approximation=Approximation.NONE, eager=eager)
    search.fields.takes_eager_steps = False
    search.from_zones(zones.search, zones.zones[vertex : vertex + 1])
    space.kernels.expand_zones(search.fields, _WORK_PER_STEP)
    search.abandon()

    before = ZoneGraph(search)
    for transition in range(0, before.edges.size, before.edges.size // _TRANSITIONS_PER_STEP + 1):
        edge = space.record(Edge, before.edges[transition])
        first, second = (
            _after(space, int(edge.source), *order) for order in ((label, edge.label), (edge.label, label))
        )
        if space.fields.obstacle:  # a link is too short for this order
            search.abandon()
        elif first is not None and second is not None and first != second:
            rule, other = (space.automaton.moves[one].rule.name for one in (label, edge.label))
            raise AuditError(f"a step of {rule} is taken first, but does not commute with one of {other}")


def _after(space: ZoneSpace, address: int, *labels: int) -> int | None:
    """Return the location after some moves, or None if one of them is not enabled under its label."""
    for label in labels:
        location = space.record(Location, address)
        if not space.kernels.find_labels(space.fields, address):
            return None
        enabled = space.array(location.labels, location.fanout, np.int32).tolist()
        if label not in enabled:
            return None
        edge = space.record(Edge, space.kernels.edge_of(space.fields, address, enabled.index(label), 0))
        address = int(edge.target)
    return address

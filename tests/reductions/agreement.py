"""Judges what a reduced search has found by what the exact search has."""

from collections.abc import Iterable, Iterator
from math import inf

import numpy as np

from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.engines.zones.audit import Visit, audit_zones
from conclave.engines.zones.kernels_matrix import UNBOUNDED, Location
from conclave.engines.zones.locality import Locality
from conclave.engines.zones.search import invariant_of
from conclave.semantics.results.outage import Failover
from conclave.semantics.results.verdict import Outcome, Verdict

_SAMPLED_ZONES = 200


def compare_verdicts(reduced: Iterable[Verdict], exact: Iterable[Verdict], covers_more: bool = False) -> int:
    """Assert that marks and failover times agree, and return how many properties both have decided.

    covers_more: the reduced search answers for more runs, so it may refute more and find longer outages.
    """
    truth = {verdict.property: verdict for verdict in exact if verdict.outcome is not Outcome.UNKNOWN}
    pairs = [(one, truth[one.property]) for one in reduced if one.property in truth and one.sign != "?"]
    for found, expected in pairs:
        marks = f"{found.property}: {found.sign} in place of {expected.sign}"
        if covers_more:
            # Only a larger scope may have a witness.
            assert expected.is_proof or not found.is_proof or found.trace is not None, marks
            assert not (found.vacuous and expected.is_proof and not expected.vacuous), marks
        else:
            assert found.outcome is expected.outcome and bool(found.vacuous) == bool(expected.vacuous), marks
            assert found.horizon or not (found.is_proof and expected.horizon), marks
        if found.failover and expected.failover and found.failover.excludes_ties == expected.failover.excludes_ties:
            times = f"{found.property}: a failover of {found.failover} in place of {expected.failover}"
            assert _lowest(expected.failover) <= _highest(found.failover), times
            assert covers_more or _lowest(found.failover) <= _highest(expected.failover), times
    return len(pairs)


def _lowest(failover: Failover) -> float:
    if failover.is_upper_bound:
        return failover.attained or 0
    return inf if failover.time is None else failover.time


def _highest(failover: Failover) -> float:
    return failover.time if failover.time is not None and (failover.is_exact or failover.is_upper_bound) else inf


def compare_quiet_moments(eager: ZoneFindings, exact: ZoneFindings, locality: Locality, is_symmetric: bool) -> None:
    """Assert that eager steps reach each moment with no step to reorder. Marks alone rarely show a lost run.

    The variables of a node that is down may differ, and with them the representative of a state.
    """
    alive = exact.search.space.system.places["alive"][1]

    def of_live_nodes(findings: ZoneFindings) -> Iterator[tuple]:
        for _, _, cells in _quiet_zones(findings):
            lost = {cell for up, own in zip(alive, locality.own, strict=True) if not cells[up] for cell in own - {up}}
            if not (lost and is_symmetric):
                yield tuple(None if cell in lost else value for cell, value in enumerate(cells))

    missing = {*of_live_nodes(exact)} - {*of_live_nodes(eager)}
    assert not missing, f"eager steps do not reach {len(missing)} quiet states"

    no_bars = np.zeros(eager.search.space.fields.bar_words, np.uint64)
    quiet = _quiet_zones(exact)
    all_up = [(np.append(state, no_bars), dbm) for state, dbm, cells in quiet if all(cells[up] for up in alive)]
    sample = all_up[:: len(all_up) // _SAMPLED_ZONES + 1]
    if not is_symmetric:  # a renaming that keeps a location may still exchange its clocks
        audit_zones(eager.search, [[Visit(state, corner) for corner in _corners(dbm)] for state, dbm in sample])


def _quiet_zones(findings: ZoneFindings) -> Iterator[tuple]:
    """Yield the state, the DBM and the cells of each zone with empty links, as far as no timer is due in it."""
    zones = findings.runs.zones
    space = zones.space
    queues = [link.queue for link in space.automaton.clocks.links]
    for zone, location in zip(zones.zones[~zones.is_urgent], zones.locations[~zones.is_urgent], strict=True):
        state = space.state_of(space.record(Location, location).number)
        cells = space.native.layout.unpack(state)
        if any(cells[queue] for queue in queues):
            continue
        dbm = space.dbm_of(zone).astype(np.int64)
        latest = np.append(0, invariant_of(space, location)[1:] - 1)
        dbm[:, 0] = (dbm + latest).min(axis=1)
        dbm = np.minimum(dbm, dbm[:, :1] + dbm[:1, :])
        if (dbm.diagonal() >= 0).all():
            yield state, dbm, cells


def _corners(dbm: np.ndarray) -> Iterator[np.ndarray]:
    """Yield the lowest valuation of a canonical DBM, and for each clock the highest in which that one is lowest."""
    is_free = dbm[0] > UNBOUNDED // 2  # such a clock has all lower values, too
    corners = [-dbm[0], *(dbm[:, k] - dbm[0, k] for k in np.flatnonzero(~is_free))]
    return (np.where(is_free, 0, corner) for corner in corners)

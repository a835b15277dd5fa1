"""Compares what hulls find with what the exact zones find."""

from collections import Counter
from functools import partial
from pathlib import Path

from conclave.checking.adapters.explorer.zones.ahead import PiecesAhead
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.checking.adapters.explorer.zones.hulls import HullFindings
from conclave.checking.adapters.explorer.zones.temporal import Conditions, compile_questions
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.audit import random_walk
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.search import ZoneSearch
from conclave.engines.zones.space import ZoneSpace
from conclave.engines.zones.symmetry import find_renamings, identity
from conclave.engines.zones.undecided import Undecided
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.timeouts.waits import control_copy
from conclave.questions.ahead import JobsAhead
from conclave.questions.time_method import time_method
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome

HEARTBEAT = Path(__file__).parents[3] / "benchmarks/drafts/heartbeat.py"


def searches_of(model, properties=(), is_symmetric=False):
    """Return the findings of the hulls and of the exact search, which runs after them on the same locations."""
    request = Request(model, properties=properties, threads=1)
    control = compile_for_search(request.about(control_copy(model)), request.selection.states)
    model = with_dead_counters_of(control.model, model)
    compile_questions(control, request.selection.temporal)
    automaton = Automaton(control)
    conditions = Conditions(automaton.control, request.selection.temporal)
    renamings = find_renamings(automaton, conditions.sets) if is_symmetric else [identity(automaton)]
    space = ZoneSpace(automaton, compile_native(automaton.system, optimized=False), 512 << 20, renamings)

    exact = ZoneFindings(request, model, conditions, ZoneSearch(space))
    walks = PiecesAhead("audit", partial(random_walk, exact.search, model))
    hulls = HullFindings(request, model, conditions, exact)
    while not hulls.is_over and hulls.search.seconds < 1:
        hulls.advance(walks, JobsAhead())

    exact.verdicts.clear()
    if exact.search.finished(max_work=10_000_000).has_failed:
        assert not any(verdict.is_proof for verdict in hulls.verdicts.values())
        raise FullLink(exact.failing_run())
    exact.decide(walks, JobsAhead())
    return hulls, exact


def compare(model, seed, properties=(), room=16) -> Counter:
    """Count the properties on which both agree, and those that the hulls leave open."""
    counts = Counter()
    model = resized(model, {size.name: room for size in open_sizes(model) if size.keyword})
    if not time_method(Request(model, properties=properties, prefers_zones=True)).is_by_zones:
        return counts
    try:
        hulls, exact = searches_of(model, properties, is_symmetric=seed % 2 == 1)
    except FullLink, Undecided:  # the model needs more room, or is too large for this test
        return counts

    for name, expected in exact.verdicts.items():
        found = hulls.verdicts.get(name)
        if found is None or Outcome.UNKNOWN in (found.outcome, expected.outcome):
            counts["open"] += expected.outcome is not Outcome.UNKNOWN
            continue
        counts["agreed"] += 1
        assert (found.outcome, bool(found.vacuous)) == (expected.outcome, bool(expected.vacuous)), (seed, name)
        assert found.horizon or not (found.is_proof and expected.horizon), (seed, name)
        if found.failover is not None and found.failover.is_upper_bound:
            assert found.failover.time >= expected.failover.time, seed
        elif found.failover is not None and found.horizon == expected.horizon:
            assert found.failover == expected.failover, seed
    return counts

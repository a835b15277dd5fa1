"""Whatever hulls answer, the exact zones answer too. They may leave a property open, and overestimate a failover."""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from random import Random

import pytest

from conclave import Election, Param, Range, Var, check, invariant, leads_to, temporal, timeout, when
from conclave.base.errors import ModelMistake
from conclave.checking.adapters.explorer.zones.ahead import Ahead
from conclave.checking.adapters.explorer.zones.findings import ZoneFindings
from conclave.checking.adapters.explorer.zones.hulls import HullFindings
from conclave.checking.adapters.explorer.zones.temporal import Conditions
from conclave.checking.asking.background import Background
from conclave.checking.questions import uses_zones
from conclave.engines.search.exploration import compile_for_search
from conclave.engines.search.restored_runs import FullLink
from conclave.engines.zones.audit import random_walk
from conclave.engines.zones.automaton import Automaton
from conclave.engines.zones.search import ZoneSearch
from conclave.engines.zones.space import Undecided, ZoneSpace
from conclave.engines.zones.symmetry import find_renamings, identity
from conclave.language.data.counters import with_dead_counters_of
from conclave.language.data.sizes import open_sizes, resized
from conclave.language.timeouts.waits import control_copy
from conclave.regression.comparing.mutants import mutants_of
from conclave.semantics.native.compiled import compile_native
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.durations.test_against_reference import case_of
from tests.engines.zones.test_against_ticks import generated_election
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness

HEARTBEAT = Path(__file__).parents[3] / "benchmarks/drafts/heartbeat.py"


def searches_of(model, properties=(), is_symmetric=False):
    """Return the findings of the hulls and of the exact search, which runs after them on the same locations."""
    request = Request(model, properties=properties, threads=1)
    control = compile_for_search(replace(request, model=control_copy(model)), request.selection.states)
    model = with_dead_counters_of(control.model, model)
    automaton = Automaton(control)
    conditions = Conditions(control, request.selection.temporal)
    renamings = find_renamings(automaton, conditions.sets) if is_symmetric else [identity(automaton)]
    space = ZoneSpace(automaton, compile_native(automaton.system, optimized=False), 512 << 20, renamings)

    exact = ZoneFindings(request, model, conditions, ZoneSearch(space))
    walks = Ahead("audit", partial(random_walk, exact.search, model))
    hulls = HullFindings(request, model, conditions, exact)
    while not hulls.is_over and hulls.search.seconds < 1:
        hulls.advance(walks, Background())

    exact.verdicts.clear()
    if exact.search.finished(max_work=10_000_000).has_failed:
        assert not any(verdict.is_proof for verdict in hulls.verdicts.values())
        raise FullLink(exact.failing_run())
    exact.decide(walks, Background())
    return hulls, exact


def compare(model, seed, properties=()) -> Counter:
    """Count the properties on which both agree, and those that the hulls leave open."""
    counts = Counter()
    model = resized(model, {size.name: 16 for size in open_sizes(model) if size.keyword})
    if not uses_zones(Request(model, properties=properties, prefers_zones=True)):
        return counts
    try:
        hulls, exact = searches_of(model, properties, is_symmetric=seed % 2 == 1)
    except (FullLink, Undecided):  # the model needs more room, or is too large for this test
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


@batches(1, middle=10, full=300)
def test_protocols(seeds: range) -> None:
    counts = sum((compare(case_of(seed).made.model(), seed) for seed in seeds), Counter())
    assert counts["agreed"] > counts["open"]


@batches(1, middle=24, full=600)
def test_elections_and_their_mutants(seeds: range, tmp_path) -> None:
    counts = Counter()
    for seed in seeds:
        model, properties = generated_election(seed, tmp_path)
        counts += compare(model, seed, properties)
        mutant = Random(seed).choice(mutants_of(type(model)))
        with suppress(ModelMistake):
            counts += compare(mutant.load()(**model.parameters), seed, properties)
    assert counts["agreed"] > counts["open"]


class Gap(Election):
    """Phase 2 begins at 10 or 90, so phase 3 misses the probe at 150. The hull also lets phase 2 begin at 55."""

    n = Param(1)
    phase = Var(Range(5))
    is_hit = Var(bool)
    leads = Var(bool)

    @timeout(by=None, after=10)
    def open_early(self):
        when(self.phase == 0)
        self.phase = 2

    @timeout(by=None, after=10)
    def postpone(self):
        when(self.phase == 0)
        self.phase = 1

    @timeout(by=None, after=80)
    def open_late(self):
        when(self.phase == 1)
        self.phase = 2

    @timeout(by=None, after=lambda m: 90 if m.phase == 2 else 10)
    def go_on(self):
        when(self.phase in (2, 3))
        self.phase += 1

    @timeout(by=None, after=150)
    def probe(self):
        when(not self.leads)
        self.on_probe()

    def on_probe(self):
        self.is_hit |= self.phase == 3

    @timeout(by=None, after=lambda m: 500 if m.is_hit else 100)
    def lead(self):
        when(self.phase == 4 and not self.leads)
        self.leads = True

    def is_leader(self, i):
        return self.leads

    def has_leader(self):
        return self.leads

    def was_hit(self):
        return self.is_hit

    @invariant
    def is_missed(self):
        return not self.is_hit

    @temporal
    def hit_is_followed(self):
        return leads_to(self.was_hit, self.has_leader)


class FailingGap(Gap):
    def on_probe(self):
        assert self.phase != 3


def test_a_violation_that_only_a_hull_has_is_left_open() -> None:
    hulls, exact = searches_of(Gap(), ["is missed", "termination"])
    assert "is missed" not in hulls.verdicts
    assert hulls.verdicts["termination"].is_proof
    assert exact.verdicts["is missed"].is_proof


def test_a_model_error_that_only_a_hull_has_does_not_stop_the_exact_search() -> None:
    hulls, exact = searches_of(FailingGap(), ["termination"])
    assert not hulls.verdicts
    assert exact.verdicts["termination"].is_proof


def test_an_occasion_that_only_a_hull_has_hides_no_vacuity() -> None:
    hulls, exact = searches_of(Gap(), ["hit is followed"])
    assert exact.verdicts["hit is followed"].vacuous
    assert "hit is followed" not in hulls.verdicts


def test_a_failover_time_that_no_run_attains_is_an_upper_bound() -> None:
    hulls, exact = searches_of(Gap(), ["recovery"])
    assert str(exact.verdicts["recovery"].failover) == str(90 + 90 + 10 + 100)
    assert str(hulls.verdicts["recovery"].failover).startswith("at most ")
    assert hulls.verdicts["recovery"].failover.as_dict()["exact"] is False


@pytest.mark.middle
def test_the_default_engine_uses_hulls_up_to_the_exact_border() -> None:
    """The next node waits for 250 more, which must exceed a period of 100 and two latencies."""
    safe = check(HEARTBEAT, n=8, crashes=1, slow_links=0, latency=74)
    assert safe.holds
    assert "by convex hulls" in safe.verdict("uniqueness").scope
    assert (safe.failover.time, safe.failover.is_exact) == (74 + 550, True)
    assert check(HEARTBEAT, n=8, crashes=1, slow_links=0, latency=75, properties="uniqueness").violated

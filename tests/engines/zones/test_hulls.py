"""Whatever hulls answer, the exact zones answer too. They may leave a property open, and overestimate a failover."""

from collections import Counter
from contextlib import suppress
from random import Random
from runpy import run_path

import pytest

from conclave import Election, Map, Param, Range, Var, check, invariant, leads_to, temporal, timeout, when
from conclave.base.deadline import Cause
from conclave.base.errors import ModelMistake
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.adapters.explorer.zones.check import check_with_zones
from conclave.checking.adapters.explorer.zones.temporal import ZoneRuns
from conclave.engines.zones.graph import ZoneGraph
from conclave.engines.zones.search import Approximation, ZoneSearch, initial_locations
from conclave.engines.zones.undecided import Undecided
from conclave.questions.unknown import all_unknown
from conclave.regression.comparing.mutants import mutants_of
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Stop
from tests.durations.cases import case_of
from tests.engines.zones.against_exact_zones import HEARTBEAT, compare, searches_of
from tests.engines.zones.against_ticks import generated_election
from tests.engines.zones.generated_timers import generated
from tests.engines.zones.timed_models import Overlap
from tests.generation.examples import batches

pytestmark = pytest.mark.soundness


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


@batches(1, middle=6, full=40)
def test_timers(seeds: range, tmp_path) -> None:
    counts = sum((compare(generated(seed, tmp_path), seed) for seed in seeds), Counter())
    assert counts["agreed"] > counts["open"]


@pytest.mark.middle
@pytest.mark.parametrize(("window", "can_miss"), [(14, False), (12, True)])
def test_a_loop_of_timers_is_left_only_if_each_valuation_can(window, can_miss) -> None:
    for found in searches_of(Overlap(n=1, window=window), ["no dead end", "termination"]):
        proved = {name for name, verdict in found.verdicts.items() if verdict.is_proof}
        assert ("no dead end" in proved) is not can_miss
        assert not (can_miss and "termination" in proved)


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


def test_an_inexact_failover_time_of_hulls_is_a_lower_bound_in_json() -> None:
    hulls, _ = searches_of(Gap(), ["recovery"])
    figure = hulls.verdicts["recovery"].failover.as_dict()
    assert 0 < figure["time"] <= 90 + 90 + 10 + 100 < figure["upper_bound"]
    assert "at_most" not in figure


IDLE, WARMING, BUSY, WAITING, DONE = range(5)
"""With these values, the representatives of an early and of a late start have different nodes ahead."""


class Staggered(Election):
    """Two nodes begin 50 apart, so they are never busy at once. The hull of both orders lets them begin together.

    The first search covers one order by renaming the other. A search of outages joins them, since one is later.
    """

    n = Param(2)
    stage = Map(Election.Node, Range(5))
    leads = Map(Election.Node, bool)

    @timeout(by=None, after=10)
    def postpone(self):
        when(all(self.stage[j] == IDLE for j in self.Node))
        for j in self.Node:
            self.stage[j] = WAITING

    @timeout(i=Election.Node, after=10)
    def begin(self, i):
        when(all(self.stage[j] == IDLE for j in self.Node))
        self.stage[i] = WARMING

    @timeout(i=Election.Node, after=20)
    def begin_late(self, i):
        when(all(self.stage[j] == WAITING for j in self.Node))
        self.stage[i] = WARMING

    @timeout(i=Election.Node, after=50)
    def follow(self, i):
        when(self.stage[i] in (IDLE, WAITING) and any(self.stage[j] == WARMING for j in self.Node))
        self.stage[i] = WARMING

    @timeout(i=Election.Node, after=100)
    def work(self, i):
        when(self.stage[i] == WARMING)
        assert all(self.stage[j] != BUSY for j in self.Node)
        self.stage[i] = BUSY

    @timeout(i=Election.Node, after=10)
    def finish(self, i):
        when(self.stage[i] == BUSY)
        self.stage[i] = DONE

    @timeout(i=Election.Node, after=500)
    def lead(self, i):
        when(all(self.stage[j] == DONE and not self.leads[j] for j in self.Node))
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize("name", ["leader within", "recovery"])
def test_a_further_search_that_a_spurious_model_error_stops_proves_nothing(name: str) -> None:
    hulls, exact = searches_of(Staggered(leader_within=400), [name], is_symmetric=True)
    assert hulls.verdicts["no model error"].is_proof
    assert name not in hulls.verdicts
    assert exact.verdicts[name].is_proof == (name == "recovery")


def test_a_graph_keeps_its_waiting_zones_while_the_search_goes_on() -> None:
    """Otherwise, a vertex that lacks its transitions would pass for quiescent."""
    space = searches_of(Gap(), ["is missed"])[1].search.space
    search = ZoneSearch(space).from_start(initial_locations(space))
    graph = ZoneGraph(search)
    search.finished()
    assert not graph.is_expanded.any()


def check_with_open_properties(monkeypatch, left_open: dict[Approximation, str], n=5, **limits):
    """Check heartbeats by both searches, each of which leaves one property undecided. No other decides."""
    verdict = ZoneRuns.verdict

    def unless_left_open(runs, prop, formula, builder):
        if left_open.get(runs.zones.search.approximation) == prop.name:
            raise Undecided("left open")
        return verdict(runs, prop, formula, builder)

    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    monkeypatch.setattr(ZoneRuns, "verdict", unless_left_open)
    monkeypatch.setattr("conclave.engines.zones.lookahead.fits_lookahead", lambda _: False)
    model = run_path(str(HEARTBEAT))["Heartbeat"](n=n, crashes=1, slow_links=0, latency=51)
    request = Request(model, properties=["termination", "recovery"], threads=1, may_use_hulls=True, **limits)
    return check_with_zones(request, lambda rest: all_unknown(rest, "explorer", Stop(Cause.INCONCLUSIVE, "too large")))


@pytest.mark.middle
def test_what_the_exact_search_leaves_open_keeps_the_answer_of_the_hulls(monkeypatch) -> None:
    left_open = {Approximation.HULLS: "recovery", Approximation.NONE: "termination"}
    assert check_with_open_properties(monkeypatch, left_open).holds


@pytest.mark.middle
def test_a_check_that_ends_at_its_limit_counts_the_exact_zones(monkeypatch) -> None:
    """The search for sizes tells from that count that it must fall back on a bound."""
    result = check_with_open_properties(monkeypatch, {Approximation.HULLS: "recovery"}, n=7, max_states=2000)
    assert result.verdict("termination").is_proof
    assert not result.is_complete
    assert result.figures.states > 2000


@pytest.mark.middle
def test_the_default_engine_uses_hulls_up_to_the_exact_border() -> None:
    """The next node waits for 250 more, which must exceed a period of 100 and two latencies."""
    safe = check(HEARTBEAT, n=8, crashes=1, slow_links=0, latency=74)
    assert safe.holds
    assert "by convex hulls" in safe.verdict("uniqueness").scope
    assert (safe.failover.time, safe.failover.is_exact) == (74 + 550, True)
    assert check(HEARTBEAT, n=8, crashes=1, slow_links=0, latency=75, properties="uniqueness").violated

"""A check does not search with a capacity that a timed run exceeds, and does not repeat its preparations."""

from pathlib import Path

import pytest

from conclave import Election, Map, Network, Param, check, receive, rule, timeout, when, within
from conclave.base.thresholds import LOW_THRESHOLDS
from conclave.checking.sizing import check_with_sizing
from conclave.engines.zones.search import ZoneSearch
from conclave.language.data.sizes import resized
from conclave.language.data.variant import variant_of
from conclave.loading.find_model import find_model
from conclave.questions.sizes import growing_numbers
from conclave.semantics.compiler.reuse import reusing_systems
from conclave.semantics.requests.request import Request
from conclave.workers.log import recording
from tests.engines.zones.timed_models import Pinged


@pytest.fixture
def large_at_once(monkeypatch):
    def slices(search, usual=ZoneSearch.slices):
        yield
        yield from usual(search)

    monkeypatch.setenv(LOW_THRESHOLDS, "1")
    monkeypatch.setattr(ZoneSearch, "slices", slices)


def sized(model):
    with recording() as entries:
        request = Request(model, properties=["uniqueness"], threads=1, may_use_hulls=False)
        return check_with_sizing(request, "explorer"), [entry.answer for entry in entries]


def test_a_timed_run_enlarges_a_link_before_the_search_overflows(large_at_once):
    model = Pinged(longest_stall=550)
    found, answers = sized(resized(model, {"net": 4}))
    roomy, (answer,) = sized(resized(model, {"net": 32}))
    assert answers == ["stopped, since net outgrew its size in a random run", answer]
    assert found.holds
    assert found.figures.states == roomy.figures.states


class Counted(Election):
    """Both nodes count their periods up to 6."""

    n = Param(2)
    periods = Map(Election.Node, int)

    @timeout(i=Election.Node, after=(100, 150))
    def count(self, i):
        self.periods[i] = min(self.periods[i] + 1, 6)

    def is_leader(self, i):
        return i == 0


def test_a_timed_run_overflows_an_int_before_the_search_does(large_at_once):
    with recording() as entries:
        request = Request(Counted(), properties=["uniqueness"], threads=1, may_use_hulls=False, prefers_zones=True)
        assert check_with_sizing(request, "explorer").holds
    assert entries[0].answer == "int outgrew the size of this search"
    assert entries[0].states <= 1


class Terms(Election):
    n = Param(2)
    latency = Param(7)
    term = Map(Election.Node, int)
    net = Network(Election.Node, carries=int)

    @timeout(i=Election.Node, after=100)
    def announce(self, i):
        when(i == 0)
        within(self.term[i] < 3)
        self.term[i] += 1
        self.net.send(i, 1, self.term[i])

    @receive(net)
    def on_term(self, i, sender, term):
        self.term[i] = term

    def is_leader(self, i):
        return i == 0


def test_the_copy_without_bounds_is_compiled_once_for_its_analyses(monkeypatch):
    copies = []

    def compile_model(model, *arguments, usual=growing_numbers.compile_model, **options):
        copies.append(variant_of(model).replaces_bounds)
        return usual(model, *arguments, **options)

    monkeypatch.setattr(growing_numbers, "compile_model", compile_model)
    assert check(Terms, slow_links=0, properties="uniqueness").holds
    assert copies.count(True) == 1


class Burst(Election):
    """The last of five messages of one step has the term, and its receiver compares that with 9."""

    n = Param(2)
    term = Map(Election.Node, int)
    is_old = Map(Election.Node, bool)
    net = Network(Election.Node, carries=int)

    @rule
    def announce(self):
        self.term[0] += 1
        for _ in range(4):
            self.net.send(0, 1, 0)
        self.net.send(0, 1, self.term[0])

    @receive(net)
    def on_term(self, i, sender, term):
        self.is_old[i] = term > 9

    def is_leader(self, i):
        return i == 0


class Watchful(Burst):
    @rule
    def note_backlog(self):
        when(self.net.count(0, 1) > 100 and self.term[0] > 20)
        self.is_old[0] = True


def anchors(model, capacities):
    with reusing_systems():
        found = (growing_numbers.growing_numbers(Request(resized(model, {"net": size}))) for size in capacities)
        return [max(one.anchor for one in numbers.classes) for numbers in found]


@pytest.mark.soundness
def test_one_analysis_serves_short_and_long_links(monkeypatch):
    copies = []
    usual = growing_numbers.compile_model
    monkeypatch.setattr(growing_numbers, "compile_model", lambda *a, **k: copies.append(1) or usual(*a, **k))
    assert all(anchor >= 9 for anchor in anchors(Burst(), (5, 8, 16, 32)))
    assert len(copies) == 2  # the first shows that nothing looks into a link


@pytest.mark.soundness
def test_a_longer_link_is_analyzed_anew():
    short, long = anchors(Watchful(), (8, 128))
    assert short < 20 <= long


@pytest.mark.middle
def test_a_round_that_grows_by_ties_is_saturated_at_its_first_overflow(monkeypatch):
    """The loop of ties raises the round only every other time, so it is no pump. Here the first runs miss it."""
    monkeypatch.setattr("conclave.refuting.growth.climbing.outgrown_int", lambda *arguments: 0)
    ring = find_model(str(Path(__file__).parents[3] / "benchmarks/drafts/itai_retry.py"))
    with recording() as entries:
        result = check(ring, n=3, slow_links=0, properties=["uniqueness"], threads=1)
    searches = [entry for entry in entries if entry.question == "as given"]
    assert [entry.variant.gap_limit is not None for entry in searches] == [False, True]
    assert result.verdict("uniqueness").is_proof

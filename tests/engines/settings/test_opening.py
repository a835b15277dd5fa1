"""The default box, the growth of sizes, and open automata against ordinary checks."""

from fractions import Fraction
from itertools import product
from pathlib import Path

import pytest

from conclave import (
    Election,
    Map,
    Model,
    Network,
    Param,
    Range,
    Var,
    check,
    invariant,
    receive,
    restart_timer,
    timeout,
    when,
)
from conclave.base.open_time import CannotOpen
from conclave.checking.settings.opening import open_around, open_model, reduced_space, with_room
from conclave.engines.settings.oracle import Kind
from conclave.engines.settings.polytope import point_of
from conclave.engines.settings.zone_oracle import ZoneOracle
from conclave.language.data.lifted_bounds import chosen_bounds
from conclave.loading.find_model import find_model
from conclave.semantics.requests.request import Request

MEMORY = 1 << 28


def request_for(name, **parameters):
    cls = find_model(str(Path(__file__).parent / "models" / f"{name}.py"))
    return Request(cls(**parameters), properties=["uniqueness"])


def decide(opened, setting):
    """Return the automaton whose sizes suffice at a setting, and its answer there."""
    for _ in range(6):
        part = ZoneOracle(opened, opened.space(MEMORY), MEMORY).decide(point_of(setting), opened.domain)
        if part.kind is not Kind.MODEL_ERROR:
            return opened, part
        opened = with_room(opened, part.evidence.trace(opened.model_at(setting), setting))
    raise AssertionError("the sizes keep growing")


def test_the_count_in_a_product_keeps_its_value():
    opened, refusals = open_around(request_for("ptp", n=2, announce_interval=2, latency=0.1))
    assert opened.ranges == {"announce_interval": (1, 4), "latency": (Fraction(1, 20), Fraction(1, 5))}
    assert [*refusals] == ["announce_receipt_timeout"]


def test_what_a_step_reads_keeps_its_value():
    opened, refusals = open_around(request_for("carp", n=2))
    assert opened.names == ("latency",)
    assert set(refusals) == {"advbase", "skew_step"}


def test_drift_is_refused():
    with pytest.raises(CannotOpen, match="drift"):
        open_around(request_for("fischer", drift_rate=0.01))


class Counting(Model):
    period = Param(100, most=105)
    end = Param(0)
    count = Var(int)

    @timeout(after=lambda m: min(m.period, 102 if m.end == 1 else 500) + max(m.period, 80))
    def advance(self):
        when(self.end == 0 or self.count < self.end)
        self.count += 1

    @invariant
    def is_natural(self):
        return self.count >= 0


def test_a_default_range_stays_linear_and_valid():
    opened, _ = open_around(Request(Counting()))
    assert opened.ranges == {"period": (90, 105)}
    with pytest.raises(CannotOpen, match="102"):
        open_around(Request(Counting(end=1)))


@pytest.mark.parametrize(("end", "bounded"), [(0, ["count"]), (9, [])])
def test_only_an_endless_number_gets_a_bound(end, bounded):
    first, _ = open_around(Request(Counting(end=end)))
    opened, part = decide(first, (Fraction(100),))
    assert [*chosen_bounds(opened.model)] == bounded
    assert (part.kind, part.is_bounded) == (Kind.SAFE, bool(bounded))


class Rivals(Election):
    n = Param(2)
    first = Param(100)
    second = Param(100)
    has_claimed = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=lambda m, i: m.second if i else m.first)
    def claim(self, i):
        when(not any(self.has_claimed.values()))
        self.has_claimed[i] = True

    def is_leader(self, i):
        return self.has_claimed[i]


@pytest.mark.parametrize(("asked", "renamings"), [(Request(Rivals()), 1), (request_for("fischer", n=2), 2)])
def test_a_symmetry_must_hold_for_all_settings(asked, renamings):
    opened, _ = open_around(asked)
    assert len(reduced_space(asked, opened).renamings) == renamings


class Standby(Election):
    """A standby takes over after two waits in vain, of which the second is longer."""

    n = Param(2)
    wait = Param(100)
    slow_links = Param(0)
    latency = Param(30)
    misses = Var(Range(3))
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=90)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=lambda m, i: (m.wait * (1 + m.misses), m.wait * (2 + m.misses)), random=True)
    def miss(self, i):
        when(i == 1 and self.misses < 2)
        self.misses += 1

    @receive(net)
    def hear(self, i, sender, message):
        self.misses = 0
        restart_timer(self.miss, i)

    def is_leader(self, i):
        return i == 0 or self.misses == 2


@pytest.mark.parametrize(
    ("faults", "name", "low"),
    [
        ({}, "latency", 0),
        pytest.param({"losses": 1}, "latency", 0, marks=pytest.mark.full),
        ({"slow_links": 1}, "longest_stall", 30),
        pytest.param({"slow_links": 2, "longest_stall": 30}, "latency", 0, marks=pytest.mark.full),
        pytest.param({"pauses": 1}, "longest_stall", 30, marks=pytest.mark.full),
        pytest.param({"partitions": 1}, "longest_outage", 0, marks=pytest.mark.full),
        pytest.param({}, "start_within", 30, marks=pytest.mark.full),
        pytest.param({"early_timeouts": 1}, "latency", 0, marks=pytest.mark.full),
    ],
)
def test_the_automaton_agrees_with_ordinary_checks(faults, name, low):
    ranges = {"wait": (Fraction(20), Fraction(200)), name: (Fraction(low), Fraction(60))}
    opened = open_model(Request(Standby(**faults), properties=["uniqueness"]), ranges)
    oracle = ZoneOracle(opened, opened.space(MEMORY), MEMORY)
    verdicts = set()
    for setting in product(map(Fraction, (30, 50, 51, 60, 61, 151)), ranges[name]):
        holds = not check(opened.model_at(setting), properties=["uniqueness"], bounded=True).violated
        assert oracle.decide(point_of(setting), opened.domain).kind is (Kind.SAFE if holds else Kind.UNSAFE), setting
        verdicts.add(holds)
    assert verdicts == {False, True}

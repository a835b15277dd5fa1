"""Times as people write them: decimals, back-offs, limits on outages, and numbers that are too large."""

import json
import pickle
from decimal import Decimal
from random import Random

import pytest

from conclave import check
from conclave.base.errors import UsageError
from conclave.base.exact import exact
from conclave.language.parameter_text import parameters_from_table, parse_parameters, shown_parameters
from conclave.language.timeouts.timing import timing_of
from conclave.loading.find_model import find_model
from conclave.regression.suites.grid import parse_ranges
from conclave.semantics.results.assumptions import Assumption, AssumptionKind, gained

RETRIES = """\
from conclave import *

class Retries(Election):
    n = Param(1)
    ttl = Param(1)
    base = Param(0.1)
    tries = Map(Election.Node, Range(4))
    wait = Map(Election.Node, int, initial={first})
    {member}

    @timeout(i=Election.Node, after={after})
    def retry(self, i):
        when(self.tries[i] < 3)
        self.tries[i] += 1
        self.wait[i] = {then}

    def is_leader(self, i):
        return self.tries[i] == 3
"""


@pytest.fixture
def load(tmp_path):
    def load(source=RETRIES, first=0, then=0, member="", **parts):
        file = tmp_path / "timed_numbers.py"
        file.write_text(source.format(first=first, then=then, member=member, **parts))
        return find_model(str(file))

    return load


def failover(cls, **parameters):
    return check(cls, engine="explorer", seconds=30, **parameters).failover.time


def test_times_compute_and_print_as_decimals():
    random = Random(0)
    for _ in range(500):
        tick = Decimal(random.randint(1, 99)).scaleb(-random.randint(0, 7))
        ticks = random.randint(1, 10**7)
        time = ticks * pickle.loads(pickle.dumps(exact(float(tick))))
        assert f"{time}" == f"{(ticks * tick).normalize():f}" == str(exact(ticks * float(tick)))
        assert json.loads(json.dumps(time), parse_float=Decimal) == ticks * tick
        assert repr(time // exact(float(tick))) == str(ticks)


@pytest.mark.parametrize(
    ("after", "parameters", "time"),
    [
        ("(0.15, 0.3)", {}, 0.9),
        ("ttl / 3", {}, 1),
        ("ttl + base", {"ttl": 0.7}, 2.4),
        ("2 * own", {"own": 0.35}, 2.1),
        ("0.3", {"resolution": 0.05, "leader_within": 0.9}, 0.9),
        ("lambda m, i: 0.1 * (m.tries[i] + 1)", {}, 0.6),
        ("lambda m, i: (m.base, min(m.base * 2 ** m.tries[i], m.ttl))", {"ttl": 0.35}, 0.65),
        ("lambda m, i: min(m.base * 1.5 ** m.tries[i], 0.2)", {}, 0.45),
        ("lambda m, i: max(m.base * m.tries[i], 0.15)", {}, 0.5),
        ("lambda m, i: 1 if m.tries[i] else m.base", {}, 2.1),
        ("lambda m, i: 1 + m.tries[i]", {"latency": 0.5}, 6),
        ("lambda m, i: 100 * 2 ** max(m.tries[i] - 1, 0)", {}, 400),
    ],
)
def test_the_figure_is_the_exact_sum(load, after, parameters, time):
    assert repr(failover(load(after=after, member="own = Param(0.2, per=Election.Node)"), **parameters)) == repr(time)


@pytest.mark.parametrize(("limit", "outcome"), [(0.3, "holds"), (0.299, "violated")])
def test_a_decimal_limit_is_sharp(load, limit, outcome):
    assert check(load(after="base"), leader_within=limit, seconds=30).verdict("leader within").outcome.value == outcome


@pytest.mark.parametrize(("drift", "outcome"), [(0.4, "holds"), (0.6, "violated")])
def test_drift_is_in_the_unit_of_the_durations(load, drift, outcome):
    member = "@invariant\n    def close(self): return self.tries[0] - self.tries[1] < 2 and self.drifted() < 0.7"
    result = check(load(after="0.6", member=member), n=2, drift=drift, properties=["close"], seconds=30)
    assert result.verdict("close").outcome.value == outcome


def test_only_times_take_decimals(load):
    cls = load(after="n * ttl", member="latency = Param(0.01)")
    values = parse_parameters(cls, ["ttl=30.5", "leader_within=40.04", "latency=0.01"])
    assert values == parameters_from_table(cls, {"ttl": 30.5, "leader_within": 40.04, "latency": 0.01})
    assert shown_parameters(cls(**values)) == {"n": "1", "ttl": "30.5", "leader_within": "40.04"}
    assert parse_ranges(cls, ["latency=0.1..0.3:0.1"]) == {"latency": [0.1, 0.2, 0.3]}
    for wrong in ("n=1.5", "slow_links=0.5", "latency=-0.1", "latency=nan", "ttl=1e999", "leader_within=-1.0"):
        with pytest.raises(UsageError):
            cls(**parse_parameters(cls, [wrong]))


def test_a_suite_compares_decimal_assumptions():
    low, high = (Assumption(AssumptionKind.LATENCY, covered=exact(time), brief="") for time in (0.00001, 0.3))
    assert gained([low, high], [high.stored]) == [low]
    assert not gained([low, high], [low.stored])


@pytest.mark.parametrize(
    ("after", "first", "parameters", "time"),
    [
        ("m.wait[i]", 600, {}, 3300),
        ("m.wait[i]", 600, {"resolution": 300}, 3300),
        ("(20, m.wait[i])", 25, {}, 175),
        ("max(m.wait[i], 100)", 75, {}, 550),
        ("min(max(m.wait[i], 100), 120)", 55, {}, 330),
        ("min(2 ** m.wait[i], 3000)", 3, {}, 3072),
    ],
)
def test_a_variable_may_hold_the_back_off(load, after, first, parameters, time):
    cls = load(after=f"lambda m, i: {after}", first=first, then="min(2 * self.wait[i], 1500)")
    assert failover(cls, **parameters) == time


RENEWAL = """\
from conclave import *

class Renewal(Election):
    n = Param(2)
    slow_links = 0
    outages = Param(0)
    api = Party("api", crashes=outages, restarts=outages)
    leads = Map(Election.Node, bool, initial=[True, False])
    net = Network(Election.Node, api, carries=None)
    peers = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=1)
    def renew(self, i):
        when(i == 0)
        self.net.send(i, self.api, None) if {via_api} else self.peers.send(i, 1, None)

    @receive(net, at=api)
    def serve(self, s, sender, message):
        self.net.send(s, sender, None)

    @receive(net)
    def hear(self, i, sender, message):
        self.leads[i] = i == 0
        restart_timer(self.give_up, i)

    @receive(peers)
    def echo(self, i, sender, message):
        self.hear(i, sender, message)
        if i == 1:
            self.peers.send(i, sender, None)

    @timeout(i=Election.Node, after=5)
    def give_up(self, i):
        when(self.leads[i])
        self.leads[i] = False

    @invariant
    def survives(self):
        return self.leads[0]

    def is_leader(self, i):
        return self.leads[i]
"""


@pytest.mark.parametrize("fault", ["partitions", "broken_links", "party_cuts", "outages"])
def test_a_lease_survives_only_a_short_outage(load, fault):
    cls = load(RENEWAL, via_api=fault in ("party_cuts", "outages"))
    short, long = (check(cls, longest_outage=limit, seconds=30, **{fault: 1}) for limit in (2.5, 3))
    assert all(verdict.is_proof for verdict in short.verdicts)
    assert "longest outage 2.5" in [one.stored for one in short.verdict("survives").assumptions]
    assert [verdict.property for verdict in long.verdicts if not verdict.is_proof] == ["survives"]


@pytest.mark.parametrize("own", ["Param(7)", "7", "Var(bool)"])
def test_longest_outage_is_the_models_own_only_as_a_variable(load, own):
    member = f"longest_outage = {own}; limit = property(lambda self: self.longest_outage)"
    timing = timing_of(load(after=10, member=member)(n=2, partitions=1))
    assert ([*timing.outages], timing.resolution) == (([], 10) if own == "Var(bool)" else (["heal"], 1))


@pytest.mark.parametrize("name", ["ttl", "latency", "longest_stall", "longest_outage", "leader_within"])
@pytest.mark.parametrize("tick", [1, 1e-15])
def test_too_many_ticks_get_a_remedy(load, name, tick):
    cls = load(after="(0, ttl)", member="net = Network(Election.Node, carries=None)")
    result = check(cls, n=2, partitions=1, resolution=tick, seconds=30, **{"ttl": tick, name: 2**29 + 1})
    reason = result.verdict("recovery").reason
    assert f"{name.replace('ttl', 'retry')} is {2**29 + 1}" in reason and "shorten it" in reason

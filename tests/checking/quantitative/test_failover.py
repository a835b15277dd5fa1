"""The longest time without a leader, ``leader_within`` and stability, against values that follow by arithmetic."""

from random import Random

import pytest

from conclave import (
    Election,
    Map,
    Param,
    Range,
    Uniform,
    Var,
    check,
    fault,
    override,
    rule,
    timeout,
    when,
    with_probability_1,
    within,
)
from conclave.command.new_election.my_election import MyElection


def run(model, *properties, **parameters):
    return check(model, engine="explorer", properties=list(properties), **parameters)


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize("seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.middle) for seed in range(2, 8))])
def test_the_next_node_waits_from_the_last_heartbeat(seed):
    random = Random(seed)
    unit = random.choice([1, 7, 50])
    latency = random.randrange(3) * unit
    period = random.randint(1, 3) * unit
    patience = period + latency + random.randint(1, 3) * unit
    stagger = 2 * latency + random.randint(1, 2) * unit
    crashes = random.randrange(3)
    settings = {"latency": latency, "period": period, "patience": patience, "stagger": stagger, "crashes": crashes}

    # The highest nodes crash directly after a heartbeat, which takes the whole latency.
    worst = latency + patience + crashes * stagger if crashes else patience
    failover = run(MyElection, "recovery", **settings).failover
    assert (failover.time, failover.is_exact) == (worst, True)
    assert run(MyElection, "leader within", leader_within=worst, **settings).holds
    assert "leader within" in run(MyElection, "leader within", leader_within=worst - 1, **settings).violated


class Single(Election):
    n = Param(1)
    leads = Map(Election.Node, bool)

    def is_leader(self, i):
        return self.leads[i]


class Coin(Single):
    claims = with_probability_1("termination", "recovery")

    @timeout(i=Election.Node, heads=Uniform(bool), after=10)
    def toss(self, i, heads):
        when(not self.leads[i])
        self.leads[i] = heads


class Lazy(Single):
    is_ready = Var(bool)

    @timeout(i=Election.Node, after=10)
    def prepare(self, i):
        when(not self.is_ready)
        self.is_ready = True

    @rule(i=Election.Node)
    def lead(self, i):
        when(self.is_ready and not self.leads[i])
        self.leads[i] = True


@pytest.mark.parametrize(("model", "has_loop"), [(Coin, True), (Lazy, False)])
def test_chance_and_plain_rules_set_no_limit(model, has_loop):
    failover = run(model, "recovery").failover
    assert str(failover) == "unbounded"
    assert (failover.trace.loop_start is not None) == has_loop
    assert "leader within" in run(model, "leader within", leader_within=90).violated


class Terms(Single):
    term = Var(Range(3))

    @timeout(i=Election.Node, after=10)
    def stand(self, i):
        when(not self.leads[i])
        within(self.term < 2)
        self.term += 1
        self.leads[i] = True

    def forget(self, i):
        self.leads[i] = False


@pytest.mark.parametrize(("crashes", "bounded", "text"), [(1, True, "10"), (2, True, "at least 10"), (2, False, "10")])
def test_a_horizon_leaves_the_worst_case_open_unless_it_is_lifted(crashes, bounded, text):
    assert str(run(Terms, "recovery", crashes=crashes, restarts=crashes, bounded=bounded).failover) == text


class Detour(Single):
    """Node 0 leads after 3 if it reaches node 1, and after 9 in any case."""

    n = Param(2)

    @timeout(is_direct=bool, after=lambda m, is_direct: 3 if is_direct else 9)
    def stand(self, is_direct):
        when(not self.leads[0] and (self.reaches(0, 1) or not is_direct))
        self.leads[0] = True


class Severed(Detour):
    @fault()
    def sever(self):
        when(self.reaches(0, 1))
        self.break_link(0, 1)


class NeverHealed(Detour):
    def heal(self):
        when(False)
        super().heal()


class Suspicious(Detour):
    suspected = override(Map(Election.Node, Map(Election.Node, bool)))

    @timeout(after=1)
    def suspect(self):
        when(not self.leads[0] and not self.suspected[0][1])
        self.suspected[0][1] = True


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("model", "faults", "worst"),
    [
        (Severed, {}, 9),
        pytest.param(Suspicious, {}, 3, marks=pytest.mark.middle),
        pytest.param(NeverHealed, {"partitions": 1}, 9, marks=pytest.mark.middle),
        pytest.param(Detour, {"cut_links": 1}, 9, marks=pytest.mark.middle),
        pytest.param(Detour, {"partitions": 1}, 3, marks=pytest.mark.middle),
    ],
)
@pytest.mark.filterwarnings("ignore:suspected replaces the variable")
def test_only_a_fault_that_must_end_stops_the_count(model, faults, worst):
    result = run(model, "recovery", "leader within", leader_within=worst - 1, **faults)
    assert result.failover.time == worst
    assert list(result.violated) == ["leader within"]


class Usurper(MyElection):
    """The lower node is faster, and the higher one follows it for a while."""

    @timeout(i=Election.Node, after=lambda m, i: 300 + 200 * i)
    def take_over(self, i):
        super().take_over(i)

    def on_heartbeat(self, i, sender, message):
        if self.leader[i] is None:
            self.leader[i] = sender
        super().on_heartbeat(i, sender, message)


@pytest.mark.parametrize(
    ("model", "parameters", "violated"),
    [(MyElection, {"crashes": 1, "restarts": 1}, []), (Usurper, {}, ["stability"])],
)
def test_only_a_fault_excuses_deposing_a_leader(model, parameters, violated):
    result = run(model, "stability", "recovery", n=2, **parameters)
    assert list(result.violated) == violated
    assert result.holds == (not violated)


def test_stability_is_checked_only_on_request():
    class Claiming(Usurper):
        claims = ("recovery", "stability")

    assert "stability" not in [verdict.property for verdict in run(Usurper, n=2).verdicts]
    assert list(run(Claiming, n=2).violated) == ["stability"]

"""The plans of random runs: the interpreter takes the same steps, the seed decides them, and they find rare bugs."""

import re
from contextlib import closing
from random import Random

import pytest

from conclave import check
from conclave.language.parameter_text import instantiate, parameters_from_keywords
from conclave.systems.executables.runs import lanes
from conclave.systems.executables.runs.search import Knowledge, Search
from conclave.systems.programs.build import model_class
from conclave.systems.programs.live.run import LiveRun
from tests.systems.executables.callers import Caller, StoreCaller
from tests.systems.executables.running import Counter, CounterWithMajority, Lease, Patient, Standby, Stream, Voter


def simulated(cls, runs, seed=0, **arguments):
    return check(cls, engine="simulate", options={"runs": runs, "seed": seed}, **arguments)


CONFIGURATIONS = [
    (Voter, {"crashes": 2, "restarts": 2, "partitions": 1, "losses": 1, "duplicates": 1}),
    (Voter, {"pauses": 2, "broken_links": 1, "uses_advance": True, "longest_stall": 400}),
    (Voter, {"order": "any", "losses": 2, "duplicates": 2, "slow_links": 2, "cut_links": 1, "latency": 60}),
    (Lease, {"n": 2, "party_cuts": 2, "pauses": 1, "crashes": 1, "restarts": 1}),
    (Stream, {"n": 2, "order": "any", "pauses": 1, "latency": 30}),
    (Caller, {"n": 2, "crashes": 2, "restarts": 2, "pauses": 1}),
    (StoreCaller, {"n": 1, "order": "any"}),
]


@pytest.mark.parametrize(("node", "parameters"), CONFIGURATIONS)
def test_the_interpreter_takes_each_step_of_the_plain_loop(node, parameters):
    cls = model_class(node)
    model = instantiate(cls, parameters_from_keywords(cls, parameters))
    search = Search(model, (), False, 150)
    with closing(model._constants.behavior):
        knowledge = Knowledge(search.probe(1))
        search.perform(search.planner(Random(0), knowledge).plain(), knowledge, set())  # it finds the places
        planner = search.planner(Random(0), knowledge)
        taken = set()
        for k in range(24):
            run = search.perform(planner.brief() if k % 2 else planner.long(), knowledge, set())
            interpreted = LiveRun(search.rules, ())
            with run.behavior.stepping():
                assert all(map(interpreted.follow, run.recorded())), run.plan
            reached = search.rules.model
            reached.load(interpreted.state)
            assert [reached._local(i) for i in reached.Member] == run.locals
            links = [[sorted(map(id, reached._in_transit(j, i))) for j in reached.Member] for i in reached.Member]
            assert links == [[sorted(map(id, link)) for link in row] for row in run.links]
            taken |= {choice.rule for choice in run.recorded()}
    assert taken >= set(search._budget)


def test_the_runs_do_not_depend_on_the_cores(monkeypatch):
    monkeypatch.setattr(lanes, "_SECONDS_ALONE", 0)
    question = {"n": 2, "party_cuts": 1, "slow_links": 0, "properties": "uniqueness"}
    reasons = [str(simulated(Lease, 200, threads=k, **question).verdict("uniqueness").reason) for k in (1, 3)]
    assert "no violation in 200 runs" in reasons[0]
    assert reasons[0] == reasons[1]


def test_a_fault_lasts_until_another_node_leads():
    """No timer tells that the standby waits for 15 s."""
    assert simulated(Standby, 40, n=2, pauses=1, properties="uniqueness").violated


@pytest.mark.parametrize(
    ("node", "parameters"),
    [
        (Counter, {"n": 3, "waits": True}),
        (Counter, {"n": 3, "slow_links": 0, "broken_links": 1}),
        (Counter, {"n": 2, "slow_links": 0, "pauses": 1}),
        (Counter, {"n": 2, "slow_links": 0, "crashes": 1, "restarts": 1}),
        (CounterWithMajority, {"n": 2, "slow_links": 0, "partitions": 1}),
    ],
)
def test_an_early_fault_outlasts_a_node_that_counts_30_ticks(node, parameters):
    assert simulated(node, 50, properties="uniqueness", **parameters).violated


@pytest.mark.parametrize("hold", [700, 900])
def test_the_closest_call_is_near_the_margin_of_the_lease(hold):
    """The store counts 1 000 ms from a request, and the node ``hold`` from its answer, at most 10 ms later."""
    result = simulated(Patient, 250, n=2, party_cuts=1, slow_links=0, hold=hold, properties="uniqueness")
    [call] = re.findall(r"closest call: ([\d.]+) s between two leaders", str(result.verdict("uniqueness").reason))
    assert 1000 - hold - 10 <= 1000 * float(call) <= 1000 - hold + 60


def test_leaders_of_different_terms_are_no_close_call():
    assert (
        "closest call" not in simulated(Voter, 40, partitions=1, properties="uniqueness").verdict("uniqueness").reason
    )


@pytest.mark.parametrize("seed", range(3))
def test_an_answer_just_before_its_deadline_is_followed_by_a_cut(seed):
    """The lease overlaps the next only if the answer takes over 300 of its 400 ms."""
    assert simulated(Patient, 300, seed, n=2, party_cuts=1, hold=700, properties="uniqueness").violated


@pytest.mark.parametrize("seed", range(5))
def test_a_rival_asks_a_node_that_has_just_restarted(seed):
    """The nodes draw their own timeouts, so two of them rarely begin together."""
    question = {"crashes": 1, "restarts": 1, "stores_vote": False, "uses_advance": True, "properties": "uniqueness"}
    assert simulated(Voter, 60, seed, **question).violated

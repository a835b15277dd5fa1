"""Random runs that jump from deadline to deadline."""

import pytest

from conclave.checking.run_engine import run_engine
from conclave.refuting.timed.timed_runs import TimedRuns, _first_capacity
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome
from tests.checking.scopes.heartbeats import FOLDS, SOURCE
from tests.checking.scopes.random_runs import found, rules_of
from tests.editing import edited
from tests.language.own_names import define

COUNTING = """
from conclave import *

class Counting(Model):
    count = Var({kind})
    has_slipped = Var(bool)
    slips = Param(1)

    @fault
    def slip(self):
        self.has_slipped = True

    @timeout(after=(700, 1001))
    def advance(self):
        {guard}
        self.count += 1

    @invariant
    def small(self):
        return self.count < {limit}
"""


def counting(kind="int", guard="pass", limit=5):
    return define(COUNTING.format(kind=kind, guard=guard, limit=limit))["Counting"]()


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(
    "fault", [{"slow_links": 1}, {"pauses": 1}, {"partitions": 1}, {"slow_links": 2}, {"crashes": 1}]
)
def test_runs_and_zones_agree(fault):
    model = FOLDS(**{"slow_links": 0, **fault})
    exact = run_engine(Request(model, properties=["uniqueness"], widening_seconds=0))
    assert found(model, properties=["uniqueness"]).keys() == exact.violated.keys()


@pytest.mark.parametrize(("latency", "is_violated"), [(249, False), (250, True)])
def test_the_end_of_a_range_is_tried(latency, is_violated):
    """Node 0 leads at 300 and sends at 400, and node 1 takes over at 650."""
    model = define(edited(SOURCE.format(guard="True"), "250 * i", "350 * i"))["Beats"](slow_links=0, latency=latency)
    assert ("uniqueness" in found(model)) == is_violated


def test_a_find_has_no_needless_fault():
    assert rules_of(found(counting())["small"]) == ["tick", "advance"] * 5


def test_a_bound_ends_one_run_only():
    assert "slip" in rules_of(found(counting(guard="within(self.has_slipped)"))["small"])


def test_an_open_size_grows():
    assert [*found(counting(guard="self.count += 9", limit=30))] == ["small"]


def test_a_declared_range_is_a_model_error():
    (verdict,) = found(counting(kind="Range(3)")).values()
    assert verdict.outcome is Outcome.MODEL_ERROR and rules_of(verdict).count("advance") == 3


def test_the_seed_decides_the_runs_in_any_memory():
    def taken(seed, memory):
        runs = TimedRuns(
            Request(FOLDS(crashes=1), properties=["no model error"], memory=memory, options={"seed": seed})
        )
        assert not [*runs.verdicts(runs=100)]
        return runs.taken

    assert taken(1, 100_000) == taken(1, 1 << 30) != taken(2, 1 << 30)


def test_simulate_gets_past_long_timeouts():
    result = run_engine(Request(FOLDS(), options={"runs": 100}), "simulate")
    assert "uniqueness" in result.violated
    assert any("steps per second" in note for note in result.notes)
    assert not any("beat was never taken" in note for note in result.notes)


def test_simulate_keeps_to_its_options():
    result = run_engine(Request(counting(), options={"runs": 7, "steps": 9}), "simulate")
    assert result.verdict("small").reason.endswith("7 timed runs of up to 9 steps")


STAMPED = """
from conclave import *

class Stamped(Election):
    n = Param(2)
    latency = Param(10)
    net = Network(Election.Node, carries={carries})

    @timeout(i=Election.Node, after=100)
    def beat(self, i):
        pass

    @receive(net)
    def hear(self, i, sender, message):
        pass

    def is_leader(self, i):
        return False
"""


def test_a_link_with_timestamps_gets_no_spare_room():
    plain, stamped = (define(STAMPED.format(carries=carries))["Stamped"]() for carries in ("bool", "Instant"))
    assert _first_capacity(stamped, "net") <= stamped.networks["net"].capacity < _first_capacity(plain, "net")

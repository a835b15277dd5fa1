"""Timed runs that end in a loop refute liveness, and an unknown counts those that do not."""

from collections import Counter
from itertools import islice
from unittest.mock import Mock

import pytest

from conclave.base import budgets
from conclave.base.numerals import plural
from conclave.checking.agenda.table import RANDOM_RUNS
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command.as_json import verdict_as_dict
from conclave.command.show_verdicts import verdicts_text
from conclave.questions.time_method import time_method
from conclave.refuting.first_runs.refuting import refutable_claims
from conclave.refuting.saved.replaying import replay_saved
from conclave.refuting.saved.saved_run import save
from conclave.refuting.table_runs import table_runs
from conclave.refuting.timed.timed_runs import TimedRuns
from conclave.semantics.requests.request import Request
from conclave.semantics.results.verdict import Outcome, Run
from conclave.semantics.results.weaker import TrialKind
from conclave.workers.serialization import from_bytes, to_bytes
from tests.checking.scopes.heartbeats import FOLDS, SOURCE, STUBBORN
from tests.checking.scopes.random_runs import found, rules_of
from tests.checking.scopes.slow_machine import checked
from tests.editing import edited
from tests.engines.probability.unlucky_election import Unlucky
from tests.engines.zones.against_ticks import generated_election
from tests.generation.examples import batches
from tests.language.own_names import define
from tests.strict_schema import validate_property

STEPS_DOWN = "self.net.send(i, 1 - i, True); self.leader[i] = None if self.leader[1 - i] == i else i"

RETRYING = """
from conclave import *

class Retrying(Election):
    n = Param(1)
    is_done = Var(bool)
    is_odd = Var(bool)
    {variable}

    @timeout(after=(700, 1001))
    def retry(self):
        self.is_odd = not self.is_odd
        {statement}

    @{mark}
    def finish(self):
        when({guard} and not self.is_done)
        self.is_done = True

    def is_leader(self, i):
        return True

    def done(self):
        return self.is_done

    @temporal
    def ends(self):
        return eventually(self.done)
"""


@pytest.fixture(autouse=True)
def brief_shrinking(monkeypatch):
    monkeypatch.setattr(budgets, "LASSO_SHRINKING_STEPS", 10_000)
    monkeypatch.setattr(budgets, "TIMED_STEPS_AFTER_VIOLATION", 100)


def retrying(mark="rule(fair=None)", guard="True", variable="", statement=""):
    source = RETRYING.format(mark=mark, guard=guard, variable=variable, statement=statement)
    return define(source)["Retrying"]()


def test_a_lasso_has_only_the_fault_and_the_steps_that_it_needs():
    """Node 0 leads at 300, and its heartbeats of 400 and 500 are late. A period has two heartbeats."""
    verdict = found(define(STUBBORN)["Beats"](crashes=1, losses=1), properties=["recovery"])["recovery"]
    rules = rules_of(verdict)
    assert [rule for rule in rules if rule not in ("tick", "take_over", "beat", "on_heartbeat")] == ["slow_link"]
    assert rules[verdict.trace.loop_start :].count("beat") == 2
    assert rules.count("beat") <= 6


@pytest.mark.soundness
@pytest.mark.parametrize(
    ("mark", "guard", "is_violated"),
    [
        ("rule(fair='strong')", "self.is_odd", False),
        ("rule", "True", False),
        ("rule", "self.is_odd", True),
        ("rule(fair=None)", "True", True),
    ],
)
def test_a_loop_is_fair(mark, guard, is_violated):
    assert ("ends" in found(retrying(mark, guard))) == is_violated


@pytest.mark.parametrize(
    ("variable", "statement"),
    [
        ("term = Var(int)", "self.term += 1"),
        ("term = Var(int)", "within(self.term < 3); self.term += 1"),
        ("last = Var(Instant)", "self.is_done |= self.now(0) < self.last; self.last = self.now(0) + 5"),
    ],
)
def test_a_loop_whose_numbers_grow_can_be_sent_and_saved(variable, statement):
    model = retrying(variable=variable, statement=statement)
    verdict = from_bytes(to_bytes(found(model)["ends"]), type(model))
    assert verdict.trace.states[verdict.trace.loop_start] != verdict.trace.states[-1]
    assert replay_saved(model, save(Run(model, "", {}, ()), verdict)).verdict.outcome is Outcome.VIOLATED


def test_a_number_that_reaches_its_goal_makes_no_loop():
    assert not found(retrying("rule", "self.term > 40", "term = Var(int)", "self.term += 1"))


def test_a_bounded_check_keeps_to_its_bound():
    model = retrying(variable="term = Var(int)", statement="within(self.term < 3); self.term += 1")
    assert not found(model, is_bounded=True)


@pytest.mark.parametrize(
    ("faults", "kind"),
    [
        ({"crashes": 1}, TrialKind.RUNS_WITH_STALL),
        ({"crashes": 1, "slow_links": 0}, TrialKind.RUNS_WITH_FAULT),
        ({"slow_links": 0}, TrialKind.RUNS_WITHOUT_FAULT),
    ],
)
def test_only_runs_in_which_the_fault_struck_are_counted(faults, kind):
    runs = TimedRuns(Request(FOLDS(**faults), properties=["recovery"]))
    assert not [*runs.verdicts(runs=200)]
    trial = runs.trials()["recovery"]
    struck = runs.taken["slow_link"] or runs.taken["crash"] or 200
    assert trial.kind is kind and struck / 2 < trial.amount <= struck


def test_an_unknown_says_what_was_tried(monkeypatch):
    monkeypatch.setattr(budgets, "FIRST_TIMED_RUN_STEPS", 5_000)
    monkeypatch.setattr(budgets, "TIMED_STEPS_WITH_LASSOS", 10_000)
    result, _ = checked(FOLDS(), longest=0, is_endless=False, has_runs=True)
    verdict = result.verdict("recovery")
    validate_property(verdict_as_dict(verdict))
    (tried,) = verdict_as_dict(verdict)["tried"]
    assert verdict.outcome is Outcome.UNKNOWN and tried["kind"] == "runs_with_stall"
    text = " ".join(verdicts_text(result).split())
    assert f"holds without stalls; no violation in {plural(tried['count'], 'random run')} with a stall" in text
    assert not result.verdict("uniqueness").tried


def test_a_leader_that_is_deposed_without_a_fault_violates_stability():
    source = edited(SOURCE.format(guard="True"), "self.net.send(i, 1 - i, True)", STEPS_DOWN)
    verdict = found(define(source)["Beats"](), properties=["stability"])["stability"]
    assert "slow_link" not in rules_of(verdict) and verdict.trace.loop_start is None
    assert not found(FOLDS(), properties=["stability"])


def test_a_loop_may_need_jitter():
    """Node 1 waits for 105, so it takes over only if a slow heartbeat follows a fast one."""
    source = edited(SOURCE.format(guard="True"), "300 + 250 * i", "105")
    assert "recovery" in found(define(source)["Beats"](slow_links=0), properties=["recovery"])


def test_bad_luck_refutes_no_claim_with_probability_1():
    assert not found(Unlucky(), properties=["termination"])


@pytest.mark.parametrize("has_tables", [True, False])
def test_runs_with_fewer_nodes_follow(monkeypatch, has_tables):
    monkeypatch.setattr(budgets, "FIRST_TIMED_RUN_STEPS", 1_000)
    monkeypatch.setattr(budgets, "TIMED_STEPS_WITH_LASSOS", 5_000)
    if not has_tables:
        monkeypatch.setattr(table_runs, "layout_of", Mock(side_effect=table_runs.Unfit("a test says so")))
    source = edited(SOURCE.format(guard="True"), "1 - i", "(i + 1) % self.n")
    source = edited(source, "when(not self", "when(self.n != 3 and not self")
    request = Request(define(source)["Beats"](n=4), properties=["termination"])
    reports = [*islice(RANDOM_RUNS.search(request, None), 4)]  # those on the tables go on while the check does
    assert [report.line for report in reports if report.line] == ["with n=3: termination is violated"]
    assert not any(report.answers for report in reports)


def test_a_formula_that_zones_cannot_read_leaves_the_invariants_to_the_runs():
    variables = "last = Var(Instant); ttl = Var(Range(100))\n    @invariant\n    def even(self): return not self.is_odd"
    statement = "self.last = self.now(0); self.ttl = (self.ttl + 1) % 100"
    source = RETRYING.format(mark="rule", guard="True", variable=variables, statement=statement)
    source = edited(source, "return self.is_done", "return self.now(0) > self.last + self.ttl")
    assert [*found(define(source)["Retrying"]())] == ["even"]


def test_simulate_refutes_recovery():
    request = Request(define(STUBBORN)["Beats"](), properties=["recovery"], options={"runs": 100})
    assert "recovery" in run_engine(request, "simulate").violated


def compare(model, properties=()) -> Counter:
    """Count the pairs of the outcome with single ticks, and whether the runs refute the property."""
    request = Request(model, properties=properties, memory=512 << 20, threads=1, is_bounded=True, prefers_zones=True)
    if not time_method(request).is_by_zones:
        return Counter()
    by_ticks = request.with_policy(prefers_zones=False).with_options({"exhaustive": True})
    exact = dispatch(by_ticks.with_tactics(max_states=300_000), "explorer")
    if not exact.is_complete:
        return Counter()
    refuted = {verdict.property for verdict in TimedRuns(request).verdicts(steps=20_000)}
    return Counter((exact.verdict(prop.name).outcome, prop.name in refuted) for prop, _ in refutable_claims(request))


@pytest.mark.soundness
@batches(3, middle=9, full=300)
def test_runs_refute_nothing_that_ticks_prove(seeds: range, tmp_path):
    pairs = sum((compare(*generated_election(seed, tmp_path)) for seed in seeds), Counter())
    assert pairs[Outcome.HOLDS, False] and not pairs[Outcome.HOLDS, True]
    assert pairs[Outcome.VIOLATED, True] >= 2 * pairs[Outcome.VIOLATED, False]

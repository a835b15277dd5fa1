"""What nobody has asked for ends with every engine: by its count of work, or else by the backstop."""

import json
import time
from collections import Counter
from pathlib import Path

import pytest

from conclave import Election, Map, rule
from conclave.base import budgets, work
from conclave.base.deadline import OutOfTime, check_deadlines, under_deadline
from conclave.base.work import DIAGRAM_NODE, SOLVER_STEP, Allowance, recording_backstops, spend, spending
from conclave.base.worker_iterator import iterate_in_worker
from conclave.checking.adapters.every_n.small_instances import small_violations
from conclave.checking.engine import engines
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes import wider_limits
from conclave.command.common import EXIT_OK
from conclave.command.main import main
from conclave.engines.bdd.discharge import discharge
from conclave.engines.smt.limits import Limits
from conclave.engines.smt.script import Obligation
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from conclave.semantics.results.engine_names import EVERY_N, SIMULATE
from tests.fast_clock import FAST, set_clock_speed
from tests.verdicts.timing.counting_standby import standby

FENCING = """
from conclave import Election, Map, Range, Var, rule, within


class Fencing(Election):
    latest = Var(Range(12))
    token = Map(Election.Node, Range(12))

    @rule(i=Election.Node)
    def acquire(self, i):
        within(self.latest < 3)
        self.latest += 1
        self.token[i] = self.latest

    def is_leader(self, i):
        return self.token[i] == self.latest and self.latest % 2 == 1
"""
BACKSTOP = "the search with wider limits stopped at its time limit"
PROVERS_OF_ONE_SIZE = [name for name in engines() if name not in (EVERY_N, SIMULATE)]


@pytest.fixture(autouse=True)
def model(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(WIDENING_SECONDS, "0.2")
    monkeypatch.setattr(budgets, "WALK_STEPS", 500)  # these runs have their own tests
    Path("fencing.py").write_text(FENCING)


def run(engine: str) -> int:
    return main(["run", "./fencing.py", "n=3", "--property", "uniqueness", "--engine", engine, "--json"])


def check_suite(engine: str) -> int:
    lines = ['model = "fencing.py"', "[[configuration]]", "parameters = { n = 3 }", 'only = ["uniqueness"]']
    Path("suite.toml").write_text("\n".join([*lines, f'engine = "{engine}"']))
    return main(["check", "suite.toml", "--processes", "1"])


@pytest.mark.parametrize("command", [run, check_suite])
@pytest.mark.parametrize("engine", PROVERS_OF_ONE_SIZE)
def test_widening_ends_near_its_budget(engine, command, capsys, monkeypatch):
    allowance = Allowance(0.2, "the search with wider limits")
    monkeypatch.setattr(wider_limits, "Allowance", lambda *_: allowance)
    assert command(engine) == EXIT_OK
    assert allowance.spent < 1  # a search notices the end only at its next poll
    assert BACKSTOP not in capsys.readouterr().out


def test_diagrams_spend_the_same_work_in_a_worker_and_in_a_thread(monkeypatch):
    def new_nodes() -> int:
        allowance = Allowance(0.1)
        monkeypatch.setattr(wider_limits, "Allowance", lambda *_: allowance)
        run("bdd")
        return allowance.counts[DIAGRAM_NODE]

    in_worker = new_nodes()
    monkeypatch.setattr("conclave.checking.adapters.bdd.verdicts.is_worker", lambda: True)
    assert new_nodes() == in_worker > 0


def test_a_worker_stops_at_the_allowance_of_its_parent():
    def items():
        for _ in range(100):
            spend(DIAGRAM_NODE, 10)
            check_deadlines()
        yield

    allowance = Allowance(DIAGRAM_NODE.seconds(25))
    with spending(allowance), pytest.raises(OutOfTime):
        list(iterate_in_worker("a proof", items()))
    assert allowance.counts == Counter({DIAGRAM_NODE: 30})


def test_a_hard_obligation_gets_only_the_steps_that_are_left():
    preamble = [f"(declare-const {name} (_ BitVec 24))" for name in "xy"]
    remainder = Obligation("division", ("(distinct x (bvadd (bvmul (bvudiv x y) y) (bvurem x y)))",))
    allowance = Allowance(SOLVER_STEP.seconds(100_000))
    with spending(allowance) as deadline, under_deadline(deadline):
        assert isinstance(discharge(preamble, [remainder], Limits(), threads=2).stopped, OutOfTime)
    assert 100_000 <= allowance.counts[SOLVER_STEP] < 200_000


def test_the_limits_of_a_solver_end_with_the_allowance():
    with spending(Allowance(SOLVER_STEP.seconds(10))):
        limits = Limits()
        assert not limits.is_over
        spend(SOLVER_STEP, 11)
        assert limits.is_over


@pytest.fixture
def uncounted_widening(monkeypatch):
    """No work is charged, and the backstop is near."""
    monkeypatch.setattr(Allowance, "charge", lambda *_: None)
    monkeypatch.setattr(work, "BACKSTOP_MARGIN_SECONDS", 0.0)
    monkeypatch.setattr(work, "BACKSTOP_FACTOR", 1)


def test_a_result_says_that_the_backstop_has_struck(uncounted_widening, capsys):
    assert run("bdd") != EXIT_OK
    result = json.loads(capsys.readouterr().out)
    assert sum(BACKSTOP in note for note in result["notes"]) == 1
    verdict = result["properties"]["uniqueness"]
    assert (verdict["verdict"], verdict["cause"]) == ("unknown", "time")
    assert BACKSTOP in verdict["reason"] and "--wider 4" in verdict["reason"]


@pytest.mark.parametrize("threads", [1, 2])
def test_the_backstop_of_a_silent_link_leaves_no_proof_within_a_stall(threads, monkeypatch):
    def verdict(**parameters):
        model = standby("up", "alone", 6, 100)(**parameters)
        return run_engine(Request(model, properties=["uniqueness"], threads=threads, is_single=True), "auto").verdict(
            "uniqueness"
        )

    monkeypatch.setattr(wider_limits, "FACTORS", ())
    monkeypatch.setenv(WIDENING_SECONDS, "60")
    assert verdict().sign == "✗"
    monkeypatch.setattr(Allowance, "is_overdue", lambda allowance: "silent link" in allowance.purpose)
    assert verdict().reason.startswith("no violation for stalls up to 200, but the search with a silent link stopped")
    assert verdict(longest_stall=200).sign == "✓"


class AllLead(Election):
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def lead(self, i):
        self.leads[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_slow_machine_finds_the_violation_of_a_small_instance(monkeypatch):
    set_clock_speed(monkeypatch, FAST)
    assert small_violations(AllLead(n=9), ["uniqueness"], sizes=(1, 2)) == {"uniqueness": 2}


def test_a_suite_says_that_the_backstop_has_struck(uncounted_widening, capsys):
    assert check_suite("bdd") != EXIT_OK
    assert BACKSTOP in capsys.readouterr().out


@pytest.mark.parametrize(
    ("polls", "computed", "strikes"),
    [(1, 100, True), (1000, 0, True), (1, 0, False)],
    ids=["computing", "waiting for a worker", "paused"],
)
def test_the_backstop_counts_all_time_but_pauses(polls, computed, strikes, monkeypatch):
    share = 0.0
    monkeypatch.setattr(time, "monotonic", lambda: 100 * share)
    monkeypatch.setattr(time, "process_time", lambda: computed * share)
    with recording_backstops() as overdue, spending(Allowance(2.5)) as deadline:
        for _ in range(polls):
            share += 1 / polls
            is_over = deadline.is_over
    assert is_over == bool(overdue) == strikes

"""Without ``--seconds``, the marks and their limits depend neither on the clock, nor on the threads or their speed."""

import os
import time

import pytest

from conclave import Election, Network, Param, Range, Var, receive, restart_timer, rule, timeout, when
from conclave.base import budgets
from conclave.base.deadline import Deadline
from conclave.checking.agenda import table
from conclave.checking.run_engine import run_engine
from conclave.checking.scopes.report import Report, StandInAnswer
from conclave.checking.scopes.sequence import EasierScope
from conclave.engines.zones.search import ZoneSearch
from conclave.language.data.variant import copy_model
from conclave.models.bully import Bully
from conclave.semantics.requests.request import Request
from conclave.semantics.requests.widening import WIDENING_SECONDS
from tests.checking.agenda.pacing import guess, only, work
from tests.checking.scopes.heartbeats import DOES_NOT_FOLD, FOLDS
from tests.checking.scopes.slow_machine import checked

BITS = 14
HERE = os.getpid()


class Guesser(Election):
    """A stall of 350 lets node 1 guess a code, and one code gives two leaders. No shorter stall shows that."""

    n = Param(2)
    latency = Param(7)
    stage = Var(Range(3))
    code = Var(Range(2 << BITS), initial=1)
    net = Network(Election.Node, carries=bool)

    @timeout(after=100, by=None)
    def beat(self):
        when(self.stage < 2)
        self.net.send(0, 1, True)

    @timeout(after=300, by=None)
    def suspect(self):
        when(self.stage == 0)
        self.stage = 1

    @timeout(after=150, by=None)
    def confirm(self):
        when(self.stage == 1)
        self.stage = 2

    @receive(net)
    def on_beat(self, i, sender, message):
        when(message or i == 0)
        if self.stage < 2:
            self.stage = 0
            restart_timer(self.suspect)

    @rule(bit=Range(2), by=None, prompt=True)
    def guess(self, bit):
        when(self.stage == 2 and self.code < 1 << BITS)
        self.code = 2 * self.code + bit

    def is_leader(self, i):
        return i == 0 or self.code == (1 << BITS) + 0b11010010110011


@pytest.fixture(autouse=True)
def short_agenda(monkeypatch):
    """The attempts begin so early that they matter to small models."""
    monkeypatch.setenv(WIDENING_SECONDS, "0.01")
    monkeypatch.setattr("conclave.engines.zones.search._SLICE", 1 << 15)
    monkeypatch.setattr(budgets, "WORK_ALONE", 0.0)
    monkeypatch.setattr(budgets, "HEAD_START_WORK", 0.0)
    monkeypatch.setattr(budgets, "LEAD_WORK", 0.1)
    monkeypatch.setattr(table, "ATTEMPTS", (table.NO_STALL, table.ENOUGH_STALL))


def marks(model, properties=(), threads=2, clock=1.0, slow=None):
    """Return the marks and limits. ``slow`` is "question" or "workers", whose slices of zones then take longer."""
    expand = ZoneSearch._expand

    def slowly(search, *arguments):
        if slow == ("question" if os.getpid() == HERE else "workers"):
            time.sleep(0.01)
        return expand(search, *arguments)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ZoneSearch, "_expand", slowly)
        patch.setattr(Deadline, "elapsed", property(lambda own: clock * (time.perf_counter() - own.started)))
        result = run_engine(Request(model, properties=properties, threads=threads, is_single=True), "auto")
    return {one.property: (one.sign, [limit.text for limit in one.bounded_by]) for one in result.verdicts}


MACHINES = [
    {"clock": 0.1, "slow": "workers"},
    {"clock": 10, "slow": "question"},
    {"threads": 1},
    {"threads": 1, "clock": 1000},
]


@pytest.mark.parametrize(("enough", "sign"), [(0.3, "◐"), (30.0, "✗")])
def test_a_check_settles_after_the_same_work(enough, sign, monkeypatch):
    monkeypatch.setattr(budgets, "LEAST_WORK_AFTER_ANSWERS", enough)
    first, *others = (marks(Guesser(), ["uniqueness"], **machine) for machine in MACHINES)
    assert first["uniqueness"][0] == sign
    assert others == [first] * len(others)


@pytest.mark.parametrize(
    "model",
    [
        lambda: FOLDS(crashes=1),
        lambda: DOES_NOT_FOLD(crashes=1),
        lambda: FOLDS(crashes=1, latency=50, resolution=50),
        lambda: Bully(n=3, crashes=1),
    ],
    ids=["folds", "does not fold", "ticks", "no durations"],
)
def test_all_machines_agree(model, monkeypatch):
    monkeypatch.setattr(budgets, "LEAST_WORK_AFTER_ANSWERS", 0.1)
    first, *others = (marks(model(), **machine) for machine in MACHINES)
    assert others == [first] * len(others)


@pytest.mark.parametrize("threads", [1, 2])
@pytest.mark.parametrize("sleeper", ["question", "attempt"])
def test_a_report_counts_after_its_work_whoever_is_faster(threads, sleeper, monkeypatch):
    """With a share of a half, 1 second of the attempt is 2 of the question. It begins at the first milestone."""
    violation = run_engine(Request(FOLDS(), properties=["uniqueness"])).verdict("uniqueness")
    milestones = []

    def search(question, check):
        for _ in range(10):
            time.sleep(0.01 * (sleeper == "attempt"))
            work(question, 0.1)
        yield Report(answers=[StandInAnswer(table.RANDOM_RUNS.stand_in, violation)])

    def ask(question, engine):
        while True:
            time.sleep(0.01 * (sleeper == "question"))
            milestones.append(question)
            work(question, 0.3)

    monkeypatch.setattr("conclave.checking.run_engine.dispatch", ask)
    monkeypatch.setattr(budgets, "LEAD_WORK", 100.0)
    monkeypatch.setattr(budgets, "FIRST_TABLE_WORK", 0.0)  # the first runs would find it before the attempt
    with only(guess(search, share=lambda _: 0.5)):
        result = run_engine(Request(FOLDS(), properties=["uniqueness"], threads=threads, is_single=True))
    assert [*result.violated] == ["uniqueness"] and len(milestones) == 1 + 7


@pytest.mark.soundness
def test_a_shorter_stall_gives_its_limit_to_a_proof_that_lacks_it(monkeypatch):
    """A stall that is a parameter belongs to the question, so the check of such a copy lists no limit."""
    monkeypatch.setattr(EasierScope, "model", lambda scope, model: copy_model(model, parameters=scope.changes))
    monkeypatch.setattr(budgets, "LEAST_WORK_AFTER_ANSWERS", 1.0)
    verdict = checked(DOES_NOT_FOLD(crashes=1), longest=551)[0].verdict("recovery")
    assert (verdict.sign, verdict.qualifier) == ("◐", " for stalls up to 551")

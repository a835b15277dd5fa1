"""What a few states decide does not wait for all the others."""

import pytest

from conclave import Among, Election, Instant, Map, Param, Range, check, initial, rule, timeout
from conclave.base import budgets
from conclave.checking.agenda.table import SOME_UNTIL_GOAL
from conclave.checking.further import initial_goals
from conclave.checking.run_engine import run_engine
from conclave.questions.time_method import time_method
from conclave.refuting.first_runs.first_runs import take_first_runs
from conclave.refuting.first_runs.orderly import OrderlyRun
from conclave.refuting.walks.stepper import LOOK_UP
from conclave.semantics.requests.request import Request
from conclave.verdicts.decision import decide
from tests.fast_clock import FAST, set_clock_speed


class Slip(Election):
    seen = Map(Election.Node, Instant)
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=100)
    def poll(self, i):
        self.seen[i] = self.now(i)
        self.leads[i] = self.now(i) - self.seen[i] > 300

    def is_leader(self, i):
        return self.leads[i]


def test_the_first_runs_pay_for_their_search_for_a_loop(monkeypatch):
    has_repeated = OrderlyRun._has_repeated
    left = iter(range(int(4 * budgets.LEADERLESS_RUN_STEPS / LOOK_UP)))
    compared = []

    def counted(run, start):
        assert next(left, None) is not None
        compared.append(run._stepper.work.steps)
        assert len(compared) < 2 or compared[-1] != compared[-2]
        return has_repeated(run, start)

    monkeypatch.setattr(OrderlyRun, "_has_repeated", counted)
    take_first_runs(Request(Slip(n=2), is_single=True), "auto")
    assert compared
    assert "termination" in check(Slip, n=2).violated


class Busy(Election):
    always = Param(True)
    leads = Map(Election.Node, bool, initial=lambda m: Among([[True, False, False], [False, m.always, False]]))
    jobs = Map(Election.Node, Range(200))

    @rule(i=Election.Node)
    def work(self, i):
        self.jobs[i] = (self.jobs[i] + 1) % 200

    def is_leader(self, i):
        return self.leads[i]


@pytest.mark.parametrize("always", [True, False])
def test_a_goal_of_all_initial_states_needs_no_search(always):
    result = run_engine(Request(Busy(n=3, always=always), is_single=True, max_states=100))
    verdict = result.verdict("termination")
    assert result.verdict("uniqueness").sign == "?"
    assert verdict.is_proof == verdict.is_met_initially == always


class BusyAtFirst(Busy):
    @initial
    def has_leader(self):
        return any(self.leads[i] for i in self.Node)


@pytest.mark.parametrize(("work", "is_proved"), [(1.0, True), (1e-6, False)])
def test_work_and_not_time_limits_the_test_of_initial_states(monkeypatch, work, is_proved):
    request = Request(BusyAtFirst(n=3), max_states=100)
    result = run_engine(request)
    set_clock_speed(monkeypatch, FAST)
    monkeypatch.setattr(initial_goals, "_WORK", work)
    decided = decide(result, initial_goals.initial_goals(request, result))
    assert decided.verdict("termination").is_proof == is_proved


class Coarse(Election):
    leads = Map(Election.Node, bool)

    @timeout(i=Election.Node, after=2)
    def take_over(self, i):
        self.leads[i] = i == 0

    def is_leader(self, i):
        return self.leads[i]


def test_a_model_of_few_ticks_is_also_searched_up_to_the_first_leader():
    request = Request(Coarse(n=2), is_single=True)
    assert not time_method(request).is_by_zones
    assert SOME_UNTIL_GOAL.applies(request)

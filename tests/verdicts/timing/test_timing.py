"""What a user is told about a model with ``@timeout``. Each expected verdict follows from its model by hand."""

import pytest

from conclave import (
    Election,
    Map,
    Network,
    Optional,
    Param,
    Range,
    Timer,
    Var,
    check,
    check_faults,
    eventually,
    invariant,
    receive,
    rule,
    step,
    temporal,
    timeout,
    when,
)
from conclave.base.deadline import Cause
from conclave.checking import run_engine
from conclave.errors import ModelMistake, UsageError
from conclave.language.timeouts.budget import budget_of
from conclave.questions.unknown import all_unknown
from conclave.semantics.results.limits import LimitKind
from conclave.semantics.results.verdict import Outcome, Stop
from tests.verdicts.timing.elections import Claim, Impatient, Node, RandomClaim

pytestmark = pytest.mark.filterwarnings("error:early_timeouts=")


def timing_of(verdict):
    return [limit.text for limit in verdict.limits if limit.kind is LimitKind.TIMING]


@pytest.mark.soundness
@pytest.mark.costly
@pytest.mark.parametrize(("patience", "floods"), [(3, False), (3, True), (9, False)])
def test_a_bug_that_needs_several_early_timeouts_is_found_by_default(patience, floods):
    verdict = check(Impatient, patience=patience, floods=floods).violated["uniqueness"]
    assert sum(name.startswith("ping_early") for name in verdict.trace.names) == patience
    assert f"With early_timeouts={patience - 1}, {verdict.property} holds" in verdict.why


def test_so_is_a_small_model_that_stops_electing():
    class GivesUp(Impatient):
        claims = ("recovery",)

        def is_leader(self, i):
            return i == 0 and self.missed < self.patience

    assert "recovery" in check(GivesUp).violated
    assert check(GivesUp, early_timeouts=2).holds


def test_a_stated_budget_is_the_question():
    run = check(Impatient, early_timeouts=1, patience=2)
    assert run.holds and "at most 1 early timeout" in run.verdict("uniqueness").scope


def test_the_bound_is_named_if_any_timing_is_out_of_reach():
    run = check(Impatient, patience=100_000, floods=True)
    assert timing_of(run.verdict("uniqueness")) == ["runs with at most 3 early timeouts"]
    assert any("were sampled" in note for note in run.notes)


def test_runs_beyond_the_covered_bound_are_sampled(monkeypatch):
    monkeypatch.setattr("conclave.base.budgets.EARLY_TIMEOUTS_STATES", 4)
    assert "uniqueness" in check(Impatient, patience=5, floods=True).violated


def test_two_early_timeouts_are_covered_if_three_have_too_many_states(monkeypatch):
    dispatch = run_engine.dispatch

    def give_up_beyond_two(request, engine):
        if engine == "explorer" and budget_of(request.model) not in (1, 2):
            return all_unknown(request, engine, Stop(Cause.MEMORY, "too many states"))
        return dispatch(request, engine)

    monkeypatch.setattr(run_engine, "dispatch", give_up_beyond_two)
    verdict = check(Impatient, patience=100_000).verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS and timing_of(verdict) == ["runs with at most 2 early timeouts"]


def test_a_search_that_runs_out_of_time_leaves_the_smaller_bound(monkeypatch):
    monkeypatch.setattr("conclave.questions.follow_up.SEARCH_SHARE", 0)
    verdict = check(Impatient, patience=100_000, seconds=1000).verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS and timing_of(verdict) == ["runs with at most 1 early timeout"]


def test_without_early_timeouts_a_verdict_relies_on_timing():
    run = check(Impatient, early_timeouts=0)
    assert timing_of(run.verdict("uniqueness")) == ["runs with no early timeout"]
    assert any("rely on timing" in line for line in run.assumptions)


def test_the_table_of_faults_has_a_row_for_early_timeouts():
    table = check_faults(Impatient, patience=1)
    assert list(table.row("early timeout").violated) == ["uniqueness"]
    assert not table.row("no fault").violated


def test_fixed_timeouts_may_tie_forever(trials):
    run = check(Claim, early_timeouts=0)
    assert {"termination", "decides"} <= run.violated.keys()
    assert any("@timeout(random=True) for claim" in note for note in run.notes)


@pytest.mark.parametrize("budget", [0, "unlimited"])
def test_random_timeouts_stop_tying_and_the_verdict_says_so(budget):
    run = check(RandomClaim, early_timeouts=budget)
    assert list(run.violated) == ["nobody claims late"]
    for name in ("termination", "decides"):
        assert run.verdict(name).outcome is Outcome.HOLDS
        assert "finitely many ties" in run.verdict(name).qualifier
    assert run.violated["nobody claims late"].trace.loop_start is None


class Turns(Election):
    """Node 0 times out forever without effect. Node 1 leads when it times out."""

    claims = ("termination",)
    n = Param(2)
    leads = Var(bool)
    busy = Var(bool)

    @timeout(i=Node)
    def expire(self, i):
        self.busy = True
        self.leads = self.leads or i == 1

    @rule
    def rest(self):
        when(self.busy)
        self.busy = False

    def is_leader(self, i):
        return self.leads and i == 1


def test_no_timeout_starves_another():
    assert check(Turns, early_timeouts=0).holds


class Heartbeats(Election):
    """Node 0 leads and beats forever. If the timeout of node 1 expires, nobody leads any more."""

    claims = ("recovery",)
    n = Param(2)
    trusts = Param(False, "whether the timer runs only while node 0 is suspected")
    is_deposed = Var(bool)
    net = Network(Node, carries=bool)

    @rule(i=Node)
    def beat(self, i):
        when(self.is_leader(i) and self.net.count(0, 1) == 0)
        self.net.send(0, 1, True)

    @receive(net)
    def on_beat(self, i, sender, message):
        pass

    @timeout(i=Node)
    def depose(self, i):
        when(i == 1 and not self.is_deposed and (self.suspects(1, 0) or not self.trusts))
        self.is_deposed = True

    def is_leader(self, i):
        return i == 0 and not self.is_deposed


class TimedHeartbeats(Heartbeats):
    @timeout(i=Node)
    def beat(self, i):
        super().beat(i)


@pytest.mark.parametrize("engine", ["auto", "por", "bdd", "induction"])
def test_a_timeout_that_heartbeats_starve_gives_no_tick(engine):
    verdict = check(Heartbeats, engine=engine, early_timeouts=0, seconds=20).verdict("recovery")
    assert verdict.outcome is Outcome.UNKNOWN
    assert engine != "auto" or "depose never expires while beat keeps the model busy" in verdict.reason


def test_heartbeats_starve_nothing_if_they_are_timeouts_or_no_timer_runs():
    assert "recovery" in check(TimedHeartbeats, early_timeouts=0).violated
    assert check(Heartbeats, trusts=True, early_timeouts=0).holds


def test_a_loop_that_starves_a_timeout_is_no_counterexample():
    class Waits(Heartbeats):
        @temporal
        def is_deposed_in_the_end(self):
            return eventually(step("depose"))

    assert check(Waits, early_timeouts=0).verdict("is deposed in the end").outcome is Outcome.UNKNOWN


def test_a_timeout_does_not_wait_for_a_paused_node():
    assert check(Impatient, patience=1, early_timeouts=0).holds
    assert "uniqueness" in check(Impatient, patience=1, early_timeouts=0, pauses=1).violated


class BesideTimer(Election):
    claims = ("uniqueness",)
    n = Param(1)
    lease = Timer(most=2, initial=2)
    left = Var(Optional(Range(3)))

    @timeout(i=Node)
    def look(self, i):
        when(self.left is None)
        self.left = self.lease

    def is_leader(self, i):
        return True

    @invariant
    def sees_no_tick(self):
        return self.left in (None, 2)

    @invariant
    def sees_a_tick(self):
        return self.left != 2


class PromptBesideTimer(BesideTimer):
    @timeout(i=Node, prompt=True)
    def look(self, i):
        super().look(i)


def test_timeouts_and_ticks_do_not_wait_for_each_other_unless_prompt():
    assert check(BesideTimer, early_timeouts=0).violated.keys() == {"sees no tick", "sees a tick"}
    assert check(PromptBesideTimer, early_timeouts=0).violated.keys() == {"sees a tick"}


def test_a_proof_for_every_n_is_about_any_timing():
    class First(Election):
        leader = Var(Optional(Node))

        @timeout(i=Node)
        def take(self, i):
            when(self.leader is None)
            self.leader = i

        def is_leader(self, i):
            return self.leader == i

    verdict = check(First, engine="every-n", properties="uniqueness", early_timeouts=0).verdict("uniqueness")
    assert verdict.outcome is Outcome.HOLDS and "any number of early timeouts" in verdict.scope


class Hasty(Election):
    """Safe as long as the news of a leader arrives before the next timeout. The lowest node is the first to try."""

    leads = Map(Node, bool)
    knows = Map(Node, bool)
    net = Network(Node, carries=bool)

    @timeout(i=Node)
    def take(self, i):
        when(not self.knows[i] and not self.leads[i] and (i == 0 or self.leads[0]))
        self.leads[i] = True
        for j in self.Node:
            self.net.send(i, j, True)

    @receive(net)
    def on_news(self, i, sender, message):
        self.knows[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_a_counterexample_for_every_n_keeps_the_budget():
    def verdict(**budget):
        return check(Hasty, engine="every-n", properties="uniqueness", **budget).verdict("uniqueness")

    assert verdict().trace.names == ["take(i=0)", "take_early(i=1)"]
    assert verdict(early_timeouts=0).outcome is Outcome.UNKNOWN


def test_a_model_may_give_the_budget_a_default():
    class Synchronous(Impatient):
        early_timeouts = Param(0)

    assert check(Synchronous, patience=1).holds
    assert not check(Synchronous, patience=1, early_timeouts=1).holds


def test_a_model_without_timeouts_has_no_budget():
    with pytest.raises(UsageError, match="no parameter early_timeouts"):
        check("bully", early_timeouts=1)


def test_mistakes_name_their_remedy():
    with pytest.raises(ModelMistake, match="takes its parameters by name"):
        timeout(150)
    with pytest.raises(ModelMistake, match="write random=True"):
        timeout(i=Node, random=Range(3))
    with pytest.raises(ModelMistake, match="choose another name"):

        class Clash(Turns):
            early_timeouts = Var(bool)

    class Namesake(Turns):
        @rule
        def expire_early(self):
            pass

    with pytest.raises(ModelMistake, match="rename one of them"):
        Namesake()

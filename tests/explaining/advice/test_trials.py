"""Advice and *Why* say only what is so. The reference is a check of the source after the edit."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from conclave import check
from conclave.base import budgets
from conclave.command.main import main
from conclave.explaining.advice import advise
from conclave.explaining.advice.terms import declare_term
from conclave.workers.runner import Runner
from tests.editing import edited
from tests.hints.flawed_elections import HASTY, HEAD, STALE, STANDBY, TIES, advice_of, explore
from tests.language.snippets import load_class
from tests.random_cases import cases

pytestmark = [pytest.mark.filterwarnings("ignore:no node leads"), pytest.mark.usefixtures("trials")]


def advice_on(word, run):
    return next((note for note in run.notes if word in note and not note.startswith("assumed")), "")


@pytest.mark.parametrize("wins", ["True", "False", "i == 0"])
def test_random_is_offered_if_and_only_if_it_helps(wins):
    body = TIES.format(wins=wins)
    advice = advice_on("random=True", explore(body, early_timeouts=0))
    helps = explore(edited(body, "@timeout(i=Node", "@timeout(i=Node, random=True"), early_timeouts=0).holds
    assert bool(advice) == advice.endswith("termination holds.") == helps


CLIMBS = """
    claims = ("termination",)
    term = Map(Node, Counter(spread={spread}))
    turns = Var(Range(20))
    @rule
    def climb(self):
        when(not self.leads[0])
        self.term[0] += 1
        self.turns += 1
        self.leads[0] = self.turns == {height} and self.term[0] > self.term[1]
"""


@pytest.mark.middle
@settings(max_examples=cases(8))
@given(st.integers(1, 3), st.integers(4, 15))
def test_a_spread_that_is_too_small_needs_no_advice(spread, height):
    run = explore(CLIMBS.format(spread=spread, height=height))
    assert run.verdict("termination").sign == "✓" and not advice_on("spread=", run)


def test_verdicts_are_printed_before_the_trials(tmp_path, capsys, monkeypatch):
    printed = []
    monkeypatch.setattr(advise, "run_trials", lambda *_: printed.append(capsys.readouterr().out) or [])
    file = tmp_path / "stale.py"
    file.write_text(HEAD + STALE)
    main(["run", str(file), "--engine", "explorer"])
    assert "✗ uniqueness" in printed[0] and "def term_of" not in printed[0] + capsys.readouterr().out


def test_a_trial_without_a_verdict_prints_nothing(monkeypatch):
    run = explore(STALE)
    assert advice_on("term_of", run)
    monkeypatch.setattr(budgets, "TRIAL_WORK", 1e-9)
    assert advice_of(run) == []


def is_term_suggested(run):
    verdict = run.verdict("uniqueness")
    return any(declare_term(run, verdict, verdict.trace))


def test_term_of_is_dropped_if_leaders_can_share_a_term():
    body = edited(STALE, "self.term[i] = max", "self.term[i] = self.term[1 - i] if is_stale else max")
    body = edited(edited(body, "i=Node", "i=Node, is_stale=bool"), "take(self, i)", "take(self, i, is_stale)")
    run = explore(body)
    assert run.violated and not advice_on("term_of", run)
    assert is_term_suggested(explore(body)), "only the trial can have dropped it"


@pytest.mark.filterwarnings("ignore:no two nodes ever have the same term")
def test_term_of_is_dropped_if_uniqueness_then_holds_vacuously():
    """No two nodes ever have the same number, so it would excuse any two leaders."""
    body = edited(edited(STALE, "Range(3))", "Range(5), initial=[1, 2])"), "max(self.term.values()) + 1", "i + 3")
    assert explore(f"{body}    def term_of(self, i): return self.term[i]\n").verdict("uniqueness").vacuous
    assert not advice_on("term_of", explore(body))
    assert is_term_suggested(explore(body)), "only the trial can have dropped it"


def test_a_setting_must_help_with_all_faults():
    assert advice_on("silence=3", explore(HASTY, slow_links=0)).endswith("With silence=3, uniqueness holds.")
    assert not advice_on("silence=", explore(HASTY, slow_links=1))


def test_one_thread_tries_advice_without_a_fork(monkeypatch):
    monkeypatch.delattr("os.fork")
    assert "holds" in advice_on("silence=3", explore(HASTY, slow_links=0, threads=1))


def test_a_stall_gets_no_advice(monkeypatch):
    monkeypatch.setattr(Runner, "task", lambda *_: pytest.fail("a trial has started"))
    assert advice_of(explore(STANDBY)) == []


SNATCHES = """
    claims = ("recovery",)
    holder = Var(Node)
    @timeout(i=Node)
    def snatch(self, i):
        when(not self.leads[i] and (i == self.holder or {reason}))
        self.holder = i
        for j in self.Node:
            self.leads[j] = j == i
    def leader_of(self, i):
        return self.holder
"""


@pytest.mark.parametrize("faults", [{"links": "any"}, {"cut_links": 1}, {"crashes": 1}])
@pytest.mark.parametrize("reason", ["True", "self.suspects(i, self.holder)"])
def test_no_fault_is_needed_only_if_the_model_fails_without_faults(reason, faults):
    why = explore(SNATCHES.format(reason=reason), n=3, early_timeouts=1, **faults).verdict("recovery").why
    assert "No fault is needed" not in why or reason == "True"


@pytest.mark.parametrize("fair", ['"weak"', '"strong"', "None"])
def test_the_order_is_blamed_only_if_a_fair_run_avoids_the_step(fair):
    body = edited(SNATCHES.format(reason="True"), "@timeout(i=Node", f"@rule(i=Node, fair={fair}")
    why = check(load_class(edited(HEAD, "bool)", "bool, initial=[True, False])") + body)).verdict("recovery").why
    assert ("as soon as it is enabled" in why) == (fair == "None")


def test_why_names_the_early_timeout_that_makes_a_leader():
    body = """
    claims = ("uniqueness",)
    @rule(i=Node)
    def take(self, i):
        when(i == 0 and not any(self.leads.values()))
        self.leads[0] = True
        self.net.send(0, 1, True)
    net = Network(Node, carries=bool)
    has_heard = Var(bool)
    @receive(net)
    def on_leader(self, i, sender, message):
        self.has_heard = True
    @timeout(i=Node)
    def give_up(self, i):
        when(i == 1 and not self.has_heard)
        self.leads[1] = True
"""
    run = explore(body)
    assert "when give_up expires early" in run.verdict("uniqueness").why
    assert advice_of(run) == []


def test_a_trial_names_its_early_timeouts():
    """The check of the edited model allows any number, and may find a violation with more."""
    advice = advice_on("random=True", explore(TIES.format(wins="True")))
    assert advice.endswith("for stand and early_timeouts=1, termination holds.")


def test_a_trial_names_a_bound_that_stops_time():
    body = """
    beats = Network(Node, carries=bool)
    @timeout(after=1)
    def beat(self):
        within(self.beats.count(0, 1) < 1)
        self.beats.send(0, 1, True)
    @receive(beats)
    def hear(self, i, sender, message):
        pass
"""
    advice = advice_on("term_of", explore(STALE + body))
    assert "no message later than the bound on its link allows" in advice

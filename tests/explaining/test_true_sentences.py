"""Small models of which a sentence could easily say more than is so. The expected facts are read off their code."""

from dataclasses import replace
from typing import Literal

import pytest

from conclave import (
    Anything,
    Election,
    Fifo,
    Map,
    Model,
    Network,
    Optional,
    Range,
    Record,
    Uniform,
    Var,
    check,
    invariant,
    receive,
    restart_timer,
    rule,
    timeout,
    when,
)
from conclave.command.main import main
from conclave.command.progress import progress_line
from conclave.command.show_scope import scope_text
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.language.steps import Step
from conclave.semantics.requests.progress import Progress
from conclave.semantics.traces.replay import replay
from tests.explaining.why.asking import ask, text_of, violation

Entry = Record(rank=Range(4))


class GivesUp(Election):
    gave_up = Map(Election.Node, bool)
    is_unlucky = Var(bool, initial=Anything)
    leads = Map(Election.Node, bool)

    @rule(i=Election.Node)
    def campaign(self, i):
        when(not self.gave_up[i])
        self.leads[i] = not self.is_unlucky
        self.gave_up[i] = True

    def is_leader(self, i):
        return self.leads[i]


def test_the_step_that_has_left_a_value_as_it_was_could_change_it():
    (reply,) = ask(violation(GivesUp, "termination", n=1), "leads[0]")
    assert "campaign(i=0) could change leads[0], but is disabled after step 1" in text_of(reply)


class Line(Model):
    queue = Fifo(Entry, capacity=4)
    served = Var(Range(9))

    @rule
    def join(self):
        when(len(self.queue) < 3)
        self.queue.append(Entry(rank=len(self.queue) + 1))

    @rule
    def serve(self):
        when(len(self.queue) == 3)
        self.queue.append(Entry(rank=0))
        self.served = self.queue[0].rank + self.queue[1].rank + self.queue[3].rank

    @invariant
    def none_served(self):
        return self.served == 0


def test_an_element_has_had_its_value_since_it_was_added():
    text = text_of(*ask(violation(Line, "none served"), "served"))
    assert "queue[0].rank = 1 since step 1" in text
    assert "queue[1].rank = 2 since step 2" in text
    assert "queue[3].rank = 0 from line" in text


class Resets(Model):
    x = Var(Range(3), initial=Anything)

    @rule
    def reset(self):
        self.x = 0


class ResetsInBranch(Resets):
    def reset(self):
        if self.x < 2:
            self.x = 0
        else:
            self.x = 1


@pytest.mark.parametrize("model", [Resets, ResetsInBranch])
def test_no_if_is_blamed_for_a_write_that_changes_nothing(model):
    (note,) = [note for note in check(model).notes if "can be taken forever" in note]
    assert "not if" not in note


class Trap(Model):
    counted = {"tries": "risk"}
    place = Var(Literal["start", "goal", "trap"])

    @rule(wins=Uniform(bool))
    def risk(self, wins):
        when(self.place == "start")
        self.place = "goal" if wins else "trap"

    def done(self):
        return self.place == "goal"


def test_a_cost_is_infinite_if_every_scheduler_may_miss_the_goal(capsys):
    main(["chance", f"{__file__}:Trap", "--until", "done"])
    assert "tries infinite in expectation" in " ".join(capsys.readouterr().out.split())


class Impatient(Election):
    """No message is ever received, so only the first timeout is due."""

    tries = Var(Range(7))
    net = Network(Election.Node, carries=None, capacity=6)

    @timeout(i=Election.Node)
    def retry(self, i):
        when(i == 0 and self.tries < 6)
        self.tries += 1
        self.net.send(0, 1, None)

    @receive(net)
    def on_message(self, i, sender, message):
        pass

    @invariant
    def few_in_transit(self):
        return self.net.count(0, 1) < 5

    def is_leader(self, i):
        return i == 0


def test_only_timeouts_that_are_not_due_are_early_and_all_are_named():
    result = check(Impatient, n=2, early_timeouts="unlimited", properties="few in transit")
    found = result.violated["few in transit"]
    steps = [Step("retry_early", step.step.arguments) for step in found.trace]
    all_early = replace(found, trace=replay(found.trace.model, found.trace.initial, steps))
    (shown,) = simplify_traces(replace(result, verdicts=(all_early,)), may_search=False).verdicts
    assert [step.rule.name for step in shown.trace] == ["retry", *["retry_early"] * 4]
    assert "expire early in steps 2, 3, 4 and 5" in shown.why


def test_a_scope_with_fewer_early_timeouts_than_a_run_names_its_properties():
    violated = check(Impatient, n=2, early_timeouts=4, properties="few in transit").violated["few in transit"]
    result = check(Impatient, n=2, early_timeouts=1, properties="uniqueness")
    proof = result.verdict("uniqueness")
    assert "only for" not in scope_text(result, [proof])
    assert "only for uniqueness: " in scope_text(result, [proof, violated])


class Removes(Election):
    """Node 0 sends heartbeats only to node 1."""

    leader = Map(Election.Node, Optional(Election.Node), initial=0)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=5)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @timeout(i=Election.Node, after=(10, 20), random=True)
    def give_up(self, i):
        when(i != 0)
        self.leader[i] = None

    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.give_up, i)

    def is_leader(self, i):
        return i == 0

    def leader_of(self, i):
        return self.leader[i]


class SaysSo(Removes):
    def can_hear(self, i, leader):
        return i != 2


def test_a_removed_member_gets_a_hint_that_works(capsys):
    main(["run", f"{__file__}:Removes", "n=3", "slow_links=0"])
    text = " ".join(capsys.readouterr().out.split())
    assert "if the cluster has removed node 2, say so in can_hear" in text
    assert "✗ no dead end" in text and "bad luck" not in text
    assert check(SaysSo, n=3, slow_links=0, properties="recovery").holds


class Verifies(Election):
    """The heartbeat comes too late to prevent a suspicion, and nothing restarts or stops the verification."""

    is_suspicious = Var(bool)
    has_taken_over = Var(bool)

    @timeout(i=Election.Node, after=30)
    def beat(self, i):
        when(i == 0)
        restart_timer(self.suspect, 1)

    @timeout(i=Election.Node, after=10)
    def suspect(self, i):
        when(i == 1 and not self.is_suspicious)
        self.is_suspicious = True

    @timeout(i=Election.Node, after=5)
    def verified(self, i):
        when(i == 1 and self.is_suspicious and not self.has_taken_over)
        self.has_taken_over = True

    def is_leader(self, i):
        return i == 0 or self.has_taken_over

    def leader_of(self, i):
        return i if self.is_leader(i) else 0


class RestartsTooLate(Verifies):
    def beat(self, i):
        when(i == 0)
        restart_timer(self.verified, 1)


@pytest.mark.parametrize("model", [Verifies, RestartsTooLate])
def test_no_restart_of_a_timer_is_missed(model):
    assert "restart" not in violation(model, "uniqueness", n=2).why


@pytest.mark.parametrize(
    ("rate", "text"), [(0.25, "0.25/s"), (452.4, "450/s"), (89_471, "89 000/s"), (2_340_000, "2.3 million/s")]
)
def test_progress_has_two_digits_of_any_rate(rate, text):
    assert f"({text})" in progress_line(Progress("search", rate=rate))

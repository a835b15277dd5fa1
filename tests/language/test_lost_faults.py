"""A fault that a model or its parameters ask for takes effect, or is refused. A name that it reads is its own."""

import pytest

from conclave import Crashes, Election, Model, check
from conclave.base.errors import ModelMistake, NoEffect
from conclave.semantics.results.scope_text import Method, setting_of
from conclave.systems.programs.build import model_class
from conclave.systems.programs.leaderless import LeaderlessSystem
from tests.language.own_names import ROLES, define, derive

HEARTBEATS = """
    net = Network(Range(2), carries=None)
    @timeout(i=Range(2), by="i", after=50)
    def beat(self, i):
        self.net.send(i, 1 - i, None)
    @receive(net)
    def hear(self, i, sender, message):
        restart_timer(self.beat, i)
"""
ACTOR = """
from conclave import *
class Node(Actor):
    {line}
    def on_start(self):
        self.leader = {leader}
"""


@pytest.mark.parametrize(
    ("base", "line", "words"),
    [
        (Election, "skew = 500", "needs an Instant"),
        (Election, "losses = 3,", "write a number"),
        (Election, "suspends = lambda m: 1", "write a number"),
        (Election, "order = 'unordered'", "write FIFO or ANY"),
        (Election, "pauses = 1,", "has `pauses` as a parameter.*it is a constant here"),
        (Election, "latency = (5, 200)", "is something else here"),
        (Model, "losses = Param(3)", "needs the base class UnreliableLinks"),
        (Model, "order = ANY", "needs the base class UnreliableLinks"),
        (Crashes, "partitions = 1", "needs the base class Partitions"),
    ],
)
def test_a_default_without_effect_is_refused_at_its_line(base, line, words):
    with pytest.raises(ModelMistake, match=words) as refusal:
        derive(base, f"    {line}{HEARTBEATS}")()
    assert refusal.value.position.line == (5 if base is not Election else 7)


@pytest.mark.parametrize(
    ("base", "lines"),
    [
        (Election, "skew = 1\n    lease = 3 - skew"),
        (Election, "latency = 2\n    age = Var(Range(latency + 1))"),
        (Model, "losses = 3\n    net = Network(Range(2), carries=None, losses=losses)"),
    ],
)
def test_a_constant_that_the_class_computes_with_is_the_models_own(base, lines):
    assert derive(base, f"    {lines}{ROLES['rule']}")().rules


@pytest.mark.parametrize("line", ["suspends = 1", "drift_rate = Param(0.01)", "losses = 3,"])
def test_an_actor_refuses_a_default_without_effect_unless_it_reads_it(line):
    name = line.split()[0]
    with pytest.raises(ModelMistake, match=f"{name} has no effect"):
        check(define(ACTOR.format(line=line, leader="0"))["Node"], n=1)
    reader = define(ACTOR.format(line=line, leader=f"0 if self.{name} else None"))["Node"]
    assert check(reader, n=1, properties="termination").holds


@pytest.mark.parametrize(
    ("method", "fault"),
    [
        ("reaches(self, i, j): return abs(i - j) < 2", "partitions"),
        ("reaches(self, i, j): return self.are_linked(i, j)", "broken_links"),
        ("suspects(self, i, j): return not self.alive[j]", "wrong_suspicions"),
        ("is_alive(self, i): return self.level[i] < 2", "crashes"),
    ],
)
def test_a_fault_that_the_models_own_method_ignores_is_refused(method, fault):
    model = derive(Election, f"    def {method}")
    assert model(n=2).rules
    with pytest.raises(NoEffect, match=f"{fault}=1 has no effect.*has replaced {method.partition('(')[0]}"):
        model(n=2, **{fault: 1})


@pytest.mark.parametrize(
    ("methods", "fault"),
    [
        ("reaches(self, i, j): return abs(i - j) < 2 and super().reaches(i, j)", "partitions"),
        ("reaches(self, i, j): return not self.broken[i][j]", "partitions"),
        ("reaches(self, i, j): return self.are_linked(i, j)", "cut_links"),
        ("is_alive(self, i): return self.level[i] < 2\n    def forget(self, i): self.level[i] = 2", "crashes"),
    ],
)
def test_a_fault_that_the_models_own_method_notices_is_allowed(methods, fault):
    assert derive(Election, f"    def {methods}")(n=2, **{fault: 1}).rules


def test_the_scope_names_an_own_fault_that_a_built_in_budget_turns_off():
    model = derive(Election, ROLES["fault"], "wrong_suspicion")(n=2)
    assert "no wrong_suspicion (wrong_suspicions=0)" in setting_of(model, Method.EXHAUSTIVE).faults


def test_the_scope_names_a_replaced_fault_that_its_budget_turns_off():
    model = derive(Election, "    @fault()\n    def partition(self): self.break_link(0, 1)")(n=2)
    assert "no partition (partitions=0)" in setting_of(model, Method.EXHAUSTIVE).faults


def test_a_timeout_that_restarts_its_timer_does_not_stand_for_its_namesake():
    body = "    @timeout(i=Election.Node, after=5)\n    def resume(self, i): restart_timer(self.resume, i)"
    with pytest.raises(ModelMistake, match="which pauses=1 asks for"):
        derive(Election, body)(n=2, pauses=1)


@pytest.mark.parametrize("limit", ["3", "Param(3)"])
def test_a_program_may_limit_the_time_without_a_leader(limit):
    source = f"from conclave import *\nclass Node(Program):\n    leader_within = {limit}\n    def main(self): pass"
    assert issubclass(model_class(define(source)["Node"]), LeaderlessSystem)

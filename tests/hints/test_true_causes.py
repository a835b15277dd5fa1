"""A draft is told of a clash of names, and timers are blamed only if other timing elects a leader."""

import pytest

from conclave import Election, check
from conclave.base.errors import ModelMistake
from conclave.language.diagnostics.warnings import warnings_of
from tests.language.snippets import load_class

pytestmark = pytest.mark.filterwarnings("ignore:no node leads")

HEAD = """
from conclave import *
Node = Election.Node

class Draft(Election):
    n = Param(2)
    leads = Map(Node, bool)
    def is_leader(self, i):
        return self.leads[i]
"""
CLASH = """
    {name} = {declaration}
    @rule(i=Node)
    def take(self, i):
        self.leads[i] = bool(self.{name}[i])
"""
NAMES = ["alive", "paused", "suspected", "broken"]


@pytest.mark.parametrize("name", NAMES)
def test_a_variable_of_the_environment_is_declared_again(name):
    def warnings(declaration):
        return warnings_of(load_class(HEAD + CLASH.format(name=name, declaration=declaration))())

    assert name in Election.declared_variables
    with pytest.raises(ModelMistake, match=f"already has a variable `{name}`"):
        warnings("Map(Node, Map(Node, bool))")
    assert not warnings("override(Map(Node, Map(Node, bool)))")


@pytest.mark.parametrize("name", ["suspected", "broken"])
@pytest.mark.parametrize("values", ["Set(Node)", "bool"])
def test_a_refusal_names_the_clash(name, values):
    cls = load_class(HEAD + CLASH.format(name=name, declaration=f"Map(Node, {values})"))
    with pytest.raises(ModelMistake, match=f"already has a variable `{name}`") as refusal:
        check(cls, crashes=1, partitions=1)
    assert refusal.value.position == cls.declared_variables[name].position


RESTARTS = """
    @timeout(after=(1, 3))
    def hurry(self):
        restart_timer(self.stand)
    @timeout(after=2)
    def stand(self):
        self.leads[0] = {can_win}
"""
BLOCKS = """
    is_busy = Map(Node, bool, initial=lambda m: [False, True])
    @timeout(i=Node, after=(1, 3), random=True)
    def stand(self, i):
        when(not self.is_busy[i] and not any(self.leads.values()))
        self.is_busy[i] = True
        self.leads[i] = {can_win} and not self.is_busy[1 - i]
    @timeout(i=Node, after=2)
    def give_up(self, i):
        when(self.is_busy[i])
        self.is_busy[i] = False
"""


@pytest.mark.parametrize("can_win", [True, False])
def test_durations_are_blamed_only_if_a_node_can_win(can_win):
    run = check(load_class(HEAD + BLOCKS.format(can_win=can_win)), engine="explorer", properties="termination")
    assert ("other random durations of stand" in run.violated["termination"].why) == can_win


@pytest.mark.parametrize("can_win", [True, False])
def test_a_restart_is_told_as_a_fact_and_not_as_a_cause(can_win):
    run = check(load_class(HEAD + RESTARTS.format(can_win=can_win)), engine="explorer", properties="termination")
    why = run.violated["termination"].why
    assert "restarted after 1 of 2, by hurry" in why and "could" not in why


STANDBY = """
    net = Network(Node, carries=None)
    @timeout(i=Node, after=1)
    def beat(self, i):
        when(i == 0)
        self.leads[0] = True
        self.net.send(0, 1, None)
    @timeout(i=Node, after=2)
    def take_over(self, i):
        when(i == 1 and not self.leads[i])
        self.leads[i] = True
    @receive(net)
    def on_beat(self, i, sender, message):
        self.leads[i] = self.leads[i] and {stays}
        restart_timer(self.take_over, i)
"""


@pytest.mark.parametrize("stays", [True, False])
def test_a_stall_gets_one_neutral_line_whether_or_not_the_split_brain_lasts(stays):
    run = check(load_class(HEAD + STANDBY.format(stays=stays)), engine="explorer")
    assert "Without a stall (slow_links=0), uniqueness holds" in run.violated["uniqueness"].why
    assert not any("slow_links=0" in note for note in run.notes)

"""If stability holds although a fault deposes the leader, a note says which fault does."""

import re
from pathlib import Path

import pytest

from conclave import Election, Map, Network, Param, check, fault, invariant, receive, timeout, when
from conclave.base import budgets

WATCHED = """
from conclave import *

class Watched(Election):
    n = Param(2)
    leads = Var(bool, initial=True)
    heard = Var(Instant)

    @timeout(i=Election.Node, after=1000)
    def check(self, i):
        when(i == 0 and self.leads)
        if self.heard != 0 and self.now(i) - self.heard >= 3000:
            self.leads = False
        self.heard = self.now(i)

    def is_leader(self, i):
        return i == 0 and self.leads

    def leader_of(self, i):
        return 0 if self.leads else None
"""


class Patient(Election):
    """The leader stays unless it crashes or is scared. Its heartbeats matter to nobody."""

    n = Param(2)
    scares = Param(0)
    period = Param(2)
    is_scared = Map(Election.Node, bool)
    net = Network(Election.Node, carries=None)

    @timeout(i=Election.Node, after=period)
    def beat(self, i):
        when(i == 0)
        self.net.send(0, 1, None)

    @receive(net)
    def on_beat(self, i, sender, message):
        pass

    @fault(i=Election.Node)
    def scare(self, i):
        self.is_scared[i] = True

    def is_leader(self, i):
        return i == 0 and not self.is_scared[0]

    def leader_of(self, i):
        return 0


def deposals(model, **parameters):
    result = check(model, properties="stability", **parameters)
    assert result.holds
    return [note for note in result.notes if "depose" in note]


def test_the_note_names_the_fault_and_its_command_shows_the_run(conclave):
    Path("watched.py").write_text(WATCHED)
    status, output = conclave("run watched.py skew=2000 clock_steps=1 --property stability")
    assert status == 0 and "clock_step deposes the leader" in output

    status, output = conclave(re.search(r"to see the run:\s+(conclave .*)", output)[1])
    assert status == 1 and "✗ no deposal" in output and "clock_step" in output


def test_a_crash_hides_no_other_cause_and_a_harmless_fault_is_not_named():
    notes = deposals(Patient, crashes=1, scares=1, losses=1, slow_links=0)
    assert sorted(note.split()[0] for note in notes) == ["crash", "scare"]


def test_harmless_faults_get_no_note():
    assert deposals(Patient, losses=1) == []


def test_without_work_the_note_says_that_it_is_unknown(monkeypatch):
    monkeypatch.setattr(budgets, "DEPOSAL_WORK", 0.0)
    (note,) = deposals(Patient, scares=1)
    assert note.startswith("whether a fault deposes the leader is unknown") and "--property no_deposal" in note


@pytest.mark.parametrize("period", [2, 2000])
@pytest.mark.parametrize("scares", [0, 1])
def test_ticks_and_zones_decide_no_deposal(period, scares):
    result = check(Patient, properties="no_deposal", period=period, latency=1, scares=scares, losses=1)
    assert (result.holds, bool(result.violated)) == (not scares, bool(scares))


def test_a_model_keeps_its_own_property_of_that_name():
    class Own(Patient):
        @invariant
        def no_deposal(self):
            return True

    assert check(Own, properties="no_deposal", scares=1).holds

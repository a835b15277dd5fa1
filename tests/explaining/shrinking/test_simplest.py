"""Of several counterexamples, the simplest leads: after shrinking, beside a search, and on a terminal."""

import sys
from dataclasses import replace

import pytest

from conclave.checking.agenda.table import ENOUGH_STALL, NO_STALL
from conclave.checking.dispatch import dispatch
from conclave.checking.run_engine import run_engine
from conclave.command import progress
from conclave.explaining.shrinking.fault_counts import count_faults
from conclave.explaining.shrinking.simplification import simplify_traces
from conclave.refuting.first_runs.first_runs import FirstRuns
from conclave.semantics.requests.progress import Progress
from conclave.semantics.requests.request import Request
from tests.checking.agenda.pacing import only, work
from tests.language.own_names import define

# A stall of the first heartbeats raises the alarm early. So do ``slips`` faults of the sender, but only after many.
SOURCE = """
from conclave import *

class Watchdog(Model):
    latency = Param(7)
    slips = Param(1)
    Node = Range(2)
    beats = Var(Range(9))
    slipped = Var(Range(3))
    alarm = Var(bool)
    net = Network(Node, carries=bool)

    @timeout(after=100)
    def beat(self):
        when(self.slipped < self.slips)
        self.beats = min(self.beats + 1, 8)
        self.net.send(0, 1, True)

    @timeout(after=250)
    def bark(self):
        self.alarm = True

    @receive(net)
    def on_beat(self, i, sender, message):
        restart_timer(self.bark)

    @fault
    def slip(self):
        when(self.beats == 8)
        self.slipped += 1

    @invariant
    def quiet(self):
        return not self.alarm
"""
Watchdog = define(SOURCE)["Watchdog"]
STALL = {"slow_links": 1}
SLIP = {"slips": 1}


def faults(result):
    return count_faults(result.verdict("quiet").trace)


def with_stall(**parameters):
    result = run_engine(Request(Watchdog(**parameters), properties=["quiet"], widening_seconds=0))
    assert faults(result) == STALL
    return result


@pytest.fixture(scope="module")
def stalled():
    return with_stall()


@pytest.fixture(scope="module")
def timely(stalled):
    return simplify_traces(stalled)


def test_shrinking_trades_a_stall_for_another_fault(timely):
    assert faults(timely) == SLIP and not timely.verdict("quiet").is_shortest


def test_a_timely_run_with_more_faults_is_named():
    result = simplify_traces(with_stall(slips=2))
    assert faults(result) == STALL and "(slow_links=0), quiet fails, too" in result.verdict("quiet").why


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_the_run_of_an_easier_scope_replaces_one_with_a_stall(stalled, is_interrupted, monkeypatch):
    heard, lines = [], []
    listener = {"on_verdict": heard.append, "on_easier_answer": lines.append}
    request = Request(Watchdog(), properties=["quiet"], threads=1, is_single=True, widening_seconds=0, **listener)

    def ask(question, engine):
        if question.model is not request.model:
            return dispatch(question, engine)
        question.listener.on_verdict(stalled.verdict("quiet"))
        while not lines:
            work(question)
        work(question)
        assert [count_faults(verdict.trace) for verdict in heard] == [STALL, SLIP]
        if is_interrupted:
            raise KeyboardInterrupt
        return stalled

    monkeypatch.setattr("conclave.checking.run_engine.dispatch", ask)
    # The first runs would find the simpler run before either search.
    monkeypatch.setattr("conclave.checking.run_engine.take_first_runs", lambda *_: FirstRuns())
    with only(NO_STALL, ENOUGH_STALL):
        assert faults(run_engine(request)) == SLIP


def test_a_terminal_shows_a_second_run_only_if_it_is_simpler(stalled, timely, capsys, monkeypatch):
    monkeypatch.setattr(progress, "_can_overwrite", lambda: True)
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)

    def output(result):
        display.on_verdict(replace(result.verdict("quiet"), engine="simulate"))
        display.watch(Progress("", seconds=5))
        return capsys.readouterr().out

    with progress.progress_display() as display:
        assert "Ctrl-C ends it, and loses nothing" in output(stalled)
        assert display.standing(stalled) and not display.standing(timely)
        assert output(timely).startswith("A simpler run violates quiet")
        assert not output(stalled)
        assert faults(display.with_printed(stalled)) == SLIP
